//! [`WriteEffects`] records which writes have changed the stored value. A write that only ever added zero has run, but no
//! check has seen what it does.

use alloy_primitives::{
    U256,
    map::{HashMap, HashSet},
};
use bellwether_evm::{
    code::ProgramId,
    evm::{BlockSet, Executor, spread},
};
use std::collections::BTreeSet;

/// The most kinds of transactions that are remembered. Heuristic.
const MAX_KNOWN: usize = 1 << 14;

#[derive(Debug, Clone, Default)]
pub(crate) struct WriteEffects {
    /// The `SSTORE`s that have changed a slot.
    pub(crate) effective: BTreeSet<(ProgramId, u32)>,
    /// The blocks of successful transactions, and of those that changed any slot.
    pub(crate) ran: BlockSet,
    pub(crate) ran_with_change: BlockSet,
    /// The hashes of the transactions whose blocks were added.
    known: HashSet<u64>,
}

impl WriteEffects {
    /// Adds the executor's last call, without the frames that were rolled back.
    pub(crate) fn add(&mut self, executor: &Executor) {
        let mut latest = HashMap::<_, U256>::default();
        let mut has_changed = false;
        for write in executor.kept_writes() {
            let earlier = latest.insert((write.address, write.slot), write.value);
            if write.value != earlier.unwrap_or_else(|| executor.before().slot(write.address, write.slot)) {
                self.effective.extend(write.at);
                has_changed = true;
            }
        }
        if self.known.len() == MAX_KNOWN {
            self.known.clear();
        }
        let blocks = executor.kept_blocks();
        if self.known.insert(executor.observation().edges ^ spread(2 * blocks.len() as u64 + u64::from(has_changed))) {
            self.ran.add(blocks);
            if has_changed {
                self.ran_with_change.add(blocks);
            }
        }
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        self.effective.extend(&other.effective);
        self.ran.merge(&other.ran);
        self.ran_with_change.merge(&other.ran_with_change);
    }
}
