//! Finds the implementations that a proxy of the build is intended to delegate to.

use alloy_json_abi::StateMutability;
use bellwether_evm::code::{Programs, Stage, forwards_calls};
use bellwether_source::{
    compile::{Build, ContractId},
    names,
};
use revm::bytecode::opcode;
use std::collections::BTreeSet;

/// The likely implementations of a contract that delegatecalls and takes an address in its constructor: those with a
/// matching name, as `Vault` for `VaultProxy`, or else the only other contract in its file.
pub(super) fn implementations(build: &Build, programs: &Programs, main: ContractId) -> Vec<ContractId> {
    let contract = build.contract(main);
    let constructor = contract.abi.constructor.as_ref();
    let takes_code =
        constructor.is_some_and(|constructor| constructor.inputs.iter().any(|input| input.ty == "address"));
    if !takes_code || !programs.get(programs.id(main, Stage::Runtime)).has_opcode(opcode::DELEGATECALL) {
        return Vec::new();
    }
    // Behind a proxy, an implementation may use DELEGATECALL itself: `multicall`, UUPS, linked libraries.
    let is_proxy = forwards_calls(build, main);
    let delegates = |id: &ContractId| programs.get(programs.id(*id, Stage::Runtime)).has_opcode(opcode::DELEGATECALL);
    let may_be = |id: &ContractId| {
        let other = build.contract(*id);
        let holds_main = programs.embedded(programs.id(*id, Stage::Runtime)).iter();
        *id != main
            && other.is_deployable()
            && !build.source(other.source).foreign
            && other.abi.functions().any(|function| !is_read_only(function.state_mutability))
            && holds_main.map(|id| programs.get(*id).contract).all(|held| held != main)
            && (!delegates(id) || (is_proxy && !forwards_calls(build, *id)))
    };
    let all: Vec<ContractId> = build.contract_ids().filter(may_be).collect();
    let plain = closest(build, main, all.iter().copied().filter(|id| !delegates(id)).collect());
    if plain.is_empty() { closest(build, main, all) } else { plain }
}

/// The contracts whose names match the proxy's, or else the only one in its source.
fn closest(build: &Build, proxy: ContractId, all: Vec<ContractId>) -> Vec<ContractId> {
    let contract = build.contract(proxy);
    let is_namesake = |id: &&ContractId| are_namesakes(&contract.name, &build.contract(**id).name);
    let namesakes: Vec<ContractId> = all.iter().filter(is_namesake).copied().collect();
    if !namesakes.is_empty() {
        return namesakes;
    }
    let beside: Vec<ContractId> = all.into_iter().filter(|id| build.contract(*id).source == contract.source).collect();
    if beside.len() == 1 { beside } else { Vec::new() }
}

/// The implementation that a proxy deploys itself: the only contract that its constructor creates, if it has a fallback
/// and delegatecalls.
pub(super) fn created_implementation(build: &Build, programs: &Programs, main: ContractId) -> Option<ContractId> {
    if build.contract(main).abi.fallback.is_none()
        || !programs.get(programs.id(main, Stage::Runtime)).has_opcode(opcode::DELEGATECALL)
    {
        return None;
    }
    let held_by = |stage| programs.embedded(programs.id(main, stage)).iter().map(|id| programs.get(*id).contract);
    let of_constructor: BTreeSet<ContractId> = held_by(Stage::Creation).filter(|held| *held != main).collect();
    let created: Vec<ContractId> =
        of_constructor.into_iter().filter(|held| held_by(Stage::Runtime).all(|other| other != *held)).collect();
    match created[..] {
        [only] => Some(only),
        _ => None,
    }
}

fn is_read_only(mutability: StateMutability) -> bool {
    matches!(mutability, StateMutability::Pure | StateMutability::View)
}

/// Whether two names differ only in suffixes such as `Proxy`, `Logic` or `V2`.
pub fn are_namesakes(one: &str, other: &str) -> bool {
    let own = stem(one);
    !own.is_empty() && own == stem(other)
}

/// The lowercase name without its proxy or implementation suffixes.
fn stem(name: &str) -> String {
    let (mut stem, mut words) = (name.to_lowercase(), names::words(name));
    while let Some(word) = words.pop_if(|it| names::PROXIES.has(it)) {
        stem.truncate(stem.rfind(&word).unwrap_or(stem.len()));
    }
    stem
}
