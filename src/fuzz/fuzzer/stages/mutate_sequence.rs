//! Changes an earlier transaction of an entry, and replays those after it.

use super::stage::Stage;
use crate::{
    corpus::Entry,
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, context::Context},
    search::KeepState,
};
use rand::RngExt;

/// Deletes, mutates, inserts or swaps transactions of an entry, or swaps two accounts throughout its sequence.
pub(super) struct MutateSequence;

impl Stage for MutateSequence {
    fn weight(&self, cx: &Context) -> u32 {
        if cx.corpus.entries.is_empty() { 0 } else { cx.tuning.mutate_sequence_weight }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        if let Some(entry) = cx.next_entry(executor, budget) {
            mutate_sequence_of(cx, executor, &entry, budget);
        }
    }
}

pub(super) fn mutate_sequence_of(
    cx: &mut Context,
    executor: &mut Executor,
    entry: &Entry,
    budget: &mut TransactionBudget<'_>,
) {
    if entry.state.depth > cx.max_depth {
        // The entry follows a loop, which `execute` would not repeat.
        return;
    }
    let mut transactions = entry.state.sequence_with(&entry.transaction).transactions;
    let mut at = cx.rng.random_range(0..transactions.len());
    match cx.rng.random_range(0..5_u32) {
        0 if transactions.len() > 1 => {
            transactions.remove(at);
        }
        1 if transactions.len() > 1 => {
            let to = cx.rng.random_range(0..transactions.len());
            transactions.swap(at, to);
        }
        2 if transactions.len() < cx.max_depth => {
            if let Some(new) = cx.state_changing() {
                transactions.insert(at, new);
            }
        }
        3 if cx.generator.change_places(&mut cx.rng, &mut transactions) => at = 0,
        _ => {
            cx.generator.mutate_transaction(&mut cx.rng, &mut transactions[at]);
        }
    }
    let mut state = entry.state.ancestor(at.min(entry.state.depth));
    let start = state.depth;
    for transaction in transactions.into_iter().skip(start) {
        if budget.is_spent() {
            return;
        }
        let transaction = cx.again(transaction);
        if let Some(next) = cx.execute(executor, &state, transaction, KeepState::Yes, budget).next {
            state = next;
        }
    }
}
