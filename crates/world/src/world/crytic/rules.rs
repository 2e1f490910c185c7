//! Which functions of a harness are properties, and which calls its configuration allows.

use crate::{
    input::{CallId, CallRules, CallTable, Function, InstanceId, Omission, Property, PropertyKind, TestRules, Type},
    world::environment::WorldError,
};
use bellwether_source::project::{
    FunctionFilter,
    crytic::{CryticConfig, Tool},
};
use std::collections::BTreeSet;

/// The kind of property that a function is under a configuration.
pub fn property_kind(function: &Function, config: &CryticConfig) -> Option<PropertyKind> {
    let has = |prefixes: &[String], then| {
        prefixes.iter().filter_map(|prefix| function.name.strip_prefix(prefix)).any(|rest| rest.starts_with(then))
    };
    let is_number = function.inputs.is_empty() && matches!(&function.outputs[..], [only] if only.ty == Type::Int(256));
    match PropertyKind::of_contract(function, &config.calls.prefixes) {
        Some(PropertyKind::IsTrue) if config.tool == Tool::Echidna && has(&config.calls.prefixes, "revert_") => {
            Some(PropertyKind::Reverts)
        }
        // In assertion mode this is an ordinary function, which may revert.
        Some(PropertyKind::Succeeds) if config.tests_assertions() && !config.file.is_empty() => None,
        None if is_number && has(&config.optimization_prefixes, "") => Some(PropertyKind::Maximised),
        kind => kind,
    }
}

/// Applies a configuration to the calls of a world. Without `allContracts`, only instances for which `is_target` holds are called.
pub(super) fn apply(
    calls: CallTable,
    config: &CryticConfig,
    is_target: impl Fn(&CallTable, InstanceId) -> bool,
    mut tests: TestRules,
) -> Result<CallTable, WorldError> {
    let (mut properties, mut allowed) = (Vec::new(), BTreeSet::new());
    let mut matches_filter = false;
    for &call in calls.calls().iter().filter(|call| config.calls.all_contracts || is_target(&calls, call.target)) {
        let (instance, function) = (calls.instance(call.target), calls.function(call));
        let is_own = call == CallId::main(call.function);
        let passes = config.calls.functions.calls(&instance.contract, &function.signature);
        matches_filter |= passes;
        let kind = property_kind(function, config);
        let is_on = if kind == Some(PropertyKind::Maximised) { config.optimizes } else { config.tests_properties };
        match kind {
            // Other targets' properties are checked in their own sessions.
            Some(kind)
                if is_on && (is_own || config.tool == Tool::Medusa && !config.has_target(&instance.contract)) =>
            {
                properties.push(Property { call, kind });
            }
            Some(_) if is_own && is_reserved(function, config) => {
                tests
                    .omitted
                    .insert(function.id, Omission::Skipped(format!("the test mode of {} leaves it out", config.file)));
            }
            _ if passes && (function.can_change_state() || config.calls_views) => drop(allowed.insert(call)),
            _ => {}
        }
        if let Some(mistake) =
            PropertyKind::mistake(function).filter(|_| is_own && kind.is_none() && !config.tests_assertions())
        {
            tests.omitted.insert(function.id, Omission::Invalid(mistake.to_owned()));
        }
    }
    if matches!(config.calls.functions, FunctionFilter::Only(_)) && !matches_filter {
        let name = &calls.main().contract;
        let problem =
            format!("the allow-list matches no function of {name}; write entries as `{name}.function(uint256)`");
        return Err(WorldError::Configured { place: config.file.clone(), problem });
    }
    let rules = CallRules {
        properties,
        allowed: Some(allowed),
        caller: Some(config.property_sender()),
        senders: config.senders().to_vec(),
        max_delay: config.max_delay(),
        max_value: config.calls.max_value,
        max_calls: config.calls.max_calls,
        ..CallRules::default()
    };
    Ok(calls.with_rules(rules).with_test_rules(TestRules { max_value: config.max_value, ..tests }))
}

/// Whether a property that is switched off is not called at all. In assertion mode, Echidna calls every function without its prefix.
fn is_reserved(function: &Function, config: &CryticConfig) -> bool {
    let prefix = config.calls.prefixes.first().map_or("echidna_", String::as_str);
    config.tool == Tool::Medusa || !config.tests_assertions() || function.name.starts_with(prefix)
}
