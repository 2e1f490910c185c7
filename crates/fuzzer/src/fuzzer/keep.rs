//! Adds interesting transactions, and the states that they lead to, to the corpus.

use super::{
    context::Context,
    feedback::{Facts, Novelty},
    invariants::Unchecked,
    keys,
};
use alloy_primitives::U256;
use bellwether_evm::evm::{Executor, Outcome, SlotWrite, Status};
use bellwether_search::{
    corpus::{Entry, Keys, PathInfo, Shared, State},
    search::KeepState,
};
use bellwether_world::{input::Transaction, world::repair::KnownCall};
use rand::RngExt;
use std::sync::Arc;

/// A transaction whose changes the executor has not committed yet.
pub(super) struct Uncommitted {
    pub(super) transaction: Transaction,
    pub(super) outcome: Outcome,
    pub(super) new_path: bool,
    /// Its mapping keys; `None` if they have yet to be derived from the recorded hashes.
    pub(super) keys: Option<Keys>,
}

impl Context {
    /// Keeps a transaction as an entry, and shares it with the other fuzzers.
    pub(super) fn add_entry(&mut self, facts: &Facts<'_>, comes_nearer: bool) {
        let Facts { session, executor, state, transaction, outcome, novelty, .. } = *facts;
        let Novelty { path, edges, covers_more, has_written, .. } = novelty;
        let can_vary = self.can_vary(transaction);
        let missed =
            if can_vary && !executor.was_light() { self.missed_objectives(executor, outcome) } else { Vec::new() };
        let taken = PathInfo { path, edges, length: facts.observation().length, covers_more, missed };
        let entry = Arc::new(Entry::new(state.clone(), transaction.clone(), taken, &session.meter));
        if comes_nearer {
            self.keep_start(state);
        }
        if self.queue_objectives(&entry) {
            // No other objective of the search is as close to a target.
            self.search.break_off();
        }
        if facts.succeeded() {
            let is_writer = has_written && session.harness.calls.can_change_state(transaction.call);
            self.successes.add(&entry, is_writer, &mut self.rng);
        } else if outcome.gas < self.cost.heavy_above() || self.successes.progress(transaction.call) == 0 {
            self.successes.add_revert(&entry, executor.observation().blocks.len());
        }
        if can_vary {
            self.corpus.keep(entry.clone());
        }
        session.share(self.index, Shared::Entry(entry));
        self.follow_evictions();
    }

    /// Whether mutating an entry can change its run. A unit test has neither arguments to draw nor earlier calls.
    pub(super) fn can_vary(&self, transaction: &Transaction) -> bool {
        self.session.harness.calls.property(transaction.call).is_none_or(|it| it.is_drawn() || it.holds_in_all_states())
    }

    /// The state after a transaction, if the stage asked for it or the path is new. Queues the invariants that it may break.
    pub(super) fn next_state(
        &mut self,
        executor: &mut Executor,
        state: &Arc<State>,
        ran: Uncommitted,
        keep: KeepState,
    ) -> Option<Arc<State>> {
        let changes = ran.outcome.status == Status::Success
            && self.session.harness.calls.can_change_state(ran.transaction.call)
            && state.depth < self.max_depth;
        if !changes {
            if let Some(keys) = &ran.keys {
                self.keys.record_wanted(&keys.words, &ran.transaction);
            }
            let waits = keep != KeepState::IfNewPath && ran.outcome.status != Status::Refused;
            return waits.then(|| self.after_delay(executor, state, ran.transaction)).flatten();
        }
        let is_asked = keep != KeepState::IfNewPath || ran.new_path;
        let unchecked = self.changes_to_check(executor);
        if !is_asked && unchecked.is_none() {
            return None;
        }
        let wants_words =
            is_asked && state.depth < self.tuning.random_depth && matches!(keep, KeepState::IfNewPath | KeepState::Yes);
        let (next, is_new) = self.commit(executor, state, ran, wants_words);
        if let Some(changes) = unchecked {
            // The invariants run after this step, because the search still needs the observation.
            self.invariants.unchecked.push(Unchecked { state: next.clone(), changes, is_new });
        }
        is_asked.then_some(next)
    }

    /// Commits a transaction. Returns the resulting state, and whether the corpus kept it: for a new path, or with
    /// `wants_words` for a new value in storage.
    fn commit(
        &mut self,
        executor: &mut Executor,
        state: &Arc<State>,
        ran: Uncommitted,
        wants_words: bool,
    ) -> (Arc<State>, bool) {
        let Uncommitted { transaction, outcome, new_path, keys } = ran;
        let snapshot = executor.commit();
        if !snapshot.has_created_the_same(&state.snapshot) {
            self.know_created(&snapshot);
        }
        let writes = &executor.observation().writes;
        let new_words =
            if wants_words { self.corpus.new_words(&state.snapshot, &snapshot, writes) } else { Vec::new() };
        // A state that was changed on a new path is worth starting from, whatever the change.
        let is_new = !new_words.is_empty()
            || (new_path
                && state.snapshot.differs_at(&snapshot, writes.iter().map(|write| (write.address, write.slot))));
        if is_new && self.session.techniques.dictionary {
            self.learn_words(writes);
        }
        let calls = &self.session.harness.calls;
        let mut keys = keys.unwrap_or_else(|| keys::hashed(&transaction, calls, executor.observation()));
        if is_new {
            self.oracles.record_made(&transaction, calls);
            keys = keys.with_returned(keys::returned(&transaction, calls, &outcome));
        }
        let step = KnownCall::new(
            transaction.clone(),
            state.last_step.clone(),
            executor,
            &outcome,
            [&state.snapshot, &snapshot],
        );
        let meter = &self.session.meter;
        let breaks_world =
            self.passes_account_for_contract(&transaction) || self.replaces_implementation(state, writes);
        let is_example = !breaks_world && !self.initializes_late(state, transaction.call);
        let is_odd =
            self.unwires(state, &transaction, writes) || self.session.harness.is_sent_by_contract(&transaction);
        let mut next = State::after(state, transaction, keys, snapshot, meter).with_step(step, meter);
        next.is_impossible |= breaks_world;
        next.oddities += usize::from(is_odd);
        let next = Arc::new(next);
        if is_example {
            for variable in self.examples.add(&next, &self.generator.calls, &mut self.rng) {
                self.frontier.wake(variable);
            }
            self.frontier.add_idle_writes(&self.session, &self.examples, &next);
        }
        if is_new {
            self.keep_state(&next);
            self.search.queue.reactivate(&next, &new_words);
        }
        (next, is_new)
    }

    /// Adds words that the contract stored to the dictionary.
    fn learn_words(&mut self, writes: &[SlotWrite]) {
        for write in writes.iter().filter(|write| write.value >= U256::from(self.tuning.least_learned_word)) {
            self.generator.dictionary.insert(write.value);
        }
    }

    /// Keeps the state from which a run came closer to an objective, since further calls may come closer still.
    fn keep_start(&mut self, state: &Arc<State>) {
        if state.depth > 0 && !self.corpus.states.iter().any(|kept| Arc::ptr_eq(kept, state)) {
            self.keep_state(state);
        }
    }

    /// Keeps a state to start from, and shares it with the other fuzzers.
    pub(super) fn keep_state(&mut self, state: &Arc<State>) {
        let rng = &mut self.rng;
        self.corpus.keep_state(state.clone(), |count| rng.random_range(0..count));
        self.session.share(self.index, Shared::State(state.clone()));
        self.follow_evictions();
    }
}
