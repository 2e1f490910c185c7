//! Looks for the state that a missed branch on the way to a target needs. Lookahead ends with the transaction, so without this stage
//! the calls before it would be drawn as if there were no target.

use crate::{
    corpus::Entry,
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, model::Fuzzer},
    input::Transaction,
    search::KeepState,
};
use alloy_primitives::{Address, U256};
use rand::{RngExt, seq::IndexedRandom};

/// The stage gets half of this many first transactions, and an eighth of the rest: a correct assertion stays a target. Heuristic.
const EARLY: u64 = 40_000;
/// The transactions that a step counts as at least, so that the queue is not scanned in vain again and again.
const LEAST: u64 = 8;
/// The last reads of a call whose writers are tried. Heuristic.
const MAX_READS: usize = 16;

impl Fuzzer {
    /// The first attempt at a branch near a target comes before this stage: most need no other state.
    pub(super) fn is_aim_due(&self) -> bool {
        let share = (self.clock + 3 * self.clock.min(EARLY)) / 8;
        self.guidance.is_on
            && self.session.techniques.orders_objectives()
            && self.guidance.aimed < share
            && !self.search.queue.is_near_target()
    }

    pub(super) fn aim(&mut self, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let (entry, before) = (self.search.queue.entry_on_way(&self.session.coverage, &mut self.rng), budget.left());
        if let Some(entry) = entry {
            self.try_other_states(executor, &entry, budget);
        }
        self.guidance.aimed += (before - budget.left()).max(LEAST);
    }

    /// A walk of calls that write what the entry's call reads. That call is tried after each of them.
    fn try_other_states(&mut self, executor: &mut Executor, entry: &Entry, budget: &mut TransactionBudget<'_>) {
        let mut state = if self.rng.random_ratio(1, 4) { self.pick_state() } else { entry.state.clone() };
        let mut last = entry.transaction.clone();
        for _ in 0..self.tuning.max_walk {
            if budget.is_spent() {
                return;
            }
            let probe = self.again(last);
            self.execute(executor, &state, probe, KeepState::IfNewPath, budget);
            if budget.is_spent() || state.depth >= self.max_depth {
                return;
            }
            let reads = executor.observation().reads.iter().rev().take(MAX_READS);
            let reads: Vec<_> = reads.map(|read| (read.address, read.slot)).collect();
            let Some(mut writer) = self.writer_of(&reads).or_else(|| self.state_changing()) else { return };
            self.reuse_arguments(&state, &mut writer);
            if self.rng.random_ratio(1, 3) {
                writer.sender = entry.transaction.sender;
            }
            state = self.execute(executor, &state, writer, KeepState::Yes, budget).next.unwrap_or(state);
            last = entry.transaction.clone();
            if self.rng.random() {
                self.generator.mutate_transaction(&mut self.rng, &mut last);
            }
        }
    }

    /// A call that changed one of these slots, often mutated.
    fn writer_of(&mut self, slots: &[(Address, U256)]) -> Option<Transaction> {
        let writers = self.search.writers.of(slots.choose(&mut self.rng)?);
        let writer = writers.choose(&mut self.rng)?.transaction().clone();
        let mut writer = self.again(writer);
        if self.rng.random_ratio(3, 4) {
            self.generator.mutate_transaction(&mut self.rng, &mut writer);
        }
        Some(writer)
    }
}
