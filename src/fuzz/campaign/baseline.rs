//! The [`Baseline`] is the older, possibly deployed build that storage layouts are compared with: the last commit if
//! known, or else the first build in which a contract was seen.

use crate::{
    code::{Programs, predecessor},
    compile::Build,
    finding::LayoutChecks,
    harness::{Harness, Key},
    project::Config,
};
use std::{collections::BTreeMap, sync::Arc};

/// A contract in an older build, or the reason why it is missing with the remedy.
type Earlier = Result<Arc<Harness>, &'static str>;

/// Older builds of upgradeable contracts.
#[derive(Debug, Default)]
pub(super) struct Baseline {
    /// The build of the last commit.
    committed: Option<Committed>,
    /// Contracts as they were first seen.
    first: BTreeMap<Key, Arc<Harness>>,
    /// The checks of the latest build, under its settings.
    checks: Option<(Arc<Build>, Config, Arc<LayoutChecks>)>,
}

/// The build of the last commit.
#[derive(Debug)]
struct Committed {
    /// The revision's name in messages.
    name: &'static str,
    build: Arc<Build>,
    programs: Arc<Programs>,
    /// The contracts whose world was planned.
    planned: BTreeMap<Key, Option<Arc<Harness>>>,
}

impl Baseline {
    /// The checks of a build, which all its contracts share.
    pub(super) fn checks(&mut self, build: &Arc<Build>, config: &Config) -> Arc<LayoutChecks> {
        self.checks.take_if(|(known, settings, _)| !Arc::ptr_eq(known, build) || settings != config);
        let read = || (build.clone(), config.clone(), Arc::new(LayoutChecks::of(build, config)));
        self.checks.get_or_insert_with(read).2.clone()
    }

    /// The older build of a contract, or why there is none, with its name for messages. `None` if the contract is new.
    pub(super) fn of(&mut self, harness: &Arc<Harness>, config: &Config) -> Option<(Earlier, &'static str)> {
        let key = harness.key();
        let Some(Committed { name, build, programs, planned }) = &mut self.committed else {
            let first = self.first.entry(key).or_insert_with(|| harness.clone()).clone();
            return Some((Ok(first), "the first build of this session"));
        };
        if build.id == harness.build.id {
            return None;
        }
        if build.failed.contains(&key.file) {
            return Some((
                Err("Its file does not compile there. Fetch that revision's submodules, or choose another base."),
                name,
            ));
        }
        let contract = predecessor(build, &harness.build, harness.contract)?;
        let plan = || Harness::with_config(build.clone(), programs.clone(), contract, config).ok().map(Arc::new);
        let before = planned.entry(key).or_insert_with(plan).clone();
        Some((before.ok_or("It cannot be deployed there. Describe its deployment in `[world]`."), name))
    }

    /// Sets the build of the last commit, or none.
    pub(super) fn set_committed(&mut self, committed: Option<Arc<Build>>, name: &'static str) {
        let is_known = match (&self.committed, &committed) {
            (Some(known), Some(build)) => Arc::ptr_eq(&known.build, build),
            (None, None) => true,
            (Some(_), None) | (None, Some(_)) => false,
        };
        if !is_known {
            self.committed = committed.map(|build| {
                let programs = Arc::new(Programs::of(&build));
                Committed { name, build, programs, planned: BTreeMap::new() }
            });
        }
    }

    /// Drops the first-seen builds.
    pub(super) fn forget_first(&mut self) {
        self.first.clear();
    }
}
