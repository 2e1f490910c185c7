//! [`TargetCalls`] keeps examples of the calls that changed state while they ran targets.

use super::feedback::Facts;
use crate::{
    corpus::State,
    evm::spread,
    fuzz::target::At,
    input::{CallId, Transaction},
};
use alloy_primitives::map::HashSet;
use rand::{
    Rng,
    seq::{IndexedRandom, IteratorRandom},
};
use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
};

/// The most sets of target blocks that a function has examples for. Heuristic.
const MAX_WAYS: usize = 16;

#[derive(Debug)]
pub(super) struct TargetCalls {
    /// The blocks of the targets that were open at the start.
    targets: HashSet<At>,
    /// The shortest and the latest example, by function and by the hash of the target blocks that it entered.
    examples: BTreeMap<CallId, BTreeMap<u64, [Example; 2]>>,
}

type Example = (Weak<State>, Transaction);

impl TargetCalls {
    pub(super) fn of(targets: Vec<At>) -> Self {
        Self { targets: targets.into_iter().collect(), examples: BTreeMap::new() }
    }

    /// The number of functions with an example.
    pub(super) fn functions(&self) -> usize {
        self.examples.len()
    }

    /// Considers a call that took a new path.
    pub(super) fn add(&mut self, facts: &Facts<'_>) {
        let entered = facts.observation().blocks.iter().filter(|it| self.targets.contains(&(it.program, it.block)));
        let way =
            entered.map(|it| spread(u64::from(it.program.0) << 32 | u64::from(it.block.0))).reduce(u64::wrapping_add);
        let Some(way) = way.filter(|_| facts.session.harness.calls.can_change_state(facts.transaction.call)) else {
            return;
        };
        let ways = self.examples.entry(facts.transaction.call).or_default();
        let example = (Arc::downgrade(facts.state), facts.transaction.clone());
        if let Some(known) = ways.get_mut(&way) {
            let is_longer = known[0].0.upgrade().is_some_and(|shortest| shortest.depth <= facts.state.depth);
            known[usize::from(is_longer)] = example;
        } else {
            if ways.len() >= MAX_WAYS {
                ways.pop_first();
            }
            ways.insert(way, [example.clone(), example]);
        }
    }

    pub(super) fn function(&self, rng: &mut impl Rng) -> Option<CallId> {
        self.examples.keys().copied().choose(rng)
    }

    /// A call with its state. A rare way through the targets is as likely as a common one.
    pub(super) fn example(&self, rng: &mut impl Rng) -> Option<(Arc<State>, Transaction)> {
        let (state, call) = self.examples.values().choose(rng)?.values().choose(rng)?.choose(rng)?;
        Some((state.upgrade()?, call.clone()))
    }
}
