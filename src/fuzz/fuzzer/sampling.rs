//! [`Sampling`] chooses the transactions that sampled oracles see. Those oracles could experiment on almost any call, so
//! each gets a fixed share of the runs, split evenly between functions and their paths.

use crate::{input::CallId, oracle::SAMPLED};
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

#[derive(Debug, Default)]
pub(super) struct Sampling {
    /// Whether no call is skipped for now.
    pub(super) takes_all: bool,
    spent: HashMap<(CallId, u64), PerOracle<u64>>,
    total: PerOracle<u64>,
    groups: PerOracle<u64>,
}

impl Sampling {
    /// Which oracles skip a call that took this set of edges, after `clock` transactions.
    pub(super) fn skipped(&self, call: CallId, edges: u64, clock: u64) -> PerOracle<bool> {
        let allowed = (clock + 3 * clock.min(EARLY)) / SHARE;
        let spent = self.spent.get(&(call, edges % PATH_GROUPS)).copied().unwrap_or_default();
        std::array::from_fn(|at| {
            !self.takes_all && (self.total[at] >= 2 * allowed || spent[at] * self.groups[at] > allowed)
        })
    }

    pub(super) fn count(&mut self, call: CallId, edges: u64, oracle: usize, runs: u64) {
        let spent = &mut self.spent.entry((call, edges % PATH_GROUPS)).or_default()[oracle];
        self.groups[oracle] += u64::from(*spent == 0);
        *spent += runs + OVERHEAD;
        self.total[oracle] += runs + OVERHEAD;
    }
}
