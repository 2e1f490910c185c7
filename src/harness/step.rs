//! The released [`Step`].

use crate::{
    convert::IntoReleased,
    evm::{Executor, Outcome, Snapshot},
    world::Action,
};
use bellwether_world::harness as engine;

/// One executed step.
#[derive(Debug)]
pub struct Step<'a> {
    /// The action.
    pub action: Action<'a>,
    /// The execution result.
    pub outcome: &'a Outcome,
    /// The state before it.
    pub before: &'a Snapshot,
    /// The state after it.
    pub after: &'a Snapshot,
    /// The executor, which holds the observation of the step.
    pub executor: &'a Executor,
    /// The number of remaining steps, unless a deployment fails.
    pub left: usize,
}

impl Step<'_> {
    /// Lends the released form of a step to `work`.
    pub(super) fn lend<T>(step: &engine::ExecutedStep<'_>, work: impl FnOnce(&Step<'_>) -> T) -> T {
        let engine::ExecutedStep { action, outcome, before, after, executor, left } = *step;
        let action = match action {
            engine::Action::Deploy(deployment) => Action::Deploy(deployment),
            engine::Action::Call(call) => Action::Call(&call.clone().into_released()),
        };
        work(&Step { action, outcome, before, after, executor, left })
    }
}
