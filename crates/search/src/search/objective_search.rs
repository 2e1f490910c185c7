//! An [`ObjectiveSearch`] is one attempt at an objective from one state: its start, its budget, and the runs that it makes.

use super::{
    constraint::{Operands, PathConstraint},
    knowledge::Search,
    runner::{KeepState, Runner},
    variable::Assignment,
};
use crate::{
    corpus::{Objective, State},
    tuning::Tuning,
};
use bellwether_world::input::{CallTable, Setup, Transaction};
use std::sync::Arc;

/// One attempt to reach an objective.
pub(super) struct ObjectiveSearch<'a, R: Runner> {
    pub(super) runner: &'a mut R,
    pub(super) tuning: Arc<Tuning>,
    /// The attempt's starting state.
    pub(super) state: Arc<State>,
    pub(super) objective: Objective,
    /// The number of earlier attempts at the objective.
    pub(super) attempt: u32,
    /// An assignment that reaches the objective's branch on another path.
    pub(super) alternative: Option<Assignment>,
    /// Whether the last run stopped before the searched transaction, and so says nothing about the objective.
    pub(super) prefix_failed: bool,
}

/// The result of an attempt.
#[derive(Debug)]
pub enum Reached {
    /// The objective was reached.
    Yes,
    /// No progress; `stuck` if no input or storage word affected the operand difference.
    No { stuck: bool },
}

impl Reached {
    /// The budget is spent.
    pub(super) const SPENT: Self = Self::No { stuck: false };
}

impl<R: Runner> ObjectiveSearch<'_, R> {
    /// The state of the search.
    pub(super) fn search(&mut self) -> &mut Search {
        self.runner.parts().search
    }

    /// The call table of the world.
    pub(super) fn calls(&mut self) -> Arc<CallTable> {
        self.runner.parts().generator.calls.clone()
    }

    /// Runs an assignment as an ordinary input.
    ///
    /// # Errors
    ///
    /// If the objective is reached, or the budget is spent.
    pub(super) fn run(&mut self, assignment: &Assignment) -> Result<(), Reached> {
        let Some(setup) = self.other_setup(assignment) else {
            let calls = self.state.last_calls(assignment.earlier.len());
            let same = assignment.earlier.iter().zip(calls).take_while(|(one, other)| one == other).count();
            let state = self.state.ancestor(self.state.depth - assignment.earlier.len() + same);
            return self.run_from(state, &assignment.earlier[same..], &assignment.transaction);
        };
        self.spend()?;
        let Some(root) = self.runner.set_up(setup) else {
            self.prefix_failed = true;
            return Ok(());
        };
        let ended = self.run_from(root.clone(), &assignment.earlier, &assignment.transaction);
        if matches!(ended, Err(Reached::Yes)) {
            self.runner.keep_root(root);
        }
        ended
    }

    /// The assignment's setup, if it differs from the starting state's.
    fn other_setup(&self, assignment: &Assignment) -> Option<Setup> {
        let setup = (!assignment.setup.is_empty()).then(|| self.state.setup.with_words_of(&assignment.setup));
        setup.filter(|setup| *setup != *self.state.setup)
    }

    /// Runs earlier transactions and then one that may reach the objective; see [`run`](Self::run).
    pub(super) fn run_from(
        &mut self,
        mut state: Arc<State>,
        earlier: &[Transaction],
        transaction: &Transaction,
    ) -> Result<(), Reached> {
        for earlier in earlier {
            // An earlier call that fails ends the run: the transactions after it were made for another state.
            match self.call(&state, earlier, KeepState::Transient)? {
                Some(next) => state = next,
                None => {
                    self.prefix_failed = true;
                    return Ok(());
                }
            }
        }
        self.call(&state, transaction, KeepState::IfNewPath)?;
        if self.objective.is_reached(self.runner.observation()) {
            return Err(Reached::Yes);
        }
        Ok(())
    }

    /// The constraint of the last run.
    pub(super) fn constraint(&self) -> Option<PathConstraint> {
        (!self.prefix_failed)
            .then(|| PathConstraint::new(self.objective, self.runner.observation(), self.attempt, &self.tuning))
            .flatten()
    }

    /// The operands that decided the objective in the last run; none if that run diverged.
    pub(super) fn evaluate(&self, constraint: &PathConstraint) -> Option<Operands> {
        (!self.prefix_failed).then(|| constraint.evaluate(self.runner.observation())).flatten()
    }

    pub(super) fn call(
        &mut self,
        state: &Arc<State>,
        transaction: &Transaction,
        keep: KeepState,
    ) -> Result<Option<Arc<State>>, Reached> {
        self.spend()?;
        Ok(self.runner.run(state, transaction.clone(), keep))
    }

    /// Runs a transaction on a state that may not be reachable: it is counted, but leaves no trace except the observation.
    pub(super) fn peek(&mut self, assignment: &Assignment) -> Result<(), Reached> {
        self.spend()?;
        self.runner.peek(&assignment.snapshot, &assignment.transaction);
        Ok(())
    }

    /// Whether another run may be made.
    pub(super) fn has_budget(&mut self) -> bool {
        self.runner.may_run() && !self.search().budget.is_spent()
    }

    fn spend(&mut self) -> Result<(), Reached> {
        if !self.has_budget() {
            return Err(Reached::SPENT);
        }
        self.search().budget.spend_transaction();
        self.prefix_failed = false;
        Ok(())
    }
}
