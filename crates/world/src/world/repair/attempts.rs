//! [`Attempts`] record which functions of a world took effect during repairs, and how far the others got.

use super::step::KnownCall;
use crate::input::{CallId, Transaction};
use bellwether_evm::evm::{FailureKind, Observation, Snapshot};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The results of a repairer's runs, by function. Includes the functions of dependencies.
#[derive(Debug, Clone, Default)]
pub(crate) struct Attempts {
    pub(crate) effective: BTreeSet<CallId>,
    succeeded: BTreeSet<CallId>,
    /// The first call that failed an `assert`.
    pub(crate) asserted: BTreeMap<CallId, Arc<KnownCall>>,
    /// The reads and branches of the deepest reverted call, that call, and the state before it.
    reverted: BTreeMap<CallId, ((usize, u64), Transaction, Snapshot)>,
}

impl Attempts {
    pub(crate) fn record(&mut self, step: &Arc<KnownCall>, before: &Snapshot, seen: &Observation, succeeded: bool) {
        let function = step.call.call;
        if succeeded {
            self.succeeded.insert(function);
            if !step.writes.is_empty() {
                self.effective.insert(function);
            }
        } else if fails_assertion(seen) {
            self.asserted.entry(function).or_insert_with(|| step.clone());
        } else {
            let depth = (seen.reads.len(), seen.length);
            if self.reverted.get(&function).is_none_or(|(deepest, ..)| depth > *deepest) {
                self.reverted.insert(function, (depth, step.call.clone(), before.clone()));
            }
        }
    }

    /// Two points for a function with an effect, and one for any other success. A failing `assert` is a finding, and no
    /// flaw of the world.
    pub(crate) fn points(&self, function: CallId) -> usize {
        if self.effective.contains(&function) || self.asserted.contains_key(&function) {
            2
        } else {
            usize::from(self.succeeded.contains(&function))
        }
    }

    /// The deepest reverted call of each function that never took effect.
    pub(crate) fn blocked(&self) -> impl Iterator<Item = (Transaction, Snapshot)> {
        let blocked = self.reverted.values().filter(|(_, call, _)| !self.effective.contains(&call.call));
        blocked.map(|(_, call, state)| (call.clone(), state.clone()))
    }
}

pub(crate) fn fails_assertion(seen: &Observation) -> bool {
    seen.failures.iter().any(|failure| matches!(failure.kind, FailureKind::Panic(1) | FailureKind::Invalid))
}
