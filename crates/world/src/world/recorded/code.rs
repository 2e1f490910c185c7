//! Finds the current code of a recording's contracts, and builds the chain that they are deployed on.

use crate::{
    recording::{self, Action, Recording},
    world::{
        actors::INITIAL_BALANCE,
        blueprint::Blueprint,
        environment::{World, WorldError},
    },
};
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::code::Programs;
use bellwether_source::{
    compile::{Build, ContractId},
    project::ChainConfig,
};
use foundry_compilers::artifacts::EvmVersion;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The gas limit of a call: a mainnet block's.
const CALL_GAS: u64 = 30_000_000;
/// The most arguments of code without a source, in words. Heuristic.
const MAX_WORDS: usize = 256;

/// The creation code of a deployment.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Code {
    Compiled(ContractId),
    /// Bytecode from the recording, whose constructor takes this many words.
    Stored {
        name: String,
        creation: Bytes,
        words: usize,
    },
}

impl Code {
    /// The code of a deployment, and its arguments. The error says why it cannot be deployed.
    pub(super) fn of(build: &Build, code: &recording::Code, arguments: &[u8]) -> Result<(Self, Vec<u8>), String> {
        let is_name = |it: &&str| {
            it.starts_with(|first: char| first.is_ascii_alphabetic())
                && it.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
        };
        let name = code.name.as_deref().filter(is_name).unwrap_or("Bytecode");
        let compiled = find(build, code).ok_or_else(|| match &code.name {
            Some(given) => format!("`{}` is not among the compiled contracts", given.escape_debug()),
            None => "its code is not among the compiled contracts".to_owned(),
        });
        let compiled = compiled.and_then(|id| {
            let inputs = build.contract(id).abi.constructor.iter().flat_map(|it| &it.inputs);
            let now = format!("({})", Vec::from_iter(inputs.map(|input| input.selector_type())).join(","));
            match code.constructor.as_ref().filter(|was| **was != now) {
                Some(was) => {
                    Err(format!("the constructor of `{name}` took `{}` and now takes `{now}`", was.escape_debug()))
                }
                None => Ok(id),
            }
        });
        match (compiled, &code.bytecode) {
            (Ok(id), _) => Ok((Self::Compiled(id), arguments.to_vec())),
            (Err(why), None) => Err(why),
            (Err(_), Some(bytecode)) => {
                let mut creation = [bytecode, arguments].concat();
                // Without an artifact, the arguments are part of the bytecode. They follow solc's metadata.
                let metadata = memchr::memmem::rfind(bytecode, b"dsolcC").filter(|_| arguments.is_empty());
                let end = metadata.map_or(bytecode.len(), |at| at + 11);
                let words = (creation.len().saturating_sub(end) / 32).min(MAX_WORDS);
                let arguments = creation.split_off(creation.len() - 32 * words);
                Ok((Self::Stored { name: name.to_owned(), creation: creation.into(), words }, arguments))
            }
        }
    }

    pub(super) fn contract(&self) -> Option<ContractId> {
        if let Self::Compiled(id) = self { Some(*id) } else { None }
    }
}

/// The contract in the build. One of the project's own may have moved, if its name is unique.
pub(super) fn find(build: &Build, code: &recording::Code) -> Option<ContractId> {
    let (source, name) = code.source.as_ref().zip(code.name.as_ref())?;
    let is_named = |id: &ContractId| build.contract(*id).name == *name && !build.contract(*id).creation.code.is_empty();
    let named = Vec::from_iter(build.contract_ids().filter(is_named).filter(|id| !build.is_wrapper(*id)));
    let file = |id: &ContractId| build.qualified_name(*id).0;
    let is_there = |id: &&ContractId| file(id) == source || file(id).ends_with(&format!("node_modules/{source}"));
    let has_moved = named.len() == 1 && code.bytecode.is_none() && !build.failed.contains(source);
    named.iter().find(is_there).or(named.first().filter(|_| has_moved)).copied()
}

/// The recorded chain before its first step.
#[derive(Debug)]
pub(super) struct Chain {
    /// It has the libraries, and funded senders.
    pub(super) world: World,
    linked: BTreeMap<ContractId, Bytes>,
}

impl Chain {
    pub(super) fn new(build: &Arc<Build>, programs: &Arc<Programs>, recording: &Recording) -> Result<Self, WorldError> {
        let contracts = BTreeSet::from_iter(recording.contracts.values().filter_map(|code| find(build, code)));
        let steps = || recording.segments.iter().flat_map(|segment| &segment.steps);
        // Hardhat runs a recent hard fork, whatever the compiler's target.
        let versions = contracts.iter().map(|id| build.contract(*id).evm_version).chain([EvmVersion::Cancun]);
        let chain = ChainConfig {
            timestamp: steps().map(|step| step.time).min().unwrap_or(1),
            number: steps().map(|step| step.block).min().unwrap_or(1),
            chain_id: recording.chain_id,
            call_gas: CALL_GAS,
            evm_version: versions.max(),
            isolate: false,
            ..ChainConfig::FORGE
        };
        let blueprints = Vec::from_iter(contracts.iter().copied().map(Blueprint::Contract));
        let world = World::of_harness(build, programs, &blueprints, chain)?;
        let linked = contracts.into_iter().zip(world.creations.clone()).collect();
        let names = recording.accounts.iter().enumerate().map(|(at, account)| (*account, format!("account{at}")));
        let mut world = world.for_deployed_contract(&[]).with_names(names);
        for (account, balance) in balances(recording) {
            world.genesis = world.genesis.with_balance(account, balance);
        }
        Ok(Self { world, linked })
    }

    pub(super) fn creation<'a>(&'a self, code: &'a Code) -> &'a Bytes {
        match code {
            Code::Compiled(id) => &self.linked[id],
            Code::Stored { creation, .. } => creation,
        }
    }
}

/// Enough ether for each sender that is not a contract, so that the steps that fund senders can be left out.
fn balances(recording: &Recording) -> BTreeMap<Address, U256> {
    let mut balances = BTreeMap::from_iter(recording.accounts.iter().map(|account| (*account, INITIAL_BALANCE)));
    let mut contracts = BTreeSet::from([Address::ZERO]);
    for step in recording.segments.iter().flat_map(|segment| &segment.steps) {
        contracts.extend(&step.created);
        let (sender, value) = match &step.action {
            Action::Deploy(deploy) => {
                contracts.insert(deploy.address);
                (deploy.from, deploy.value)
            }
            Action::Call(call) => (call.from, call.value),
            Action::SetBalance { .. } | Action::SetCode { .. } | Action::SetStorage { .. } => continue,
        };
        let balance = balances.entry(sender).or_insert(INITIAL_BALANCE);
        *balance = value.saturating_shl(4).max(*balance);
    }
    balances.retain(|account, _| !contracts.contains(account));
    balances
}
