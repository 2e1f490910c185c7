//! Adds the instances of `[world.CONTRACT]` to the dependencies, and matches them with parameter types.

use super::{Choice, Dependencies, added::Added, candidates};
use crate::{
    input::InstanceId,
    world::{
        blueprint::Blueprint,
        configured::{contract_and_arguments, mentions},
        mocks::Mock,
        wanted_type::{added_instance, exactly},
    },
};
use std::collections::BTreeSet;

impl Dependencies {
    /// Adds the configured instances. One of the factory's contract is the factory.
    pub(super) fn add_configured(&mut self, choice: Choice<'_>) {
        let (main, config) = choice.configured;
        let mut factory = self.blueprints.get(1).cloned();
        for (name, written) in config.instances() {
            let (contract, arguments) = contract_and_arguments(&written.text);
            let own =
                || candidates(&exactly(contract), Choice { refused: &BTreeSet::new(), ..choice }).first().copied();
            let blueprint = Mock::named(contract).map(Blueprint::of_mock).or_else(|| own().map(Blueprint::Contract));
            let Some(blueprint) = blueprint else { continue };
            let is_factory = factory.take_if(|it| *it == blueprint).is_some();
            let id = if is_factory { InstanceId(1) } else { self.add(blueprint, choice) };
            self.added.names.insert(id, name.to_owned());
            self.added.arguments.extend(arguments.map(|text| (id, text.to_owned())));
        }
        let Added { names, arguments, needs } = &mut self.added;
        let inputs = self.interfaces[0].constructor.inputs.iter();
        let of_main =
            inputs.filter_map(|input| config.parameters.get(&input.name)).chain(config.constructor().map(|it| it.1));
        for (id, text) in of_main.map(|it| (&InstanceId::MAIN, &it.text)).chain(&*arguments) {
            let all = names.iter().chain([(&InstanceId::MAIN, &choice.build.contract(main).name)]);
            needs.entry(*id).or_default().extend(all.filter(|(_, name)| mentions(text, name)).map(|(id, _)| *id));
        }
    }

    /// The added instances that match a type although no contract of the build does: the one that `parameters` names,
    /// or the built-in mocks with the type's functions.
    pub(super) fn added_for(&self, ty: &str, Choice { build, programs, .. }: Choice<'_>) -> Vec<InstanceId> {
        let implements = |mock: Mock| {
            let mut declared = programs.contract_types(build).named(ty).iter().map(|id| &build.contract(*id).abi);
            declared.any(|abi| match Mock::implementing(ty, abi) {
                Some(Mock::Erc20) => {
                    matches!(mock, Mock::Erc20 | Mock::Usdc | Mock::Weth | Mock::FeeToken | Mock::CallbackToken)
                }
                standard => standard == Some(mock),
            })
        };
        let serves = |(id, name): &(&InstanceId, &String)| {
            ty == added_instance(name) || self.blueprints[usize::from(id.0)].mock().is_some_and(implements)
        };
        self.added.names.iter().filter(serves).map(|(id, _)| *id).collect()
    }

    /// How many of `count` instances of a type remain to be provided beside those of [`Self::added_for`].
    pub(super) fn beyond_added(&self, ty: &str, count: usize, choice: Choice<'_>) -> usize {
        let is_named = self.added.names.values().any(|name| ty == added_instance(name));
        if is_named { 0 } else { count.saturating_sub(self.added_for(ty, choice).len()) }
    }

    /// Whether `bellwether.toml` adds one of these instances, or names it in a call or an argument.
    pub(super) fn is_configured(&self, ids: &[InstanceId], choice: Choice<'_>) -> bool {
        let config = choice.configured.1;
        let arguments = config.constructor().chain(config.instances()).map(|it| it.1);
        let texts = Vec::from_iter(config.calls.iter().chain(arguments));
        !texts.is_empty() && {
            let instances = self.instances(choice.build);
            let is_named =
                |id: &InstanceId| texts.iter().any(|text| mentions(&text.text, &instances[usize::from(id.0)].name));
            ids.iter().any(|id| self.added.names.contains_key(id) || is_named(id))
        }
    }
}
