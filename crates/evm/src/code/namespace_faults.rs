//! A [`NamespaceFault`] is a mistake in a contract's `@custom:storage-location` structs that their declarations alone show.

use super::{
    claims::{PlacedStruct, placed_storage},
    layout::{Lineage, namespace_slot},
    program::Stage,
    programs::Programs,
};
use alloy_primitives::U256;
use bellwether_source::compile::{Build, ContractId, SourceId, SourceRange, StructDeclaration};

/// An annotated struct.
#[derive(Debug, Clone, Copy)]
pub struct NamespaceStruct<'a> {
    pub source: SourceId,
    pub declaration: &'a StructDeclaration,
    /// The annotation's value: `erc7201:vault.main`.
    pub id: &'a str,
}

#[derive(Debug, Clone)]
pub enum NamespaceFault<'a> {
    /// Two structs have one id, and so one slot.
    UsedTwice([NamespaceStruct<'a>; 2]),
    /// The code places a struct at another slot than its id gives.
    Misplaced {
        namespace: NamespaceStruct<'a>,
        right_slot: U256,
        /// The constant that holds the wrong slot, unless it places another struct too.
        constant: Option<SourceRange>,
        /// The qualified name of another struct at the wrong slot.
        rival: Option<String>,
    },
}

/// The faults of the structs that a contract inherits or places.
pub fn namespace_faults<'a>(build: &'a Build, programs: &Programs, contract: ContractId) -> Vec<NamespaceFault<'a>> {
    let compiled = build.contract(contract);
    let has_own_namespace = build.nearest_imports(compiled.source).into_iter().any(|id| {
        let source = build.source(id);
        !source.foreign
            && source.semantics.declarations.structs.iter().any(|declaration| declaration.namespace.is_some())
    });
    if !has_own_namespace {
        return Vec::new();
    }
    let (placed, _) = placed_storage(build, programs.get(programs.id(contract, Stage::Runtime)));
    let lineage = Lineage::of(build, compiled.source, &compiled.name);
    let declarations = lineage.structs(build).chain(placed.iter().filter_map(|placed| placed.declaration(build)));

    let (mut seen, mut in_place, mut faults) = (Vec::new(), Vec::<NamespaceStruct<'_>>::new(), Vec::new());
    for (source, declaration) in declarations {
        let Some(id) = &declaration.namespace else { continue };
        // Two copies of one library declare the same struct.
        let members = Vec::from_iter(declaration.members.iter().map(|member| (&member.ty, &member.name)));
        let identity = (&declaration.name, id, members);
        if seen.contains(&identity) {
            continue;
        }
        seen.push(identity);
        let namespace = NamespaceStruct { source, declaration, id };
        if let Some(fault) = misplacement(build, namespace, &placed) {
            faults.push(fault);
        } else if let Some(first) = in_place.iter().find(|other| other.id == id) {
            faults.push(NamespaceFault::UsedTwice([*first, namespace]));
        } else {
            in_place.push(namespace);
        }
    }
    faults
}

/// The fault of a struct that is placed, but never at the slot of its id.
fn misplacement<'a>(
    build: &Build,
    namespace: NamespaceStruct<'a>,
    placed: &[PlacedStruct],
) -> Option<NamespaceFault<'a>> {
    let right_slot = namespace_slot(namespace.id)?;
    let (own, others): (Vec<_>, Vec<_>) = placed.iter().partition(|placed| {
        placed.declaration(build).is_some_and(|(source, declaration)| {
            source == namespace.source && declaration.span == namespace.declaration.span
        })
    });
    if own.iter().any(|placed| placed.slot == right_slot) {
        return None;
    }
    let wrong = own.first()?;
    let constant = wrong.constant.filter(|constant| others.iter().all(|other| other.constant != Some(*constant)));
    let rival = others.iter().find(|other| other.slot == wrong.slot).map(|other| other.name.clone());
    Some(NamespaceFault::Misplaced { namespace, right_slot, constant, rival })
}
