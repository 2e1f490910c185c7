//! Runs the fuzz tests in turn until each has had every value of its fixtures, and some inputs that it accepts.

use crate::{
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, model::Fuzzer},
    search::KeepState,
};

/// The accepted inputs that each test gets. A heuristic.
const RUNS: u32 = 8;
/// The rejected inputs after which a test is left to the other stages: forge's `max_test_rejects`.
const MAX_REJECTS: u32 = 65_536;
/// The same for a symbolic test, whose `require`s the search solves. A heuristic.
const MAX_SYMBOLIC_REJECTS: u32 = 256;
/// Calls in one step, about as many as another stage makes.
const BATCH: usize = 8;
/// One in this many rejected inputs is solved for its assumption. A heuristic.
const INVERSION_INTERVAL: u32 = 8;

impl Fuzzer {
    pub(super) fn first_runs(&mut self, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let (root, calls) = (self.roots[0].clone(), self.session.harness.calls.clone());
        for _ in 0..BATCH {
            if budget.is_spent() {
                return;
            }
            let Some((test, mut runs, mut rejects)) = self.starved_tests.pop_front() else { return };
            let mut transaction = self.generator.transaction(&mut self.rng, test);
            let (row, rows) = ((runs + rejects) as usize, calls.fixture_rows(test));
            if row < rows {
                calls.set_fixture_row(&mut transaction, row);
            } else {
                calls.draw_fixtures(&mut self.rng, &mut transaction);
            }
            let before = self.records.rejected(test);
            let executed = self.execute(executor, &root, transaction.clone(), KeepState::IfNewPath, budget);
            let is_stuck = rejects % INVERSION_INTERVAL == INVERSION_INTERVAL - 1;
            let is_symbolic = calls.is_symbolic_test(test);
            let is_rejected = if self.records.rejected(test) > before {
                !(is_stuck && self.invert(executor, (&root, &transaction), (None, 0), budget))
            } else {
                is_symbolic && !executed.succeeded
            };
            if is_rejected {
                rejects += 1;
            } else {
                runs += 1;
            }
            let max_rejects = if is_symbolic { MAX_SYMBOLIC_REJECTS } else { MAX_REJECTS };
            if row + 1 < rows || runs < RUNS && rejects < max_rejects {
                self.starved_tests.push_back((test, runs, rejects));
            }
        }
    }
}
