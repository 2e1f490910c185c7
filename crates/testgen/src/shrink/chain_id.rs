//! Decides by the source whether the last call of a test may read the chain id. A rehearsal cannot tell for the code beyond the
//! point at which that call reverts now. An external call counts as one of every function with its name in the world.

use crate::script::{Script, transaction};
use bellwether_source::compile::ContractId;
use bellwether_syntax::{Syntax, Tree};
use bellwether_world::{harness::Harness, input::Transaction};
use std::collections::BTreeSet;

pub(super) fn may_read_chain_id(harness: &Harness, script: &Script) -> bool {
    let Some(last) = script.own().last().and_then(transaction) else { return true };
    let semantics = harness.build.semantics();
    let contracts = BTreeSet::from_iter(harness.code().iter().map(|id| harness.programs.get(*id).contract));
    if contracts.iter().any(|id| !semantics.definition_of(harness.build.contract(*id)).exists()) {
        return true;
    }
    let views = Vec::from_iter(contracts.iter().map(|id| semantics.view(harness.build.contract(*id))));
    let mut called = names_in_calldata(harness, &contracts, last);
    loop {
        let known = called.len();
        for view in &views {
            let entries = view.members().filter(|member| is_entry(*member, &called));
            for node in view.reachable(entries).into_iter().flat_map(Tree::descendants) {
                if reads_chain_id(node) || creates_contract(node) {
                    return true;
                }
                called.extend(named_function(node));
            }
        }
        if called.len() == known {
            return false;
        }
    }
}

/// The functions whose selector is anywhere in the data of a call or of its callbacks, since the callee may forward that.
fn names_in_calldata<'a>(
    harness: &'a Harness,
    contracts: &BTreeSet<ContractId>,
    call: &Transaction,
) -> BTreeSet<&'a str> {
    let calls = std::iter::once(call).chain(call.callback_calls());
    let data = Vec::from_iter(calls.flat_map(|call| call.calldata(&harness.calls)));
    let functions = contracts.iter().flat_map(|id| harness.build.contract(*id).abi.functions());
    let named = functions.filter(|function| memchr::memmem::find(&data, function.selector().as_slice()).is_some());
    named.map(|function| function.name.as_str()).collect()
}

/// Whether a member may be the start of an external call.
fn is_entry(member: Tree<'_>, called: &BTreeSet<&str>) -> bool {
    let Some(function) = member.as_function() else { return false };
    matches!(function.label(), "fallback" | "receive") || member.is_public() && called.contains(function.label())
}

fn reads_chain_id(node: Tree<'_>) -> bool {
    match node.syntax() {
        Syntax::Assembly(assembly) => assembly.uses("chainid"),
        _ => node.is_global("block", "chainid"),
    }
}

/// Constructors are not followed.
fn creates_contract(node: Tree<'_>) -> bool {
    match node.syntax() {
        Syntax::Assembly(assembly) => assembly.uses("create") || assembly.uses("create2"),
        Syntax::New => node.ty().contains("returns (contract "),
        _ => false,
    }
}

/// `transfer` for both `token.transfer` and the signature `"transfer(address,uint256)"`.
fn named_function(node: Tree<'_>) -> Option<&str> {
    match node.syntax() {
        Syntax::Member { name, .. } => Some(name),
        Syntax::Literal(literal) => Some(literal.string()?.split_once('(')?.0),
        _ => None,
    }
}
