//! Replays that confirm and explain a sequence.

use crate::{
    convert::{IntoReleased, ToEngine},
    evm::Executor,
    finding::{Discovery, Finding, Story, Unproven},
    harness::{Checkpoints, Harness},
    input::Sequence,
    oracle::{OracleSet, Violation},
    project::Level,
};
use bellwether_finding as engine;
use std::{ops::ControlFlow, sync::Arc};

/// Replays a sequence from a clean world and, if `violation` reproduces, makes a finding of it without shrinking.
///
/// # Errors
///
/// If the violation does not reproduce, its oracle rejects it, or it needs a world that the project contradicts.
pub fn describe(
    harness: &Arc<Harness>,
    oracles: &mut OracleSet,
    sequence: Sequence,
    violation: Violation,
    level: Level,
    discovery: Discovery,
) -> Result<Finding, Unproven> {
    engine::describe(&harness.to_engine(), &mut oracles.engine, sequence.to_engine(), violation, level, discovery)
        .into_released()
}

/// The violations of the last call of `sequence`, replayed from a clean world.
pub fn last_violations(
    harness: &Harness,
    executor: &mut Executor,
    oracles: &mut OracleSet,
    sequence: &Sequence,
) -> Vec<Violation> {
    engine::last_violations(&harness.to_engine(), executor, &mut oracles.engine, &sequence.to_engine())
}

/// Whether the last step of `sequence` reproduces `violation` from a clean world. Without transactions, that is the
/// last setup step.
pub fn shows(
    harness: &Harness,
    executor: &mut Executor,
    oracles: &mut OracleSet,
    sequence: &Sequence,
    violation: &Violation,
) -> bool {
    engine::shows(&harness.to_engine(), executor, &mut oracles.engine, &sequence.to_engine(), violation)
}

/// Like [`shows`], but `goes_on` receives the gas of each transaction and may stop the replay. Skips the prefix that
/// the sequence shares with the last one run with these checkpoints.
pub fn shows_while(
    harness: &Harness,
    executor: &mut Executor,
    oracles: &mut OracleSet,
    checkpoints: &mut Checkpoints,
    (sequence, violation): (&Sequence, &Violation),
    goes_on: impl FnMut(u64) -> ControlFlow<()>,
) -> Option<bool> {
    engine::shows_while(
        &harness.to_engine(),
        executor,
        &mut oracles.engine,
        checkpoints,
        (&sequence.to_engine(), violation),
        goes_on,
    )
}

/// Replays the sequence from a clean world and describes each step.
pub fn tell(harness: &Harness, sequence: &Sequence) -> Story {
    engine::tell(&harness.to_engine(), &sequence.to_engine())
}

/// The calls of a world's setup, one line each, except those that set stubs' return values. A sender other than the
/// deployer is named.
pub fn told_setup_calls(harness: &Harness) -> Vec<String> {
    engine::told_setup_calls(&harness.to_engine())
}

/// The trace of a sequence in a world, as lines of plain text.
pub fn trace(harness: &Harness, sequence: &Sequence) -> String {
    engine::trace(&harness.to_engine(), &sequence.to_engine())
}
