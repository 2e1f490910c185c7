//! Makes the last sender withdraw the values that its call stored, through functions that have paid users before. A
//! contract that credits more than it received then overpays, or runs out of ether.

use crate::fuzzer::{
    budget::TransactionBudget,
    context::Context,
    withdrawals::{Withdrawal, passed_words},
};
use alloy_primitives::U256;
use bellwether_evm::evm::Executor;
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{input::Transaction, world::users};
use rand::{RngExt, seq::IndexedRandom};
use std::{collections::BTreeSet, sync::Arc};

/// The maximum number of functions tried from one state. Heuristic.
const MAX_FUNCTIONS: usize = 4;
/// The most amounts tried from one state. Heuristic.
const MAX_AMOUNTS: usize = 3;
/// The maximum number of consecutive withdrawals. Heuristic.
const MAX_IN_TURN: usize = 3;

/// Withdraws the values stored by the call that led to `state`, if a user sent it.
pub(super) fn withdraw(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    budget: &mut TransactionBudget<'_>,
) {
    let Some((before, made)) = &state.from else { return };
    if !users().any(|user| user == made.sender) || state.depth >= cx.max_depth {
        return;
    }
    let stored = before.snapshot.changes(&state.snapshot).into_iter().filter(|(.., is)| !is.is_zero());
    let words: BTreeSet<U256> = stored.map(|(.., word)| word).collect();
    let words: Vec<U256> = words.into_iter().rev().take(MAX_AMOUNTS).collect();
    let known: Vec<Withdrawal> = cx.leads.withdrawals.known().take(MAX_FUNCTIONS).cloned().collect();
    for withdrawal in known {
        for mut transaction in withdrawal.by(made.sender, &words, &cx.session.harness.calls) {
            if budget.is_spent() {
                return;
            }
            if cx.rng.random() {
                cx.reuse_arguments(state, &mut transaction);
            }
            // A contract that does not debit the balance pays again.
            let paid = cx.execute(executor, state, transaction.clone(), KeepState::Yes, budget).next;
            if let Some(paid) = paid.filter(|_| !budget.is_spent()) {
                cx.execute(executor, &paid, transaction, KeepState::IfNewPath, budget);
            }
        }
        withdraw_in_turn(cx, executor, state, made, &withdrawal, budget);
    }
}

/// Repeats a withdrawal that takes no amount, after a payable call: once for each argument of that call, as when
/// refunding a batch of items by id, or else unchanged. The purchase is first retried at the lowest price.
fn withdraw_in_turn(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    made: &Transaction,
    withdrawal: &Withdrawal,
    budget: &mut TransactionBudget<'_>,
) {
    if made.value.is_zero() {
        return;
    }
    let calls = cx.session.harness.calls.clone();
    let mut passed: Vec<U256> = Vec::new();
    for (_, word) in passed_words(made, &calls) {
        if !passed.contains(&word) && passed.len() < MAX_IN_TURN {
            passed.push(word);
        }
    }
    let attempts = withdrawal.in_turn(made.sender, &passed, MAX_IN_TURN, &calls);
    if attempts.is_empty() || budget.is_spent() {
        return;
    }
    let mut state = underpay(cx, executor, state, budget).unwrap_or_else(|| state.clone());
    for transaction in attempts {
        if budget.is_spent() || state.depth >= cx.max_depth {
            return;
        }
        if let Some(next) = cx.execute(executor, &state, transaction, KeepState::Transient, budget).next {
            state = next;
        }
    }
}

/// Reruns the last call with the smallest `msg.value` that its function has accepted, and sometimes with one argument
/// incremented. `None` if that is the same call, or it reverts.
fn underpay(
    cx: &mut Context,
    executor: &mut Executor,
    state: &State,
    budget: &mut TransactionBudget<'_>,
) -> Option<Arc<State>> {
    let (before, made) = state.from.as_ref()?;
    let calls = cx.session.harness.calls.clone();
    let mut other = made.clone();
    other.value = other.value.min(cx.leads.withdrawals.least(made.call)?);
    if cx.rng.random()
        && let Some((field, word)) = passed_words(made, &calls).choose(&mut cx.rng)
    {
        other.set_word(calls.function(made.call), field, word.wrapping_add(U256::ONE));
    }
    if other == *made {
        return None;
    }
    cx.execute(executor, before, other, KeepState::Transient, budget).next
}
