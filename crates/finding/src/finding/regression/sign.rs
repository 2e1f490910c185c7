//! A [`Sign`] is how a test detects a bug: by its oracle's evidence, or else by the slot that its witness names.

use super::model::uses;
use crate::{
    compile::{OperationKind, SourceRange},
    evm::FailureKind,
    finding::model::Finding,
    oracle::{Arrival, Cause, Difference, Evidence, Expected, Grounds, OutOfOrder, Overwriting, Replay},
};
use alloy_primitives::{Address, U256, U512};
use std::collections::BTreeSet;

/// The observable sign of a bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Sign {
    Evidence(Evidence),
    /// The call changes a variable that nothing reads.
    Overwrite(Overwrite),
    /// The call leaves a wrong word in a contract, which a call may have created.
    Leaves(Word),
    /// The call has the effects that it has with the bug. The bug itself shows only inside the call.
    Repeats,
    /// The call overwrites a marker in the transient slot of a variable.
    Transient(Word),
    /// The call uses the bytes of another contract's variable.
    SharesSlot,
}

/// A word in storage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Word {
    pub(super) account: Address,
    pub(super) slot: U256,
    pub(super) value: U256,
}

/// The place of an overwritten variable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Overwrite {
    pub(super) account: Address,
    pub(super) slot: U256,
    /// The variable's bits in the slot.
    pub(super) mask: U256,
}

/// A `TLOAD` or `TSTORE` that a call ran.
#[derive(Debug, Clone, Copy)]
pub(super) struct TransientAccess {
    pub(super) stores: bool,
    pub(super) range: SourceRange,
}

impl Sign {
    /// The sign of a finding for which its oracle has no evidence, if there is one.
    pub(super) fn fallback(finding: &Finding, replay: &Replay<'_>, transients: &[TransientAccess]) -> Option<Self> {
        // A fix that reverts leaves the old value.
        let leaves = |account, slot| {
            let value = replay.after.slot(account, slot);
            (value != replay.before.slot(account, slot)).then_some(Self::Leaves(Word { account, slot, value }))
        };
        match &finding.witness.values {
            Grounds::OutOfOrder(found) => match **found {
                OutOfOrder::Left { account, slot, .. } => leaves(account, slot),
                OutOfOrder::Told { .. } => None,
            },
            Grounds::Overwrites(it) if it.write.is_transient => Self::in_transient_slot(it, replay, transients),
            Grounds::Overwrites(it) => Some(Self::in_slot(it, replay)),
            Grounds::Wraps(difference) => {
                let Difference { wrap, arrival, .. } = **difference;
                let stored =
                    if let Arrival::Stored { address, slot, .. } = arrival { leaves(address, slot) } else { None };
                // No wider type holds this result, so a fix must reject the call.
                let must_revert =
                    matches!(wrap.kind, OperationKind::Add | OperationKind::Subtract) && wrap.ty.bits == 256;
                stored.or(must_revert.then_some(Self::Evidence(Evidence::Broken(Expected::Revert))))
            }
            _ => of_proxy(finding, replay).map(Self::Overwrite),
        }
    }

    /// The sign of a slot collision in the slot itself.
    fn in_slot(overwriting: &Overwriting, replay: &Replay<'_>) -> Self {
        let (account, slot) = (overwriting.write.account, overwriting.write.slot);
        let writes = replay.writes.iter().filter(|it| (it.address, it.slot) == (account, slot));
        match BTreeSet::from_iter(writes.map(|it| it.at)).len() {
            1 if !replay.is_deployment => {
                Self::Overwrite(Overwrite { account, slot, mask: overwriting.variable.1.mask })
            }
            // The call also sets the variable as intended, so it changes after a fix too.
            _ => Self::Leaves(Word { account, slot, value: replay.after.slot(account, slot) }),
        }
    }

    /// The sign of a collision in transient storage. A marker must be in bits that the call leaves alone after a fix.
    fn in_transient_slot(overwriting: &Overwriting, replay: &Replay<'_>, accesses: &[TransientAccess]) -> Option<Self> {
        let (Overwriting { write, variable: ((source, declaration), part), .. }, build) =
            (overwriting, &replay.harness.build);
        let name = build.source(*source).ast.declared(*declaration).map_or(&*part.label, |(name, _)| name);
        let is_used = |stores: bool| {
            let mut ranges = accesses.iter().filter(|it| it.stores == stores).map(|it| it.range);
            ranges.any(|(source, span)| uses(span.text(&build.source(source).text), name))
        };
        let free = !write.after & if is_used(true) { !part.mask } else { U256::MAX };
        match free.bit_len().checked_sub(1).filter(|_| !replay.is_deployment) {
            Some(bit) => {
                Some(Self::Transient(Word { account: write.account, slot: write.slot, value: U256::ONE << bit }))
            }
            None => (is_used(false) && !write.before.is_zero()).then_some(Self::Repeats),
        }
    }

    pub(super) fn evidence(self) -> Option<Evidence> {
        if let Self::Evidence(evidence) = self { Some(evidence) } else { None }
    }
}

/// The proxy's variable that delegated code changes.
fn of_proxy(finding: &Finding, replay: &Replay<'_>) -> Option<Overwrite> {
    let (harness, Cause::Collision(own, _)) = (replay.harness, finding.violation.cause) else { return None };
    let mut layouts = harness.build.contract_ids().filter_map(|id| harness.programs.layout(&harness.build, id));
    let field = layouts.find_map(|it| it.fields.iter().find(|field| field.declaration == Some(own)).cloned())?;
    replay.failures.iter().find_map(|failure| {
        let FailureKind::DelegatedWrite { account, slot, derivation } = failure.kind else { return None };
        let start = U512::from(derivation.map_or(slot, |it| it.root)) * U512::from(32);
        // The bits of the slot below a position in the layout.
        let below = |byte: U512| !(U256::MAX << (8 * byte.saturating_sub(start).min(U512::from(32)).to::<usize>()));
        let mask = below(field.end) & !below(field.begin);
        let changed = replay.before.slot(account, slot) ^ replay.after.slot(account, slot);
        (!(changed & mask).is_zero()).then_some(Overwrite { account, slot, mask })
    })
}
