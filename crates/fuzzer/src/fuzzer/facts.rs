//! The [`Facts`] of a transaction are computed once. A [`Feedback`] learns from them, and owns what it learns.

use crate::session::Session;
use bellwether_evm::evm::{Executor, FailureKind, Observation, Outcome, SlotWrite, Status, spread};
use bellwether_search::corpus::{LocalCorpus, State};
use bellwether_world::input::{CallTable, Transaction};
use std::{collections::BTreeSet, sync::Arc};

/// Sees each transaction that ran to its end, before the corpus keeps it. It runs nothing and draws no random number.
pub(super) trait Feedback {
    fn observe(&mut self, facts: &Facts<'_>);
}

/// The executor's last transaction.
pub(super) struct Facts<'a> {
    pub(super) session: &'a Session,
    pub(super) executor: &'a Executor,
    /// The state before the transaction.
    pub(super) state: &'a Arc<State>,
    pub(super) transaction: &'a Transaction,
    pub(super) outcome: &'a Outcome,
    /// The maximum number of calls that lead to a kept state.
    pub(super) max_depth: usize,
    pub(super) novelty: Novelty,
}

/// How a transaction differs from all earlier ones.
#[derive(Clone, Copy)]
pub(super) struct Novelty {
    /// The hash of its branches, in order.
    pub(super) path: u64,
    /// The hash of its set of edges.
    pub(super) edges: u64,
    pub(super) covers_more: bool,
    /// Whether its path is new, and the corpus has room for it.
    pub(super) new_path: bool,
    /// Whether it succeeded and changed a storage slot.
    pub(super) has_written: bool,
}

impl Facts<'_> {
    pub(super) fn succeeded(&self) -> bool {
        self.outcome.status == Status::Success
    }

    pub(super) fn observation(&self) -> &Observation {
        self.executor.observation()
    }
}

impl Novelty {
    /// Adds the executor's last transaction to the session's coverage and paths.
    pub(super) fn record(
        session: &Session,
        corpus: &LocalCorpus,
        executor: &Executor,
        state: &State,
        outcome: &Outcome,
    ) -> Self {
        let observation = executor.observation();
        let covers_more = session.cover(observation);
        // A stored overflow counts as a new path, so that the resulting state is kept.
        let stores = outcome.status == Status::Success && !observation.writes.is_empty();
        let wraps = if stores { wraps(observation) } else { 0 };
        let (path, edges, length) = (observation.path ^ wraps, observation.edges ^ wraps, observation.length);
        let new_path = (covers_more || !session.shared.knows_path(path))
            && corpus.wants(edges, length, covers_more)
            && session.shared.add_path(path, &session.meter);
        let is_change = |it: &SlotWrite| it.value != state.snapshot.slot(it.address, it.slot);
        Self { path, edges, covers_more, new_path, has_written: stores && observation.writes.iter().any(is_change) }
    }
}

/// A hash of the set of instructions that overflowed. 0 if none did, or arithmetic is not instrumented.
fn wraps(observation: &Observation) -> u64 {
    let wraps = observation.failures.iter().filter(|failure| matches!(failure.kind, FailureKind::Wrap(_)));
    let sites: BTreeSet<u64> = wraps.map(|wrap| u64::from(wrap.program.0) << 32 | u64::from(wrap.pc)).collect();
    // Inverted to differ from the edge numbers, which go into the same hash.
    sites.into_iter().fold(0, |hash, site| hash ^ spread(!site))
}

/// Whether mutating a transaction can change its run. A unit test has neither arguments to draw nor earlier calls.
pub(super) fn can_vary(calls: &CallTable, transaction: &Transaction) -> bool {
    calls.property(transaction.call).is_none_or(|kind| kind.is_drawn() || kind.holds_in_all_states())
}
