//! The deployments and setup calls in `[world.CONTRACT]` of `bellwether.toml`. One that fails is an error.

use super::{
    action::Action,
    actors::ACTORS,
    configured::contract_and_arguments,
    configured_values::{account, added_arguments},
    draft::Draft,
    environment::WorldError,
};
use crate::input::Transaction;
use bellwether_evm::evm::{Snapshot, Status};
use bellwether_source::project::WorldConfig;

impl Draft<'_> {
    /// Checks that each added instance has valid arguments, and exists in the `state` after all deployments.
    pub(super) fn check_added(&mut self, config: &WorldConfig, state: &Snapshot) -> Result<(), WorldError> {
        let table = self.generator.calls.clone();
        let mut missing = Vec::new();
        for (name, written) in config.instances() {
            let error =
                move |problem| WorldError::configured(config, written, format!("`instances.{name}`: {problem}"));
            let is_unique = table.instances().iter().filter(|instance| instance.name == name).count() == 1;
            let Some(id) = table.named(name).filter(|_| is_unique) else {
                return Err(error("another contract of the world has this name; choose another".to_owned()));
            };
            if let (_, Some(arguments)) = contract_and_arguments(&written.text) {
                added_arguments(arguments, id, &table).map_err(error)?;
            }
            if !state.has_code(table.instance(id).address) {
                missing.push((id, error));
            }
        }
        // The first failure may have caused the others.
        let position = |id| self.dependencies.deployment_order().iter().position(|it| *it == id);
        let Some((id, error)) = missing.into_iter().min_by_key(|(id, _)| position(*id)) else { return Ok(()) };
        let deployment = self.first_deployment(id);
        let (outcome, _) = self.act(Action::Deploy(&deployment), state);
        Err(error(if outcome.status == Status::Success {
            "its constructor needs a later step of the setup; deploy the contracts in a `setUp()`".to_owned()
        } else {
            let ended = outcome.told_in_words(|selector| self.build.error_name(selector).map(str::to_owned));
            format!("its constructor ends with {ended}; give it arguments that it accepts")
        }))
    }

    /// Parses the configured setup calls. Given the state after deployment, it also runs them, and each must succeed.
    pub(super) fn configured_calls(
        &mut self,
        config: &WorldConfig,
        state: Option<Snapshot>,
    ) -> Result<Vec<Transaction>, WorldError> {
        let (mut calls, mut state) = (Vec::new(), state);
        for written in &config.calls {
            let table = self.generator.calls.clone();
            let account = |name: &str| account(name, &table);
            let error = |problem: String| WorldError::configured(config, written, problem);
            let call = Transaction::from_text(&written.text, &table, ACTORS[0].address, &account);
            let call = call.map_err(|problem| error(format!("`{}`: {problem}", written.text)))?;
            if !table.is_used(call.call.target) {
                let name = &table.instance(call.call.target).name;
                return Err(error(format!("`{}`: no contract of this world is named `{name}`", written.text)));
            }
            if let Some(before) = &state {
                let (outcome, after) = self.act(Action::Call(&call), before);
                if outcome.status != Status::Success {
                    let ended = outcome.told_in_words(|selector| self.build.error_name(selector).map(str::to_owned));
                    return Err(error(format!("`{}` ends with {}", written.text, ended)));
                }
                state = Some(after);
            }
            calls.push(call);
        }
        Ok(calls)
    }
}
