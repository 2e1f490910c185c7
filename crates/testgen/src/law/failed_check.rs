//! The law of a failing `assert`, compiler check or property.

use crate::last_step::Replay;
use alloy_primitives::U256;
use bellwether_evm::evm::{CALL_GAS, CREATE_GAS, Call, CallKind, CallNode, CallTarget, selectors::PANIC};
use bellwether_oracle::{
    experiment::{CheckFailure, Effect, Law, Term},
    oracle::{Cause, Expected, is_panic},
};

/// `None` if the cause is not a check.
pub(super) fn of_check(cause: Cause, last: &Replay<'_>) -> Option<Law> {
    let failure = match cause {
        Cause::Panic(code) if is_panic(&last.outcome, code) => Some(CheckFailure::Panic(code)),
        Cause::Panic(code) if panics_again(last, code) => Some(CheckFailure::CaughtPanic(code, None)),
        Cause::Panic(code) => caught(last, code, &PANIC),
        Cause::Event => Some(CheckFailure::Log),
        Cause::Invalid(_) | Cause::Guard if burns_gas(last) => Some(CheckFailure::BurntGas),
        Cause::Invalid(_) | Cause::Guard => caught(last, 0x01, &[]),
        Cause::Collision(..) | Cause::Other(_) => return None,
    };
    Some(Law::never(failure.map_or(Effect::SameResults, Effect::FailedCheck)))
}

pub(super) fn of_property(expected: Expected, last: &Replay<'_>) -> Law {
    let is_symbolic = last.transaction.as_ref().is_some_and(|call| last.harness.calls.is_symbolic_test(call.call));
    match expected {
        // After a fix, the test may reject the input with another revert.
        _ if is_symbolic && is_panic(&last.outcome, 0x01) => Law::never(Effect::FailedCheck(CheckFailure::Panic(0x01))),
        Expected::Success => Law::succeeds(),
        Expected::Revert => Law::reverts(),
        Expected::True => Law::equal(Term::Output, Term::Bytes(U256::ONE.to_be_bytes_vec())),
    }
}

/// Whether the call consumes nearly all of its gas, as INVALID does. Each enclosing frame keeps 1/64 of the gas, and the threshold
/// allows for a few such frames.
fn burns_gas(last: &Replay<'_>) -> bool {
    let given = if last.is_deployment { CREATE_GAS } else { CALL_GAS };
    last.outcome.gas > given / 32 * 30
}

/// The last inner call that fails with this output, if a test can watch it. A test can replace only code that exists before the call.
fn caught(last: &Replay<'_>, code: u64, output: &[u8]) -> Option<CheckFailure> {
    let is_watched =
        |call: &&CallNode| call.depth > 0 && call.kind != CallKind::Create && last.before.has_code(call.code);
    let failed = last.calls.iter().filter(is_watched).rfind(|call| !call.success && call.output.starts_with(output))?;
    Some(CheckFailure::CaughtPanic(code, Some(failed.selector().unwrap_or_default())))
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
            is_batched: false,
            scripted: None,
        };
        is_panic(&executor.execute(&replay.after, &call), code)
    })
}
