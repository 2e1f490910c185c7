//! Resolves the names of contracts through imports.

use crate::{
    compile::build::{Build, SourceId},
    syntax::file_semantics::Binding,
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// A contract's source, and its index among that source's declarations.
pub(super) type ContractIndex = (SourceId, usize);

/// What a name at file level stands for.
#[derive(Clone, Copy)]
enum Symbol {
    Contract(ContractIndex),
    File(SourceId),
}

/// The direct bases of all contracts.
pub(super) fn direct_bases(build: &Build) -> BTreeMap<ContractIndex, Vec<ContractIndex>> {
    let mut all = BTreeMap::new();
    for (id, source) in (0..).map(SourceId).zip(&build.sources) {
        for (index, declared) in source.ast.declarations.contracts.iter().enumerate() {
            let written =
                build.file_semantics(id).and_then(|file| file.bases.iter().find(|(of, _)| *of == declared.name));
            let bases = match written {
                Some((_, bases)) => bases
                    .iter()
                    .filter_map(|base| at_path(build, id, &base.path).or_else(|| nearest(build, id, &base.name)))
                    .collect(),
                None => declared.bases.iter().filter_map(|name| nearest(build, id, name)).collect(),
            };
            all.insert((id, index), bases);
        }
    }
    all
}

/// The contract that a name stands for in a source.
pub(super) fn contract(build: &Build, source: SourceId, name: &str) -> Option<ContractIndex> {
    at_path(build, source, name).or_else(|| nearest(build, source, name))
}

/// The contract that `Name` or `Module.Name` stands for in a source.
fn at_path(build: &Build, source: SourceId, path: &str) -> Option<ContractIndex> {
    let mut found = Symbol::File(source);
    for name in path.split('.') {
        let Symbol::File(file) = found else { return None };
        found = symbol(build, file, name)?;
    }
    match found {
        Symbol::Contract(contract) => Some(contract),
        Symbol::File(_) => None,
    }
}

/// Follows a name through a file's imports. solc allows one definition for it, so the first is the right one.
fn symbol<'a>(build: &'a Build, source: SourceId, name: &'a str) -> Option<Symbol> {
    let (mut open, mut seen) = (VecDeque::from([(source, name)]), BTreeSet::new());
    while let Some((source, name)) = open.pop_front() {
        if !seen.insert((source, name)) {
            continue;
        }
        if let Some(contract) = declared_in(build, source, name) {
            return Some(Symbol::Contract(contract));
        }
        for import in build.file_semantics(source).into_iter().flat_map(|file| &file.imports) {
            let mut imported = build.source(source).imports.iter().copied();
            let Some(file) = imported.find(|file| build.source(*file).name == import.file) else { continue };
            match &import.binding {
                Binding::Everything => open.push_back((file, name)),
                Binding::File(alias) if alias == name => return Some(Symbol::File(file)),
                Binding::Symbol { original, local } if local == name => open.push_back((file, original)),
                Binding::File(_) | Binding::Symbol { .. } => {}
            }
        }
    }
    None
}

/// The nearest contract of this name among a source's imports. This serves where the imported symbols are not known: before
/// solc 0.6, and in a build that no compiler made.
fn nearest(build: &Build, source: SourceId, name: &str) -> Option<ContractIndex> {
    let (mut open, mut seen) = (VecDeque::from([source]), BTreeSet::from([source]));
    while let Some(source) = open.pop_front() {
        if let Some(contract) = declared_in(build, source, name) {
            return Some(contract);
        }
        open.extend(build.source(source).imports.iter().copied().filter(|file| seen.insert(*file)));
    }
    None
}

fn declared_in(build: &Build, source: SourceId, name: &str) -> Option<ContractIndex> {
    let index = build.source(source).ast.declarations.contracts.iter().position(|contract| contract.name == name)?;
    Some((source, index))
}
