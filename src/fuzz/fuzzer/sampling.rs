//! [`Sampling`] chooses the transactions that sampled oracles see. Those oracles could experiment on almost any call, so
//! each gets a fixed share of the runs, split evenly between functions and their paths.

use crate::{
    evm::{Executor, FailureKind},
    input::CallId,
    oracle::SAMPLED,
};
use alloy_primitives::map::HashMap;

/// Transactions for each run of one oracle's experiments. Heuristic.
const SHARE: u64 = 48;
/// The share is four times as large during this many first transactions. Heuristic.
const EARLY: u64 = 20_000;
/// The cost of starting an experiment, in runs. Heuristic.
const OVERHEAD: u64 = 4;
/// The groups into which the paths of one function fall. Heuristic.
const PATH_GROUPS: u64 = 16;

type PerOracle<T> = [T; SAMPLED.len()];

/// Calls that share a budget: a function, and a group of its paths.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct SampleGroup(CallId, u64);

impl SampleGroup {
    pub(super) fn of(call: CallId, executor: &Executor) -> Self {
        let observation = executor.observation();
        // A call that pays its sender may take the same edges as the many that pay nothing, so it is sampled apart.
        let is_payout = |kind| matches!(kind, FailureKind::TokenMove { .. } | FailureKind::CallOut { pays: true, .. });
        let pays = observation.failures.iter().any(|it| is_payout(it.kind));
        // So is one that changes storage, beside the many that move an amount of zero.
        let changes = observation.writes.iter().any(|it| it.value != executor.before().slot(it.address, it.slot));
        Self(call, (observation.edges ^ u64::from(pays) ^ u64::from(changes) << 1) % PATH_GROUPS)
    }
}

#[derive(Debug, Default)]
pub(super) struct Sampling {
    /// Whether no call is skipped for now.
    pub(super) takes_all: bool,
    spent: HashMap<SampleGroup, PerOracle<u64>>,
    total: PerOracle<u64>,
    groups: PerOracle<u64>,
}

impl Sampling {
    /// Which oracles skip a call of this group, after `clock` transactions.
    pub(super) fn skipped(&self, group: SampleGroup, clock: u64) -> PerOracle<bool> {
        let allowed = (clock + 3 * clock.min(EARLY)) / SHARE;
        let spent = self.spent.get(&group).copied().unwrap_or_default();
        std::array::from_fn(|at| {
            !self.takes_all && (self.total[at] >= 2 * allowed || spent[at] * self.groups[at] > allowed)
        })
    }

    pub(super) fn count(&mut self, group: SampleGroup, oracle: usize, runs: u64) {
        let spent = &mut self.spent.entry(group).or_default()[oracle];
        self.groups[oracle] += u64::from(*spent == 0);
        *spent += runs + OVERHEAD;
        self.total[oracle] += runs + OVERHEAD;
    }
}
