//! Generates wrappers for production files that have no deployable contract. A wrapper is a source
//! in memory, named after its file: `src/Math.sol#MathWrapper`. Its compile errors become notes.

use super::{
    build::{Build, ContractId, SourceRange},
    wrapped_files::Wrapped,
};
use bellwether_syntax::{MADE_BY, NodeKind, Wrapper, wrappers};
use std::path::Path;

/// The wrapped file's name for a wrapper source. Other names are returned unchanged.
pub fn wrapped_file(name: &str) -> &str {
    name.rsplit_once('#').filter(|(_, wrapper)| wrapper.ends_with("Wrapper")).map_or(name, |(file, _)| file)
}

pub(super) fn is_wrapper(name: &str) -> bool {
    wrapped_file(name) != name
}

/// The names and sources of the wrappers for the first of `files`; the rest are its imports. Skipped code is reported
/// in `notes`.
pub(super) fn generate(files: &[(&str, &str)], wrapped: Wrapped, notes: &mut Vec<String>) -> Vec<(String, String)> {
    let (names, texts): (Vec<&str>, Vec<&str>) = files.iter().copied().unzip();
    let file = names[0];
    let Some(found) =
        wrappers(&Path::new(file).file_stem().unwrap_or_default().to_string_lossy(), &texts, wrapped == Wrapped::All)
    else {
        notes.push(not_fuzzed(file, "its declarations cannot be parsed to generate a wrapper"));
        return Vec::new();
    };
    let source = |wrapper: Wrapper| {
        notes.extend(wrapper.skipped.iter().map(|name| not_fuzzed(file, &format!("`{name}` takes a function"))));
        let imports: String = wrapper
            .imports
            .iter()
            .map(|at| format!("import \"{}\";\n", names[*at].as_bytes().escape_ascii()))
            .collect();
        (
            format!("{file}#{}", wrapper.name),
            format!("pragma experimental ABIEncoderV2;\n{imports}{}", wrapper.definition()),
        )
    };
    found.into_iter().map(source).collect()
}

pub(super) fn not_fuzzed(file: &str, why: &str) -> String {
    format!("{}: not fuzzed: {why}; write a contract that calls or inherits this code", wrapped_file(file))
}

impl Build {
    /// Whether a contract was generated around a library, free functions or an abstract contract.
    pub fn is_wrapper(&self, contract: ContractId) -> bool {
        is_wrapper(self.qualified_name(contract).0)
    }

    /// The reported location of a contract: its name, or for a wrapper the name of the wrapped definition.
    pub fn shown_at(&self, id: ContractId) -> SourceRange {
        let (file, name) = self.qualified_name(id);
        let wrapped = self.is_wrapper(id).then(|| self.source_at(&self.root.join(wrapped_file(file)))).flatten();
        let Some(wrapped) = wrapped else { return (self.contract(id).source, self.name_span(id)) };
        let source = self.source(wrapped);
        let of_kind = |kind| source.semantics.nodes.iter().filter(move |node| node.kind == kind);
        let named = of_kind(NodeKind::Contract).find(|node| name.strip_suffix("Wrapper") == Some(&node.name));
        let node =
            named.or_else(|| of_kind(NodeKind::Function).find(|it| source.semantics.contract_at(it.span).is_none()));
        (wrapped, node.map(|node| source.name_in(node.span, &node.name)).unwrap_or_default())
    }

    /// The reported location of a range. A range in a wrapper maps to the called function, or else to the wrapped
    /// definition's name.
    pub fn shown_range(&self, range @ (id, span): SourceRange) -> SourceRange {
        let source = self.source(id);
        let contract = self.contracts_in(id).next().filter(|_| is_wrapper(&source.name));
        let Some(wrapper) = contract.and_then(|contract| self.find_contract(&source.name, &contract.name)) else {
            return range;
        };
        let (wrapped, name) = self.shown_at(wrapper);
        let exposed = source.semantics.function_at(span).and_then(|function| function.name.strip_prefix("exposed_"));
        let is_exposed = |name: &str| {
            let rest = exposed.and_then(|exposed| exposed.strip_prefix(name));
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(MADE_BY))
        };
        let mut later = self.source(wrapped).semantics.nodes.iter().filter(|node| node.span.end > name.start);
        let function = later.find(|node| node.kind == NodeKind::Function && is_exposed(&node.name));
        (wrapped, function.map_or(name, |node| node.span))
    }

    /// A contract's file on disk and its name, for reports.
    pub fn shown_name(&self, id: ContractId) -> (&str, &str) {
        let (file, name) = self.qualified_name(id);
        (wrapped_file(file), name)
    }
}
