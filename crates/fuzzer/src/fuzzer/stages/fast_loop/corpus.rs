//! The [`WalkCorpus`] of the fast loop holds checkpoints: the states in which a call did something new for its function, or stored a word
//! of a new size. A new checkpoint replaces one that has been used often.

use crate::fuzzer::context::Context;
use bellwether_evm::evm::Snapshot;
use bellwether_search::corpus::{MemoryCharge, State, memory};
use bellwether_world::input::Transaction;
use rand::{Rng, RngExt};
use std::sync::Arc;

/// The checkpoints that are compared to pick or to replace one. Heuristic.
const TOURNAMENT: usize = 3;
/// A sequence of this many calls is picked half as often as an empty one. Heuristic.
const HALVING_LENGTH: usize = 8;

/// Where a walk starts.
#[derive(Clone)]
pub(super) struct Start {
    /// The last state that a full run has made.
    pub(super) origin: Arc<State>,
    /// The calls since then, which only fast runs have made.
    pub(super) calls: Vec<Transaction>,
    /// The state after them.
    pub(super) snapshot: Snapshot,
}

impl Start {
    pub(super) fn at(state: Arc<State>) -> Self {
        Self { snapshot: state.snapshot.clone(), origin: state, calls: Vec::new() }
    }

    pub(super) fn depth(&self) -> usize {
        self.origin.depth + self.calls.len()
    }
}

struct Checkpoint {
    start: Start,
    /// The call that did something new there.
    call: Transaction,
    picks: usize,
    _charge: MemoryCharge,
}

impl Checkpoint {
    /// The lower, the more it promises.
    fn wear(&self) -> usize {
        (1 + self.picks) * (HALVING_LENGTH + self.start.depth())
    }
}

#[derive(Default)]
pub(super) struct WalkCorpus {
    kept: Vec<Checkpoint>,
    /// The evictions from the session's corpus that were followed.
    evictions: u64,
}

impl WalkCorpus {
    pub(super) fn add(&mut self, cx: &mut Context, start: Start, call: Transaction) {
        if self.kept.len() >= cx.tuning.max_checkpoints
            && let Some(worn) = self.contestants(&mut cx.rng).max_by_key(|index| self.kept[*index].wear())
        {
            self.kept.swap_remove(worn);
        }
        let calls: u64 = start.calls.iter().chain([&call]).map(memory::of_transaction).sum();
        let bytes = size_of::<Checkpoint>() as u64 + calls + start.snapshot.bytes_beside(Some(&start.origin.snapshot));
        self.kept.push(Checkpoint { start, call, picks: 0, _charge: cx.session.meter.charge(bytes) });
    }

    /// A start, and the call that did something new there.
    pub(super) fn pick(&mut self, rng: &mut impl Rng) -> Option<(Start, Transaction)> {
        let index = self.contestants(rng).min_by_key(|index| self.kept[*index].wear())?;
        let checkpoint = &mut self.kept[index];
        checkpoint.picks += 1;
        Some((checkpoint.start.clone(), checkpoint.call.clone()))
    }

    /// Drops the more worn half whenever the session has had to evict.
    pub(super) fn follow_evictions(&mut self, evictions: u64) {
        if std::mem::replace(&mut self.evictions, evictions) != evictions {
            self.kept.sort_by_key(Checkpoint::wear);
            self.kept.truncate(self.kept.len() / 2);
        }
    }

    fn contestants(&self, rng: &mut impl Rng) -> impl Iterator<Item = usize> {
        let count = self.kept.len();
        (0..TOURNAMENT.min(count)).map(move |_| rng.random_range(0..count))
    }
}
