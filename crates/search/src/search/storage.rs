//! Searches storage values when no input of the transaction reaches the objective. If another slot value would, the
//! function needs a longer sequence, which is built from the slot's known writers (HARVEY §V, demand-driven sequences).

use super::{
    constraint::PathConstraint,
    model::problem,
    objective_search::{ObjectiveSearch, Reached},
    probe::FiniteDifference,
    runner::{Runner, RunnerParts},
    variable::{Assignment, Variable},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::SlotAccess;
use std::sync::Arc;

impl<R: Runner> ObjectiveSearch<'_, R> {
    /// Tests whether another state would reach the objective, and if so searches for it. Returns the storage variables
    /// that affect any operand.
    pub(super) fn search_storage(
        &mut self,
        assignment: &Assignment,
        constraint: &PathConstraint,
        fields: &[FiniteDifference],
        reads: &[(Address, U256)],
    ) -> Result<Vec<FiniteDifference>, Reached> {
        let mut columns = self.probe_storage(assignment, constraint, reads)?;
        let moving: Vec<FiniteDifference> =
            columns.iter().filter(|column| !column.at_goal.is_none() || !column.moves.is_empty()).cloned().collect();
        if moving.is_empty() {
            return Ok(moving);
        }
        columns.extend_from_slice(fields);
        let problem = problem(constraint, &columns);
        for _ in 0..self.tuning.solutions {
            let RunnerParts { rng, search, .. } = self.runner.parts();
            let Some(steps) = problem.solve(rng, &mut search.budget) else { continue };
            let Some(wanted) = self.moved(assignment, &columns, &steps) else { continue };
            self.peek(&wanted)?;
            if !self.objective.is_reached(self.runner.observation()) {
                continue;
            }
            if self.search().switches.demand_driven {
                let mut slots: Vec<(Address, U256)> = columns
                    .iter()
                    .zip(&steps)
                    .filter(|(_, steps)| !steps.is_zero())
                    .filter_map(|(column, _)| match column.variable {
                        Variable::Storage { address, slot, .. } => Some((address, slot)),
                        Variable::Field(_)
                        | Variable::Earlier { .. }
                        | Variable::CallBack(_)
                        | Variable::Answer
                        | Variable::Returned(_)
                        | Variable::GasLimit
                        | Variable::Setup { .. } => None,
                    })
                    .collect();
                slots.dedup();
                self.request_storage(&wanted, &slots)?;
            }
            break;
        }
        Ok(moving)
    }

    /// Searches for a state that would reach the objective: records that the function needs longer sequences, and tries
    /// to set the slots one by one.
    fn request_storage(&mut self, wanted: &Assignment, slots: &[(Address, U256)]) -> Result<(), Reached> {
        *self.search().demanding.entry(wanted.transaction.call).or_default() += 1;
        let mut here = self.state.clone();
        for &(address, slot) in slots {
            let word = wanted.snapshot.slot(address, slot);
            if here.snapshot.slot(address, slot) != word && self.has_budget() {
                here = self.runner.store(here, &wanted.transaction, SlotAccess { address, slot }, word);
            }
        }
        if Arc::ptr_eq(&here, &self.state) {
            return Ok(());
        }
        // Run the solved transaction from the state that the slot search reached.
        let before = std::mem::replace(&mut self.state, here);
        let ended = self.run(wanted);
        self.state = before;
        ended
    }
}
