//! Seeds a fuzzer with the sequences that succeeded when its world was planned.

use crate::{
    corpus::State,
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, model::Fuzzer},
    input::CallRules,
    search::KeepState,
};
use std::sync::Arc;

impl Fuzzer {
    /// Runs the next seed of the world. Returns whether there was one.
    pub(super) fn run_rehearsed(&mut self, executor: &mut Executor, budget: &mut TransactionBudget<'_>) -> bool {
        if self.rehearsed >= self.session.harness.world.seeds.len() {
            return false;
        }
        let harness = self.session.harness.clone();
        let seed = &harness.world.seeds[self.rehearsed];
        self.rehearsed += 1;
        // The rehearsal does not know the senders and functions that a configuration allows.
        if *harness.calls.rules() != CallRules::default() {
            return true;
        }
        // A stored corpus may have filled all roots with other setups.
        if *self.roots[0].setup != harness.setup {
            let (_, Some(snapshot)) = self.set_up(executor, &harness.setup) else { return true };
            self.know_created(&snapshot);
            self.roots.insert(0, Arc::new(State::root(snapshot, harness.setup.clone(), &self.session.meter)));
            self.roots.truncate(self.tuning.roots);
        }
        // Seeds often begin alike, so each resumes from the one before.
        let last = self.last_rehearsed.take().unwrap_or_else(|| self.roots[0].clone());
        let common = last.last_calls(last.depth).into_iter().zip(seed).take_while(|(ran, next)| ran == next).count();
        let mut state = last.ancestor(common);
        for transaction in &seed[common..] {
            if budget.is_spent() {
                break;
            }
            state = self.execute(executor, &state, transaction.clone(), KeepState::Yes, budget).next.unwrap_or(state);
        }
        self.last_rehearsed = Some(state).filter(|_| self.rehearsed < harness.world.seeds.len());
        true
    }
}
