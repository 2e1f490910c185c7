//! Crossover (sFuzz, Algorithm 1): the head of one sequence is followed by the tail of another. The head is chosen so that
//! its last call writes a slot that the tail's last call reads.

use super::stage::Stage;
use crate::{
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, context::Context},
    search::KeepState,
};
use rand::RngExt;

/// States that are considered as the head. Heuristic.
const HEADS: usize = 8;
/// The maximum number of calls of the tail before its last one. Heuristic.
const MAX_TAIL: usize = 4;
/// The maximum number of storage reads compared. Heuristic.
const MAX_READS: usize = 32;

pub(super) struct Crossover;

impl Stage for Crossover {
    fn weight(&self, cx: &Context) -> u32 {
        if cx.corpus.entries.is_empty() { 0 } else { cx.tuning.mutate_sequence_weight }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        if cx.corpus.states.is_empty() {
            return;
        }
        let Some(entry) = cx.next_entry(executor, budget).filter(|_| !budget.is_spent()) else { return };
        let last = cx.again(entry.transaction.clone());
        cx.execute(executor, &entry.state, last, KeepState::IfNewPath, budget);
        let reads = || executor.observation().reads.iter().rev().take(MAX_READS).map(|it| (it.address, it.slot));
        let head = (0..HEADS).map(|_| cx.pick_state()).find(|head| {
            head.from.as_ref().is_some_and(|(before, _)| before.snapshot.differs_at(&head.snapshot, reads()))
        });
        let Some(mut state) = head else { return };
        for call in entry.state.last_calls(cx.rng.random_range(0..=MAX_TAIL)).into_iter().chain([&entry.transaction]) {
            if budget.is_spent() {
                return;
            }
            let call = cx.again(call.clone());
            state = cx.execute(executor, &state, call, KeepState::Yes, budget).next.unwrap_or(state);
        }
    }
}
