//! [`LayoutChecks`] runs the comparisons of layouts for the contracts of one build.

use super::{
    base, changes, facets, initializer, namespaces, proxy, report,
    versions::{self, Earlier, Version},
};
use bellwether_evm::code::{Delegates, Layout, proxied, upgrade_layouts};
use bellwether_finding::{Discovery, Finding};
use bellwether_oracle::{
    oracle::{LAYOUT_CHANGE, LAYOUT_COLLISION, PROXY_STATE, SLOT_COLLISION},
    proof::{Checked, Skip},
};
use bellwether_source::{
    compile::{Build, ContractId, Span},
    project::{Config, Level},
};
use bellwether_syntax::outline;
use bellwether_world::{
    harness::{Harness, Key},
    world::has_first_initializer,
};
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
};

/// The layout comparisons derived from the project's files, independent of git history.
#[derive(Debug)]
pub struct LayoutChecks {
    pub(super) versions: Vec<Version>,
    pub(super) proxied: BTreeSet<ContractId>,
    delegates: OnceLock<Delegates>,
    /// Cached, since the answer runs a setup.
    needs_initializing: Mutex<BTreeMap<Key, bool>>,
}

impl LayoutChecks {
    /// The label of a skipped comparison.
    pub const NOT_COMPARED: &str = base::NOT_COMPARED;
    /// The label of a comparison whose base is still compiling.
    pub const PENDING: &str = "pending";

    /// Pairs the contract versions in a build, using also the scripts and OpenZeppelin Upgrades manifests under its
    /// root.
    pub fn of(build: &Build, config: &Config) -> Self {
        let is_on = config.looks_for(LAYOUT_CHANGE);
        let proxied = if is_on { proxied(build) } else { BTreeSet::new() };
        let versions = if is_on { versions::of(build, config, &proxied) } else { Vec::new() };
        Self { versions, proxied, delegates: OnceLock::new(), needs_initializing: Mutex::default() }
    }

    /// Compares a contract with its predecessor in an older build.
    pub fn compare_with_base(
        base: base::Base<'_>,
        harness: &Arc<Harness>,
        config: &Config,
        discovery: Discovery,
    ) -> Checked<(), Vec<Finding>> {
        base::compare(base, harness, config, discovery)
    }

    /// Whether a file lost a contract between two texts, so that it may hold the predecessor of one elsewhere.
    pub fn has_lost_contract(before: &str, after: &str) -> bool {
        let names = |text| BTreeSet::from_iter(outline(text).into_iter().map(|contract| contract.name));
        !before.lines().eq(after.lines()) && !names(before).is_subset(&names(after))
    }

    /// Carries a finding over to a build on which its comparison was skipped.
    pub fn kept(finding: &Finding, harness: &Arc<Harness>) -> Finding {
        report::moved(finding, harness)
    }

    /// For a slot constant that does not match its namespace's id: its value in the finding's file, and the right literal.
    pub fn right_constant(finding: &Finding) -> Option<(Span, String)> {
        namespaces::right_constant(finding)
    }

    /// The comparisons with earlier versions that [`findings`](Self::findings) cannot make.
    pub fn skips(&self, harness: &Harness) -> Vec<Skip> {
        let lacks_layout = |id| harness.programs.layout(&harness.build, id).is_none();
        let unknown = self.versions.iter().filter(|version| {
            version.contract == harness.contract
                && (lacks_layout(version.contract)
                    || matches!(version.earlier, Earlier::Contract(old) if lacks_layout(old)))
        });
        let unresolved = versions::unresolved_reference(&harness.build, harness.contract).map(|reference| {
            let reason = format!("`@custom:oz-upgrades-from {reference}` names no single contract of the build");
            Skip::new(Self::NOT_COMPARED, reason, "keep the old version among the sources, and name it as `FILE:NAME`")
        });
        unknown.map(|it| base::no_layout(harness, &it.name)).chain(unresolved).collect()
    }

    /// Whether a contract runs on a proxy's storage: it is marked as upgradeable, or is the target of a `delegatecall`.
    pub fn is_upgradeable(&self, harness: &Harness, config: &Config) -> bool {
        Layout::is_upgradeable(&harness.build, harness.contract)
            || self.proxied.contains(&harness.contract)
            || self.delegates(harness, config).targets.contains(&harness.contract)
    }

    /// Whether an unmarked contract may be upgradeable: it needs initializing, and the project has a proxy.
    pub fn may_be_upgradeable(&self, harness: &Harness, config: &Config) -> bool {
        if !self.delegates(harness, config).possible.contains(&harness.contract) {
            return false;
        }
        let cache = || self.needs_initializing.lock();
        let known = cache().get(&harness.key()).copied();
        let answer = known.unwrap_or_else(|| initializer::needs_initializing(harness));
        cache().insert(harness.key(), answer);
        answer
    }

    pub(super) fn delegates(&self, Harness { build, programs, .. }: &Harness, config: &Config) -> &Delegates {
        self.delegates.get_or_init(|| Delegates::of(build, programs, &versions::implementations(build, config)))
    }

    /// Whether the project has an earlier version of this contract to compare with.
    pub fn has_earlier_version(&self, contract: ContractId) -> bool {
        self.versions.iter().any(|version| version.contract == contract)
    }

    /// The name of a contract's earlier version, if only that has an initializer. It runs nothing.
    pub fn initializing_predecessor(build: &Build, contract: ContractId, config: &Config) -> Option<String> {
        if !config.looks_for(PROXY_STATE)
            || !Layout::is_upgradeable(build, contract)
            || has_first_initializer(build, contract)
        {
            return None;
        }
        build.derived(("initializing predecessor", contract), || {
            let versions = Self::of(build, config).versions.into_iter();
            let mut own = versions.filter(|version| version.contract == contract);
            let first =
                own.find(|it| matches!(it.earlier, Earlier::Contract(old) if has_first_initializer(build, old)));
            first.map(|version| version.name)
        })
    }

    /// The storage layout findings of one contract.
    pub fn findings(&self, harness: &Arc<Harness>, config: &Config, discovery: Discovery) -> Vec<Finding> {
        let mut found = Vec::new();
        if config.looks_for(LAYOUT_COLLISION) {
            found = proxy::findings(harness, config, discovery);
            found.extend(facets::findings(harness, self.delegates(harness, config), discovery));
        }
        if config.looks_for(SLOT_COLLISION) {
            found.extend(namespaces::findings(harness, discovery));
        }
        for version in self.versions.iter().filter(|version| version.contract == harness.contract) {
            let Harness { build, programs, contract, .. } = &**harness;
            let (layouts, code) = match &version.earlier {
                Earlier::Contract(old) => {
                    (upgrade_layouts([*old, *contract].map(|id| (&**build, &**programs, id))), Some(*old))
                }
                Earlier::Deployed(layout) => (Layout::of(build, *contract).map(|new| [layout.clone(), new]), None),
            };
            let before = || Harness::with_config(harness.build.clone(), harness.programs.clone(), code?, config).ok();
            let old = (layouts, code.map(|old| &**build.contract(old)));
            let mut findings = changes::findings(old, before, harness, &version.name, discovery);
            if let Some(doubt) = &version.doubt {
                findings = Vec::from_iter(
                    findings
                        .into_iter()
                        .min_by_key(|finding| finding.most.max(Level::Warning))
                        .map(|worst| worst.assuming(doubt.clone())),
                );
            }
            found.extend(findings);
        }
        found.sort_by(|one, other| (&one.id, one.most).cmp(&(&other.id, other.most)));
        found.dedup_by(|one, other| one.id == other.id);
        found.into_iter().map(|finding| finding.under(config)).collect()
    }
}
