//! Runs a transaction in which an attacker's contract calls back. The corpus keeps it only if it covers code that needs reentrancy.

use super::{budget::TransactionBudget, context::Context, effort::Effort, properties};
use bellwether_evm::evm::{Executor, Status};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::input::Transaction;
use std::sync::Arc;

/// Runs the transaction and has it judged. Returns whether it succeeds.
pub(super) fn run_reentrant(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    transaction: Transaction,
    budget: &mut TransactionBudget<'_>,
) -> bool {
    if budget.is_spent() {
        return false;
    }
    budget.spend();
    let Some(outcome) = cx.run_and_judge(Effort::Usual, executor, state, &transaction) else { return false };
    properties::record(cx, executor, state, &transaction, &outcome);
    // The re-entered function may owe more ether than the contract has.
    let calls = &cx.session.harness.calls;
    cx.feedbacks.leads.record_unpaid(
        executor.observation().unpaid,
        state,
        &transaction,
        calls,
        cx.store.max_depth,
        false,
    );
    if cx.session.coverage.would_grow(executor.observation()) {
        search_call_back(cx, executor, state, transaction, budget);
    }
    outcome.status == Status::Success
}

/// Adds a reentrant transaction to the corpus if it covers code that needs reentrancy, so that the search mutates the
/// callback's arguments too. The callback first runs alone, to cover the code that is reachable without reentrancy.
fn search_call_back(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    transaction: Transaction,
    budget: &mut TransactionBudget<'_>,
) {
    if let Some(inner) = transaction.callback_call()
        && !budget.is_spent()
    {
        let alone = Transaction { gas_limit: None, callback: None, ..inner.clone() };
        cx.execute(executor, state, alone, KeepState::IfNewPath, budget);
    }
    if !budget.is_spent() {
        budget.spend();
        cx.run_and_judge(Effort::Usual, executor, state, &transaction);
        if cx.session.coverage.would_grow(executor.observation()) && !budget.is_spent() {
            cx.execute(executor, state, transaction, KeepState::IfNewPath, budget);
        }
    }
}
