//! [`Checkpoints`] cache the state after each step of a run. A run with a common prefix resumes after that prefix.

use super::step::ExecutedStep;
use crate::{
    input::{Setup, SetupStep},
    world::Action,
};
use bellwether_evm::evm::{Snapshot, Status};

/// The steps of a run, each with the state after it.
#[derive(Debug, Default)]
pub struct Checkpoints {
    steps: Vec<(SetupStep, Snapshot)>,
}

impl Checkpoints {
    /// The length of the common prefix and the state after it, or `genesis` if it is empty. The prefix excludes the
    /// last step, which always runs.
    pub(super) fn resume(&self, genesis: &Snapshot, steps: &[Action<'_>]) -> (usize, Snapshot) {
        let common = self.common(steps).min(steps.len().saturating_sub(1));
        self.state(common).map_or_else(|| (0, genesis.clone()), |state| (common, state.clone()))
    }

    /// The state after a setup, if the run began with it.
    pub(super) fn state_after(&self, setup: &Setup) -> Option<Snapshot> {
        let steps: Vec<Action<'_>> = setup.steps().iter().map(Action::of).collect();
        let is_known = self.common(&steps) == steps.len();
        self.state(steps.len()).filter(|_| is_known).cloned()
    }

    /// The length of the prefix that these steps share with the run.
    fn common(&self, steps: &[Action<'_>]) -> usize {
        self.steps.iter().zip(steps).take_while(|((known, _), step)| Action::of(known) == **step).count()
    }

    /// The cached state after the first `steps` steps, if any.
    fn state(&self, steps: usize) -> Option<&Snapshot> {
        self.steps.get(steps.checked_sub(1)?).map(|(_, state)| state)
    }

    /// Keeps only the first `steps` steps.
    pub(super) fn truncate(&mut self, steps: usize) {
        self.steps.truncate(steps);
    }

    /// Appends a step, unless it is a failed deployment.
    pub(super) fn push(&mut self, step: &ExecutedStep<'_>) {
        let known = match step.action {
            Action::Deploy(_) if step.outcome.status != Status::Success => return,
            Action::Deploy(deployment) => SetupStep::Deploy(deployment.clone()),
            Action::Call(transaction) => SetupStep::Call(transaction.clone()),
        };
        self.steps.push((known, step.after.clone()));
    }

    /// Whether nothing was run.
    pub fn is_empty(&self) -> bool {
        self.steps.is_empty()
    }
}
