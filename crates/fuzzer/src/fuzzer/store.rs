//! The [`Store`] holds what a fuzzer starts from: the states after its setups, and the entries and states of its corpus.

use super::{feedbacks::successes::Successes, setups::Setups};
use crate::session::Session;
use bellwether_search::{
    corpus::{Entry, LocalCorpus, Shared, State},
    tuning::Tuning,
};
use rand::{Rng, RngExt, seq::IndexedRandom};
use std::sync::Arc;

/// An entry that succeeds is picked this many times as often as one that reverts. Heuristic.
const REVERT_PICKS: u32 = 4;

pub(super) struct Store {
    /// States right after a setup, each with other arguments. The first is the planned world.
    pub(super) roots: Vec<Arc<State>>,
    pub(super) setups: Setups,
    pub(super) corpus: LocalCorpus,
    /// The maximum number of calls that lead to a kept state.
    pub(super) max_depth: usize,
    /// The number of the fuzzer in its session.
    pub(super) index: usize,
    /// The position up to which the shared corpus has been polled.
    cursor: u64,
    tuning: Arc<Tuning>,
}

/// Whether a new root may replace the first one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FirstRoot {
    Stays,
    MayGo,
}

impl Store {
    pub(super) fn new(session: &Session, tuning: Arc<Tuning>, index: usize) -> Self {
        let max_calls = session.harness.calls.rules().max_calls.unwrap_or(usize::MAX);
        Self {
            roots: Vec::new(),
            setups: Setups::default(),
            corpus: LocalCorpus::new(session.settings.tuning.clone()),
            max_depth: max_calls.min(tuning.max_depth),
            index,
            cursor: 0,
            tuning,
        }
    }

    /// Adds a root. If the roots are full, it replaces a random one.
    pub(super) fn add_root(&mut self, root: Arc<State>, first: FirstRoot, rng: &mut impl Rng) {
        if self.roots.len() < self.tuning.roots {
            self.roots.push(root);
            return;
        }
        let index = rng.random_range(0..self.tuning.roots);
        if index > 0 || first == FirstRoot::MayGo {
            self.roots[index] = root;
        }
    }

    /// Keeps a state to start from, and shares it with the other fuzzers.
    pub(super) fn keep_state(&mut self, session: &Session, state: &Arc<State>, rng: &mut impl Rng) {
        self.corpus.keep_state(state.clone(), |count| rng.random_range(0..count));
        session.share(self.index, Shared::State(state.clone()));
    }

    /// Whether a state is a root, or among the kept ones.
    pub(super) fn has_state(&self, state: &Arc<State>) -> bool {
        state.depth == 0 || self.corpus.states.iter().any(|kept| Arc::ptr_eq(kept, state))
    }

    /// The entries and states that other fuzzers of the session have shared since the last poll.
    pub(super) fn poll(&mut self, session: &Session) -> Vec<Shared> {
        let (shared, cursor) = session.shared.poll(self.index, self.cursor);
        self.cursor = cursor;
        shared
    }

    /// The least picked of three random entries. Picking a reverting entry counts as several picks.
    pub(super) fn pick_entry(&mut self, successes: &Successes, rng: &mut impl Rng) -> Arc<Entry> {
        let LocalCorpus { entries, picks, .. } = &mut self.corpus;
        let draws = [(); 3].map(|()| rng.random_range(0..entries.len()));
        let index = draws.into_iter().min_by_key(|index| picks[*index]).unwrap_or(0);
        picks[index] += if successes.includes(&entries[index]) { 1 } else { REVERT_PICKS };
        entries[index].clone()
    }

    /// A state to start from: a freshly deployed state, a recent corpus state, or any corpus state.
    pub(super) fn pick_state(&self, rng: &mut impl Rng) -> Arc<State> {
        let states = &self.corpus.states;
        let pool = match rng.random_range(0..4_u32) {
            0 => &self.roots[..],
            1 | 2 => &states[states.len().saturating_sub(self.tuning.latest_states)..],
            _ => &states[..],
        };
        pool.choose(rng).or_else(|| self.roots.first()).cloned().expect("the loop starts after the first deployment")
    }
}
