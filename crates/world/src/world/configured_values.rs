//! The constructor arguments and the chain id that `[world.CONTRACT]` of `bellwether.toml` fixes.

use super::{actors::ACTORS, environment::WorldError};
use crate::input::{
    CallTable, InstanceId, Setup, Value,
    call_text::{arguments_of_setting, value_of_setting},
};
use alloy_primitives::Address;
use bellwether_source::project::{WorldConfig, suggestion};

/// The address of an account or instance, by the name that a configuration uses.
pub(super) fn account(name: &str, table: &CallTable) -> Option<Address> {
    let actor = ACTORS.iter().find(|actor| actor.name == name).map(|actor| actor.address);
    actor.or_else(|| table.named(name).filter(|id| table.is_used(*id)).map(|id| table.instance(id).address))
}

/// The fixed arguments of the main instance's constructor, by their index.
pub(crate) fn fixed_arguments(config: &WorldConfig, table: &CallTable) -> Result<Vec<(usize, Value)>, WorldError> {
    let (main, mut fixed) = (table.main(), Vec::new());
    let inputs = &main.interface.constructor.inputs;
    for (name, written) in config.constructor() {
        let error = |problem: String| WorldError::configured(config, written, problem);
        let Some(at) = inputs.iter().position(|input| input.name == name) else {
            let did_you_mean = suggestion(name, inputs.iter().map(|input| input.name.as_str()));
            return Err(error(format!(
                "the constructor that deploys {} has no parameter `{name}`{did_you_mean}",
                main.contract
            )));
        };
        let value = value_of_setting(&written.text, &inputs[at].ty, &|name| account(name, table));
        fixed.push((at, value.map_err(|problem| error(format!("`{name}`: {problem}")))?));
    }
    Ok(fixed)
}

/// Parses the constructor arguments of an added instance.
pub(super) fn added_arguments(text: &str, id: InstanceId, table: &CallTable) -> Result<Vec<Value>, String> {
    let instance = table.instance(id);
    let inputs = &instance.interface.constructor.inputs;
    arguments_of_setting(text, inputs, &|name| account(name, table)).map_err(|problem| {
        let parameters =
            Vec::from_iter(inputs.iter().map(|input| format!("{} {}", input.ty, input.name).trim_end().to_owned()));
        format!("{problem}; give the arguments of `{}({})`", instance.contract, parameters.join(", "))
    })
}

/// Makes a stored setup end with the last `configured` calls of the planned setup.
pub(crate) fn with_configured_calls(stored: &Setup, planned: &Setup, configured: usize) -> Setup {
    let calls = &planned.steps()[planned.steps().len() - configured..];
    let mut steps = stored.steps().to_vec();
    if !steps.ends_with(calls) {
        steps.retain(|step| !calls.contains(step));
        steps.extend_from_slice(calls);
    }
    Setup::new(steps).unwrap_or_else(|| stored.clone())
}

impl CallTable {
    /// Whether a setup deploys every instance that the configuration adds.
    pub(crate) fn has_added_instances(&self, setup: &Setup) -> bool {
        self.added.keys().all(|id| setup.deployments().any(|deployment| deployment.instance == *id))
    }
}
