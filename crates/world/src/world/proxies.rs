//! Finds the proxy contracts of a build, their initialization calldata, and the functions that work only behind a
//! proxy.

use super::{action::Action, blueprint::Blueprint, draft::Draft};
use crate::input::{CallId, Deployment, Function, FunctionKind, InstanceId, SetupStep, Value};
use bellwether_evm::{
    code::{Programs, Stage},
    evm::{Snapshot, Status},
};
use bellwether_source::compile::{Build, ContractId};
use revm::bytecode::opcode;
use std::collections::BTreeSet;

/// The maximum number of proxy contracts tried. Heuristic.
const MAX_PROXIES: usize = 3;

/// Whether a contract is upgraded through its proxy (ERC-1822, "UUPS"), and so is meant to be behind one.
pub(super) fn is_made_for_a_proxy(build: &Build, contract: ContractId) -> bool {
    build.contract(contract).abi.function("proxiableUUID").is_some()
}

/// The contracts that delegate calls to an address that their constructor takes, the project's own first.
pub(super) fn proxies(build: &Build, programs: &Programs, main: ContractId) -> Vec<ContractId> {
    let is_proxy = |id: &ContractId| {
        let contract = build.contract(*id);
        let inputs = contract.abi.constructor.as_ref().map_or(&[][..], |constructor| &constructor.inputs);
        let types: Vec<&str> = inputs.iter().map(|input| input.ty.as_str()).collect();
        *id != main
            && !build.is_wrapper(*id)
            && contract.is_deployable()
            && !build.source(contract.source).is_test
            && contract.abi.fallback.is_some()
            && matches!(types[..], ["address"] | ["address", "bytes"])
            && programs.get(programs.id(*id, Stage::Runtime)).has_opcode(opcode::DELEGATECALL)
    };
    let mut found: Vec<ContractId> = build.contract_ids().filter(is_proxy).collect();
    found.sort_by_key(|id| {
        let contract = build.contract(*id);
        (build.source(contract.source).foreign, contract.abi.functions().count(), *id)
    });
    found.truncate(MAX_PROXIES);
    found
}

impl Draft<'_> {
    /// Whether a step deploys the main instance as a proxy that calls its implementation at once.
    pub(super) fn initializes(&self, step: &SetupStep) -> bool {
        let is_proxy = matches!(self.dependencies.blueprints[0], Blueprint::Proxy { .. });
        let calls = |argument: &Value| matches!(argument, Value::Bytes(data) if !data.is_empty());
        match step {
            SetupStep::Deploy(main) if main.instance == InstanceId::MAIN && is_proxy => {
                main.arguments.iter().any(calls)
            }
            _ => false,
        }
    }

    /// The main instance's selectors that revert with default arguments. Empty unless the instance may need a proxy: it
    /// is already behind a proxy, or it embeds its own address and has empty storage, like an implementation.
    pub(super) fn reverting_selectors(&mut self, state: &Snapshot) -> BTreeSet<[u8; 4]> {
        let table = self.generator.calls.clone();
        let main = table.main();
        let keeps_nothing = || self.world.genesis.changes(state).iter().all(|(of, ..)| *of != main.address);
        let knows_itself = || state.code(main.address).windows(20).any(|bytes| bytes == main.address.as_slice());
        let may_need_proxy = match self.dependencies.blueprints[0] {
            Blueprint::Proxy { .. } => true,
            Blueprint::Contract(_) => knows_itself() && keeps_nothing(),
            Blueprint::StandIn(_) | Blueprint::Delegator { .. } | Blueprint::Created(_) | Blueprint::SetUp(_) => false,
        };
        let functions = main.interface.functions.iter().filter(|function| function.kind == FunctionKind::Function);
        let refuses = |function: &&Function| {
            let call = self.plain_call(CallId { target: InstanceId::MAIN, function: function.id });
            self.act(Action::Call(&call), state).0.status != Status::Success
        };
        let refused: Vec<&Function> = functions.filter(|_| may_need_proxy).filter(refuses).collect();
        refused.into_iter().filter_map(|function| function.selector).collect()
    }

    /// Sets a proxy's initialization calldata: empty on the first attempt, then a call of each initializer in turn.
    pub(super) fn set_first_call(&mut self, deployment: &mut Deployment, attempt: usize) {
        let table = self.generator.calls.clone();
        let functions = &table.main().interface.functions;
        let call = |function: &Function| CallId { target: InstanceId::MAIN, function: function.id };
        let mut initializers: Vec<CallId> =
            functions.iter().map(call).filter(|call| self.is_initializer(*call)).collect();
        initializers.sort_by_key(|call| self.is_reinitializer(*call));
        for argument in &mut deployment.arguments {
            if let Value::Bytes(data) = argument {
                *data = match attempt.checked_sub(1) {
                    Some(nth) if !initializers.is_empty() => {
                        let initializer = initializers[nth % initializers.len()];
                        let call = if nth < initializers.len() {
                            self.plain_call(initializer)
                        } else {
                            self.mixed_call(initializer)
                        };
                        call.calldata(&table)
                    }
                    _ => Vec::new(),
                };
            }
        }
    }
}
