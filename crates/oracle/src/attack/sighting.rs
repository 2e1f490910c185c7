//! Asks the oracles whether another run still shows a violation.

use super::lab::Lab;
use crate::{
    experiment::{Intervention, Run, Scenario},
    proof::Violation,
};
use bellwether_evm::evm::{Failure, Outcome, Preimage, Snapshot};
use bellwether_world::{
    harness::{Action, Checkpoints},
    input::Transaction,
};
use std::{ops::ControlFlow, rc::Rc};

/// A run whose last call shows a violation.
#[derive(Debug)]
pub(crate) struct Sighting {
    pub(crate) run: Run,
    pub(crate) failure: Failure,
}

/// The step that shows a violation, which may belong to the setup.
#[derive(Debug)]
pub(crate) struct Shown {
    pub(crate) failure: Failure,
    pub(crate) before: Snapshot,
    pub(crate) after: Snapshot,
    /// The hashes that the step computes, with their preimages.
    pub(crate) preimages: Vec<Preimage>,
}

impl Lab<'_> {
    /// Only the last transaction, from the state before it.
    pub(crate) fn last_call(&self) -> Option<Scenario> {
        self.last.as_ref().map(|last| Scenario::new(Rc::new(last.before.clone()), vec![last.transaction.clone()]))
    }

    /// Runs a scenario; `None` unless its last call shows the violation.
    pub(crate) fn sighting(&mut self, scenario: &Scenario, violation: &Violation) -> Option<Sighting> {
        let run = self.runner.run(scenario)?;
        let failure = self.failure(&run.last().outcome, violation)?;
        Some(Sighting { run, failure })
    }

    /// Whether a scenario still shows the violation after interventions.
    pub(crate) fn shows(&mut self, scenario: &Scenario, interventions: &[Intervention], violation: &Violation) -> bool {
        let Some(run) = self.runner.run(&self.vary(scenario, interventions)) else { return false };
        (self.detect)(&self.runner.executor, &run.last().outcome).iter().any(|(_, shown)| shown == violation)
    }

    /// The sequence without the calls that the violation does not need.
    pub(crate) fn minimal(&mut self, violation: &Violation) -> Option<Scenario> {
        Some(self.scenario()?.minimized(|shorter| self.shows(shorter, &[], violation)))
    }

    /// Runs one transaction on a state, and returns its violations.
    pub(crate) fn run(&mut self, state: &Snapshot, transaction: &Transaction) -> Vec<(usize, Violation)> {
        let outcome =
            self.runner.executor.execute(state, &self.harness.call(Action::Call(transaction), state.moment()));
        (self.detect)(&self.runner.executor, &outcome)
    }

    /// Replays the last step with detailed tracing, and leaves its observation in the executor.
    pub(crate) fn replay_last_step(&mut self) -> Option<Outcome> {
        if let Some(last) = self.last_call() {
            return Some(self.runner.run(&last)?.last().outcome.clone());
        }
        let (executor, mut outcome) = (&mut self.runner.executor, None);
        executor.set_detailed(true);
        let _ = self.harness.run_while(executor, self.sequence, &mut Checkpoints::default(), |step| {
            outcome = (step.left == 0).then(|| step.outcome.clone());
            ControlFlow::Continue(())
        });
        executor.set_detailed(false);
        outcome
    }

    /// The last step in detail; `None` unless it shows the violation.
    pub(crate) fn shown(&mut self, violation: &Violation) -> Option<Shown> {
        let outcome = self.replay_last_step()?;
        let (failure, executor) = (self.failure(&outcome, violation)?, &self.runner.executor);
        let preimages = executor.observation().preimages.clone();
        Some(Shown { failure, before: executor.before().clone(), after: executor.after().clone(), preimages })
    }

    fn failure(&mut self, outcome: &Outcome, violation: &Violation) -> Option<Failure> {
        let (index, _) = (self.detect)(&self.runner.executor, outcome).into_iter().find(|(_, it)| it == violation)?;
        self.runner.executor.observation().failures.get(index).cloned()
    }
}
