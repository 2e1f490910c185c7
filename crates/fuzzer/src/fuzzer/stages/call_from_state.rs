//! One call, from a kept state.

use crate::fuzzer::{budget::TransactionBudget, context::Context, reuse::reuse_arguments};
use bellwether_evm::evm::Executor;
use bellwether_search::search::KeepState;
use bellwether_world::{
    input::{CallId, Callback, CallbackAction, EnvStep, Transaction},
    world::users,
};
use rand::RngExt;

/// Calls this function, or else any.
pub(super) fn call_from_state(
    cx: &mut Context,
    executor: &mut Executor,
    function: Option<CallId>,
    budget: &mut TransactionBudget<'_>,
) {
    let state = cx.store.pick_state(&mut cx.rng);
    let transaction = match function {
        Some(function) => Some(cx.generator.transaction(&mut cx.rng, function)),
        None => cx.generator.any_transaction(&mut cx.rng),
    };
    if let Some(mut transaction) = transaction {
        reuse_arguments(cx, &state, &mut transaction);
        let harness = &cx.session.harness;
        harness.calls.draw_fixtures(&mut cx.rng, &mut transaction);
        if harness.reads_origin()
            && !harness.has_fixed_setup()
            && !harness.calls.is_created(transaction.call.target)
            && cx.rng.random_ratio(1, 8)
        {
            transaction = through_contract(transaction);
        }
        cx.execute(executor, &state, transaction, KeepState::IfNewPath, budget);
    }
}

/// Routes the call through a user's contract, so that `msg.sender` is not `tx.origin`.
fn through_contract(call: Transaction) -> Transaction {
    let Some(contract) = users().rfind(|user| *user != call.sender).filter(|_| call.value.is_zero()) else {
        return call;
    };
    let inner = Transaction { sender: contract, env: EnvStep::default(), gas_limit: None, ..call.clone() };
    Transaction {
        at: Some(contract),
        gas_limit: None,
        callback: Some(Box::new(Callback::new(contract, CallbackAction::Call(Box::new(inner))))),
        ..call
    }
}
