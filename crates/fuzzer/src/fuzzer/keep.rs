//! Adds interesting transactions, and the states that they lead to, to the corpus.

use crate::fuzzer::{
    context::Context,
    created::know_created,
    facts::{Facts, Novelty, can_vary},
    feedbacks::keys,
    goals::invariants::Unchecked,
    wiring::{initializes_late, passes_account_for_contract, replaces_implementation, unwires},
};
use alloy_primitives::U256;
use bellwether_evm::evm::{Executor, Outcome, SlotWrite, Status};
use bellwether_search::{
    corpus::{Entry, Keys, PathInfo, Shared, State},
    search::KeepState,
};
use bellwether_world::{input::Transaction, world::repair::KnownCall};
use std::sync::Arc;

/// A transaction whose changes the executor has not committed yet.
pub(super) struct Uncommitted {
    pub(super) transaction: Transaction,
    pub(super) outcome: Outcome,
    pub(super) new_path: bool,
    /// Its mapping keys; `None` if they have yet to be derived from the recorded hashes.
    pub(super) keys: Option<Keys>,
}

/// Keeps a transaction as an entry, and shares it with the other fuzzers.
pub(super) fn add_entry(cx: &mut Context, facts: &Facts<'_>, comes_nearer: bool) {
    let Facts { session, executor, state, transaction, outcome, novelty, .. } = *facts;
    let Novelty { path, edges, covers_more, has_written, .. } = novelty;
    let can_vary = can_vary(&cx.generator.calls, transaction);
    let missed =
        if can_vary && !executor.was_light() { cx.goals.missed.of(facts, &cx.judge.oracles) } else { Vec::new() };
    let taken = PathInfo { path, edges, length: facts.observation().length, covers_more, missed };
    let entry = Arc::new(Entry::new(state.clone(), transaction.clone(), taken, &session.meter));
    // Further calls may come closer still.
    if comes_nearer && !cx.store.has_state(state) {
        cx.store.keep_state(session, state, &mut cx.rng);
    }
    if cx.goals.queue_objectives(&cx.session, &entry) {
        // No other objective of the search is as close to a target.
        cx.goals.search.break_off();
    }
    if facts.succeeded() {
        let is_writer = has_written && session.harness.calls.can_change_state(transaction.call);
        cx.feedbacks.successes.add(&entry, is_writer, &mut cx.rng);
    } else if outcome.gas < cx.runner.cost.heavy_above() || cx.feedbacks.successes.progress(transaction.call) == 0 {
        cx.feedbacks.successes.add_revert(&entry, executor.observation().blocks.len());
    }
    if can_vary {
        cx.store.corpus.keep(entry.clone());
    }
    session.share(cx.store.index, Shared::Entry(entry));
}

/// The state after a transaction, if the stage asked for it or the path is new. Queues the invariants that it may break.
pub(super) fn next_state(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    ran: Uncommitted,
    keep: KeepState,
) -> Option<Arc<State>> {
    let changes = ran.outcome.status == Status::Success
        && cx.session.harness.calls.can_change_state(ran.transaction.call)
        && state.depth < cx.store.max_depth;
    if !changes {
        if let Some(keys) = &ran.keys {
            cx.feedbacks.keys.record_wanted(&keys.words, &ran.transaction);
        }
        let waits = keep != KeepState::IfNewPath && ran.outcome.status != Status::Refused;
        return waits.then(|| after_delay(cx, executor, state, ran.transaction)).flatten();
    }
    let is_asked = keep != KeepState::IfNewPath || ran.new_path;
    let unchecked = cx.goals.invariants.changes_to_check(&cx.generator.calls, executor);
    if !is_asked && unchecked.is_none() {
        return None;
    }
    let wants_words =
        is_asked && state.depth < cx.tuning.random_depth && matches!(keep, KeepState::IfNewPath | KeepState::Yes);
    let (next, is_new) = commit(cx, executor, state, ran, wants_words);
    if let Some(changes) = unchecked {
        // The invariants run after this step, because the search still needs the observation.
        cx.goals.invariants.unchecked.push(Unchecked { state: next.clone(), changes, is_new });
    }
    is_asked.then_some(next)
}

/// Commits a transaction. Returns the resulting state, and whether the corpus kept it: for a new path, or with
/// `wants_words` for a new value in storage.
fn commit(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    ran: Uncommitted,
    wants_words: bool,
) -> (Arc<State>, bool) {
    let Uncommitted { transaction, outcome, new_path, keys } = ran;
    let snapshot = executor.commit();
    if !snapshot.has_created_the_same(&state.snapshot) {
        know_created(cx, &snapshot);
    }
    let writes = &executor.observation().writes;
    let new_words =
        if wants_words { cx.store.corpus.new_words(&state.snapshot, &snapshot, writes) } else { Vec::new() };
    // A state that was changed on a new path is worth starting from, whatever the change.
    let is_new = !new_words.is_empty()
        || (new_path && state.snapshot.differs_at(&snapshot, writes.iter().map(|write| (write.address, write.slot))));
    if is_new && cx.session.settings.techniques.dictionary {
        learn_words(cx, writes);
    }
    let calls = &cx.session.harness.calls;
    let mut keys = keys.unwrap_or_else(|| keys::hashed(&transaction, calls, executor.observation()));
    if is_new {
        cx.judge.oracles.record_made(&transaction, calls);
        keys = keys.with_returned(keys::returned(&transaction, calls, &outcome));
    }
    let step =
        KnownCall::new(transaction.clone(), state.last_step.clone(), executor, &outcome, [&state.snapshot, &snapshot]);
    let meter = &cx.session.meter;
    let breaks_world = passes_account_for_contract(&cx.generator, &transaction)
        || replaces_implementation(&cx.session.harness, state, writes);
    let is_example = !breaks_world && !initializes_late(&cx.session.harness, state, transaction.call);
    let is_odd =
        unwires(&cx.generator, state, &transaction, writes) || cx.session.harness.is_sent_by_contract(&transaction);
    let mut next = State::after(state, transaction, keys, snapshot, meter).with_step(step, meter);
    next.is_impossible |= breaks_world;
    next.oddities += usize::from(is_odd);
    let next = Arc::new(next);
    if is_example {
        for variable in cx.feedbacks.examples.add(&next, &cx.generator.calls, &mut cx.rng) {
            cx.goals.frontier.wake(variable);
        }
        cx.goals.frontier.add_idle_writes(&cx.session, &cx.feedbacks.examples, &next);
    }
    if is_new {
        cx.store.keep_state(&cx.session, &next, &mut cx.rng);
        cx.goals.search.queue.reactivate(&next, &new_words);
    }
    (next, is_new)
}

/// Adds words that the contract stored to the dictionary.
fn learn_words(cx: &mut Context, writes: &[SlotWrite]) {
    for write in writes.iter().filter(|write| write.value >= U256::from(cx.tuning.least_learned_word)) {
        cx.generator.dictionary.insert(write.value);
    }
}

/// The state after the executor's last transaction, which changed only the time. In a harness, the delay before a call passes even
/// if the call reverts or is a view, so delays add up beyond the configured limit. `None` if no code reads the time, or outside a
/// harness, where a single delay can have any length.
fn after_delay(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    transaction: Transaction,
) -> Option<Arc<State>> {
    let calls = &cx.session.harness.calls;
    let env = transaction.env;
    let waits = env.seconds > 0 && calls.block_reads.timestamp || env.blocks > 0 && calls.block_reads.number;
    if !waits || calls.test_rules().is_none() || state.depth >= cx.store.max_depth {
        return None;
    }
    let changes = cx.goals.invariants.changes_to_check(&cx.generator.calls, executor);
    let next = Arc::new(State::after(state, transaction, Keys::default(), executor.commit(), &cx.session.meter));
    if let Some(changes) = changes {
        cx.goals.invariants.unchecked.push(Unchecked { state: next.clone(), changes, is_new: false });
    }
    Some(next)
}
