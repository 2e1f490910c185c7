//! [`Suspects`] picks the fast calls that may have failed a check. Only a full run can tell. A function that keeps looking
//! like that, such as one whose failure is reported, waits twice as long each time.

use crate::session::call_records::optimization_value;
use alloy_primitives::{I256, map::HashMap};
use bellwether_evm::evm::{CHEATCODE_ADDRESS, CheckResult, Executor, FAILED_SLOT, FailureKind, Outcome, Status};
use bellwether_world::{
    harness::Harness,
    input::{CallId, PropertyKind},
};

#[derive(Default)]
pub(super) struct Suspects {
    /// How many calls of each function have looked like failures.
    counts: HashMap<CallId, u64>,
    /// The largest result of each property that is maximised.
    maxima: HashMap<CallId, I256>,
}

impl Suspects {
    /// Whether the executor's last call, which was one of this function, has to run in full.
    pub(super) fn admit(&mut self, harness: &Harness, call: CallId, executor: &Executor, outcome: &Outcome) -> bool {
        let kind = harness.calls.property(call);
        if kind == Some(PropertyKind::Maximised) {
            return self.is_maximum(call, outcome);
        }
        if !may_fail(harness, kind, executor, outcome) {
            return false;
        }
        let count = self.counts.entry(call).or_default();
        *count += 1;
        count.is_power_of_two()
    }

    fn is_maximum(&mut self, call: CallId, outcome: &Outcome) -> bool {
        let Some(value) = optimization_value(outcome) else { return false };
        let maximum = self.maxima.entry(call).or_insert(I256::MIN);
        std::mem::replace(maximum, value.max(*maximum)) < value
    }
}

/// Whether the executor's last call, which was one of a property of this kind or of a handler, looks like a failure.
pub(super) fn may_fail(harness: &Harness, kind: Option<PropertyKind>, executor: &Executor, outcome: &Outcome) -> bool {
    ends_wrongly(harness, kind, outcome) || fails_assertion(harness, executor)
}

/// Whether the executor's last call has left forge's failure flag set, which would fail all later calls too.
pub(super) fn has_failure_flag(executor: &Executor) -> bool {
    !executor.slot_after(CHEATCODE_ADDRESS, FAILED_SLOT).is_zero()
}

fn ends_wrongly(harness: &Harness, kind: Option<PropertyKind>, outcome: &Outcome) -> bool {
    let has_returned = outcome.status == Status::Success;
    let has_reverted = !has_returned && !outcome.is_given_up();
    match kind {
        None => has_reverted && harness.calls.rules().fail_on_revert,
        Some(PropertyKind::IsTrue) => !has_returned || outcome.output.iter().all(|byte| *byte == 0),
        Some(kind) if kind.is_of_failure() => has_returned,
        Some(_) => has_reverted,
    }
}

fn fails_assertion(harness: &Harness, executor: &Executor) -> bool {
    let observation = executor.observation();
    let is_assertion = |kind: FailureKind| match kind {
        FailureKind::Panic(code) => {
            code == 1 || harness.crytic().is_some_and(|config| config.failing_panics.contains(&code))
        }
        _ => matches!(kind, FailureKind::Event | FailureKind::Invalid),
    };
    observation.failures.iter().any(|failure| is_assertion(failure.kind))
        || observation.calls.failed_assertion.is_some()
        || has_failure_flag(executor)
        || executor.checks().iter().any(|check| matches!(check.result, CheckResult::Broken { .. }))
}
