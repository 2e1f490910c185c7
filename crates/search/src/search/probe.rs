//! Probing: a [`FiniteDifference`] is the effect of moving one variable by a step.

use super::{
    constraint::{Operands, PathConstraint},
    objective_search::{ObjectiveSearch, Reached},
    runner::Runner,
    variable::{Assignment, Variable},
};
use crate::corpus::State;
use alloy_primitives::{Address, U256};
use bellwether_analysis::solve::{Integer, StepRange, centered, unsigned};
use bellwether_world::input::{Field, Transaction, unused_svm_words};
use rand::RngExt;

/// The change in branch operands between the base run and a run with one variable stepped.
#[derive(Debug, Clone)]
pub(super) struct FiniteDifference {
    pub(super) variable: Variable,
    /// The variable's current value.
    pub(super) now: Integer,
    /// The allowed offsets from the current value.
    pub(super) span: StepRange,
    /// The step that the probe applied.
    pub(super) step: Integer,
    /// The operand changes at the branches before the objective, by branch index. Unchanged branches are omitted.
    pub(super) moves: Vec<(usize, Delta)>,
    /// The operand change at the objective.
    pub(super) at_goal: Delta,
    /// The result of this variable's prediction, if that has already run.
    pub(super) predicted: Option<Seen>,
}

/// A run in which only one variable was changed.
#[derive(Debug, Clone, Copy)]
pub(super) struct Seen {
    pub(super) steps: Integer,
    /// The difference in that run; none if it diverged.
    pub(super) difference: Option<Integer>,
}

/// A variable whose change alone makes the run leave the path to the objective, with its effect up to that branch.
#[derive(Debug, Clone)]
pub(super) struct CoupledVariable {
    pub(super) column: FiniteDifference,
    /// The index of the branch at which the run diverges.
    pub(super) row: usize,
}

/// The result of probing several variables one at a time.
#[derive(Debug, Default)]
pub(super) struct Probed {
    pub(super) columns: Vec<FiniteDifference>,
    pub(super) bound: Vec<CoupledVariable>,
}

/// The change of two operands, and of their difference.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Delta {
    pub(super) left: U256,
    pub(super) right: U256,
    pub(super) way: Integer,
}

impl Delta {
    pub(super) fn between(was: Operands, is: Operands) -> Self {
        let (before, after) = (was.difference(), is.difference());
        let way = after.value - before.value;
        // Modulo 2^256, take the shorter direction.
        let way = if before.modular { centered(way) } else { way };
        Self { left: is.left.wrapping_sub(was.left), right: is.right.wrapping_sub(was.right), way }
    }

    /// Whether the difference can be extrapolated. A hash changes in all bits, so large changes are rejected, unless
    /// their low bits are zero, as after a small step of a left-aligned value.
    pub(super) fn can_be_followed(&self) -> bool {
        let way = self.way.unsigned_abs();
        !way.is_zero() && (way.bit_len() <= 200 || way.trailing_zeros() >= 64)
    }

    pub(super) fn is_none(&self) -> bool {
        self.left.is_zero() && self.right.is_zero()
    }
}

/// Whether a variable belongs to the transaction itself or to its attacker callback.
fn is_of_call(variable: &Variable) -> bool {
    matches!(
        variable,
        Variable::Field(_) | Variable::CallBack(_) | Variable::Answer | Variable::Returned(_) | Variable::GasLimit
    )
}

fn same_balance(one: &State, other: &State, address: Address) -> bool {
    one.snapshot.balance(address) == other.snapshot.balance(address)
}

impl<R: Runner> ObjectiveSearch<'_, R> {
    /// Moves each word of the transaction by a step.
    pub(super) fn probe_fields(
        &mut self,
        assignment: &Assignment,
        constraint: &PathConstraint,
    ) -> Result<Probed, Reached> {
        let mut variables: Vec<Variable> =
            assignment.words(&self.calls()).into_iter().map(|(variable, _)| variable).collect();
        if assignment.transaction.has_svm_words() {
            let unused = unused_svm_words(&self.state.snapshot, self.runner.observation());
            variables.retain(|variable| !matches!(variable, Variable::Returned(index) if unused.contains(index)));
        }
        while variables.len() > self.tuning.probed_words {
            let at = self.runner.parts().rng.random_range(0..variables.len());
            variables.swap_remove(at);
        }
        self.probe_each(assignment, constraint, variables.into_iter())
    }

    /// Probes the words of earlier transactions, latest first, that changed a slot or balance on which the objective's
    /// operands depend. Adds those transactions to the assignment, since the finite differences refer to them.
    pub(super) fn probe_earlier(
        &mut self,
        assignment: &Assignment,
        constraint: &PathConstraint,
        storage: &[FiniteDifference],
    ) -> Result<(Assignment, Vec<FiniteDifference>), Reached> {
        let table = self.calls();
        let mut moving = Vec::new();
        for column in storage.iter().filter(|column| !column.at_goal.is_none()) {
            if let Variable::Storage { address, slot, .. } = column.variable {
                moving.push((address, slot));
            }
        }
        let called = table.instance(assignment.transaction.call.target).address;
        let paid = self
            .state
            .ancestors()
            .take(self.tuning.probed_earlier_calls)
            .any(|state| state.from.as_ref().is_some_and(|(before, _)| !same_balance(before, state, called)));
        let pays = paid && self.depends_on_balance(assignment, constraint, called)?;
        let mut states: Vec<&State> = self.state.ancestors().take(self.tuning.probed_earlier_calls).collect();
        states.reverse();
        let matters = |before: &State, after: &State| {
            let changes = |(address, slot): &(Address, U256)| {
                before.snapshot.slot(*address, *slot) != after.snapshot.slot(*address, *slot)
            };
            moving.iter().any(changes) || (pays && !same_balance(before, after, called))
        };
        // The calls before the first one that matters are left as they are.
        let calls =
            states.iter().filter_map(|state| state.from.as_ref().map(|(before, call)| (matters(before, state), call)));
        let calls: Vec<(bool, Transaction)> =
            calls.skip_while(|(matters, _)| !matters).map(|(matters, call)| (matters, call.clone())).collect();
        let earlier: Vec<Transaction> = calls.iter().map(|(_, call)| call.clone()).collect();
        let mut variables = Vec::new();
        for (at, (_, call)) in calls.iter().enumerate().rev().filter(|(_, (matters, _))| *matters) {
            let fields = call.words(&table).into_iter().map(|(field, _)| Variable::Earlier { at, field });
            variables.extend(fields);
        }
        variables.truncate(self.tuning.probed_earlier_words);
        let assignment = Assignment { earlier, ..assignment.clone() };
        let probed = self.probe_each(&assignment, constraint, variables.into_iter())?;
        Ok((assignment, probed.columns))
    }

    /// Whether the account's balance affects the objective's operands.
    fn depends_on_balance(
        &mut self,
        assignment: &Assignment,
        constraint: &PathConstraint,
        address: Address,
    ) -> Result<bool, Reached> {
        let balance = assignment.snapshot.balance(address).saturating_add(U256::ONE);
        let snapshot = assignment.snapshot.with_balance(address, balance);
        self.peek(&Assignment { snapshot, ..assignment.clone() })?;
        Ok(self.evaluate(constraint).is_none_or(|operands| !Delta::between(constraint.operands, operands).is_none()))
    }

    /// Probes each variable in the slots that were read, on a scratch state (HARVEY §V, aggressive mode).
    pub(super) fn probe_storage(
        &mut self,
        assignment: &Assignment,
        constraint: &PathConstraint,
        reads: &[(Address, U256)],
    ) -> Result<Vec<FiniteDifference>, Reached> {
        let mut variables = Vec::new();
        for (address, slot) in reads.iter().take(self.tuning.looked_slots) {
            for (shift, bits) in self.search().variables(*address, *slot) {
                variables.push(Variable::Storage { address: *address, slot: *slot, shift, bits });
            }
        }
        Ok(self.probe_each(assignment, constraint, variables.into_iter())?.columns)
    }

    pub(super) fn probe_each(
        &mut self,
        assignment: &Assignment,
        constraint: &PathConstraint,
        variables: impl Iterator<Item = Variable>,
    ) -> Result<Probed, Reached> {
        let mut probed = Probed::default();
        for variable in variables {
            self.probe(assignment, constraint, variable, &mut probed)?;
        }
        Ok(probed)
    }

    /// Moves one variable and records its effect.
    fn probe(
        &mut self,
        assignment: &Assignment,
        constraint: &PathConstraint,
        variable: Variable,
        probed: &mut Probed,
    ) -> Result<(), Reached> {
        let calls = self.calls();
        let Some(now) = variable.number(assignment, &calls) else { return Ok(()) };
        let Some(span) = variable.span(now, assignment, &calls) else { return Ok(()) };
        let mut bound = None;
        for step in self.steps(&variable, now) {
            let mut moved = assignment.clone();
            if !variable.set(&mut moved, self.runner.parts().generator, now + step) {
                continue;
            }
            if matches!(variable, Variable::Storage { .. }) {
                self.peek(&moved)?;
            } else {
                self.run(&moved)?;
            }
            if let Some(operands) = self.evaluate(constraint) {
                let moves = self.moves(constraint, constraint.prefix.len());
                let at_goal = Delta::between(constraint.operands, operands);
                let mut column =
                    FiniteDifference { variable: variable.clone(), now, span, step, moves, at_goal, predicted: None };
                if is_of_call(&variable) {
                    column.predicted = self.predict_univariate(assignment, constraint, &column)?;
                }
                probed.columns.push(column);
                return Ok(());
            }
            if !self.prefix_failed && bound.is_none() && !matches!(variable, Variable::Storage { .. }) {
                let row = constraint.divergence(self.runner.observation());
                bound = row.map(|row| (row, step, self.moves(constraint, row + 1)));
            }
            if is_of_call(&variable) && self.constraint().is_some() {
                self.alternative.get_or_insert(moved);
            }
        }
        if let Some((row, step, moves)) = bound {
            let column =
                FiniteDifference { variable, now, span, step, moves, at_goal: Delta::default(), predicted: None };
            probed.bound.push(CoupledVariable { column, row });
        }
        Ok(())
    }

    /// The operand changes at the first `count` branches of the last run.
    pub(super) fn moves(&self, constraint: &PathConstraint, count: usize) -> Vec<(usize, Delta)> {
        let pairs = constraint.prefix[..count].iter().zip(&self.runner.observation().branches);
        let moves = pairs.map(|(was, is)| Delta::between(Operands::of(was), Operands::of(is)));
        moves.enumerate().filter(|(_, moved)| !moved.is_none()).collect()
    }

    /// The probe steps for a variable: ±1 in early attempts, then random powers of two, since some effects need a
    /// larger change.
    fn steps(&mut self, variable: &Variable, now: Integer) -> Vec<Integer> {
        if let Variable::Field(Field::Sender) | Variable::Earlier { field: Field::Sender, .. } = variable {
            let senders = self.runner.parts().generator.senders.iter();
            let numbers = senders.map(|sender| unsigned(sender.into_word().into()));
            let mut others: Vec<Integer> = numbers.filter(|number| *number != now).map(|number| number - now).collect();
            others.truncate(1);
            return others;
        }
        let size: Integer = if self.attempt < self.tuning.unit_probes {
            Integer::ONE
        } else {
            Integer::ONE << self.runner.parts().rng.random_range(0..80_usize)
        };
        vec![size, -size]
    }
}
