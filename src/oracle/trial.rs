//! A [`Trial`] is the context in which an oracle triages one violation: its sequence as a scenario, a runner for
//! experiments, and the notes that go into the finding.

use super::{
    proof::{Notes, Proof},
    violation::Violation,
};
use crate::{
    attack::Lab,
    evm::{Executor, Failure, Outcome, Preimage, Snapshot},
    experiment::{Intervention, Run, Scenario},
    harness::{Action, Checkpoints, Harness},
    input::{MadeCalls, Transaction},
    project::Level,
};
use std::{
    ops::{ControlFlow, Deref, DerefMut},
    rc::Rc,
};

/// The violations of the last run of an executor, each with the index of the failure that it judges.
pub(crate) type Judge<'a> = dyn FnMut(&Executor, &Outcome) -> Vec<(usize, Violation)> + 'a;

/// A sequence that shows a violation, ready for experiments.
pub struct Trial<'a> {
    pub(super) lab: Lab<'a>,
    pub(super) judge: &'a mut Judge<'a>,
    /// `None` if the violation happens during setup.
    pub(super) last: Option<LastCall<'a>>,
    /// Calls that led to new states.
    pub(super) made: &'a MadeCalls,
    pub(super) notes: Notes,
}

/// The last call of a sequence.
#[derive(Debug)]
pub(crate) struct LastCall<'a> {
    pub(crate) transaction: &'a Transaction,
    /// The state before it.
    pub(crate) before: Snapshot,
    /// The state right after the setup.
    pub(crate) start: Snapshot,
}

/// A run whose last call shows a violation.
#[derive(Debug)]
pub(super) struct Witness {
    pub(super) run: Run,
    pub(super) failure: Failure,
}

/// The step that shows a violation, which may belong to the setup.
#[derive(Debug)]
pub(super) struct Shown {
    pub(super) failure: Failure,
    pub(super) before: Snapshot,
    pub(super) after: Snapshot,
    /// The hashes that it computes.
    pub(super) preimages: Vec<Preimage>,
}

impl std::fmt::Debug for Trial<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Trial").field("last", &self.last).finish_non_exhaustive()
    }
}

impl<'a> Deref for Trial<'a> {
    type Target = Lab<'a>;

    fn deref(&self) -> &Lab<'a> {
        &self.lab
    }
}

impl<'a> DerefMut for Trial<'a> {
    fn deref_mut(&mut self) -> &mut Lab<'a> {
        &mut self.lab
    }
}

impl<'a> Trial<'a> {
    /// The contract with its world.
    pub fn harness(&self) -> &'a Harness {
        self.lab.harness
    }

    /// Whether the violation happens during setup.
    pub fn is_in_setup(&self) -> bool {
        self.last.is_none()
    }

    /// Whether an account reacts to being called.
    pub fn has_reaction(&self) -> bool {
        self.lab.sequence.transactions.iter().any(|transaction| transaction.reaction.is_some())
    }

    /// Only the last transaction, from the state before it.
    pub(super) fn last_call(&self) -> Option<Scenario> {
        self.last.as_ref().map(|last| Scenario::new(Rc::new(last.before.clone()), vec![last.transaction.clone()]))
    }

    /// Runs a scenario; `None` unless its last call shows the violation.
    pub(super) fn witness(&mut self, scenario: &Scenario, violation: &Violation) -> Option<Witness> {
        let run = self.lab.runner.run(scenario)?;
        let failure = self.failure(&run.last().outcome, violation)?;
        Some(Witness { run, failure })
    }

    /// Whether a scenario still shows the violation after interventions.
    pub(super) fn shows(&mut self, scenario: &Scenario, interventions: &[Intervention], violation: &Violation) -> bool {
        let Some(run) = self.lab.runner.run(&self.lab.vary(scenario, interventions)) else { return false };
        (self.judge)(&self.lab.runner.executor, &run.last().outcome).iter().any(|(_, shown)| shown == violation)
    }

    /// The sequence without the calls that the violation does not need.
    pub(super) fn minimal(&mut self, violation: &Violation) -> Option<Scenario> {
        Some(self.scenario()?.minimized(|shorter| self.shows(shorter, &[], violation)))
    }

    /// Runs one transaction on a state, and returns its violations.
    pub(super) fn run(&mut self, state: &Snapshot, transaction: &Transaction) -> Vec<(usize, Violation)> {
        let outcome =
            self.lab.runner.executor.run(state, &self.lab.harness.call(Action::Call(transaction), state.moment()));
        (self.judge)(&self.lab.runner.executor, &outcome)
    }

    /// Runs the last step in detail, and leaves it in the executor.
    pub(super) fn replay_last_step(&mut self) -> Option<Outcome> {
        if let Some(last) = self.last_call() {
            return Some(self.lab.runner.run(&last)?.last().outcome.clone());
        }
        let (executor, mut outcome) = (&mut self.lab.runner.executor, None);
        executor.set_detailed(true);
        let _ = self.lab.harness.run_while(executor, self.lab.sequence, &mut Checkpoints::default(), |step| {
            outcome = (step.left == 0).then(|| step.outcome.clone());
            ControlFlow::Continue(())
        });
        executor.set_detailed(false);
        outcome
    }

    /// The last step in detail; `None` unless it shows the violation.
    pub(super) fn shown(&mut self, violation: &Violation) -> Option<Shown> {
        let outcome = self.replay_last_step()?;
        let (failure, executor) = (self.failure(&outcome, violation)?, &self.lab.runner.executor);
        let preimages = executor.observation().preimages.clone();
        Some(Shown { failure, before: executor.before().clone(), after: executor.after().clone(), preimages })
    }

    /// Records the experiment that proves the violation.
    pub(super) fn prove(&mut self, proof: Proof) {
        self.notes.proof = Some(proof);
    }

    /// Caps the level of the finding, which then states the reason. Another sequence may still prove more.
    pub(super) fn lower(&mut self, level: Level, reason: impl Into<String>) {
        self.notes.caveats.push((level, reason.into()));
    }

    fn failure(&mut self, outcome: &Outcome, violation: &Violation) -> Option<Failure> {
        let (index, _) =
            (self.judge)(&self.lab.runner.executor, outcome).into_iter().find(|(_, it)| it == violation)?;
        self.lab.runner.executor.observation().failures.get(index).cloned()
    }
}
