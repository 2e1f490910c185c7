//! The [`Effects`] of a call stand for a bug that shows only inside it. A fix changes them, or makes the call revert.

use crate::last_step::Replay;
use alloy_primitives::U256;
use bellwether_evm::evm::{SlotAccess, Status};
use bellwether_finding::Finding;
use bellwether_world::world::{PROXY_SLOTS, is_actor};
use std::collections::BTreeSet;

/// The most values that a test compares. Each may take a local variable.
pub(super) const MAX_VALUES: usize = 8;
/// The variable in which a test notes that all of them are as with the bug.
pub(super) const UNFIXED: &str = "isUnfixed";

/// What a test compares after the last call.
pub(super) struct Effects {
    /// The slots that the broken annotation reads. If the call changes none of them, also those that it does change. With a
    /// callback, also all that it writes.
    pub(super) slots: Vec<SlotAccess>,
    /// Whether the return data counts, because the annotation reads it, or no slot.
    pub(super) has_output: bool,
}

impl Effects {
    pub(super) fn of(finding: &Finding, replay: &Replay<'_>) -> Self {
        let is_changed =
            |it: &SlotAccess| replay.before.slot(it.address, it.slot) != replay.after.slot(it.address, it.slot);
        let reads = finding.proof.annotation().into_iter().flat_map(|it| &it.reads).copied();
        let mut slots = BTreeSet::from_iter(reads.filter(|read| !PROXY_SLOTS.contains(&read.slot)));
        let is_succeeding_call = replay.outcome.status == Status::Success && !replay.is_deployment;
        let condition = finding.proof.annotation().and_then(|broken| broken.written(replay.harness)?.kind.condition());
        let reads_result = condition.is_some_and(|condition| condition.mentions("$result"));
        let has_output = (reads_result || slots.is_empty()) && is_succeeding_call && !replay.outcome.output.is_empty();
        // A fix may reject only the callback, whose revert the attacker hides.
        let has_callback = replay.transaction.as_ref().is_some_and(|call| call.callback.is_some());
        let changes_read_slot = slots.iter().any(is_changed);
        // A fix may write these slots, or they may be settings that it leaves alone.
        let idle_reads = if changes_read_slot { BTreeSet::new() } else { slots.clone() };
        if !changes_read_slot || has_callback {
            let writes = replay.writes.iter().map(|write| SlotAccess { address: write.address, slot: write.slot });
            slots.extend(writes.filter(|write| !is_actor(write.address) && (has_callback || is_changed(write))));
        }
        let mut slots = Vec::from_iter(slots);
        slots.sort_by_key(|slot| (!idle_reads.contains(slot), !is_changed(slot)));
        slots.truncate(MAX_VALUES);
        Self { slots, has_output }
    }

    /// Whether a slot may depend on an address.
    pub(super) fn has_hashed_slot(&self) -> bool {
        self.slots.iter().any(|slot| is_hashed(slot.slot))
    }
}

fn is_hashed(slot: U256) -> bool {
    slot.bit_len() > 128
}
