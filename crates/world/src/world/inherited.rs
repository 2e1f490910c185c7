//! The AST nodes of a contract and its bases.

use bellwether_evm::code::Lineage;
use bellwether_source::compile::{Build, ContractId, Node, NodeKind, SourceId, SourceRange};

/// The nodes in a contract and in its bases. A contract comes before each of its bases.
pub(super) fn nodes(build: &Build, contract: ContractId) -> impl Iterator<Item = (SourceId, &Node)> {
    let own = build.contract(contract);
    Lineage::of(build, own.source, &own.name).contracts.into_iter().rev().flat_map(move |(source, base)| {
        let nodes = &build.source(source).semantics.nodes;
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
    let semantics = build.semantics();
    let has_body = |range: &SourceRange| {
        let definition = semantics.at(*range);
        definition.as_function().is_none() || definition.body().exists()
    };
    let mut inherited = nodes(build, contract).map(|(source, node)| (source, node.span));
    inherited.find(|range| candidates.contains(range) && has_body(range)).or_else(|| candidates.first().copied())
}
