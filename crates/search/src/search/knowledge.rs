//! [`Search`] is the state of the search between two attempts, and its settings.

use super::{approach::Approach, preimages::Preimages, queue::ObjectiveQueue};
use crate::{corpus::MemoryAccount, tuning::Tuning};
use alloy_primitives::{
    Address, U256,
    map::{HashMap, HashSet},
};
use bellwether_analysis::solve::WorkBudget;
use bellwether_world::input::CallId;
use std::{collections::BTreeMap, sync::Arc};

/// The enabled search techniques, taken from the fuzzer's technique switches.
#[derive(Debug, Clone, Copy)]
pub struct Switches {
    /// Predicting inputs from changes in the operand differences.
    pub prediction: bool,
    /// Trying whether a transaction would go further on another state (HARVEY's aggressive mode).
    pub aggressive: bool,
    /// Searching for a sequence that reaches such a state (HARVEY's demand-driven sequences).
    pub demand_driven: bool,
    /// Replacing one operand of a comparison by the other in the input.
    pub input_to_state: bool,
}

/// The packed variables of each slot as `(shift, bits)`, by account and slot.
pub type PackedSlots = HashMap<(Address, U256), Vec<(usize, usize)>>;

/// The state of the search between two attempts.
#[derive(Debug)]
pub struct Search {
    /// The objectives to try next.
    pub queue: ObjectiveQueue,
    /// The smallest branch distances to uncovered edges.
    pub approach: Approach,
    /// How often each function needed a different state to reach an objective.
    pub demanding: BTreeMap<CallId, u32>,
    pub(super) preimages: Preimages,
    packed: PackedSlots,
    /// The budget that is left to the current attempt.
    pub(super) budget: WorkBudget,
    pub(super) switches: Switches,
    pub(super) tuning: Arc<Tuning>,
}

impl Search {
    /// A search without any knowledge; the memory that it keeps is charged to `memory`.
    pub fn new(switches: Switches, packed: PackedSlots, tuning: Arc<Tuning>, memory: Arc<MemoryAccount>) -> Self {
        Self {
            queue: ObjectiveQueue::new(tuning.clone()),
            approach: Approach::default(),
            demanding: BTreeMap::new(),
            preimages: Preimages::new(memory),
            packed,
            budget: WorkBudget::default(),
            switches,
            tuning,
        }
    }

    /// Updates the packed slot layouts, which a new build may have changed.
    pub fn set_packed(&mut self, packed: PackedSlots) {
        self.packed = packed;
    }

    /// Drops references to entries and states whose pointers are not in `kept`. If memory use exceeds a lowered limit,
    /// also clears the preimages, which can be learned again.
    pub fn retain(&mut self, kept: &HashSet<usize>, memory: &MemoryAccount) {
        self.queue.retain(kept);
        if memory.is_overcharged() {
            self.preimages.clear();
        }
    }

    /// Ends the current attempt, to make way for more promising work.
    pub fn break_off(&mut self) {
        self.budget = WorkBudget::default();
    }

    /// The variables of a slot as `(shift, bits)`; the whole slot if its layout is unknown.
    pub(super) fn variables(&self, address: Address, slot: U256) -> Vec<(usize, usize)> {
        match self.packed.get(&(address, slot)) {
            Some(parts) => parts.clone(),
            None => vec![(0, 256)],
        }
    }
}
