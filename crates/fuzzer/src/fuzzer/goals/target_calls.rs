//! [`TargetCalls`] knows the functions that changed state while they ran targets.

use crate::{
    fuzzer::facts::{Facts, Feedback},
    target::{At, Targets},
};
use alloy_primitives::map::HashSet;
use bellwether_world::input::CallId;
use rand::{Rng, seq::IteratorRandom};
use std::collections::BTreeSet;

#[derive(Debug)]
pub(crate) struct TargetCalls {
    /// The blocks of the targets that were open at the start.
    targets: HashSet<At>,
    functions: BTreeSet<CallId>,
}

impl TargetCalls {
    pub(crate) fn of(targets: &Targets) -> Self {
        let guiding = if targets.guide() { targets.open_blocks() } else { Vec::new() };
        Self { targets: guiding.into_iter().collect(), functions: BTreeSet::new() }
    }

    pub(crate) fn has_targets(&self) -> bool {
        !self.targets.is_empty()
    }

    pub(crate) fn function(&self, rng: &mut impl Rng) -> Option<CallId> {
        self.functions.iter().copied().choose(rng)
    }
}

impl Feedback for TargetCalls {
    fn observe(&mut self, facts: &Facts<'_>) {
        if !self.has_targets() || !facts.novelty.new_path || !facts.novelty.has_written {
            return;
        }
        if facts.observation().blocks.iter().any(|visit| self.targets.contains(&(visit.program, visit.block))) {
            self.functions.insert(facts.transaction.call);
        }
    }
}
