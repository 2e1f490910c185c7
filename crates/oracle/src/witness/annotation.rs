//! The values of a broken annotation.

use super::evidence::{Evidence, Replay, StoredWord};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{SlotAccess, SlotWrite};
use bellwether_source::{
    compile::ContractId,
    spec::{Annotation, AnnotationId, Kind, Operand},
};
use bellwether_world::harness::Harness;

/// The check in which an annotation was false.
#[derive(Debug, Clone)]
pub struct BrokenAnnotation {
    pub id: AnnotationId,
    pub account: Address,
    /// The contract whose code ran. For a proxy account, this is the implementation.
    pub contract: ContractId,
    /// The index of the false clause.
    pub clause: usize,
    pub operands: Vec<(Operand, U256)>,
    /// The last write to a slot that the annotation reads.
    pub(crate) write: Option<SlotWrite>,
    /// The slots that it reads.
    pub reads: Vec<SlotAccess>,
    /// Whether a number in it needed more than 256 bits.
    pub is_wide: bool,
    /// Whether the annotated function reverted.
    pub has_reverted: bool,
}

impl BrokenAnnotation {
    pub fn written<'a>(&self, harness: &'a Harness) -> Option<&'a Annotation> {
        Some(&harness.programs.annotations().all.get(&self.id)?.written)
    }

    /// Whether the call changes the annotated variable in a single write, and afterwards writes nothing that the annotation reads.
    pub fn holds_until_the_end(&self, replay: &Replay<'_>) -> bool {
        let Some(write) = self.write else { return false };
        let same_slot = replay.writes.iter().filter(|it| (it.address, it.slot) == (write.address, write.slot));
        let is_change = replay.before.slot(write.address, write.slot) != write.value;
        is_change && same_slot.count() == 1 && self.last_write_of_reads(replay) == Some(write)
    }

    /// Whether it reads storage, and the call leaves that as it was when the annotation failed.
    pub fn reads_final_state(&self, replay: &Replay<'_>) -> bool {
        !self.reads.is_empty() && self.last_write_of_reads(replay).is_none_or(|last| Some(last) == self.write)
    }

    /// Whether a recorded value may be from before the call: that writes nothing which the annotation reads, or a slot had the value.
    pub fn may_precede_call(&self, operand: &str, replay: &Replay<'_>) -> bool {
        if self.last_write_of_reads(replay).is_none() {
            return true;
        }
        let Some((_, value)) = self.operands.iter().find(|(it, _)| it.text == operand) else { return false };
        let mask = U256::MAX >> (256 - 8 * value.byte_len().max(1));
        let mut words = self.reads.iter().map(|read| replay.before.slot(read.address, read.slot));
        words.any(|word| (0..32_usize).any(|byte| (word >> (8 * byte)) & mask == *value))
    }

    fn last_write_of_reads(&self, replay: &Replay<'_>) -> Option<SlotWrite> {
        let is_read = |it: &&SlotWrite| self.reads.contains(&SlotAccess { address: it.address, slot: it.slot });
        replay.writes.iter().rfind(is_read).copied()
    }

    /// For an annotation on a variable, the regression assertion that the last call does not store the offending value.
    pub(crate) fn stored(&self, replay: &Replay<'_>) -> Option<Evidence> {
        let is_on_write = matches!(self.written(replay.harness)?.kind, Kind::IfUpdated(_) | Kind::IfAssigned(..));
        let SlotWrite { address, slot, value, .. } = self.write.filter(|_| is_on_write)?;
        let is_left = replay.after.slot(address, slot) == value && replay.before.slot(address, slot) != value;
        let instance = replay.harness.calls.at(address).filter(|_| is_left)?;
        Some(Evidence::Stores(StoredWord { instance, slot, word: value }))
    }
}
