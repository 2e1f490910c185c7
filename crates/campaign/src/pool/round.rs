//! A [`Round`] lets a campaign do one kind of work, up to an amount. The campaign is quiet between rounds, so a caller that
//! decides only then gets the same result on a slow machine as on a fast one.

use super::task::{Task, Work};
use bellwether_source::compile::ContractId;
use std::collections::BTreeSet;

#[derive(Debug, Clone)]
pub enum Round {
    /// The runs that the tests of these contracts need for a verdict.
    Tests(BTreeSet<ContractId>),
    /// The search in the worlds of these contracts.
    Search(BTreeSet<ContractId>),
    /// The behaviour diff.
    Diff,
    /// The search for calls that break learned rules.
    Rules,
    /// Slow shrinking, and slow replays of stored findings.
    Findings,
}

impl Round {
    /// Whether a task may run while the round has this much work left. A new finding or change is always shrunk.
    pub(super) fn admits(&self, task: &Task, work_left: u64) -> bool {
        let contract = task.session().harness.contract;
        let is_its_kind = match (self, &task.work) {
            (_, Work::Shrink(_)) if task.has_new_finding() => return true,
            (_, Work::Diff(_)) if !task.fuzzes() => return true,
            (Self::Tests(contracts), Work::Fuzz(_)) => contracts.contains(&contract) && !task.searches(),
            (Self::Search(contracts), Work::Fuzz(_) | Work::Shrink(_)) => contracts.contains(&contract),
            (Self::Diff, Work::Diff(differ)) => !differ.checks_rules(),
            (Self::Rules, Work::Diff(differ)) => differ.checks_rules(),
            (Self::Findings, Work::Shrink(_)) => true,
            _ => false,
        };
        is_its_kind && work_left > 0
    }
}
