//! [`Attempts`] record which functions of a world took effect during a rehearsal, and how far the others got.

use crate::input::{CallId, Transaction};
use bellwether_evm::evm::Snapshot;
use std::collections::{BTreeMap, BTreeSet};

/// The results of a rehearsal's calls, by function. Includes the functions of dependencies.
#[derive(Debug, Clone, Default)]
pub(super) struct Attempts {
    pub(super) effective: BTreeSet<CallId>,
    /// The depth of the deepest reverted call, that call, and the state before it.
    reverted: BTreeMap<CallId, (usize, Transaction, Snapshot)>,
}

impl Attempts {
    pub(super) fn record_revert(&mut self, call: &Transaction, state: &Snapshot, depth: usize) {
        if self.reverted.get(&call.call).is_none_or(|(deepest, ..)| depth > *deepest) {
            self.reverted.insert(call.call, (depth, call.clone(), state.clone()));
        }
    }

    /// The deepest reverted call of each function that never took effect.
    pub(super) fn blocked(&self) -> impl Iterator<Item = (&Transaction, &Snapshot)> {
        let calls = self.reverted.values().map(|(_, call, state)| (call, state));
        calls.filter(|(call, _)| !self.effective.contains(&call.call))
    }
}
