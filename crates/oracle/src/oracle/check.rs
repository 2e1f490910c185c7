//! Reports and proves failing checks, for several oracles.

use super::{execution::Execution, violations::Violations};
use crate::{
    attack::{Lab, flatten},
    judge::checks,
    proof::{Cause, Grounds, Proof, Reason, Violation},
};
use alloy_primitives::U256;
use bellwether_evm::{
    code::PANIC_SELECTOR,
    evm::{FailureKind, Outcome, Status},
};

/// Reports the checks that failed for a cause that `is_own`.
pub(super) fn report_violations(
    execution: &Execution<'_>,
    violations: &mut Violations<'_>,
    is_own: impl Fn(Cause) -> bool,
) {
    for (failure, event) in execution.observation().failures.iter().enumerate() {
        // Locating is slow, and most panics are overflows that no enabled oracle reports.
        if matches!(event.kind, FailureKind::Panic(code) if !is_own(Cause::Panic(code))) {
            continue;
        }
        if let Some((place, cause)) = violations.check(execution, failure).filter(|(_, cause)| is_own(*cause)) {
            violations.add_failure(failure, place, cause);
        }
    }
}

/// Whether the failure propagates to the transaction. A compiler check that fails in a call whose revert is caught
/// works as intended.
pub(super) fn is_propagated(cause: Cause, outcome: &Outcome) -> bool {
    match cause {
        Cause::Panic(code) => is_panic(outcome, code),
        _ => outcome.status != Status::Success,
    }
}

/// Proves a failing check that may only be input validation. It is a bug if no call can succeed, or if the same call passed
/// in an earlier state, and now fails with all arguments tried.
pub(super) fn prove(violation: &Violation, lab: &mut Lab<'_>) -> Proof {
    if lab.is_in_setup() {
        return lab.conclude(Grounds::InSetup).assuming(Reason::InvalidInput.implied());
    }
    if let Some(explanation) = checks::fails_in_every_call(lab, violation) {
        return lab.conclude(Grounds::Always(explanation));
    }
    let (grounds, reason) = match checks::other_arguments(lab, violation) {
        Ok(other) => (Grounds::OtherArguments(other), Reason::InvalidInput),
        Err(_) if checks::fails_from_the_start(lab, violation) => (Grounds::FromTheStart, Reason::InvalidInput),
        Err(_) if checks::has_passed_earlier(lab, violation) != Some(true) => (
            Grounds::Always("The earlier calls only opened the way to this check, which has never passed."),
            Reason::Guard,
        ),
        Err(tried) => {
            let needs_callback = flatten::needs_callback(lab, violation);
            return Proof { needs_callback, ..lab.conclude(Grounds::LedThere { tried }) };
        }
    };
    lab.conclude(grounds).assuming(reason.implied())
}

/// Whether a call reverts with `Panic(code)`.
pub fn is_panic(outcome: &Outcome, code: u64) -> bool {
    let data = [&PANIC_SELECTOR.to_be_bytes()[..], &U256::from(code).to_be_bytes::<32>()].concat();
    outcome.status == Status::Revert && outcome.output == data
}
