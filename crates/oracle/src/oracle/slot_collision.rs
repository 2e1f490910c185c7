//! `slot-collision`: a write to an explicit storage slot overwrites another variable (SWC-124), also in transient
//! storage. Two structs may be placed at one slot, an assembly constant may equal the slot of a variable or another
//! constant, or a manual hash may reach an entry of a declared mapping. The write is the proof. Slot owners come from
//! the sources and the compiler's layout.
//!
//! Intended aliases are not reported: members of one struct, also nested; the same name and type; a constant that is
//! derived from the other, or named after the variable; variables whose `.slot` the code reads; the ERC-1967 slots. A
//! slot that the caller chooses is left to `arbitrary-write`.

use super::{
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    place::Sought,
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::Judgement,
    proof::{Cause, Checked::Violated, Grounds, Overwriting, Place, PlaceKind, Proof, Reason, Violation},
};
use alloy_primitives::Address;
use bellwether_evm::{
    code::{OwnerKind, ProgramClaims, ProgramId, Programs, RawSlot, SlotOwner, Stage},
    evm::{Failure, FailureKind, Instruments, PlacedWrite, Snapshot},
};
use bellwether_source::compile::{Build, MemberWrite, NodeKind, Placements, RawAccess, SourceId, SourceRange};
use revm::bytecode::opcode;
use std::collections::BTreeSet;

/// The maximum number of an account's storage words to search for implementation addresses. Heuristic.
const MAX_WORDS: usize = 1024;
/// The number of basic blocks before a write to search for the call that passes the slot. Heuristic.
const MAX_BLOCKS_BACK: usize = 12;
/// The shortest name that is matched inside another. Heuristic.
const MIN_NAME: usize = 3;

const META: OracleMeta = oracle_meta!("slot-collision", "Two variables share a storage slot");

/// The oracle's id, for the code that checks namespaces.
pub const SLOT_COLLISION: &str = META.id;

#[derive(Debug)]
pub(super) struct SlotCollision;

impl Oracle for SlotCollision {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { fix: Some("Give each variable a slot of its own, as ERC-7201 does."), ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        Needs::default()
    }

    fn needs_on(&self, build: &Build, programs: &Programs) -> Needs {
        let contests = programs.contests(build);
        let contests = (!contests.is_empty()).then(|| contests.clone());
        Needs { instruments: Instruments { contests, ..Instruments::default() }, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        let mut reported = BTreeSet::new();
        for (index, failure) in execution.observation().failures.iter().enumerate() {
            let FailureKind::PlacedWrite(write) = failure.kind else { continue };
            let code = BuildCode { build: execution.build, programs: execution.programs };
            let sought =
                Sought { fits: &|kind| kind == NodeKind::Write, includes_instruction: true, narrow: |_, node| node };
            let place = code.place(failure, &write, execution.before());
            let place = place.or_else(|| violations.expression(execution, index, &sought));
            let Some(place) = place.filter(|place| !reported.contains(place)) else { continue };
            let met = code.collision(failure, &write, place, execution.before());
            let lasts =
                |met: &Collision| write.is_transient || is_changed(&write, met, execution.before(), execution.after());
            if let Some(met) = met.filter(lasts) {
                reported.insert(place);
                violations.add_failure(index, place, Cause::Collision(met.rival.declaration, met.written));
            }
        }
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        let shown = lab.shown(violation)?;
        let FailureKind::PlacedWrite(write) = shown.failure.kind else { return None };
        let code = BuildCode { build: &lab.harness().build, programs: &lab.harness().programs };
        let Collision { rival, written } = code.collision(&shown.failure, &write, violation.place, &shown.before)?;
        let (before, after) = match write.is_transient {
            true => (write.before, write.after),
            false => (shown.before.slot(write.account, write.slot), shown.after.slot(write.account, write.slot)),
        };

        let (source, span) = written;
        let is_named = code.build.source(source).semantics.declared(span).is_some();

        let overwriting = Overwriting {
            variable: (rival.declaration, rival.part),
            written,
            write,
            words: [before, after],
            preimages: shown.preimages,
        };
        let proof = Proof::of(Grounds::Overwrites(Box::new(overwriting)));
        Some(Violated(proof.assuming((!is_named).then(|| Reason::UnprovedCorruption.implied()))))
    }
}

/// Whether the transaction changed the overwritten variable's bytes.
fn is_changed(write: &PlacedWrite, met: &Collision, before: &Snapshot, after: &Snapshot) -> bool {
    let word = |state: &Snapshot| state.slot(write.account, write.slot);
    !((word(before) ^ word(after)) & met.rival.part.mask).is_zero()
}

/// Two variables that share bytes of a slot.
struct Collision {
    /// The overwritten variable.
    rival: SlotOwner,
    /// The write's intended target: the declaration of a member or a constant, or else the slot expression.
    written: SourceRange,
}

/// The intended target of a write.
enum WriteTarget<'a> {
    /// A slot given by a constant or a literal.
    Raw(&'a RawSlot),
    /// A struct member.
    Members(Vec<&'a MemberWrite>),
    /// A slot from a manually computed hash.
    ManualHash,
}

/// The code that runs.
struct BuildCode<'a> {
    build: &'a Build,
    programs: &'a Programs,
}

impl<'a> BuildCode<'a> {
    fn claims(&self, program: ProgramId) -> Option<&'a ProgramClaims> {
        self.programs.contests(self.build).of_program(program).map(|watch| watch.claims())
    }

    /// The source ranges of a write and of the code before it, the latest first. The write's own range may be wrong:
    /// via-IR writes in a helper, and the optimizer merges equal code.
    fn recent_ranges(&self, failure: &Failure) -> impl Iterator<Item = SourceRange> {
        let program = self.programs.get(failure.program).as_ref();
        let blocks = failure.history.iter().rev().skip(1).take(MAX_BLOCKS_BACK);
        let before = blocks.flat_map(|block| program.instructions_of(program.block(*block)).iter().rev());
        let before = before.map(|instruction| instruction.pc);
        std::iter::once(failure.pc).chain(before).filter_map(|pc| program.range(pc))
    }

    /// The location of a write to an explicit slot: an `sstore`, a call that passes the slot, or an assignment to a
    /// struct member.
    fn place(&self, failure: &Failure, write: &PlacedWrite, before: &Snapshot) -> Option<Place> {
        let owners = self.owners(failure.program, write, before)?;
        let is_stated = |raw: &&RawSlot| {
            let is_slot = (raw.stated.slot, raw.is_transient) == (write.slot, write.is_transient);
            is_slot && write.derivation.is_none()
        };
        let raw: Vec<&RawSlot> = self.claims(failure.program)?.raw.iter().filter(is_stated).collect();
        let found = self.recent_ranges(failure).find_map(|range| {
            let stores = raw.iter().flat_map(|raw| &raw.stores).filter(|store| self.is_store_at(write, **store, range));
            let calls = raw.iter().flat_map(|raw| &raw.calls).filter(|call| **call == range);
            let members = self.build.source(range.0).semantics.placements.members.iter();
            let is_it = |member: &&MemberWrite| {
                let is_owner = |owner: &SlotOwner| owner.is_member(&member.structure, &member.member);
                member.span.contains(range.1) && owners.iter().any(is_owner)
            };
            let members = members.filter(is_it).map(|member| (range.0, member.span));
            stores.chain(calls).copied().chain(members).min_by_key(|at| at.1.len())
        });
        // A write to a computed slot is located by its instruction alone.
        let computed = || {
            let range = self.recent_ranges(failure).next()?;
            let stores = self.stores(range.0, write).map(|store| (range.0, store.span));
            stores.filter(|store| self.is_store_at(write, *store, range)).min_by_key(|at| at.1.len())
        };
        let (source, span) = found.or_else(computed)?;
        Some(Place { source, span, kind: PlaceKind::Span })
    }

    /// The assembly stores of a source that match the write's kind, persistent or transient.
    fn stores(&self, source: SourceId, write: &PlacedWrite) -> impl Iterator<Item = &'a RawAccess> {
        let is_transient = write.is_transient;
        let accesses = self.build.source(source).semantics.placements.accesses.iter();
        accesses.filter(move |access| access.stores && access.is_transient == is_transient)
    }

    /// Whether a range belongs to an assembly store. Via-IR source maps have only the whole block.
    fn is_store_at(&self, write: &PlacedWrite, store: SourceRange, (source, span): SourceRange) -> bool {
        let is_block = |access: &RawAccess| access.span == store.1 && access.block == span;
        store.0 == source && (store.1.contains(span) || self.stores(source, write).any(is_block))
    }

    /// The owners of the bytes that a write changes, declared variables first.
    fn owners(&self, program: ProgramId, write: &PlacedWrite, before: &Snapshot) -> Option<Vec<SlotOwner>> {
        let claims = self.claims(program)?;
        let mut owners = claims.owners(write.slot, write.derivation.as_ref(), write.is_transient);
        if claims.is_contested_by_others && !write.is_transient {
            owners.extend(self.owners_of_others(program, write, before));
        }
        let mut known = BTreeSet::new();
        owners.retain(|owner| {
            !(owner.part.mask & write.changed()).is_zero() && known.insert((owner.declaration, owner.part.name.clone()))
        });
        Some(owners)
    }

    /// The collision that a write causes. `None` if it changes only its intended target, or that target is unknown.
    fn collision(&self, failure: &Failure, write: &PlacedWrite, place: Place, before: &Snapshot) -> Option<Collision> {
        let claims = self.claims(failure.program)?;
        let owners = self.owners(failure.program, write, before)?;
        match self.written(claims, place, write)? {
            WriteTarget::Raw(raw) => self.raw_slot_collision(owners, raw, self.written_slot(place)),
            WriteTarget::Members(writes) => {
                let is_intended =
                    |owner: &&SlotOwner| writes.iter().any(|write| owner.is_member(&write.structure, &write.member));
                let intended: Vec<SlotOwner> = owners.iter().filter(is_intended).cloned().collect();
                match intended.first() {
                    Some(first) => {
                        let written = first.declaration;
                        let rival = owners.into_iter().find(|owner| is_rival(owner, &intended))?;
                        Some(Collision { rival, written })
                    }
                    None if write.by_hand => self.manual_hash_collision(claims, owners, write, place),
                    None => None,
                }
            }
            WriteTarget::ManualHash => self.manual_hash_collision(claims, owners, write, place),
        }
    }

    fn manual_hash_collision(
        &self,
        claims: &ProgramClaims,
        owners: Vec<SlotOwner>,
        write: &PlacedWrite,
        place: Place,
    ) -> Option<Collision> {
        if claims.hands_slots_around {
            return None;
        }
        let is_rival = |owner: &SlotOwner| matches!(owner.kind, OwnerKind::Variable { is_mentioned: false });
        let rival = owners.into_iter().find(is_rival)?;
        let root = write.derivation?.root;
        let seed = claims.seeds.iter().find(|(_, word)| *word == root).map(|(range, _)| *range);
        if let Some((source, span)) = seed
            && let Some((name, _)) = self.build.source(source).semantics.declared(span)
            && is_named_after(name, &rival.part.name)
        {
            return None;
        }
        let written = seed.unwrap_or_else(|| self.written_slot(place));
        Some(Collision { rival, written })
    }

    /// The collision of a write to a constant or literal slot.
    fn raw_slot_collision(&self, owners: Vec<SlotOwner>, raw: &RawSlot, written: SourceRange) -> Option<Collision> {
        // A constant that another contract only loads from may be an alias.
        let is_beside = |declaration: SourceRange| {
            let contract = |(source, span): SourceRange| {
                (source, self.build.source(source).semantics.contract_at(span).map(|it| it.span))
            };
            raw.stated.constant.is_some_and(|constant| contract(constant) == contract(declaration))
        };
        let is_rival = |owner: &SlotOwner| match (&owner.kind, &raw.name) {
            (OwnerKind::Variable { is_mentioned }, None) => !is_mentioned,
            (OwnerKind::Variable { is_mentioned }, Some(name)) => {
                !is_mentioned && !is_named_after(name, &owner.part.name)
            }
            // A literal slot may deliberately equal a constant.
            (OwnerKind::Member(_) | OwnerKind::Constant(..), None) => false,
            (OwnerKind::Member(stated), Some(_)) => !stated.is_related_to(&raw.stated),
            (OwnerKind::Constant(stated, is_stored), Some(name)) => {
                (*is_stored || is_beside(owner.declaration))
                    && Some(owner.declaration) != raw.stated.constant
                    && !stated.is_related_to(&raw.stated)
                    && !is_named_after(name, &owner.part.name)
                    && !is_named_after(&owner.part.name, name)
            }
        };
        let rival = owners.into_iter().find(is_rival)?;
        let written = raw.stated.constant.unwrap_or(written);
        Some(Collision { rival, written })
    }

    /// The intended target of the write at a location.
    fn written(&self, claims: &'a ProgramClaims, place: Place, write: &PlacedWrite) -> Option<WriteTarget<'a>> {
        let placements = &self.build.source(place.source).semantics.placements;
        let is_raw = placements.accesses.iter().any(|access| access.stores && access.span == place.span);
        let is_inside = |(source, span): &SourceRange| *source == place.source && place.span.contains(*span);
        let is_it = |raw: &&RawSlot| {
            raw.stated.slot == write.slot
                && raw.is_transient == write.is_transient
                && write.derivation.is_none()
                && (raw.stores.contains(&(place.source, place.span)) || raw.calls.iter().any(is_inside))
        };
        let mut raw = claims.raw.iter().filter(is_it);
        match (raw.next(), raw.next()) {
            (Some(raw), None) => return Some(WriteTarget::Raw(raw)),
            // With two constants in one expression, the target is ambiguous.
            (Some(_), Some(_)) => return None,
            (None, _) => {}
        }
        if is_raw {
            return write.by_hand.then_some(WriteTarget::ManualHash);
        }
        let members = placements.members.iter().filter(|member| member.span == place.span);
        (!write.is_transient).then(|| WriteTarget::Members(members.collect()))
    }

    /// The slot expression of the write at a location.
    fn written_slot(&self, place: Place) -> SourceRange {
        let Placements { accesses, members, .. } = &self.build.source(place.source).semantics.placements;
        let store =
            accesses.iter().find(|access| access.stores && access.span == place.span).map(|store| store.written);
        let target = || members.iter().find(|member| member.span == place.span).map(|member| member.target);
        (place.source, store.or_else(target).unwrap_or(place.span))
    }

    /// The slot's owners in other programs that share the storage: the account's own code, and implementations whose
    /// addresses it stores.
    fn owners_of_others(&self, program: ProgramId, write: &PlacedWrite, before: &Snapshot) -> Vec<SlotOwner> {
        let code = before.code(write.account);
        let Some(own) = self.programs.recognise(&code, Stage::Runtime).first().copied() else { return Vec::new() };
        let mut sharing = BTreeSet::from([own]);
        if self.programs.get(own).has_opcode(opcode::DELEGATECALL) {
            for word in before.words(write.account).take(MAX_WORDS) {
                let accounts = word.to_be_bytes::<32>();
                let accounts =
                    accounts.windows(20).map(Address::from_slice).filter(|account| before.has_code(*account));
                let programs = accounts.map(|account| self.programs.recognise(&before.code(account), Stage::Runtime));
                sharing.extend(programs.filter_map(|programs| programs.first().copied()));
            }
        }
        let contract = self.programs.get(program).contract;
        let others = sharing.into_iter().filter(|other| self.programs.get(*other).contract != contract);
        let owners = others.flat_map(|other| {
            let of_layout = || ProgramClaims {
                layout: self.programs.layout(self.build, self.programs.get(other).contract),
                ..ProgramClaims::default()
            };
            let claims = self.claims(other).cloned().unwrap_or_else(of_layout);
            claims.owners(write.slot, write.derivation.as_ref(), write.is_transient)
        });
        owners.collect()
    }
}

/// Whether `owner` is an unrelated variable that overlaps the struct members which a write targets.
fn is_rival(owner: &SlotOwner, intended: &[SlotOwner]) -> bool {
    let is_apart = |intended: &SlotOwner| {
        let is_related = match (&owner.kind, &intended.kind) {
            (OwnerKind::Constant(one, is_stored), OwnerKind::Member(other)) => !is_stored || one.is_related_to(other),
            _ => false,
        };
        !is_related && owner.declaration != intended.declaration && !owner.part.is_alike(&intended.part)
    };
    // The optimizer merges writes to packed members into one SSTORE, which changes the neighbours too.
    intended.iter().any(|intended| !(intended.part.mask & owner.part.mask).is_zero()) && intended.iter().all(is_apart)
}

/// Whether a constant is named after a variable, as `OWNER_SLOT` is after `_owner`.
fn is_named_after(constant: &str, variable: &str) -> bool {
    let plain = |name: &str| name.replace('_', "").to_lowercase();
    let variable = plain(variable.split(['.', '[']).next().unwrap_or_default());
    variable.len() >= MIN_NAME && plain(constant).contains(&variable)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognises_constants_named_after_variables() {
        for (constant, variable, expected) in [
            ("OWNER_SLOT", "_owner", true),
            ("feeRecipientPosition", "feeRecipient", true),
            ("BALANCES_SEED", "balances[…]", true),
            ("POSITION", "owner", false),
            ("SLOT_A", "a", false),
        ] {
            assert_eq!(is_named_after(constant, variable), expected, "{constant} {variable}");
        }
    }
}
