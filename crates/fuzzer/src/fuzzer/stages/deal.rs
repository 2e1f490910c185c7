//! Gives ether to a sender that a test's setup has left without enough, and repeats the call that it could not pay for.

use crate::fuzzer::{budget::TransactionBudget, context::Context, repetition::Repetition};
use bellwether_evm::evm::Executor;
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{
    input::{SetupStep, Transaction},
    world::INITIAL_BALANCE,
};
use std::sync::Arc;

/// The `vm.deal` becomes a step of the setup, so a regression test has it too.
pub(super) fn deal_and_repeat(
    cx: &mut Context,
    executor: &mut Executor,
    state: Arc<State>,
    call: Transaction,
    budget: &mut TransactionBudget<'_>,
) {
    let Some(deal) = cx.session.harness.deal(call.sender, INITIAL_BALANCE) else { return };
    budget.spend();
    let Some(funded) = Repetition::new(state).cheat(cx, executor, None, SetupStep::Call(deal)) else { return };
    if !budget.is_spent() {
        cx.store.keep_state(&cx.session, &funded, &mut cx.rng);
        cx.execute(executor, &funded, call, KeepState::IfNewPath, budget);
    }
}
