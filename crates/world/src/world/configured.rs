//! The contracts that `[world.CONTRACT]` of `bellwether.toml` adds, or assigns to parameters. A setting that cannot be
//! honoured is an error, since the fuzzer would otherwise test a different world.

use super::{
    actors::ACTORS,
    environment::WorldError,
    mocks::Mock,
    wanted_type::{added_instance, exactly, stand_in_for},
};
use crate::input::{Function, Interface, Parameter, Type};
use bellwether_source::{
    compile::{Build, ContractId},
    project::{Config, ProjectWarning, WorldConfig, Written, suggestion},
};
use std::collections::BTreeSet;

/// The setting value that selects a stub.
const STAND_IN: &str = "stand-in";

impl WorldError {
    pub(super) fn configured(config: &WorldConfig, written: &Written, problem: String) -> Self {
        Self::Configured { place: config.place(written), problem }
    }
}

/// Warns about each `[world.CONTRACT]` whose contract the build lacks.
pub fn unknown_contracts(build: &Build, config: &Config) -> Vec<ProjectWarning> {
    let names: BTreeSet<&str> = build.contracts.iter().map(|contract| contract.name.as_str()).collect();
    // The contract may be in a file that failed to compile.
    let is_unknown = |name: &&String| build.failed.is_empty() && !names.contains(name.as_str());
    let unknown = config.world.iter().filter(|(name, _)| is_unknown(name));
    unknown
        .map(|(name, world)| ProjectWarning {
            file: world.file.clone(),
            line: world.line,
            message: format!(
                "`world.{name}`: the project has no contract of this name, so it is ignored{}",
                suggestion(name, names.iter().copied())
            ),
        })
        .collect()
}

/// Checks that the parameters and the contracts that a configuration names exist.
pub(super) fn check(build: &Build, main: ContractId, config: &WorldConfig) -> Result<(), WorldError> {
    let contract = build.contract(main);
    let interface = Interface::new(&contract.abi, &|_| None);
    let all = build.contracts.iter().filter(|contract| contract.is_deployable() && !config.parameters.is_empty());
    let deployable: Vec<&str> = all.map(|it| it.name.as_str()).chain(Mock::ALL.map(|mock| mock.names().0)).collect();
    for (name, written) in config.instances() {
        check_instance(name, &written.text, &deployable)
            .map_err(|problem| WorldError::configured(config, written, format!("`instances.{name}`: {problem}")))?;
    }
    for (name, written) in config.contracts() {
        let error = |problem: String| Err(WorldError::configured(config, written, problem));
        let Some(ty) = parameter(&interface, name) else {
            let did_you_mean = suggestion(name, parameter_names(&interface).iter().map(String::as_str));
            return error(format!("no function of {} has a parameter `{name}`{did_you_mean}", contract.name));
        };
        let Some(leaf) = address_of(&ty.ty) else {
            return error(format!("`{name}` of {} is not a contract, but of type `{}`", contract.name, ty.ty));
        };
        if written.text == STAND_IN {
            if *leaf == Type::Address {
                let problem = "is a plain `address`, so its interface is unknown";
                return error(format!("`{name}` of {} {problem}; name a contract", contract.name));
            }
        } else if !deployable.contains(&written.text.as_str()) && !config.adds(&written.text) {
            let problem = "the build has no contract of this name that can be deployed";
            let did_you_mean = suggestion(
                &written.text,
                config.instances().map(|instance| instance.0).chain(deployable.iter().copied()),
            );
            return error(format!("`{}` for `{name}`: {problem}{did_you_mean}", written.text));
        }
    }
    Ok(())
}

fn check_instance(name: &str, text: &str, deployable: &[&str]) -> Result<(), String> {
    let is_identifier = name.starts_with(|first: char| !first.is_ascii_digit())
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_');
    if !is_identifier || matches!(name, "true" | "false") {
        return Err("the name is not an identifier; choose one such as `rewardToken`".to_owned());
    }
    if ACTORS.iter().any(|actor| actor.name == name) || deployable.contains(&name) {
        return Err("an account or a contract has this name; choose another".to_owned());
    }
    let (contract, _) = contract_and_arguments(text);
    if deployable.contains(&contract) {
        return Ok(());
    }
    let hint = Some(suggestion(contract, deployable.iter().copied())).filter(|it| !it.is_empty());
    let hint = hint
        .as_deref()
        .unwrap_or("; write `Contract` or `Contract(arguments)`, and import a dependency's contract in a source");
    Err(format!("the build has no deployable contract `{contract}`{hint}"))
}

/// Splits the text of an added instance. The arguments keep their parentheses.
pub(super) fn contract_and_arguments(text: &str) -> (&str, Option<&str>) {
    text.find('(').map_or((text.trim(), None), |open| (text[..open].trim(), Some(text[open..].trim())))
}

/// Whether a setting's value has this name outside its strings.
pub(super) fn mentions(text: &str, name: &str) -> bool {
    let is_gap = |letter: char| !letter.is_alphanumeric() && letter != '_';
    text.split('"').step_by(2).flat_map(|code| code.split(is_gap)).any(|word| word == name)
}

/// The names of the parameters of all functions.
fn parameter_names(interface: &Interface) -> Vec<String> {
    let functions = [&interface.constructor].into_iter().chain(&interface.functions);
    let inputs = functions.flat_map(|function| &function.inputs).filter(|input| !input.name.is_empty());
    inputs.map(|input| input.name.clone()).collect()
}

/// Finds a parameter by name in the constructor, the functions and their struct parameters.
fn parameter(interface: &Interface, name: &str) -> Option<Parameter> {
    fn inside(parameters: &[Parameter], name: &str) -> Option<Parameter> {
        let find = |parameter: &Parameter| match &parameter.ty {
            _ if parameter.name == name => Some(parameter.clone()),
            Type::Tuple { fields, .. } => inside(fields, name),
            Type::Array(inner) | Type::FixedArray(inner, _) => match &**inner {
                Type::Tuple { fields, .. } => inside(fields, name),
                _ => None,
            },
            _ => None,
        };
        parameters.iter().find_map(find)
    }
    let functions = [&interface.constructor].into_iter().chain(&interface.functions);
    functions.into_iter().find_map(|function: &Function| inside(&function.inputs, name))
}

/// The address type, or the innermost element type of an array of addresses.
fn address_of(ty: &Type) -> Option<&Type> {
    match ty {
        Type::Array(inner) | Type::FixedArray(inner, _) => address_of(inner),
        _ => ty.is_address().then_some(ty),
    }
}

/// The configured type of an address, by the name of the parameter or member.
pub(super) fn type_of(config: &WorldConfig, name: &str, ty: &Type) -> Option<String> {
    match (config.parameters.get(name)?.text.as_str(), ty) {
        (STAND_IN, Type::Contract { name, .. }) => Some(stand_in_for(name)),
        (STAND_IN, _) => None,
        (instance, _) if config.adds(instance) => Some(added_instance(instance)),
        (contract, _) => Some(Mock::named(contract).map_or_else(|| exactly(contract), Mock::type_name)),
    }
}

/// The error for a contract that failed to deploy, if the configuration names it.
pub(super) fn refused(build: &Build, contract: ContractId, config: &WorldConfig) -> Option<WorldError> {
    let name = &build.contract(contract).name;
    let (parameter, written) = config.contracts().find(|(_, written)| written.text == *name)?;
    let problem = format!("`{name}` for `{parameter}`: its constructor reverts");
    Some(WorldError::configured(config, written, problem))
}
