//! Picks the corpus entry to mutate, the state to start from, and the calls to try.

use super::{context::Context, examples::Example};
use bellwether_search::corpus::{Entry, State};
use bellwether_world::input::{CallbackAction, Transaction};
use rand::{RngExt, seq::IndexedRandom};
use std::sync::Arc;

/// One in this many reused calls keeps a callee that burns all gas or returns a return bomb. Heuristic: such a call
/// takes as long as a hundred others, and mostly ends like a plain revert.
const ALL_GAS_INTERVAL: u32 = 64;

/// One in this many reused calls keeps its reentrant callback. Heuristic: such a call takes three times as long as a
/// plain one.
const CALL_BACK_INTERVAL: u32 = 4;

/// An entry that succeeds is picked this many times as often as one that reverts. Heuristic.
const REVERT_PICKS: u32 = 4;

impl Context {
    /// Prepares a call for reuse. Most of the time, its callback is dropped, and a callee that uses up all gas just
    /// reverts.
    pub(super) fn again(&mut self, mut transaction: Transaction) -> Transaction {
        if transaction.calls_back() && self.rng.random_range(0..CALL_BACK_INTERVAL) > 0 {
            transaction.callback = None;
        }
        if let Some(callback) = &mut transaction.callback
            && matches!(callback.action, CallbackAction::BurnGas | CallbackAction::Bomb)
            && self.rng.random_range(0..ALL_GAS_INTERVAL) > 0
        {
            callback.action = CallbackAction::Revert;
        }
        transaction
    }

    /// A state-changing call: either newly generated, or a mutation of a corpus call, preferably a successful call.
    pub(super) fn state_changing(&mut self) -> Option<Transaction> {
        if let Some(writer) = self.examples.requested_writer(&mut self.rng)
            && self.rng.random_ratio(1, 3)
        {
            let mut transaction = self.again(writer.step.call.clone());
            self.generator.mutate_transaction(&mut self.rng, &mut transaction);
            return Some(transaction);
        }
        if !self.corpus.entries.is_empty() && self.rng.random_range(0..3_u32) == 0 {
            let at = self.rng.random_range(0..self.corpus.entries.len());
            let example = self.successes.example_of(self.corpus.entries[at].transaction.call, &mut self.rng);
            let known = &example.as_ref().unwrap_or(&self.corpus.entries[at]).transaction;
            if self.session.harness.calls.can_change_state(known.call) {
                let mut transaction = self.again(known.clone());
                self.generator.mutate_transaction(&mut self.rng, &mut transaction);
                return Some(transaction);
            }
        }
        self.generator.state_changing_transaction(&mut self.rng)
    }

    /// An example, mostly of the fuzzed contract. The lines of one edit tend to depend on each other's writes, so functions
    /// that run targets come first.
    pub(super) fn any_example(&mut self) -> Option<Example> {
        let rng = &mut self.rng;
        let preferred = match self.target_calls.function(rng).filter(|_| rng.random()) {
            Some(function) => self.examples.of(function, rng),
            None if rng.random_ratio(2, 3) => {
                self.examples.any(|function| self.session.harness.is_fuzzed_instance(function.target), rng)
            }
            None => None,
        };
        preferred.or_else(|| self.examples.any(|_| true, rng))
    }

    /// The least picked of three random entries. Picking a reverting entry counts as several picks.
    pub(super) fn pick_entry(&mut self) -> Arc<Entry> {
        let count = self.corpus.entries.len();
        let draws = [(); 3].map(|()| self.rng.random_range(0..count));
        let at = draws.into_iter().min_by_key(|at| self.corpus.picks[*at]).unwrap_or(0);
        let reverts = !self.successes.includes(&self.corpus.entries[at]);
        self.corpus.picks[at] += if reverts { REVERT_PICKS } else { 1 };
        self.corpus.entries[at].clone()
    }

    /// Mostly the state after an example, and mostly one without oddities.
    pub(super) fn state_to_extend(&mut self) -> Arc<State> {
        let mut state = self.draw_state_to_extend();
        while state.oddities > 0 && self.rng.random_ratio(3, 4) {
            state = self.draw_state_to_extend();
        }
        state
    }

    fn draw_state_to_extend(&mut self) -> Arc<State> {
        if self.rng.random_ratio(2, 3)
            && let Some(example) = self.any_example()
            && !example.after.is_impossible
        {
            return example.after;
        }
        let state = self.pick_state();
        if state.is_impossible && self.has_choice() { self.roots[0].clone() } else { state }
    }

    /// A state to start from: a freshly deployed state, a recent corpus state, or any corpus state.
    pub(super) fn pick_state(&mut self) -> Arc<State> {
        let states = &self.corpus.states;
        let pool = match self.rng.random_range(0..4_u32) {
            0 => &self.roots[..],
            1 | 2 => &states[states.len().saturating_sub(self.tuning.latest_states)..],
            _ => &states[..],
        };
        pool.choose(&mut self.rng)
            .or_else(|| self.roots.first())
            .cloned()
            .expect("the loop starts after the first deployment")
    }
}
