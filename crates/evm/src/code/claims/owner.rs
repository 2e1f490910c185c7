//! A [`SlotOwner`] is the occupant of a slot: a state variable, a member of a struct placed with `.slot :=`, or a value
//! that assembly stores at a constant slot.

use super::scope::StatedSlot;
use crate::code::layout::{Derivation, Layout, Part, Type};
use alloy_primitives::U256;
use bellwether_source::compile::SourceRange;
use std::{collections::BTreeSet, sync::Arc};

/// A struct placed with `.slot :=`.
#[derive(Debug, Clone)]
pub struct Namespace {
    /// The qualified name of the struct.
    pub structure: String,
    /// Its base slot.
    pub stated: StatedSlot,
    /// Its members, laid out from the base slot.
    pub(super) layout: Arc<Layout>,
}

/// A slot that assembly accesses through a constant or a literal.
#[derive(Debug, Clone)]
pub struct RawSlot {
    /// The slot.
    pub stated: StatedSlot,
    /// The name of the constant; `None` for a literal.
    pub name: Option<String>,
    /// Whether it is in transient storage.
    pub is_transient: bool,
    /// Whether the code writes it.
    pub is_stored: bool,
    /// The writes to it.
    pub stores: Vec<SourceRange>,
    /// The calls that pass it as a slot argument.
    pub calls: Vec<SourceRange>,
}

/// The occupant of a slot.
#[derive(Debug, Clone)]
pub struct SlotOwner {
    /// The kind of occupant.
    pub kind: OwnerKind,
    /// Its name, its type and its bytes.
    pub part: Part,
    /// The declaration of the variable, member or constant.
    pub declaration: SourceRange,
}

/// The kinds of owners.
#[derive(Debug, Clone)]
pub enum OwnerKind {
    /// A state variable.
    Variable {
        /// Whether the code reads its `.slot`.
        is_mentioned: bool,
    },
    /// A member of a namespace that begins at this slot.
    Member(StatedSlot),
    /// The value at a constant slot, and whether the code writes it.
    Constant(StatedSlot, bool),
}

/// All slot uses of a program.
#[derive(Debug, Clone, Default)]
pub struct ProgramClaims {
    /// The structs placed with `.slot :=`.
    pub namespaces: Vec<Namespace>,
    /// The slots that assembly stores to.
    pub raw: Vec<RawSlot>,
    /// The layout of the contract, if it is known.
    pub layout: Option<Arc<Layout>>,
    /// The transient storage of the contract, if it has any.
    pub transient: Option<Arc<Layout>>,
    /// The variables whose `.slot` the code reads.
    pub mentioned: BTreeSet<String>,
    /// Possible hash seeds: the constants used by functions that write hashed slots, with their values.
    pub seeds: Vec<(SourceRange, U256)>,
    /// Whether the code reads `.slot` of a storage reference, and so may compute the slot of any variable.
    pub hands_slots_around: bool,
    /// Whether its slots collide with those of another program that may share its storage.
    pub is_contested_by_others: bool,
}

impl ProgramClaims {
    /// The occupants of a slot. A slot in a mapping or a dynamic array needs its `derivation`.
    pub fn owners(&self, slot: U256, derivation: Option<&Derivation>, is_transient: bool) -> Vec<SlotOwner> {
        let layout = if is_transient { self.transient.as_ref() } else { self.layout.as_ref() };
        let mut owners: Vec<SlotOwner> =
            layout.into_iter().flat_map(|layout| self.variables(layout, slot, derivation)).collect();
        if !is_transient {
            for Namespace { structure, stated, layout } in &self.namespaces {
                let parts = layout.members_in(structure, slot, derivation);
                let of_namespace = |part: Part| SlotOwner::of(OwnerKind::Member(stated.clone()), part);
                owners.extend(parts.into_iter().filter_map(of_namespace));
            }
        }
        if derivation.is_none() {
            let is_there = |raw: &&RawSlot| raw.stated.slot == slot && raw.is_transient == is_transient;
            owners.extend(self.raw.iter().filter(is_there).filter_map(RawSlot::owner));
        }
        owners
    }

    fn variables(&self, layout: &Layout, slot: U256, derivation: Option<&Derivation>) -> Vec<SlotOwner> {
        let parts = layout.parts_in(slot, derivation).into_iter();
        let owners = parts.filter_map(|part| {
            let variable = part.name.split(['.', '[']).next().unwrap_or_default();
            let is_mentioned = self.mentioned.contains(variable);
            SlotOwner::of(OwnerKind::Variable { is_mentioned }, part)
        });
        owners.collect()
    }
}

impl SlotOwner {
    fn of(kind: OwnerKind, part: Part) -> Option<Self> {
        Some(Self { kind, declaration: part.declaration?, part })
    }

    /// Whether it is this struct member, or is nested in it.
    pub fn is_member(&self, structure: &str, member: &str) -> bool {
        self.part.members.iter().any(|(of, name)| of == structure && name == member)
    }
}

impl RawSlot {
    /// `None` for a literal slot, which has no declaration.
    fn owner(&self) -> Option<SlotOwner> {
        let (name, declaration) = (self.name.clone()?, self.stated.constant?);
        let part = Part {
            label: name.clone(),
            name,
            ty: Type::Value("bytes32".to_owned(), 32),
            members: Vec::new(),
            mask: U256::MAX,
            declaration: Some(declaration),
        };
        Some(SlotOwner { kind: OwnerKind::Constant(self.stated.clone(), self.is_stored), part, declaration })
    }
}
