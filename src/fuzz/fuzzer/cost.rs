//! [`Cost`] counts a fuzzer's work in gas, and caps the gas of functions that would otherwise take most of its time.

use crate::{
    evm::{Observation, Outcome},
    input::CallId,
};
use alloy_primitives::map::HashSet;

/// The gas above which a call is heavy. Heuristic.
const CAP: u64 = 1_000_000;
/// Gas of heavy calls that is free, before their share counts. Heuristic.
const FREE: u64 = 100_000_000;
/// Heavy calls get one part in this many of all gas. Heuristic.
const HEAVY_SHARE: u64 = 5;
/// The most gas that counts for each branch, since `INVALID` burns all gas in no time. Heuristic.
const BRANCH_GAS: u64 = 5_000;

#[derive(Debug, Default)]
pub(super) struct Cost {
    /// The gas of all work, including triage and deployments.
    pub(super) total: u64,
    /// The gas of the most expensive step of the first setup.
    pub(super) largest_step: u64,
    heavy: u64,
    /// The functions that had a heavy call.
    heavy_functions: HashSet<CallId>,
}

impl Cost {
    /// The cap for the next call of a function; `None` for the full limit.
    pub(super) fn cap(&self, call: CallId) -> Option<u64> {
        (self.heavy > FREE + self.total / HEAVY_SHARE && self.heavy_functions.contains(&call)).then_some(CAP)
    }

    pub(super) fn count(&mut self, call: CallId, outcome: &Outcome, observation: &Observation) {
        let gas = gas_of(outcome, observation);
        self.total += gas;
        if gas > CAP {
            self.heavy_functions.insert(call);
            self.heavy += gas;
        }
    }
}

/// The gas of a run that took time.
pub(super) fn gas_of(outcome: &Outcome, observation: &Observation) -> u64 {
    outcome.gas.min(BRANCH_GAS * (observation.length + 1))
}
