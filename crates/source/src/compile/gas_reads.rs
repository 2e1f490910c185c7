//! Finds the linked tests that measure gas. Copying a stub costs other gas than copying the code, so their results may differ
//! from forge's.

use super::{
    build::{Build, Contract, SourceId, SourceRange},
    closures::FileId,
    graph::Graph,
    inlining::Inlining,
    stub::Stub,
};
use bellwether_syntax::NodeKind;
use std::collections::BTreeSet;

/// The `tests` that hold a stub and call `gasleft()`. A mention in code that they never use does not count: every copy of ds-test
/// has one.
pub(super) fn linked_gas_readers(
    build: &Build,
    graph: &Graph,
    inlining: &Inlining,
    tests: &BTreeSet<FileId>,
) -> BTreeSet<SourceId> {
    let mentioning = tests.iter().filter(|test| inlining.mentions_gas(graph, **test));
    let sources = mentioning.filter_map(|test| build.source_at(&graph.file(*test).path));
    let holds_stub = |source: &SourceId| {
        build.contracts_in(*source).any(|contract| Stub::all_in(&contract.creation.code).next().is_some())
    };
    sources
        .filter(holds_stub)
        .filter(|source| build.contracts_in(*source).any(|contract| reads_gas(build, contract)))
        .collect()
}

/// Whether the contract's bytecode holds a function or modifier that calls `gasleft()`.
fn reads_gas(build: &Build, contract: &Contract) -> bool {
    let mut readers: Vec<SourceRange> = Vec::new();
    for id in build.imported_by(contract.source) {
        let file = &build.source(id).semantics;
        let calls = file.nodes.iter().filter(|node| node.kind == NodeKind::Call && node.name == "gasleft");
        readers.extend(calls.map(|call| (id, file.function_at(call.span).unwrap_or(call).span)));
    }
    let mut code = contract.creation.map.elements().chain(contract.runtime.map.elements());
    code.any(|element| readers.iter().any(|(id, span)| element.source == Some(*id) && span.contains(element.span)))
}
