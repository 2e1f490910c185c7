//! Finds out how the project's own factories and scripts deploy a contract: which code creates it, and which code calls
//! its initializer.

use super::case::Executed;
use alloy_primitives::Address;
use bellwether_evm::{
    code::{Program, Programs, Stage},
    evm::{CallKind, CallNode, Snapshot},
};
use bellwether_source::{compile::ContractId, project::Products};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, Function},
    world::foundry::may_cheat,
};
use revm::bytecode::opcode;

/// The production code that creates a contract with `new`.
pub(super) fn creators<'a>(harness: &'a Harness, products: &Products, contract: ContractId) -> Vec<&'a Program> {
    let programs = &harness.programs;
    let creation_code = programs.first_like(programs.id(contract, Stage::Creation));
    let mut creators: Vec<&Program> = Vec::new();
    for other in harness.build.contract_ids() {
        if other == contract || !is_production(harness, products, other) {
            continue;
        }
        for stage in [Stage::Creation, Stage::Runtime] {
            let code = programs.id(other, stage);
            if programs.embedded(code).contains(&creation_code) {
                creators.push(programs.get(code));
            }
        }
    }
    creators
}

/// Whether production code creates contracts, clones included, and calls an overload of this function.
pub(super) fn is_called_by_factory(harness: &Harness, products: &Products, call: CallId) -> bool {
    let name = &harness.calls.function(call).name;
    let functions = &harness.calls.instance(call.target).interface.functions;
    let overloads: Vec<&Function> = functions.iter().filter(|function| function.name == *name).collect();
    let mut production = harness.build.contract_ids().filter(|id| is_production(harness, products, *id));
    production.any(|contract| is_factory_that_calls(harness, contract, &overloads))
}

/// Whether a contract creates other contracts, and calls one of these functions.
fn is_factory_that_calls(harness: &Harness, contract: ContractId, functions: &[&Function]) -> bool {
    let program = harness.programs.get(harness.programs.id(contract, Stage::Runtime));
    let creates_contracts = program.has_opcode(opcode::CREATE) || program.has_opcode(opcode::CREATE2);
    if !creates_contracts {
        return false;
    }
    // The dispatcher holds the selectors of the contract's own functions, so those are no sign of a call.
    functions.iter().any(|function| has_selector(program, function) && !has_function(harness, contract, function))
}

fn has_function(harness: &Harness, contract: ContractId, function: &Function) -> bool {
    harness.build.contract(contract).abi.functions().any(|declared| declared.signature() == function.signature)
}

/// Whether the selector of a function is among the constants of a program.
pub(super) fn has_selector(program: &Program, function: &Function) -> bool {
    function.selector.is_some_and(|selector| program.pushes_selector(selector))
}

/// The name of a deploy script or recorded deployment that sends an initializer in a transaction of its own, or never
/// calls its proxy at all.
pub(super) fn script_that_postpones(harness: &Harness, call: CallId) -> Option<String> {
    let selector = harness.calls.function(call).selector;
    let contract = harness.contract_of(call.target)?;
    let initializer = Initializer { programs: &harness.programs, contract, selector };
    for (name, script) in harness.deployments() {
        if initializer.is_postponed_by(&script) {
            return Some(name);
        }
    }
    None
}

/// The initializer to look for in the call traces of a deployment.
struct Initializer<'a> {
    programs: &'a Programs,
    contract: ContractId,
    selector: Option<[u8; 4]>,
}

impl Initializer<'_> {
    fn is_postponed_by(&self, script: &Harness) -> bool {
        let steps = Executed::planned(script, &script.setup);
        for step in &steps {
            if step.nodes.iter().any(|frame| self.is_own_transaction(step, frame)) {
                return true;
            }
        }
        for (address, contract) in script.as_set_up_world().contracts() {
            if contract == self.contract && self.is_uncalled_proxy(&steps, address) {
                return true;
            }
        }
        false
    }

    /// Whether a frame runs the initializer in a transaction of its own, directly or through a proxy.
    fn is_own_transaction(&self, step: &Executed, frame: &CallNode) -> bool {
        if !self.is_successful_call(frame) || !self.has_contract_code(&step.after, frame.code) {
            return false;
        }
        let Some(entry) = frame_before_delegation(step, frame) else { return false };
        if !self.is_successful_call(entry) {
            return false;
        }
        if entry.depth == 0 {
            return true;
        }
        // Code that uses cheatcodes is a script, and each call of a script is broadcast separately.
        parent_frame(step, entry).is_some_and(|caller| may_cheat(&step.after.code(caller.code)))
    }

    /// Whether an account has other code than the contract's, and no step calls it after its creation.
    fn is_uncalled_proxy(&self, steps: &[Executed], address: Address) -> bool {
        let Some(last) = steps.last() else { return false };
        let is_proxy = last.after.has_code(address) && !self.has_contract_code(&last.after, address);
        if !is_proxy {
            return false;
        }
        let frames = steps.iter().flat_map(|step| &step.nodes).filter(|frame| frame.target == address);
        frames.map(|frame| frame.kind).eq([CallKind::Create])
    }

    fn is_successful_call(&self, frame: &CallNode) -> bool {
        frame.success && frame.selector() == self.selector
    }

    /// Whether an account has the runtime code of the initializer's contract.
    fn has_contract_code(&self, state: &Snapshot, address: Address) -> bool {
        let runtime_code = self.programs.id(self.contract, Stage::Runtime);
        self.programs.recognise(&state.code(address), Stage::Runtime).contains(&runtime_code)
    }
}

/// The frame itself or, for a `delegatecall`, the nearest frame above it that is none: the call of the proxy.
fn frame_before_delegation<'a>(step: &'a Executed, mut frame: &'a CallNode) -> Option<&'a CallNode> {
    while frame.kind == CallKind::Delegate {
        frame = parent_frame(step, frame)?;
    }
    Some(frame)
}

fn parent_frame<'a>(step: &'a Executed, frame: &CallNode) -> Option<&'a CallNode> {
    step.nodes.get(frame.parent?)
}

/// Whether a contract is the project's own, and no test, mock, script or harness.
pub(super) fn is_production(harness: &Harness, products: &Products, id: ContractId) -> bool {
    let build = &harness.build;
    let source = build.source(build.contract(id).source);
    if source.foreign || source.is_test {
        return false;
    }
    let (file, name) = build.qualified_name(id);
    products.support(file, name).is_none() && HarnessKind::of(build, id) == HarnessKind::Contract
}
