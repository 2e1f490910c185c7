//! The bases of a contract, found by name among its imports.

use crate::{
    compile::{Build, Contract, SourceId},
    syntax::ContractDeclaration,
};
use std::collections::BTreeSet;

/// A contract and all its bases, each before the contracts that it inherits.
pub(super) fn bases<'a>(build: &'a Build, contract: &Contract) -> Vec<(SourceId, &'a ContractDeclaration)> {
    type Declared<'a> = (SourceId, &'a ContractDeclaration);
    fn visit<'a>(name: &str, all: &[Declared<'a>], seen: &mut BTreeSet<String>, found: &mut Vec<Declared<'a>>) {
        if seen.insert(name.to_owned()) {
            for declared in all.iter().filter(|(_, it)| it.name == name) {
                declared.1.bases.iter().for_each(|base| visit(base, all, seen, found));
                found.push(*declared);
            }
        }
    }
    let sources = build.imported_by(contract.source);
    let declared = |id: &SourceId| std::iter::repeat(*id).zip(&build.source(*id).ast.declarations.contracts);
    let (all, mut found) = (Vec::from_iter(sources.iter().flat_map(declared)), Vec::new());
    visit(&contract.name, &all, &mut BTreeSet::new(), &mut found);
    found.reverse();
    found
}
