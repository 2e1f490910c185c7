//! Picks the corpus entry to mutate, the state to start from, and the calls to try.

use crate::fuzzer::{context::Context, feedbacks::examples::Example, setup_variants::has_choice};
use bellwether_search::corpus::State;
use bellwether_world::input::{CallbackAction, Transaction};
use rand::{Rng, RngExt};
use std::sync::Arc;

/// One in this many reused calls keeps a callee that burns all gas or returns a return bomb. Heuristic: such a call
/// takes as long as a hundred others, and mostly ends like a plain revert.
const ALL_GAS_INTERVAL: u32 = 64;

/// One in this many reused calls keeps its reentrant callback. Heuristic: such a call takes three times as long as a
/// plain one.
const CALL_BACK_INTERVAL: u32 = 4;

/// Prepares a call for reuse. Most of the time, its callback is dropped, and a callee that uses up all gas just
/// reverts.
pub(super) fn again(mut transaction: Transaction, rng: &mut impl Rng) -> Transaction {
    if transaction.calls_back() && rng.random_range(0..CALL_BACK_INTERVAL) > 0 {
        transaction.callback = None;
    }
    if let Some(callback) = &mut transaction.callback
        && matches!(callback.action, CallbackAction::BurnGas | CallbackAction::Bomb)
        && rng.random_range(0..ALL_GAS_INTERVAL) > 0
    {
        callback.action = CallbackAction::Revert;
    }
    transaction
}

/// A state-changing call: either newly generated, or a mutation of a corpus call, preferably a successful call.
pub(super) fn state_changing(cx: &mut Context) -> Option<Transaction> {
    if let Some(writer) = cx.feedbacks.examples.requested_writer(&mut cx.rng)
        && cx.rng.random_ratio(1, 3)
    {
        let mut transaction = again(writer.step.call.clone(), &mut cx.rng);
        cx.generator.mutate_transaction(&mut cx.rng, &mut transaction);
        return Some(transaction);
    }
    if !cx.store.corpus.entries.is_empty() && cx.rng.random_range(0..3_u32) == 0 {
        let at = cx.rng.random_range(0..cx.store.corpus.entries.len());
        let example = cx.feedbacks.successes.example_of(cx.store.corpus.entries[at].transaction.call, &mut cx.rng);
        let known = &example.as_ref().unwrap_or(&cx.store.corpus.entries[at]).transaction;
        if cx.session.harness.calls.can_change_state(known.call) {
            let mut transaction = again(known.clone(), &mut cx.rng);
            cx.generator.mutate_transaction(&mut cx.rng, &mut transaction);
            return Some(transaction);
        }
    }
    cx.generator.state_changing_transaction(&mut cx.rng)
}

/// An example, mostly of the fuzzed contract. The lines of one edit tend to depend on each other's writes, so functions
/// that run targets come first.
pub(super) fn any_example(cx: &mut Context) -> Option<Example> {
    let rng = &mut cx.rng;
    let preferred = match cx.goals.target_calls.function(rng).filter(|_| rng.random()) {
        Some(function) => cx.feedbacks.examples.of(function, rng),
        None if rng.random_ratio(2, 3) => {
            cx.feedbacks.examples.any(|function| cx.session.harness.is_fuzzed_instance(function.target), rng)
        }
        None => None,
    };
    preferred.or_else(|| cx.feedbacks.examples.any(|_| true, rng))
}

/// Mostly the state after an example, and mostly one without oddities.
pub(super) fn state_to_extend(cx: &mut Context) -> Arc<State> {
    let mut state = draw_state_to_extend(cx);
    while state.oddities > 0 && cx.rng.random_ratio(3, 4) {
        state = draw_state_to_extend(cx);
    }
    state
}

fn draw_state_to_extend(cx: &mut Context) -> Arc<State> {
    if cx.rng.random_ratio(2, 3)
        && let Some(example) = any_example(cx)
        && !example.after.is_impossible
    {
        return example.after;
    }
    let state = cx.store.pick_state(&mut cx.rng);
    if state.is_impossible && has_choice(&cx.session.harness) { cx.store.roots[0].clone() } else { state }
}
