//! The setup calls in `[world.CONTRACT]` of `bellwether.toml`. A call that fails is an error.

use super::{action::Action, actors::ACTORS, configured_values::account, draft::Draft, environment::WorldError};
use crate::{
    evm::{Snapshot, Status},
    input::Transaction,
    project::WorldConfig,
};

impl Draft<'_> {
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
                return Err(error(format!("`{}`: no contract of this world is called `{name}`", written.text)));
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
