//! Matches the contracts of a build with the types of parameters, and gives each instance its typed interface.

use crate::{
    input::{Function, Interface, Parameter, Type},
    world::{
        blueprint::Blueprint,
        configured,
        implementations::created_implementation,
        mocks::Mock,
        wanted_type::{ANY_CONTRACT, IMPLEMENTATION, declared, only_contract},
    },
};
use alloy_json_abi::JsonAbi;
use bellwether_evm::code::Programs;
use bellwether_source::{
    compile::{Build, ContractId},
    names,
    project::WorldConfig,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The inputs to dependency selection.
#[derive(Clone, Copy)]
pub(in crate::world) struct Choice<'a> {
    pub(in crate::world) build: &'a Build,
    pub(in crate::world) programs: &'a Arc<Programs>,
    /// Contracts that could not be deployed.
    pub(in crate::world) refused: &'a BTreeSet<ContractId>,
    /// The functions called on untyped addresses, if such addresses are to be treated as contracts.
    pub(in crate::world) asked: Option<&'a JsonAbi>,
    /// The main contract and its world configuration.
    pub(in crate::world) configured: (ContractId, &'a WorldConfig),
}

/// The contracts that can implement a type, best first.
pub(super) fn candidates(name: &str, choice: Choice<'_>) -> Vec<ContractId> {
    let types = choice.programs.contract_types(choice.build);
    let mut candidates = match only_contract(name) {
        Some(only) => {
            let is_deployable = |contract: &ContractId| choice.build.contract(*contract).is_deployable();
            types.named(only).iter().copied().filter(is_deployable).collect()
        }
        None => types.fitting(choice.build, name).to_vec(),
    };
    candidates.retain(|contract| !choice.refused.contains(contract));
    // If several contracts share the type's name, prefer the contract that the main contract imports.
    let namesakes = candidates
        .iter()
        .take_while(|candidate| types.named(only_contract(name).unwrap_or(name)).contains(candidate))
        .count();
    if namesakes > 1 {
        let main = choice.build.contract(choice.configured.0);
        let imports = bellwether_evm::code::Lineage::of(choice.build, main.source, &main.name).sources;
        let distance =
            |id: &ContractId| imports.iter().take_while(|import| **import != choice.build.contract(*id).source).count();
        candidates[..namesakes].sort_by_key(distance);
    }
    candidates
}

/// The blueprint for a type: the best candidate, or a stub.
pub(super) fn blueprint_of(name: &str, candidates: &[ContractId]) -> Blueprint {
    candidates.first().map_or_else(|| Blueprint::StandIn(name.to_owned()), |best| Blueprint::Contract(*best))
}

/// How many instances of each type the parameters of a function need.
pub(super) fn counted(function: &Function) -> BTreeMap<String, usize> {
    let mut counted = BTreeMap::new();
    for Parameter { ty, .. } in &function.inputs {
        for name in ty.contract_types() {
            *counted.entry(name.to_owned()).or_insert(0) += 1;
        }
    }
    counted
}

/// Whether an instance can be used as a type.
pub(super) fn fits(blueprint: &Blueprint, name: &str, choice: Choice<'_>) -> bool {
    if name == ANY_CONTRACT {
        return true;
    }
    match blueprint {
        Blueprint::Contract(contract)
        | Blueprint::Proxy { contract, .. }
        | Blueprint::Delegator { contract, .. }
        | Blueprint::Created(contract)
        | Blueprint::SetUp(contract) => {
            if let Some(only) = only_contract(name) {
                return choice.build.contract(*contract).name == only;
            }
            choice.programs.contract_types(choice.build).fits(choice.build, *contract, name)
        }
        Blueprint::StandIn(of) => of == name,
    }
}

/// Whether an instance matches a type and exists from the start, unlike one that a run creates.
pub(super) fn can_be_given(blueprint: &Blueprint, name: &str, choice: Choice<'_>) -> bool {
    !matches!(blueprint, Blueprint::Created(_)) && fits(blueprint, name, choice)
}

/// The interface of an instance.
pub(super) fn interface_of(blueprint: &Blueprint, choice: Choice<'_>) -> Interface {
    match blueprint {
        Blueprint::Contract(contract) | Blueprint::Created(contract) | Blueprint::SetUp(contract) => {
            let own = interface(*contract, choice);
            match created_implementation(choice.build, choice.programs, *contract) {
                Some(implementation) => own.with_functions_of(&interface(implementation, choice)),
                None => own,
            }
        }
        Blueprint::Delegator { contract, .. } => interface(*contract, choice),
        Blueprint::Proxy { contract, by, .. } => {
            let implementation = |_: &str, _: &Type| Some(IMPLEMENTATION.to_owned());
            let delegates = by.map(|by| interface(by, choice).with_types_of_parameters(&implementation));
            interface(*contract, choice).with_constructor_of(delegates)
        }
        Blueprint::StandIn(name) => blueprint.mock().map_or_else(|| answers(name, choice), Mock::interface),
    }
}

/// The interface of a contract, with address parameters typed by the casts in its sources.
pub(in crate::world) fn interface(contract: ContractId, choice: Choice<'_>) -> Interface {
    let Choice { build, programs, configured: (main, config), .. } = choice;
    let types = programs.contract_types(build);
    let interface = Interface::new(&build.contract(contract).abi, &|internal| enum_members(internal, choice))
        .with_contract_types(
            &|function, index| {
                types.of_parameter(build, [main, contract], (&function.name, function.inputs.len(), index))
            },
            &|member| types.of_member(build, contract, member),
        );
    if contract != main {
        return interface;
    }
    interface.with_types_of_parameters(&|name, ty| configured::type_of(config, name, ty))
}

/// How many members an enum has, by its internal type.
fn enum_members(internal: &str, choice: Choice<'_>) -> Option<u16> {
    choice.programs.definitions(choice.build).members(internal.strip_prefix("enum ").unwrap_or(internal))
}

/// The name of the constructor's implementation parameter, recognised by its name or as the only address parameter.
pub(super) fn parameter_of_implementation(constructor: &Function) -> Option<String> {
    let addresses = constructor.inputs.iter().filter(|input| input.ty.is_address());
    let names: Vec<&str> = addresses.map(|input| input.name.as_str()).collect();
    let is_called_so = |name: &&&str| names::IMPLEMENTATIONS.is_in(name);
    let only = || if let [only] = names[..] { Some(only) } else { None };
    names.iter().find(is_called_so).copied().or_else(only).filter(|name| !name.is_empty()).map(str::to_owned)
}

/// The interface of a stub for a type.
pub(super) fn answers(name: &str, choice: Choice<'_>) -> Interface {
    let Choice { build, programs, .. } = choice;
    let members = |internal: &str| enum_members(internal, choice);
    if name == ANY_CONTRACT {
        return Interface::of_answers(choice.asked.unwrap_or(&JsonAbi::new()), &members);
    }
    let named = programs.contract_types(build).named(declared(name));
    let largest = named.iter().map(|id| &build.contract(*id).abi).max_by_key(|abi| abi.functions().count());
    Interface::of_answers(largest.unwrap_or(&JsonAbi::new()), &members)
}
