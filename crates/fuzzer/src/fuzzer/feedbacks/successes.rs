//! [`Successes`] keeps each function's successful calls, and its furthest revert until a call changes storage.

use crate::fuzzer::feedbacks::mutations::Mutations;
use alloy_primitives::map::HashSet;
use bellwether_search::corpus::Entry;
use bellwether_world::input::CallId;
use rand::{Rng, RngExt, seq::IndexedRandom};
use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
};

/// The maximum number of successful entries kept per function. Heuristic.
const MAX_EXAMPLES: usize = 12;

#[derive(Default)]
pub(crate) struct Successes {
    examples: BTreeMap<CallId, Vec<Weak<Entry>>>,
    /// The functions with an example that wrote to storage.
    writers: Vec<CallId>,
    /// Each function's furthest revert, with the number of basic blocks entered.
    furthest: BTreeMap<CallId, (usize, Weak<Entry>)>,
    /// The sets of edges of all entries that succeeded.
    edges: HashSet<u64>,
    pub(crate) mutations: Mutations,
}

impl Successes {
    /// Adds an entry that succeeded.
    pub(crate) fn add(&mut self, entry: &Arc<Entry>, has_written: bool, rng: &mut impl Rng) {
        let call = entry.transaction.call;
        if has_written {
            self.furthest.remove(&call);
        }
        self.edges.insert(entry.edges);
        let examples = self.examples.entry(call).or_default();
        // A call that changes nothing, such as a transfer of zero, is an example only until there is a better one.
        if has_written && !self.writers.contains(&call) {
            self.writers.push(call);
            examples.clear();
        } else if !has_written && self.writers.contains(&call) {
            return;
        }
        examples.retain(|example| example.strong_count() > 0);
        if examples.len() >= MAX_EXAMPLES {
            examples.swap_remove(rng.random_range(0..MAX_EXAMPLES));
        }
        examples.push(Arc::downgrade(entry));
    }

    /// Adds an entry that reverted after entering `blocks` basic blocks.
    pub(crate) fn add_revert(&mut self, entry: &Arc<Entry>, blocks: usize) {
        let call = entry.transaction.call;
        if !self.has_written(call)
            && !entry.state.is_impossible
            && self.furthest.get(&call).is_none_or(|(most, it)| blocks > *most || it.strong_count() == 0)
        {
            self.furthest.insert(call, (blocks, Arc::downgrade(entry)));
        }
    }

    /// Whether a call of a function has succeeded.
    pub(crate) fn has(&self, call: CallId) -> bool {
        self.examples.contains_key(&call)
    }

    /// Whether a call of a function has changed storage.
    pub(crate) fn has_written(&self, call: CallId) -> bool {
        self.writers.contains(&call)
    }

    /// Whether an entry is known to succeed.
    pub(crate) fn includes(&self, entry: &Entry) -> bool {
        self.edges.contains(&entry.edges)
    }

    pub(crate) fn example_of(&self, call: CallId, rng: &mut impl Rng) -> Option<Arc<Entry>> {
        self.examples.get(&call)?.choose(rng)?.upgrade()
    }

    /// An entry that wrote to storage. Each function is as likely as any other, however seldom it succeeds.
    pub(crate) fn any_writer(&self, rng: &mut impl Rng) -> Option<Arc<Entry>> {
        self.example_of(*self.writers.choose(rng)?, rng)
    }

    /// The basic blocks that the furthest revert of a function entered.
    pub(crate) fn progress(&self, call: CallId) -> usize {
        self.furthest.get(&call).map_or(0, |(blocks, _)| *blocks)
    }

    /// The revert that got furthest in a function that has not changed storage.
    pub(crate) fn furthest(&self, call: CallId) -> Option<Arc<Entry>> {
        self.furthest.get(&call)?.1.upgrade()
    }
}
