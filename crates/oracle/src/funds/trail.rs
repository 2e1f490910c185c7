//! A [`Trail`] is a history whose steps have kinds, by which the search tells a new history from one that it has tried.

use super::{draw::Draw, history::History};
use crate::attack::Lab;
use alloy_primitives::{Address, map::HashSet};
use bellwether_world::input::Transaction;
use rand::{RngExt, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;
use std::hash::{DefaultHasher, Hash, Hasher};

/// A history is new if its last calls, this many, have not been seen in this order. Heuristic.
const CONTEXT: usize = 3;

/// A history, with the kind of each step.
#[derive(Debug, Clone)]
pub(super) struct Trail {
    pub(super) history: History,
    pub(super) kinds: Vec<u64>,
}

impl Trail {
    /// The trail of a history that has one more step. `path` is the hash of that step's branches.
    fn to(&self, history: History, path: u64) -> Self {
        let step = history.last();
        let kind =
            hash((step.call.call, path, step.call.sender, &step.named, step.call.env.seconds > 0, step.is_free()));
        Self { kinds: [&self.kinds[..], &[kind]].concat(), history }
    }

    /// Continues with a call that has an effect.
    pub(super) fn then(&self, lab: &mut Lab<'_>, call: Transaction) -> Option<Self> {
        let history = self.history.then(lab, call).filter(|next| next.last().has_effect())?;
        Some(self.to(history, lab.runner.executor.observation().path))
    }

    /// Continues with a drawn call of `sender`, whose account arguments are drawn from `accounts`.
    pub(super) fn drawn(
        &self,
        lab: &mut Lab<'_>,
        draw: &mut Draw,
        sender: Address,
        accounts: &[Address],
    ) -> Option<Self> {
        let (history, path) = draw.step(lab, &self.history, sender, accounts)?;
        Some(self.to(history, path))
    }
}

/// The hashes of what has been tried.
#[derive(Debug, Default)]
pub(super) struct Seen(HashSet<u64>);

impl Seen {
    /// Whether a value is new. It is not from now on.
    pub(super) fn is_new(&mut self, value: impl Hash) -> bool {
        self.0.insert(hash(value))
    }

    /// The same for the last of some kinds of step.
    pub(super) fn has_new_end(&mut self, kinds: &[u64]) -> bool {
        self.is_new(&kinds[kinds.len().saturating_sub(CONTEXT)..])
    }
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

pub(super) fn shorter_of_two<'a, T>(
    items: &'a [T],
    rng: &mut ChaCha8Rng,
    length: impl Fn(&T) -> usize,
) -> Option<&'a T> {
    [items.choose(rng)?, items.choose(rng)?].into_iter().min_by_key(|item| length(item))
}

/// Adds an item, in the place of a random one once there are `most`.
pub(super) fn keep<T>(items: &mut Vec<T>, item: T, most: usize, rng: &mut ChaCha8Rng) {
    if items.len() == most {
        items.swap_remove(rng.random_range(0..most));
    }
    items.push(item);
}
