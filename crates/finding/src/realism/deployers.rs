//! How the project's own factories and scripts deploy a contract.

use super::case::Executed;
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::{Program, Stage},
    evm::{CallKind, CallNode},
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
    let created = programs.first_like(programs.id(contract, Stage::Creation));
    let others = harness.build.contract_ids().filter(|id| *id != contract && is_production(harness, products, *id));
    let code = others.flat_map(|id| [Stage::Creation, Stage::Runtime].map(|stage| programs.id(id, stage)));
    code.filter(|id| programs.embedded(*id).contains(&created)).map(|id| -> &Program { programs.get(id) }).collect()
}

/// Whether production code creates contracts, clones included, and calls an overload of this function.
pub(super) fn is_called_by_factory(harness: &Harness, products: &Products, call: CallId) -> bool {
    let Harness { build, programs, calls, .. } = harness;
    let name = &calls.function(call).name;
    let overloads = calls.instance(call.target).interface.functions.iter().filter(|function| function.name == *name);
    build.contract_ids().filter(|id| is_production(harness, products, *id)).any(|id| {
        let program = programs.get(programs.id(id, Stage::Runtime));
        let is_own = |it: &Function| build.contract(id).abi.functions().any(|own| own.signature() == it.signature);
        [opcode::CREATE, opcode::CREATE2].iter().any(|it| program.has_opcode(*it))
            && overloads.clone().any(|it| has_selector(program, it) && !is_own(it))
    })
}

pub(super) fn has_selector(program: &Program, function: &Function) -> bool {
    // The optimizer strips the trailing zero bits of a selector.
    let stripped = |word: U256| word >> word.trailing_zeros();
    let selector = function.selector.map(|it| stripped(U256::from(u32::from_be_bytes(it))));
    program.constants().iter().any(|constant| Some(stripped(*constant)) == selector)
}

/// The name of a deploy script or recorded deployment that sends an initializer in a transaction of its own, or never
/// calls its proxy at all.
pub(super) fn script_that_postpones(harness: &Harness, call: CallId) -> Option<String> {
    let Harness { programs, calls, .. } = harness;
    let (function, code) = (calls.function(call), programs.id(harness.contract_of(call.target)?, Stage::Runtime));
    let sends = |step: &Executed| {
        let is_call = |node: &&CallNode| node.success && node.selector() == function.selector;
        let parent = |node: &CallNode| step.nodes.get(node.parent?);
        step.nodes.iter().filter(is_call).any(|node| {
            let mut frames = std::iter::successors(Some(node), |it| parent(it));
            let sent = frames.find(|frame| frame.kind != CallKind::Delegate).filter(is_call);
            programs.recognise(&step.after.code(node.code), Stage::Runtime).contains(&code)
                && sent.is_some_and(|it| {
                    it.depth == 0 || parent(it).is_some_and(|it| may_cheat(&step.after.code(it.code)))
                })
        })
    };
    let postpones = |script: &Harness| {
        let steps = Executed::planned(script, &script.setup);
        let is_unused_proxy = |(address, contract): &(Address, ContractId)| {
            Some(*contract) == harness.contract_of(call.target)
                && steps.last().is_some_and(|step| {
                    step.after.has_code(*address)
                        && !programs.recognise(&step.after.code(*address), Stage::Runtime).contains(&code)
                })
                && steps
                    .iter()
                    .flat_map(|step| &step.nodes)
                    .filter(|it| it.target == *address)
                    .map(|it| it.kind)
                    .eq([CallKind::Create])
        };
        steps.iter().any(sends) || script.as_set_up_world().contracts().iter().any(is_unused_proxy)
    };
    harness.deployments().find(|(_, it)| postpones(it)).map(|(name, _)| name)
}

pub(super) fn is_production(Harness { build, .. }: &Harness, products: &Products, id: ContractId) -> bool {
    let (source, (file, name)) = (build.source(build.contract(id).source), build.qualified_name(id));
    !source.foreign
        && !source.is_test
        && products.support(file, name).is_none()
        && HarnessKind::of(build, id) == HarnessKind::Contract
}
