//! Since 1.8, forge isolates the calls of a test by default. If the project's version of forge is unknown, tests run without
//! isolation, and the first run that passes is repeated with it, if that could change the result.

use crate::session::{Session, call_records::CallRecords};
use bellwether_evm::evm::Snapshot;
use bellwether_fork::fork::reads;
use bellwether_oracle::oracle::{self, OracleSet};
use bellwether_world::{harness::Action, input::Transaction};

/// Records whether a test that has just passed on `state` fails with isolation.
pub(crate) fn check_with_isolation(session: &Session, records: &mut CallRecords, state: &Snapshot, test: &Transaction) {
    let harness = &session.harness;
    let is_guessed = state.chain().is_some_and(|chain| chain.is_isolation_guessed());
    let is_test = harness.calls.property(test.call).is_some_and(|kind| !kind.holds_in_all_states());
    if !is_guessed || !is_test || records.has_succeeded(test.call) || session.call_records().has_succeeded(test.call) {
        return;
    }
    // The fuzzer's own executor still holds the observation of the first run.
    let mut executor = harness.executor();
    executor.set_light(true);
    let mut oracles = OracleSet::of(harness, oracle::find("property").into_iter());
    let (isolated, call) = (state.clone().with_isolation(), harness.call(Action::Call(test), state.moment()));
    let Ok(repeated) = reads::all_ran(|| executor.execute(&isolated, &call)) else { return };
    if oracles.judge(&executor, &repeated).iter().any(|violation| !violation.is_ignored_by_forge()) {
        records.record_failure_with_isolation(test.call);
    }
}
