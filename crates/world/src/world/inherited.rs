//! The AST nodes of a contract and its bases.

use crate::{
    code::Lineage,
    compile::{Build, ContractId, Node, NodeKind, SourceId, SourceRange},
};

/// The nodes in a contract and in its bases. A contract comes before each of its bases.
pub(super) fn nodes(build: &Build, contract: ContractId) -> impl Iterator<Item = (SourceId, &Node)> {
    let own = build.contract(contract);
    Lineage::of(build, own.source, &own.name).contracts.into_iter().rev().flat_map(move |(source, base)| {
        let nodes = &build.source(source).ast.nodes;
        let whole = nodes.iter().find(|node| node.kind == NodeKind::Contract && node.name == base.name);
        let inside = nodes.iter().filter(move |node| whole.is_some_and(|whole| whole.span.contains(node.span)));
        inside.map(move |node| (source, node))
    })
}

/// Selects the definition among `candidates` that a contract executes.
pub fn inherited_definition(build: &Build, contract: ContractId, candidates: &[SourceRange]) -> Option<SourceRange> {
    if let [only] = candidates {
        return Some(*only);
    }
    let has_body = |(source, span): &SourceRange| !span.text(&build.source(*source).text).ends_with(';');
    let mut inherited = nodes(build, contract).map(|(source, node)| (source, node.span));
    // A base that is imported under an alias is known only by the source map.
    let map = &build.contract(contract).runtime.map;
    let mut compiled = map.iter().filter_map(|element| Some((element.source?, element.span)));
    inherited
        .find(|range| candidates.contains(range) && has_body(range))
        .or_else(|| compiled.find(|range| candidates.contains(range)))
        .or_else(|| candidates.first().copied())
}
