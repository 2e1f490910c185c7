//! Searches for a state that flips a missed branch on the way to a target. Lookahead covers only one transaction, so
//! without this stage the earlier calls would be generated without regard to the target.

use super::{recombine::chain, stage::Stage};
use crate::{
    corpus::Entry,
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, context::Context},
    input::Transaction,
    search::KeepState,
};
use alloy_primitives::{Address, U256};
use rand::{RngExt, seq::IndexedRandom};
use std::sync::Arc;

/// The stage gets half of the first `EARLY` transactions and an eighth afterwards, since a correct assertion stays a
/// target forever. Heuristic.
const EARLY: u64 = 40_000;
/// The minimum cost of a step, in transactions, which limits unproductive scans of the queue.
const LEAST: u64 = 8;
/// Writers are tried for this many of a call's storage reads. Heuristic.
const MAX_READS: usize = 16;

#[derive(Default)]
pub(super) struct Aim {
    /// The transactions that this stage has spent.
    spent: u64,
}

impl Stage for Aim {
    /// Waits for the search's first attempt at a branch near a target, since most branches need no other state.
    fn is_due(&mut self, cx: &mut Context) -> bool {
        cx.sync_targets();
        let clock = cx.clock.saturating_sub(cx.guidance.spliced);
        let share = (clock + 3 * clock.min(EARLY)) / 8;
        cx.guidance.is_on
            && cx.session.techniques.orders_objectives()
            && self.spent < share
            && !cx.search.queue.is_near_target()
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let (entry, before) = (cx.search.queue.entry_on_way(&cx.session.coverage, &mut cx.rng), budget.left());
        if cx.guidance.calls.functions() > 0 && cx.rng.random() {
            chain(cx, executor, budget, caller_of_targets, entry.as_deref());
        } else if let Some(entry) = entry {
            try_other_states(cx, executor, &entry, budget);
        }
        self.spent += (before - budget.left()).max(LEAST);
    }
}

/// A successful call, mostly of a function that runs targets. The lines of one edit tend to depend on each other's writes.
fn caller_of_targets(cx: &mut Context) -> Option<Arc<Entry>> {
    let caller = cx.guidance.calls.function(&mut cx.rng).filter(|_| cx.rng.random_ratio(3, 4));
    caller.and_then(|call| cx.successes.example_of(call, &mut cx.rng)).or_else(|| cx.successes.any_writer(&mut cx.rng))
}

/// Runs a chain of calls that write slots which the entry's call reads, and retries the entry's call after each.
fn try_other_states(cx: &mut Context, executor: &mut Executor, entry: &Entry, budget: &mut TransactionBudget<'_>) {
    let mut state = if cx.rng.random_ratio(1, 4) { cx.pick_state() } else { entry.state.clone() };
    let mut last = entry.transaction.clone();
    for _ in 0..cx.tuning.max_walk {
        if budget.is_spent() {
            return;
        }
        let probe = cx.again(last);
        cx.execute(executor, &state, probe, KeepState::IfNewPath, budget);
        if budget.is_spent() || state.depth >= cx.max_depth {
            return;
        }
        let reads = executor.observation().reads.sample(&mut cx.rng, MAX_READS);
        let reads: Vec<_> = reads.map(|read| (read.address, read.slot)).collect();
        let Some(mut writer) = writer_of(cx, &reads).or_else(|| cx.state_changing()) else { return };
        cx.reuse_arguments(&state, &mut writer);
        if cx.rng.random_ratio(1, 3) {
            writer.sender = entry.transaction.sender;
        }
        state = cx.execute(executor, &state, writer, KeepState::Yes, budget).next.unwrap_or(state);
        last = entry.transaction.clone();
        if cx.rng.random() {
            cx.generator.mutate_transaction(&mut cx.rng, &mut last);
        }
    }
}

/// A call that changed one of these slots, often mutated.
fn writer_of(cx: &mut Context, slots: &[(Address, U256)]) -> Option<Transaction> {
    let written = Vec::from_iter(slots.iter().map(|slot| cx.search.writers.of(slot)).filter(|it| !it.is_empty()));
    let writers = written.choose(&mut cx.rng).filter(|_| cx.rng.random_ratio(3, 4))?;
    let writer = writers.choose(&mut cx.rng)?.transaction().clone();
    let mut writer = cx.again(writer);
    if cx.rng.random_ratio(3, 4) {
        cx.generator.mutate_transaction(&mut cx.rng, &mut writer);
    }
    Some(writer)
}
