//! [`TargetCalls`] knows the functions that changed state while they ran targets.

use super::feedback::Facts;
use crate::target::At;
use alloy_primitives::map::HashSet;
use bellwether_world::input::CallId;
use rand::{Rng, seq::IteratorRandom};
use std::collections::BTreeSet;

#[derive(Debug)]
pub(super) struct TargetCalls {
    /// The blocks of the targets that were open at the start.
    targets: HashSet<At>,
    functions: BTreeSet<CallId>,
}

impl TargetCalls {
    pub(super) fn of(targets: Vec<At>) -> Self {
        Self { targets: targets.into_iter().collect(), functions: BTreeSet::new() }
    }

    /// Considers a call that took a new path.
    pub(super) fn add(&mut self, facts: &Facts<'_>) {
        if facts.observation().blocks.iter().any(|visit| self.targets.contains(&(visit.program, visit.block))) {
            self.functions.insert(facts.transaction.call);
        }
    }

    pub(super) fn function(&self, rng: &mut impl Rng) -> Option<CallId> {
        self.functions.iter().copied().choose(rng)
    }
}
