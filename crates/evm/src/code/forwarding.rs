//! Recognises proxies. A DELEGATECALL opcode is not enough: linked libraries and `multicall` have one too.

use super::layout::Lineage;
use crate::{
    compile::{Build, ContractId, NodeKind},
    syntax::Definition,
};

/// Whether a contract's fallback reaches a `delegatecall`, directly or through its own functions and modifiers.
pub fn forwards_calls(build: &Build, contract: ContractId) -> bool {
    fallback_reaches(build, contract, "delegatecall")
}

/// Whether a contract's fallback reads `msg.sig`, as a diamond's does.
pub(super) fn routes_calls(build: &Build, contract: ContractId) -> bool {
    fallback_reaches(build, contract, "sig")
}

fn fallback_reaches(build: &Build, contract: ContractId, wanted: &str) -> bool {
    let contract = build.contract(contract);
    if contract.abi.fallback.is_none() {
        return false;
    }
    let mut functions = Vec::new();
    for (source, base) in Lineage::of(build, contract.source, &contract.name).contracts {
        let source = build.source(source);
        let all = source.ast.nodes.iter().filter(|node| matches!(node.kind, NodeKind::Function | NodeKind::Modifier));
        let own = all.filter(|node| source.ast.contract_at(node.span).is_some_and(|it| it.name == base.name));
        functions.extend(own.map(|node| (source, node)));
    }
    let mut open = vec!["fallback"];
    while let Some(word) = open.pop() {
        if word == wanted {
            return true;
        }
        for (source, function) in functions.extract_if(.., |(_, function)| function.name == word) {
            open.extend(Definition::at(&source.text, function.span).words());
        }
    }
    false
}
