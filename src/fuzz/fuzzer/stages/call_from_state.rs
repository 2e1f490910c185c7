//! One call of any function, from a kept state.

use super::stage::Stage;
use crate::{
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, model::Fuzzer},
    input::{Deed, EnvStep, Reaction, Transaction},
    search::KeepState,
    world::users,
};
use rand::RngExt;

pub(super) const STAGE: Stage =
    Stage { weight: |tuning| tuning.call_from_state_weight, needs_entry: false, run: Fuzzer::call_from_state };

impl Fuzzer {
    /// One call of any function, from a state.
    fn call_from_state(&mut self, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let state = self.pick_state();
        if let Some(mut transaction) = self.generator.any_transaction(&mut self.rng) {
            self.reuse_arguments(&state, &mut transaction);
            let harness = &self.session.harness;
            harness.calls.draw_fixtures(&mut self.rng, &mut transaction);
            if harness.reads_origin()
                && !harness.has_fixed_setup()
                && !harness.calls.is_created(transaction.call.target)
                && self.rng.random_ratio(1, 8)
            {
                transaction = through_contract(transaction);
            }
            self.execute(executor, &state, transaction, KeepState::IfNewPath, budget);
        }
    }
}

/// The call as a user's contract makes it, so that `msg.sender` is not `tx.origin`.
fn through_contract(call: Transaction) -> Transaction {
    let Some(contract) = users().rfind(|user| *user != call.sender).filter(|_| call.value.is_zero()) else {
        return call;
    };
    let inner = Transaction { sender: contract, env: EnvStep::default(), ..call.clone() };
    Transaction {
        at: Some(contract),
        reaction: Some(Box::new(Reaction::new(contract, Deed::Call(Box::new(inner))))),
        ..call
    }
}
