//! [`Writers`] knows the last write to each variable in storage. Variables that share a slot each have their own.

use super::data_flow::{ALL_BYTES, Origin, Origins, nonzero_bytes};
use crate::model::Write;
use alloy_primitives::{Address, U256, map::HashMap};

/// The most writes that are kept. Each keeps its frames alive.
const MAX_WRITES: usize = 100_000;

type Slot = (Address, U256);

#[derive(Debug, Default)]
pub(super) struct Writers {
    pub(super) writes: Vec<Write>,
    /// The word that was last stored in each slot, and where its bytes come from.
    slots: HashMap<Slot, (U256, Origins)>,
    /// The earlier entries of `slots` in this transaction, for reverts.
    journal: Vec<(Slot, Option<(U256, Origins)>)>,
    /// The number of writes of the earlier transactions.
    committed: usize,
}

impl Writers {
    /// The origins of a word that was loaded. A cheatcode may have changed it since the last write.
    pub(super) fn of_load(&self, slot: Slot, word: U256) -> Origins {
        match self.slots.get(&slot) {
            Some((stored, origins)) if *stored == word => origins.clone(),
            _ => Origins::from_iter([Origin::stored(None, ALL_BYTES)]),
        }
    }

    /// Records a write of a word with these origins. The bytes that it only copies from the same slot keep their writers.
    pub(super) fn store(&mut self, write: Write, word: &Origins) {
        let slot = (write.address, write.slot);
        if self.writes.len() >= MAX_WRITES {
            self.slots.remove(&slot);
            return;
        }
        let changed = write.old.map_or(ALL_BYTES, |old| nonzero_bytes(old ^ write.new));
        let is_of_slot = |id: usize| (self.writes[id].address, self.writes[id].slot) == slot;
        let copies = word.iter().filter(|origin| origin.is_copy && origin.write.is_none_or(is_of_slot));
        let mut origins = Vec::from_iter(copies.map(|origin| Origin::stored(origin.write, origin.bytes & !changed)));
        let kept = origins.iter().fold(0, |bytes, origin| bytes | origin.bytes);
        origins.push(Origin::stored(Some(self.writes.len()), !kept));

        let earlier = self.slots.insert(slot, (write.new, origins.into_iter().collect()));
        self.journal.push((slot, earlier));
        self.writes.push(write);
    }

    pub(super) fn checkpoint(&self) -> usize {
        self.journal.len()
    }

    pub(super) fn revert_to(&mut self, checkpoint: usize) {
        for (slot, earlier) in self.journal.drain(checkpoint..).rev() {
            match earlier {
                Some(earlier) => self.slots.insert(slot, earlier),
                None => self.slots.remove(&slot),
            };
        }
    }

    /// Forgets the running transaction.
    pub(super) fn discard(&mut self) {
        self.revert_to(0);
        self.writes.truncate(self.committed);
    }

    pub(super) fn commit(&mut self) {
        self.journal.clear();
        self.committed = self.writes.len();
    }
}
