//! [`Cost`] counts a fuzzer's work in gas, and caps the gas of functions that would otherwise take most of its time.

use crate::fuzzer::runner::patience::Patience;
use alloy_primitives::map::{HashMap, HashSet};
use bellwether_evm::evm::{Observation, Outcome, Status};
use bellwether_world::{harness::HarnessKind, input::CallId};

/// The gas above which a call is heavy. Heuristic.
const CAP: u64 = 1_000_000;
/// The gas that counts as one transaction where work is shared out. Heuristic.
pub(crate) const USUAL_GAS: u64 = 250_000;
/// The heavy-call threshold for a test or a handler, which does the work of many transactions. Heuristic.
const TEST_CAP: u64 = 30_000_000;
/// The gas that heavy calls may use on top of their share. Heuristic.
const FREE: u64 = 100_000_000;
/// Heavy calls get `1 / HEAVY_SHARE` of all gas. Heuristic.
const HEAVY_SHARE: u64 = 5;
/// The gas that a probe may use on top of twice its function's peak usage. Heuristic.
const PROBE_SLACK: u64 = 500_000;
/// The most gas that counts for each branch, since `INVALID` burns all gas in no time. Heuristic.
const BRANCH_GAS: u64 = 5_000;

#[derive(Debug, Default)]
pub(crate) struct Cost {
    /// The gas of all work, including triage and deployments.
    pub(crate) total: u64,
    /// The part of it that fast runs have spent.
    pub(crate) fast: u64,
    /// The gas of the most expensive step of the first setup.
    pub(crate) largest_step: u64,
    /// Whether calls get the full gas limit for now, as a stored sequence does.
    pub(crate) is_uncapped: bool,
    pub(crate) patience: Patience,
    heavy: u64,
    /// The gas of the last call.
    pub(crate) last: u64,
    is_of_tests: bool,
    /// The functions that had a heavy call.
    heavy_functions: HashSet<CallId>,
    /// Each function's peak gas usage, over calls that returned or reverted.
    largest: HashMap<CallId, u64>,
}

impl Cost {
    pub(crate) fn of(kind: HarnessKind) -> Self {
        Self { is_of_tests: kind != HarnessKind::Contract, ..Self::default() }
    }

    /// The gas above which a call is heavy.
    pub(crate) fn heavy_above(&self) -> u64 {
        if self.is_of_tests { TEST_CAP } else { CAP }
    }

    /// The cap for the next call of a function; `None` for the full limit.
    pub(crate) fn cap(&self, call: CallId) -> Option<u64> {
        (self.heavy > FREE + self.total / HEAVY_SHARE && self.heavy_functions.contains(&call))
            .then(|| self.heavy_above())
    }

    /// The gas limit for a call on a synthetic state. There an array may have any length, and a test's limit lets a
    /// loop run for seconds.
    pub(crate) fn probe_cap(&self, call: CallId) -> u64 {
        2 * self.largest.get(&call).copied().unwrap_or_default() + PROBE_SLACK
    }

    /// Charges a traced run, which mostly repeats the last call and takes several times as long.
    pub(crate) fn count_trace(&mut self) {
        self.total += 3 * self.last;
    }

    pub(crate) fn count(&mut self, call: CallId, outcome: &Outcome, observation: &Observation) {
        let gas = gas_of(outcome, observation);
        self.total += gas;
        self.last = gas;
        if matches!(outcome.status, Status::Success | Status::Revert) {
            let largest = self.largest.entry(call).or_default();
            *largest = outcome.gas.max(*largest);
        }
        if gas > self.heavy_above() {
            self.heavy_functions.insert(call);
            self.heavy += gas;
        }
    }
}

/// The gas of a run as a measure of time, which leaves out most of the gas that `INVALID` burns.
pub(crate) fn gas_of(outcome: &Outcome, observation: &Observation) -> u64 {
    outcome.gas.min(BRANCH_GAS * (observation.length + 1))
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_world::input::CallTable;
    use revm::context::result::HaltReason;

    #[test]
    fn probe_cap_ignores_burnt_gas() {
        let (mut cost, call) = (Cost::default(), CallTable::sample(&["function f()"]).calls()[0]);
        let burnt = Status::Halt(HaltReason::InvalidFEOpcode);
        for (status, gas) in [(Status::Success, 3_000_000), (Status::Revert, 40_000), (burnt, 1 << 30)] {
            let outcome = Outcome { status, gas, output: Default::default(), created: None, logs: Vec::new() };
            cost.count(call, &outcome, &Observation::default());
        }
        assert_eq!(cost.probe_cap(call), 6_000_000 + PROBE_SLACK);
    }
}
