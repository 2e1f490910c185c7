//! Comparisons of storage layouts.

use crate::{
    compile::{Build, ContractId},
    convert::{IntoReleased, ToEngine},
    finding::{Discovery, Finding},
    harness::Harness,
    project::{Config, Level},
};
use bellwether_finding as engine;
use std::sync::Arc;

/// The layout comparisons derived from the project's files, independent of git history.
#[derive(Debug)]
pub struct LayoutChecks {
    pub(crate) engine: engine::LayoutChecks,
}

impl LayoutChecks {
    /// Pairs the contract versions in a build, using also the scripts and OpenZeppelin Upgrades manifests under its
    /// root.
    pub fn of(build: &Build, config: &Config) -> Self {
        engine::LayoutChecks::of(build, config).into_released()
    }

    /// Whether the project has an earlier version of this contract to compare with.
    pub fn has_earlier_version(&self, contract: ContractId) -> bool {
        self.engine.has_earlier_version(contract)
    }

    /// The storage layout findings of one contract.
    pub fn findings(&self, harness: &Arc<Harness>, config: &Config, discovery: Discovery) -> Vec<Finding> {
        self.engine.findings(&harness.to_engine(), config, discovery).into_released()
    }
}

impl IntoReleased for engine::LayoutChecks {
    type Released = LayoutChecks;

    fn into_released(self) -> LayoutChecks {
        LayoutChecks { engine: self }
    }
}

/// The findings of an upgrade from `before` to `after`. `since` names the older build, as in "the last commit". Empty
/// if either has no layout, or if the layouts are compatible.
pub fn upgrade_findings(
    before: &Harness,
    after: &Arc<Harness>,
    since: &str,
    level: Level,
    discovery: Discovery,
) -> Vec<Finding> {
    engine::upgrade_findings(&before.to_engine(), &after.to_engine(), since, level, discovery).into_released()
}
