//! [`SetupWrites`] remembers which step of the setup wrote each variable, and under which keys. So a guard that reads such
//! a variable leads back to that step.

use super::place::{Place, Variable};
use crate::input::CallId;
use alloy_primitives::{U256, map::HashMap};
use bellwether_evm::evm::{Observation, SlotAccess};

/// The most writes of one step, and the most entries of one variable, that are kept. Heuristics.
const MAX_WRITES: usize = 1_024;
const MAX_ENTRIES: usize = 16;

#[derive(Debug, Clone, Default)]
pub struct SetupWrites {
    /// Each written entry, with the function or constructor that wrote it.
    entries: HashMap<Variable, Vec<(CallId, Place)>>,
    /// The preimages of the keys that are hashes.
    preimages: HashMap<U256, Vec<u8>>,
}

impl SetupWrites {
    /// Adds a step that succeeded and kept its hash preimages.
    pub fn add(&mut self, step: CallId, observation: &Observation) {
        for write in observation.writes.iter().take(MAX_WRITES) {
            let place = Place::of(SlotAccess { address: write.address, slot: write.slot }, &observation.preimages);
            let entries = self.entries.entry(place.variable).or_default();
            let is_known = entries.iter().any(|(writer, known)| *writer == step && known.slot == place.slot);
            if is_known || entries.len() == MAX_ENTRIES {
                continue;
            }
            for key in place.keys.iter().filter(|key| key.bit_len() > 160) {
                let hash = key.to_be_bytes::<32>();
                if let Some(preimage) = observation.preimages.iter().find(|preimage| preimage.hash == hash) {
                    self.preimages.insert(*key, preimage.bytes.to_vec());
                }
            }
            entries.push((step, place));
        }
    }

    /// The entries of a variable, each with the function or constructor that wrote it.
    pub fn of(&self, variable: Variable) -> &[(CallId, Place)] {
        self.entries.get(&variable).map_or(&[], Vec::as_slice)
    }

    pub(super) fn preimage(&self, key: U256) -> Option<&[u8]> {
        self.preimages.get(&key).map(Vec::as_slice)
    }
}
