//! A fuzz test passes only after the project's `fuzz.runs`, and its session does not go idle before that.

use super::call_records::{CallRecord, CallRecords};
use bellwether_evm::evm::Outcome;
use bellwether_world::{
    harness::Harness,
    input::{CallId, PropertyKind},
};

/// The rejected inputs after which a test is left to the search: forge's `max_test_rejects`.
pub(crate) const MAX_REJECTS: u32 = 65_536;
/// The transactions that a session may spend for each required run. Heuristic.
const TRANSACTIONS_PER_RUN: u64 = 16;

/// The runs that a test needs in order to pass; 0 unless it is a fuzz test.
pub(super) fn required(harness: &Harness, test: CallId) -> u64 {
    let calls = &harness.calls;
    let is_fuzz_test = calls.property(test).is_some_and(PropertyKind::is_drawn) && !calls.is_symbolic_test(test);
    let Some(chain) = harness.world.genesis.chain().filter(|_| is_fuzz_test) else { return 0 };
    let own = calls.function(test).selector.and_then(|selector| chain.fuzz_runs_overrides.get(&selector));
    own.copied().unwrap_or(chain.fuzz_runs)
}

/// Whether a test has had too few runs, and more of them could make it pass.
pub(super) fn is_short(harness: &Harness, records: &CallRecords, test: CallId) -> bool {
    let unseen = CallRecord::default();
    let record = records.0.get(&test).unwrap_or(&unseen);
    record.calls - record.given_up < required(harness, test)
        && record.violations.is_empty()
        && record.unsupported.is_none()
        && record.fork_gap().is_none()
        && !(record.succeeded == 0 && record.reverted.as_ref().is_some_and(Outcome::is_skipped))
}

/// Whether a session that has run `executions` transactions still works on the runs of a test. Inputs can be rejected
/// or hit the gas cap without end, so this is bounded.
pub(super) fn are_due(harness: &Harness, records: &CallRecords, executions: u64) -> bool {
    let tests = || harness.calls.rules().properties.iter().map(|property| property.call);
    let allowance = tests().map(|test| required(harness, test).saturating_mul(TRANSACTIONS_PER_RUN));
    executions < allowance.fold(2 * u64::from(MAX_REJECTS), u64::saturating_add)
        && tests().any(|test| is_short(harness, records, test))
}
