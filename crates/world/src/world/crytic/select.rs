//! Which contracts are Echidna or Medusa harnesses, and which configuration each one gets.

use crate::{
    input::PropertyKind,
    world::{foundry::is_suite, inherited},
};
use alloy_json_abi::Function;
use bellwether_evm::code::Lineage;
use bellwether_source::{
    compile::{Build, Contract, ContractId, NodeKind},
    names::{FORGE_TOOLS, FUZZER_TOOLS, HARNESS_PARTS},
    project::{
        Config, ProjectWarning, TestMode,
        crytic::{CryticConfig, Tool},
        suggestion,
    },
};
use std::sync::Arc;

/// The configuration of a harness; `None` for any other contract.
pub fn config_of(build: &Build, id: ContractId) -> Option<Arc<CryticConfig>> {
    let contract = Some(build.contract(id)).filter(|contract| contract.is_deployable())?;
    let has_prefix = |prefix| contract.abi.functions.keys().any(|name| name.starts_with(prefix));
    let tool = if has_prefix("echidna_")
        || !(has_prefix("property_") || has_prefix("optimize_") || contract.name.contains("Medusa"))
    {
        Tool::Echidna
    } else {
        Tool::Medusa
    };
    let tools = build.tools();
    let applying =
        tools.crytic.iter().rev().filter(|config| applies(config, build, id) || is_only_subject(config, build, id));
    let best = applying.max_by_key(|config| {
        let is_for_others = !config.targets.is_empty() && !config.has_target(&contract.name);
        let finds_properties = config.tests_properties && has_properties(config, contract);
        let is_named = config.has_target(&contract.name) || is_named_after(config, contract);
        (is_named, !is_for_others, config.scope.len(), finds_properties, config.tool == tool)
    });
    best.cloned().or_else(|| {
        let has_properties = has_default_properties(contract) && !is_suite(build, id);
        let has_assertions = is_named_after_tool(contract) && stands_alone(build, id) && asserts(build, id);
        (has_properties || has_assertions).then(|| {
            let mut config = CryticConfig::defaults(tool);
            config.failing_panics.extend((!has_properties).then_some(0x01));
            Arc::new(config)
        })
    })
}

/// Whether a contract is only a base or helper, and so gets no session. That covers contracts that inherit from
/// forge-std or ds-test without having tests, and test code that runs as a base of a configured target.
pub fn is_scaffolding(build: &Build, id: ContractId) -> bool {
    let (contract, tools) = (build.contract(id), build.tools());
    let is_named =
        |it: &Contract| tools.crytic.iter().any(|config| config.has_target(&it.name) || is_named_after(config, it));
    let inherits = |target: &Contract| {
        let bases = Lineage::of(build, target.source, &target.name).contracts;
        bases.iter().any(|(source, base)| (*source, &base.name) == (contract.source, &contract.name))
    };
    !is_named(contract)
        && !is_suite(build, id)
        && (contract.abi.function("IS_TEST").is_some() && config_of(build, id).is_none()
            || (is_named_after_tool(contract) || is_support(build, id))
                && build
                    .contracts
                    .iter()
                    .any(|contract| contract.is_deployable() && is_named(contract) && inherits(contract)))
}

/// Whether a configuration makes a contract a harness.
fn applies(config: &CryticConfig, build: &Build, id: ContractId) -> bool {
    let (contract, (file, name)) = (build.contract(id), build.qualified_name(id));
    if config.has_target(name) {
        // If several contracts share the name, prefer the contracts under the configuration file's directory.
        let is_beside = |other| matches!(build.qualified_name(other), (file, its) if its == name && file.starts_with(&config.scope));
        return is_beside(id) || !build.contract_ids().any(is_beside);
    }
    if !file.starts_with(&config.scope) {
        return false;
    }
    let is_filtered = config.calls.functions.entries().iter().any(|entry| entry.split('.').next() == Some(name));
    let states_properties = has_properties(config, contract) || has_default_properties(contract);
    let lacks_targets = config.tests_assertions() && config.targets.is_empty();
    if is_named_after(config, contract) || lacks_targets && is_filtered && !config.calls.all_contracts {
        return true;
    }
    if is_for_forge(build, id) && relies_on_set_up(contract) {
        return false;
    }
    if is_named_after_file(config, file) && !is_for_forge(build, id) && (states_properties || asserts(build, id)) {
        return is_support(build, id);
    }
    // A configuration in the root also has the project's mocks below it.
    let is_made_for_tool = is_named_after_tool(contract) || !config.scope.is_empty();
    let can_fail = || asserts(build, id) || is_made_for_tool && tests_compiler_checks(config);
    states_properties && (!is_for_forge(build, id) || is_named_after_tool(contract))
        || lacks_targets && is_support(build, id) && stands_alone(build, id) && can_fail()
}

/// Whether an assertion-mode configuration has no harness, and so applies to this production contract.
fn is_only_subject(config: &CryticConfig, build: &Build, id: ContractId) -> bool {
    let is_harness = |other| build.contract(other).is_deployable() && applies(config, build, other);
    config.tests_assertions()
        && config.targets.is_empty()
        && build.failed.is_empty()
        && build.qualified_name(id).0.starts_with(&config.scope)
        && stands_alone(build, id)
        && (asserts(build, id) || tests_compiler_checks(config) && !is_support(build, id))
        && !build.contract_ids().any(is_harness)
}

/// Whether a contract without assertions can fail, as in Echidna's overflow mode.
fn tests_compiler_checks(config: &CryticConfig) -> bool {
    config.failing_panics.iter().any(|code| *code != 0x01)
}

fn is_support(build: &Build, id: ContractId) -> bool {
    let (file, name) = build.qualified_name(id);
    build.source(build.contract(id).source).is_test || Config::default().products().support(file, name).is_some()
}

/// Whether a contract needs forge to call `setUp()`. A harness sets itself up in its constructor, and may only inherit the function.
fn relies_on_set_up(contract: &Contract) -> bool {
    let is_harness =
        is_named_after_tool(contract) && contract.abi.constructor.is_some() && !FORGE_TOOLS.is_part_of(&contract.name);
    contract.abi.function("setUp").is_some() && !is_harness
}

/// Whether a test contract has a forge marker: `setUp()` or `IS_TEST`.
fn is_for_forge(build: &Build, id: ContractId) -> bool {
    is_suite(build, id) && ["setUp", "IS_TEST"].iter().any(|name| build.contract(id).abi.function(name).is_some())
}

fn is_named_after_tool(contract: &Contract) -> bool {
    FUZZER_TOOLS.is_part_of(&contract.name)
}

/// Whether the file is `VaultEchidna.yaml` or `Vault.echidna.yaml` for a contract of that name.
fn is_named_after(config: &CryticConfig, contract: &Contract) -> bool {
    config.file.rsplit('/').next().and_then(|name| name.split('.').next()) == Some(&contract.name)
}

/// Whether the file is `Vault.yaml` beside `Vault.t.sol`.
fn is_named_after_file(config: &CryticConfig, source: &str) -> bool {
    let stem = |path: &str| path.strip_prefix(&config.scope).and_then(|name| name.split('.').next()).map(str::to_owned);
    stem(&config.file) == stem(source)
}

fn has_default_properties(contract: &Contract) -> bool {
    contract.abi.functions.keys().any(|name| PropertyKind::is_name_of_property(name))
}

fn has_properties(config: &CryticConfig, contract: &Contract) -> bool {
    let default = if config.tool == Tool::Echidna { "echidna_" } else { "property_" };
    let is_one = |function: &Function, prefixes: &[String], returned: &str| {
        matches!(&function.outputs[..], [only] if only.ty == returned)
            && function.inputs.is_empty()
            && (prefixes.iter().any(|prefix| !prefix.is_empty() && function.name.starts_with(prefix))
                || prefixes.is_empty() && function.name.starts_with(default))
    };
    contract.abi.functions().any(|function| {
        is_one(function, &config.calls.prefixes, "bool") || is_one(function, &config.optimization_prefixes, "int256")
    })
}

/// Whether a contract can be a harness: it is not a forge test, handler, mock or base contract.
fn stands_alone(build: &Build, id: ContractId) -> bool {
    let contract = build.contract(id);
    let source = build.source(contract.source);
    let is_part = HARNESS_PARTS.is_part_of(&contract.name);
    let is_forge_file = source.name.ends_with(".t.sol") && is_suite(build, id);
    !source.is_dependency()
        && contract.abi.constructor.as_ref().is_none_or(|constructor| constructor.inputs.is_empty())
        && !relies_on_set_up(contract)
        && (is_named_after_tool(contract)
            || !is_part
                && !is_forge_file
                && contract.abi.function("IS_TEST").is_none()
                && build.semantics().heirs_of(contract).next().is_none())
}

fn asserts(build: &Build, id: ContractId) -> bool {
    build.contract(id).abi.event("AssertionFailed").is_some()
        || inherited::nodes(build, id).any(|(_, node)| node.kind == NodeKind::Assert)
}

/// Warns about the contracts and functions that configurations name and a complete build lacks.
pub fn unknown_harness_names(build: &Build) -> Vec<ProjectWarning> {
    let mut warnings = Vec::new();
    for config in build.tools().crytic.iter().filter(|_| build.failed.is_empty()) {
        let mut warn =
            |message| warnings.push(ProjectWarning { file: Some(build.root.join(&config.file)), line: None, message });
        for (name, _) in config.targets.iter().filter(|(name, _)| build.find_contract("", name).is_none()) {
            let near = suggestion(name, build.contracts.iter().map(|contract| contract.name.as_str()));
            warn(format!(
                "the target contract `{name}` is not among the compiled sources and tests, so it is not run{near}"
            ));
        }
        for entry in config.calls.functions.entries() {
            let (name, signature) = entry.split_once('.').unwrap_or(("", entry));
            let contracts = build.contracts.iter().filter(|contract| name.is_empty() || contract.name == name);
            let known: Vec<String> =
                contracts.flat_map(|contract| contract.abi.functions()).map(Function::signature).collect();
            if !known.iter().map(String::as_str).chain(["fallback()", "receive()"]).any(|known| known == signature) {
                warn(format!(
                    "the filter entry `{entry}` matches no function{}",
                    suggestion(signature, known.iter().map(String::as_str))
                ));
            }
        }
    }
    warnings
}

/// Warns about each Echidna `prefix` that no function has, in a build of the whole project. Medusa's prefixes are not
/// checked, since `medusa init` writes them for every kind of test.
pub fn unmatched_prefixes(build: &Build) -> Vec<ProjectWarning> {
    let mut warnings = Vec::new();
    if !build.failed.is_empty() || !build.later.is_empty() {
        return warnings;
    }
    for config in &build.tools().crytic {
        if config.tool != Tool::Echidna || config.calls.mode == TestMode::Assertions {
            continue;
        }
        for prefix in &config.calls.prefixes {
            let mut names = build.contracts.iter().flat_map(|contract| contract.abi.functions.keys());
            if !names.any(|name| name.starts_with(prefix.as_str())) {
                let message =
                    format!("the prefix `{prefix}` matches no function, so it selects no property; correct `prefix`");
                warnings.push(ProjectWarning { file: Some(build.root.join(&config.file)), line: None, message });
            }
        }
    }
    warnings
}
