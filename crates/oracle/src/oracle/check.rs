//! Reporting, triage and regression assertions for failing checks, shared by several oracles.

use super::{execution::Execution, interface::Trial, violations::Violations, weight::Weight};
use crate::{
    attack::flatten,
    judge::{caveats, checks},
    witness::{Cause, Evidence, Grounds, Replay, Violation},
};
use alloy_primitives::U256;
use bellwether_evm::{
    code::PANIC_SELECTOR,
    evm::{CALL_GAS, CREATE_GAS, Call, CallKind, CallNode, CallTarget, FailureKind, Outcome, Status},
};
use bellwether_source::project::Level;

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

/// Triages a failing check that may only be input validation. It is a bug if no call can succeed, or if earlier calls
/// led to a state in which it fails for all arguments tried.
pub(super) fn weigh(violation: &Violation, trial: &mut Trial<'_>) -> Weight {
    let information = |grounds| Weight::at_most(Level::Information, grounds);
    if trial.is_in_setup() {
        return information(Grounds::InSetup);
    }
    if let Some(explanation) = checks::fails_in_every_call(trial, violation) {
        return Weight::at_most(Level::Warning, Grounds::Always(explanation));
    }
    match checks::other_arguments(trial, violation) {
        Ok(other) => information(Grounds::OtherArguments(other)),
        Err(_) if checks::fails_from_the_start(trial, violation) => information(Grounds::FromTheStart),
        Err(_) if caveats::is_empty_pool(trial, violation) => {
            trial.lower(Level::Information, "nothing has been deposited yet");
            Weight::always("The divisor depends on a variable that is still zero.")
        }
        Err(_) if checks::is_only_reached(trial, violation) => {
            trial.lower(Level::Information, "no earlier call changed the failing operand");
            Weight::always("The earlier calls only opened the way to this check.")
        }
        Err(tried) => Weight::at_most(Level::Error, Grounds::LedThere { tried })
            .needing_callback(flatten::needs_callback(trial, violation)),
    }
}

/// How a test can observe that a check fails, or why it cannot.
pub(super) fn evidence(cause: Cause, replay: &Replay<'_>) -> Result<Evidence, &'static str> {
    match cause {
        Cause::Panic(code) if is_panic(&replay.outcome, code) => Ok(Evidence::Reverts(code)),
        Cause::Panic(code) if panics_again(replay, code) => Ok(Evidence::RevertsInside(code)),
        Cause::Panic(_) => {
            Err("a call inside of the last one fails, the contract hides that, and made alone that call does not fail")
        }
        Cause::Event => Ok(Evidence::Logs),
        Cause::Invalid(_) | Cause::Guard => {
            let given = if replay.is_deployment { CREATE_GAS } else { CALL_GAS };
            // Each enclosing frame keeps 1/64 of the gas. The threshold allows for a few such frames.
            if replay.outcome.gas > given / 32 * 30 {
                Ok(Evidence::Burns)
            } else {
                Err("a call inside of the last one burns the little gas that it gets, and the contract hides that")
            }
        }
        Cause::Collision(..) | Cause::Other(_) => Err("no check fails"),
    }
}

/// Whether a failed inner call panics with the same code when it is made directly after the last call.
fn panics_again(replay: &Replay<'_>, code: u64) -> bool {
    let mut executor = replay.harness.executor();
    let made_alone =
        |call: &&CallNode| call.depth > 0 && !call.success && matches!(call.kind, CallKind::Call | CallKind::Static);
    replay.calls.iter().filter(made_alone).any(|call| {
        let call = Call {
            sender: call.caller,
            target: CallTarget::Account(call.target, call.input.clone()),
            value: call.value,
            moment: replay.after.moment(),
            gas_limit: None,
            scripted: None,
        };
        is_panic(&executor.execute(&replay.after, &call), code)
    })
}

pub(super) fn is_panic(outcome: &Outcome, code: u64) -> bool {
    let data = [&PANIC_SELECTOR.to_be_bytes()[..], &U256::from(code).to_be_bytes::<32>()].concat();
    outcome.status == Status::Revert && outcome.output == data
}
