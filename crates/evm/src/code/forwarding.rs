//! Recognises proxies. A DELEGATECALL opcode is not enough: linked libraries and `multicall` have one too.

use bellwether_source::compile::{Build, ContractId};
use bellwether_syntax::{Syntax, Tree};

/// Whether a contract's fallback reaches a `delegatecall`.
pub fn forwards_calls(build: &Build, contract: ContractId) -> bool {
    fallback_reaches(build, contract, |node| match node.syntax() {
        Syntax::Member { name, .. } => name == "delegatecall",
        Syntax::Assembly(block) => block.uses("delegatecall"),
        _ => false,
    })
}

/// Whether a contract's fallback reads `msg.sig`, as a diamond's does.
pub(super) fn routes_calls(build: &Build, contract: ContractId) -> bool {
    fallback_reaches(build, contract, |node| node.is_global("msg", "sig"))
}

fn fallback_reaches(build: &Build, contract: ContractId, is_wanted: fn(Tree<'_>) -> bool) -> bool {
    let contract = build.contract(contract);
    if contract.abi.fallback.is_none() {
        return false;
    }
    let view = build.semantics().view(contract);
    view.reachable(view.special_function("fallback")).into_iter().flat_map(Tree::descendants).any(is_wanted)
}
