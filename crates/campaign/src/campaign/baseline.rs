//! The [`Baseline`] is the older, possibly deployed build that storage layouts are compared with: the last commit if
//! known, or else the first build in which a contract was seen.

use super::missing_worlds::MissingWorlds;
use bellwether_evm::code::{Programs, predecessor};
use bellwether_finding::Finding;
use bellwether_oracle::proof::Skip;
use bellwether_source::{compile::Build, project::Config};
use bellwether_upgrade::{Base, LayoutChecks};
use bellwether_world::harness::{Harness, Key};
use std::{collections::BTreeMap, sync::Arc};

/// Older builds of upgradeable contracts, and the results of comparing with them.
#[derive(Debug, Default)]
pub(super) struct Baseline {
    /// The build of the last commit.
    committed: Option<OlderBuild>,
    /// Why the base revision has no build.
    pub(super) gap: Option<Skip>,
    /// Whether the user has said that nothing is deployed, so that there is no base.
    pub(super) is_undeployed: bool,
    /// Whether the user has named the base as the deployed revision.
    pub(super) is_deployed: bool,
    pub(super) missing: MissingWorlds,
    /// Contracts as they were first seen.
    first: BTreeMap<Key, Arc<Harness>>,
    /// The checks of the latest build, under its settings.
    checks: Option<(Arc<Build>, Config, Arc<LayoutChecks>)>,
    /// The latest comparison of each contract, by [`contract_key`].
    pub(super) results: BTreeMap<Key, Compared>,
}

#[derive(Debug, Clone)]
pub(super) struct OlderBuild {
    /// Its name in messages.
    pub(super) name: String,
    pub(super) build: Arc<Build>,
    pub(super) programs: Arc<Programs>,
    is_deployed: bool,
}

impl OlderBuild {
    pub(super) fn as_base(&self) -> Base<'_> {
        Base { build: &self.build, programs: &self.programs, name: &self.name, is_deployed: self.is_deployed }
    }
}

/// The layout comparisons of one contract.
#[derive(Debug, Clone)]
pub(super) struct Compared {
    /// The session that reports them, and its generation.
    pub(super) session: Key,
    pub(super) generation: u64,
    /// The comparisons with the project's own files, and with the base.
    pub(super) outcomes: [Outcome; 2],
}

/// The findings of the comparisons that ran, and the reasons for the others.
#[derive(Debug, Clone, Default)]
pub(super) struct Outcome {
    pub(super) findings: Vec<Finding>,
    pub(super) skips: Vec<Skip>,
}

impl Outcome {
    /// Takes the outcome on a later build. If anything was skipped there, no finding is cleared or lowered.
    pub(super) fn update(&mut self, Self { mut findings, skips }: Self) {
        self.findings
            .retain(|old| !skips.is_empty() && !findings.iter().any(|new| new.id == old.id && new.most <= old.most));
        findings.append(&mut self.findings);
        *self = Self { findings, skips };
    }
}

/// The key of a contract, whatever its world.
pub(super) fn contract_key(harness: &Harness) -> Key {
    Key { suite: None, ..harness.key() }
}

impl Baseline {
    /// The checks of a build, which all its contracts share.
    pub(super) fn checks(&mut self, build: &Arc<Build>, config: &Config) -> Arc<LayoutChecks> {
        self.checks.take_if(|(known, settings, _)| !Arc::ptr_eq(known, build) || settings != config);
        let read = || (build.clone(), config.clone(), Arc::new(LayoutChecks::of(build, config)));
        self.checks.get_or_insert_with(read).2.clone()
    }

    /// The build to compare a contract with, or why it is not known. `None` if nothing is deployed.
    pub(super) fn of(&mut self, harness: &Arc<Harness>) -> Option<Result<OlderBuild, Skip>> {
        if self.is_undeployed {
            return None;
        }
        let committed = self.committed.clone().map(|build| OlderBuild { is_deployed: self.is_deployed, ..build });
        if let Some(known) = self.gap.clone().map(Err).or_else(|| committed.map(Ok)) {
            return Some(known);
        }
        let key = contract_key(harness);
        let was_moved =
            |old: &&Arc<Harness>| predecessor(&old.build, &harness.build, harness.contract) == Some(old.contract);
        let first = self.first.get(&key).or_else(|| self.first.values().find(was_moved)).unwrap_or(harness).clone();
        let (build, programs) = (first.build.clone(), first.programs.clone());
        self.first.insert(key, first);
        Some(Ok(OlderBuild { name: "the first build of this session".to_owned(), build, programs, is_deployed: false }))
    }

    /// Sets the build of the last commit, or none.
    pub(super) fn set_committed(&mut self, committed: Option<Arc<Build>>, name: &str) {
        let known = self.committed.take();
        self.committed = committed.map(|build| {
            let known = known.filter(|known| Arc::ptr_eq(&known.build, &build));
            let programs = known.map_or_else(|| Arc::new(Programs::of(&build)), |known| known.programs);
            OlderBuild { name: name.to_owned(), build, programs, is_deployed: false }
        });
    }

    /// Drops the first-seen builds and all results.
    pub(super) fn forget_first(&mut self) {
        self.first.clear();
        self.results.clear();
    }
}
