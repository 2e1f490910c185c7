//! Turns a layout from an OpenZeppelin manifest into a [`Layout`], and finds the contracts that it belongs to.

use super::{model::Layout, read::Lineage};
use bellwether_source::{
    compile::{Build, ContractId, Declarations, Span, StructDeclaration, VariableDeclaration},
    project::openzeppelin::{DeployedLayout, Item, Members},
};
use std::collections::BTreeSet;

/// The longest type name, in bytes. It bounds the nesting of types, which are read recursively.
const MAX_LABEL: usize = 512;

impl Layout {
    /// `None` if a type is missing from the manifest.
    pub fn of_deployed(deployed: &DeployedLayout) -> Option<Self> {
        let types = deployed.types.as_ref().filter(|types| types.values().all(|ty| ty.label.len() <= MAX_LABEL))?;
        let variables = |items: &[Item]| -> Option<Vec<VariableDeclaration>> {
            let variable = |item: &Item| {
                Some(VariableDeclaration {
                    name: item.label.clone(),
                    ty: types.get(&item.ty)?.label.clone(),
                    span: Span::default(),
                    renamed_from: item.renamed_from.clone(),
                    retyped_from: None,
                })
            };
            items.iter().map(variable).collect()
        };
        let structure = |name, namespace, items: &[Item]| {
            Some(StructDeclaration { name, namespace, members: variables(items)?, span: Span::default() })
        };
        let mut declarations = Declarations::default();
        for ty in types.values() {
            let name = ty.label.split(' ').nth(1).unwrap_or(&ty.label).to_owned();
            match (&ty.members, &ty.number_of_bytes) {
                (Some(Members::Struct(items)), _) => declarations.structs.push(structure(name, None, items)?),
                (Some(Members::Enum(members)), _) => declarations.enums.push((name, members.clone())),
                (None, _) if ty.label.starts_with("enum ") => declarations.enums.push((name, Vec::new())),
                (None, Some(bytes)) => declarations.value_types.push((ty.label.clone(), format!("bytes{bytes}"))),
                (None, None) => {}
            }
        }
        for (name, items) in &deployed.namespaces {
            declarations.structs.push(structure(name.clone(), Some(name.clone()), items)?);
        }
        let first_slot = deployed.storage.first().and_then(|first| first.slot.as_deref()).unwrap_or("0");
        Self::of_declarations(&declarations, &variables(&deployed.storage)?, first_slot.parse().ok()?)
    }
}

/// The contracts that declare a contract's storage. A manifest identifies a contract only by these names.
pub struct Declarers<'a> {
    name: &'a str,
    all: BTreeSet<&'a str>,
    /// The declarers that are not in dependencies.
    own: BTreeSet<&'a str>,
}

impl<'a> Declarers<'a> {
    pub fn of(build: &'a Build, contract: ContractId) -> Self {
        let compiled = build.contract(contract);
        let lineage = Lineage::of(build, compiled.source, &compiled.name);
        let plain = lineage
            .contracts
            .iter()
            .filter(|(_, it)| !it.variables.is_empty())
            .map(|(source, it)| (*source, it.name.as_str()));
        let namespaced = lineage
            .structs(build)
            .filter(|(_, it)| it.namespace.is_some())
            .filter_map(|(source, it)| Some((source, it.name.split_once('.')?.0)));
        let found: Vec<_> = plain.chain(namespaced).collect();
        let own = found.iter().filter(|(source, _)| !build.source(*source).foreign).map(|(_, name)| *name).collect();
        Self { name: &compiled.name, all: found.iter().map(|(_, name)| *name).collect(), own }
    }

    /// The number of declarers that differ from the deployed layout's, and whether that layout names the contract
    /// itself. `None` if the layout belongs to another contract.
    pub fn distance(&self, deployed: &DeployedLayout) -> Option<(usize, bool)> {
        let items = deployed.storage.iter().chain(deployed.namespaces.values().flatten());
        let theirs: BTreeSet<&str> = items.map(|item| item.contract.as_str()).collect();
        // A derived contract's variables come last.
        let is_named = deployed.storage.last().is_some_and(|last| last.contract == self.name);
        let is_related = theirs.is_subset(&self.all) && !theirs.is_disjoint(&self.own);
        (is_named || is_related).then(|| (theirs.symmetric_difference(&self.all).count(), theirs.contains(self.name)))
    }
}
