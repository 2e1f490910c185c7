//! Runs the fuzz tests in turn until each has had some inputs that `vm.assume` accepts.

use crate::{
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, model::Fuzzer},
    search::KeepState,
};

/// The accepted inputs that each test gets. A heuristic.
const RUNS: u32 = 8;
/// The rejected inputs after which a test is left to the other stages: forge's `max_test_rejects`.
const MAX_REJECTS: u32 = 65_536;
/// Calls in one step, about as many as another stage makes.
const BATCH: usize = 8;
/// One in this many rejected inputs is solved for its assumption. A heuristic.
const INVERSION_INTERVAL: u32 = 8;

impl Fuzzer {
    pub(super) fn first_runs(&mut self, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let root = self.roots[0].clone();
        for _ in 0..BATCH {
            if budget.is_spent() {
                return;
            }
            let Some((test, mut runs, mut rejects)) = self.starved_tests.pop_front() else { return };
            let transaction = self.generator.transaction(&mut self.rng, test);
            let before = self.records.rejected(test);
            self.execute(executor, &root, transaction.clone(), KeepState::IfNewPath, budget);
            let is_stuck = rejects % INVERSION_INTERVAL == INVERSION_INTERVAL - 1;
            if self.records.rejected(test) > before
                && !(is_stuck && self.invert(executor, (&root, &transaction), (None, 0), budget))
            {
                rejects += 1;
            } else {
                runs += 1;
            }
            if runs < RUNS && rejects < MAX_REJECTS {
                self.starved_tests.push_back((test, runs, rejects));
            }
        }
    }
}
