//! Resolves file-level names through imports. This needs no tree.

use crate::compile::build::{Build, SourceId};
use bellwether_syntax::{BaseName, file_semantics::Binding};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// A contract's source, and its index among that source's declarations.
pub(super) type ContractIndex = (SourceId, usize);

/// What a name at file level stands for.
#[derive(Clone, Copy)]
pub(super) enum Symbol<'a> {
    /// The definitions that have this name in this source.
    Definition(SourceId, &'a str),
    File(SourceId),
}

/// The direct bases of all contracts.
pub(super) fn direct_bases(build: &Build) -> BTreeMap<ContractIndex, Vec<ContractIndex>> {
    let mut all = BTreeMap::new();
    for (id, source) in (0..).map(SourceId).zip(&build.sources) {
        for (index, declared) in source.semantics.declarations.contracts.iter().enumerate() {
            let resolve = |base: &BaseName| at_path(build, id, &base.path).or_else(|| nearest(build, id, &base.name));
            all.insert((id, index), declared.bases.iter().filter_map(resolve).collect());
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
        found = *symbols(build, file, name).first()?;
    }
    match found {
        Symbol::Definition(file, name) => declared_in(build, file, name),
        Symbol::File(_) => None,
    }
}

/// Follows a name through a file's imports, nearest first. Only overloaded functions have several definitions.
pub(super) fn symbols<'a>(build: &'a Build, source: SourceId, name: &'a str) -> Vec<Symbol<'a>> {
    let (mut open, mut seen, mut found) = (VecDeque::from([(source, name)]), BTreeSet::new(), Vec::new());
    while let Some((source, name)) = open.pop_front() {
        if !seen.insert((source, name)) {
            continue;
        }
        if declared_in(build, source, name).is_some() {
            return vec![Symbol::Definition(source, name)];
        }
        let semantics = &build.source(source).semantics;
        if semantics.defined.iter().any(|defined| defined == name) {
            found.push(Symbol::Definition(source, name));
        }
        for import in &semantics.imports {
            let imported =
                || build.source(source).imports.iter().copied().find(|file| build.source(*file).name == import.file);
            match &import.binding {
                Binding::Everything => open.extend(imported().map(|file| (file, name))),
                Binding::File(alias) if alias == name => found.extend(imported().map(Symbol::File)),
                Binding::Symbol { original, local } if local == name => {
                    open.extend(imported().map(|file| (file, original.as_str())));
                }
                Binding::File(_) | Binding::Symbol { .. } => {}
            }
        }
    }
    found
}

/// The nearest contract that is defined with this name in a source or its imports. This serves for the names in solc's types,
/// for aliases before solc 0.6, and in a build that no compiler made.
pub(super) fn nearest(build: &Build, source: SourceId, name: &str) -> Option<ContractIndex> {
    build.nearest_imports(source).into_iter().find_map(|file| declared_in(build, file, name))
}

fn declared_in(build: &Build, source: SourceId, name: &str) -> Option<ContractIndex> {
    let index =
        build.source(source).semantics.declarations.contracts.iter().position(|contract| contract.name == name)?;
    Some((source, index))
}
