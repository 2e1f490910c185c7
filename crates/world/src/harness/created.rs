//! Recognises the contracts that a sequence creates. One instance of the call table, their *kind*, represents all with the same code.

use super::Harness;
use crate::{
    input::InstanceId,
    world::{Blueprint, implementation_of, is_plain_proxy, possible_implementations},
};
use alloy_primitives::{Address, Bytes};
use bellwether_evm::{code::Stage, evm::Snapshot};
use bellwether_source::compile::ContractId;

impl Harness {
    /// The instance that represents created contracts with this code; `None` if the world expects none.
    pub fn created_kind(&self, code: &Bytes) -> Option<InstanceId> {
        self.kind_among(&self.contracts_with(code))
    }

    /// The kind of the contract at an address. A proxy or a clone has the kind of its implementation.
    pub fn kind_at(&self, state: &Snapshot, address: Address) -> Option<InstanceId> {
        let code_at = |address| state.has_code(address).then(|| state.code(address));
        let code = code_at(address)?;
        let contracts = self.contracts_with(&code);
        let is_proxy = contracts.first().is_some_and(|contract| is_plain_proxy(&self.build, &self.programs, *contract));
        let behind = is_proxy.then(|| possible_implementations(state, address)).into_iter().flatten();
        behind
            .filter_map(code_at)
            .find_map(|code| self.created_kind(&code))
            .or_else(|| self.kind_among(&contracts))
            .or_else(|| self.created_kind(&code_at(implementation_of(&code)?)?))
    }

    /// The contracts that have this code, or whose clone it is.
    pub fn contracts_with(&self, code: &Bytes) -> Vec<ContractId> {
        match implementation_of(code) {
            Some(implementation) => Vec::from_iter(self.calls.at(implementation).and_then(|id| self.contract_of(id))),
            None => {
                self.programs.recognise(code, Stage::Runtime).iter().map(|id| self.programs.get(*id).contract).collect()
            }
        }
    }

    fn kind_among(&self, contracts: &[ContractId]) -> Option<InstanceId> {
        let is_it = |it: &Blueprint| matches!(it, Blueprint::Created(contract) if contracts.contains(contract));
        self.blueprints.iter().position(is_it).map(|at| InstanceId(at as u16))
    }
}
