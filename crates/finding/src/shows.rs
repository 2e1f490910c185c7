//! Replays a sequence from a clean world, and asks the oracles about its last call.

use bellwether_evm::evm::Executor;
use bellwether_oracle::oracle::{OracleSet, Violation};
use bellwether_world::{
    harness::{Checkpoints, Harness},
    input::Sequence,
};
use std::ops::ControlFlow;

/// Whether the last step of `sequence` reproduces `violation` from a clean world. Without transactions, that is the
/// last setup step.
pub fn shows(
    harness: &Harness,
    executor: &mut Executor,
    oracles: &mut OracleSet,
    sequence: &Sequence,
    violation: &Violation,
) -> bool {
    last_violations(harness, executor, oracles, sequence).contains(violation)
}

/// Like [`shows`], but `goes_on` receives the gas of each transaction and may stop the replay. Skips the prefix that
/// the sequence shares with the last one run with these checkpoints.
pub fn shows_while(
    harness: &Harness,
    executor: &mut Executor,
    oracles: &mut OracleSet,
    checkpoints: &mut Checkpoints,
    (sequence, violation): (&Sequence, &Violation),
    mut goes_on: impl FnMut(u64) -> ControlFlow<()>,
) -> Option<bool> {
    if !harness.calls.allows_all(sequence) {
        return Some(false);
    }
    let violations = judge_last(harness, executor, oracles, checkpoints, sequence, &mut goes_on)?;
    Some(violations.contains(violation))
}

/// The violations of the last call of `sequence`, replayed from a clean world.
pub fn last_violations(
    harness: &Harness,
    executor: &mut Executor,
    oracles: &mut OracleSet,
    sequence: &Sequence,
) -> Vec<Violation> {
    let mut checkpoints = Checkpoints::default();
    let goes_on = &mut |_| ControlFlow::Continue(());
    judge_last(harness, executor, oracles, &mut checkpoints, sequence, goes_on).unwrap_or_default()
}

/// The violations of the last step; `None` if `goes_on` stopped the replay.
fn judge_last(
    harness: &Harness,
    executor: &mut Executor,
    oracles: &mut OracleSet,
    checkpoints: &mut Checkpoints,
    sequence: &Sequence,
    goes_on: &mut dyn FnMut(u64) -> ControlFlow<()>,
) -> Option<Vec<Violation>> {
    let (mut last, mut is_void) = (Vec::new(), false);
    executor.set_instruments(oracles.instruments());
    let end = harness.run_while(executor, sequence, checkpoints, |step| {
        is_void = step.outcome.is_void();
        if is_void {
            return ControlFlow::Break(());
        }
        if step.left == 0 {
            last = oracles.judge(step.executor, step.outcome);
        }
        goes_on(step.outcome.gas)
    });
    (is_void || end.is_continue()).then_some(last)
}
