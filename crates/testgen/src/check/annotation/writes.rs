//! Relates the moment at which an annotation failed to the writes of its call.

use crate::last_step::Replay;
use alloy_primitives::U256;
use bellwether_evm::evm::{SlotAccess, SlotWrite};
use bellwether_oracle::proof::BrokenAnnotation;

/// Whether the call changes the annotated variable in a single write, and afterwards writes nothing that the annotation reads.
pub(super) fn holds_until_the_end(broken: &BrokenAnnotation, replay: &Replay<'_>) -> bool {
    let Some(write) = broken.write else { return false };
    let same_slot = replay.writes.iter().filter(|it| (it.address, it.slot) == (write.address, write.slot));
    let is_change = replay.before.slot(write.address, write.slot) != write.value;
    is_change && same_slot.count() == 1 && last_write_of_reads(broken, replay) == Some(write)
}

/// Whether the annotation reads storage, and the call leaves that as it was when the annotation failed.
pub(super) fn reads_final_state(broken: &BrokenAnnotation, replay: &Replay<'_>) -> bool {
    !broken.reads.is_empty() && last_write_of_reads(broken, replay).is_none_or(|last| Some(last) == broken.write)
}

/// Whether a recorded value may be from before the call: that writes nothing which the annotation reads, or a slot had the value.
pub(super) fn may_precede_call(broken: &BrokenAnnotation, operand: &str, replay: &Replay<'_>) -> bool {
    if last_write_of_reads(broken, replay).is_none() {
        return true;
    }
    let Some((_, value)) = broken.operands.iter().find(|(it, _)| it.text == operand) else { return false };
    let mask = U256::MAX >> (256 - 8 * value.byte_len().max(1));
    let mut words = broken.reads.iter().map(|read| replay.before.slot(read.address, read.slot));
    words.any(|word| (0..32_usize).any(|byte| (word >> (8 * byte)) & mask == *value))
}

fn last_write_of_reads(broken: &BrokenAnnotation, replay: &Replay<'_>) -> Option<SlotWrite> {
    let is_read = |it: &&SlotWrite| broken.reads.contains(&SlotAccess { address: it.address, slot: it.slot });
    replay.writes.iter().rfind(is_read).copied()
}
