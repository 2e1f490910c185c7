//! A [`Trial`] is the context in which an oracle triages one violation: its sequence as a scenario, a runner for
//! experiments, and the notes that go into the finding.

use super::{
    proof::{Notes, Proof},
    violation::Violation,
};
use crate::{
    evm::{Executor, Failure, Outcome, Preimage, Snapshot},
    experiment::{Intervention, Run, Runner, Scenario, Select},
    harness::{Action, Checkpoints, Harness},
    input::{MadeCalls, Sequence, Setup, Transaction},
    project::{Level, Products},
};
use alloy_primitives::Address;
use std::{ops::ControlFlow, rc::Rc};

/// Transactions that the experiments on one violation may run. Heuristic.
const BUDGET: u64 = 20_000;

/// The violations of the last run of an executor, each with the index of the failure that it judges.
pub(crate) type Judge<'a> = dyn FnMut(&Executor, &Outcome) -> Vec<(usize, Violation)> + 'a;

/// A sequence that shows a violation, ready for experiments.
pub struct Trial<'a> {
    pub(super) harness: &'a Harness,
    pub(super) runner: Runner<'a>,
    pub(super) judge: &'a mut Judge<'a>,
    pub(super) sequence: &'a Sequence,
    /// `None` if the violation happens during setup.
    pub(super) last: Option<LastCall<'a>>,
    /// Calls that led to new states.
    pub(super) made: &'a MadeCalls,
    pub(super) products: &'a Products,
    pub(super) notes: Notes,
    /// Whether an oracle may search for an attack around the sequence. A shrunk one must be the attack itself.
    pub(super) may_search: bool,
    /// The state after the sequence's own setup.
    start: Option<Rc<Snapshot>>,
    /// The state after the planned setup, once it was needed.
    planned: Option<Rc<Snapshot>>,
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

impl<'a> Trial<'a> {
    pub(crate) fn new(
        harness: &'a Harness,
        executor: Executor,
        judge: &'a mut Judge<'a>,
        sequence: &'a Sequence,
        last: Option<LastCall<'a>>,
        made: &'a MadeCalls,
        products: &'a Products,
    ) -> Self {
        let (runner, start) =
            (Runner::new(harness, executor, BUDGET), last.as_ref().map(|it| Rc::new(it.start.clone())));
        Self {
            harness,
            runner,
            judge,
            sequence,
            last,
            made,
            products,
            notes: Notes::default(),
            may_search: true,
            start,
            planned: None,
        }
    }

    /// The contract with its world.
    pub fn harness(&self) -> &'a Harness {
        self.harness
    }

    /// Whether the violation happens during setup.
    pub fn is_in_setup(&self) -> bool {
        self.last.is_none()
    }

    /// Whether an account reacts to being called.
    pub fn has_reaction(&self) -> bool {
        self.sequence.transactions.iter().any(|transaction| transaction.reaction.is_some())
    }

    /// All transactions, from the state after the setup.
    pub(super) fn scenario(&self) -> Option<Scenario> {
        self.scenario_of(self.sequence.transactions.clone())
    }

    /// Other transactions, from the same state.
    pub(super) fn scenario_of(&self, calls: Vec<Transaction>) -> Option<Scenario> {
        Some(Scenario::new(self.start.clone()?, calls))
    }

    /// Only the last transaction, from the state before it.
    pub(super) fn last_call(&self) -> Option<Scenario> {
        self.last.as_ref().map(|last| Scenario::new(Rc::new(last.before.clone()), vec![last.transaction.clone()]))
    }

    /// The states after the planned setup and after the sequence's own. A shrunk setup is left out, because it may
    /// lack the call that gives the contract its owner.
    pub(super) fn starts(&mut self) -> Vec<Rc<Snapshot>> {
        let own: &Setup = &self.sequence.setup;
        let planned = self.harness.planned_setup(own);
        if own != planned && self.planned.is_none() {
            self.planned = self.harness.set_up(&mut self.runner.executor, planned, |_| ()).1.map(Rc::new);
        }
        let whole = self.start.iter().filter(|_| own.steps().len() >= planned.steps().len());
        self.planned.iter().chain(whole).cloned().collect()
    }

    pub(super) fn name(&self, account: Address) -> String {
        self.harness.name_of(account).unwrap_or_else(|| account.to_string())
    }

    /// A scenario after interventions.
    pub(super) fn vary(&self, scenario: &Scenario, interventions: &[Intervention]) -> Scenario {
        scenario.with(&self.harness.calls, interventions)
    }

    /// Runs a scenario; `None` unless its last call shows the violation.
    pub(super) fn witness(&mut self, scenario: &Scenario, violation: &Violation) -> Option<Witness> {
        let run = self.runner.run(scenario)?;
        let failure = self.failure(&run.last().outcome, violation)?;
        Some(Witness { run, failure })
    }

    /// Whether a scenario still shows the violation after interventions.
    pub(super) fn shows(&mut self, scenario: &Scenario, interventions: &[Intervention], violation: &Violation) -> bool {
        let Some(run) = self.runner.run(&self.vary(scenario, interventions)) else { return false };
        (self.judge)(&self.runner.executor, &run.last().outcome).iter().any(|(_, shown)| shown == violation)
    }

    /// The sequence without the calls that the violation does not need.
    pub(super) fn minimal(&mut self, violation: &Violation) -> Option<Scenario> {
        Some(self.minimize(self.scenario()?, |trial, shorter| trial.shows(shorter, &[], violation)))
    }

    /// Drops each call before the last one if `holds` is true without it.
    pub(super) fn minimize(&mut self, scenario: Scenario, holds: impl Fn(&mut Self, &Scenario) -> bool) -> Scenario {
        (0..scenario.last()).rev().fold(scenario, |scenario, at| {
            let shorter = self.vary(&scenario, &[Intervention::Drop(Select::At(vec![at]))]);
            if holds(self, &shorter) { shorter } else { scenario }
        })
    }

    /// Runs one transaction on a state, and returns its violations.
    pub(super) fn run(&mut self, state: &Snapshot, transaction: &Transaction) -> Vec<(usize, Violation)> {
        let outcome = self.runner.executor.run(state, &self.harness.call(Action::Call(transaction), state.moment()));
        (self.judge)(&self.runner.executor, &outcome)
    }

    /// Runs the last step in detail, and leaves it in the executor.
    pub(super) fn replay_last_step(&mut self) -> Option<Outcome> {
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
    pub(super) fn shown(&mut self, violation: &Violation) -> Option<Shown> {
        let outcome = self.replay_last_step()?;
        let (failure, executor) = (self.failure(&outcome, violation)?, &self.runner.executor);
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
        let (index, _) = (self.judge)(&self.runner.executor, outcome).into_iter().find(|(_, it)| it == violation)?;
        self.runner.executor.observation().failures.get(index).cloned()
    }
}
