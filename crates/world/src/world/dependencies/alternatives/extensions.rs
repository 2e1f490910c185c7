//! An [`Extension`] adds the contracts that belong to a world although no parameter of the main contract asks for them:
//! those that the setters of its dependencies take, and its factory.

use super::{Alternatives, Extension, Swap, mock_for};
use crate::{
    input::{Function, InstanceId, Type},
    world::{
        blueprint::Blueprint,
        creators::creators,
        dependencies::{Choice, MAX_INSTANCES, blueprint_of, can_be_given, candidates, counted},
        environment::World,
        inference::infer_types,
        initializer::is_initializer,
    },
};
use bellwether_evm::code::Stage;
use revm::bytecode::opcode::CALLER;
use std::sync::Arc;

/// The most instances that one extension adds. Heuristic.
const MAX_ADDED: usize = 8;

impl Alternatives {
    /// Adds the swaps of the extensions.
    pub(super) fn add_extensions(&mut self, choice: Choice<'_>) {
        let Choice { build, programs, configured: (main, config), .. } = choice;
        let is_dependency = |id: &InstanceId| {
            !self.all.is_subject(usize::from(id.0))
                && matches!(self.all.blueprint(*id), Blueprint::Contract(it) if *it != main)
        };
        let dependencies = Vec::from_iter(self.shared().filter(is_dependency));
        self.extend(Extension::Setters, &dependencies, self.all.blueprints.len(), choice);

        // A configuration was written for a main instance that is deployed directly.
        if self.all.blueprints[0] != Blueprint::Contract(main)
            || !config.parameters.is_empty()
            || !config.calls.is_empty()
        {
            return;
        }
        let constructor = programs.get(programs.id(main, Stage::Creation));
        let depends_on_creator =
            constructor.instructions[..constructor.mapped_instructions()].iter().any(|it| it.opcode == CALLER)
                || self.all.interfaces[0]
                    .functions
                    .iter()
                    .any(|function| function.can_change_state() && is_initializer(build, Some(main), function));
        for contract in if depends_on_creator { creators(build, programs, main) } else { Vec::new() } {
            let (before, blueprint) = (self.all.blueprints.len(), Blueprint::Contract(contract));
            let known = self.shared().find(|id| *self.all.blueprint(*id) == blueprint);
            let factory = known.unwrap_or_else(|| {
                let id = self.all.add(blueprint, choice);
                self.all.interfaces[before] =
                    Arc::new(infer_types(build, programs, contract, &self.all.interfaces[before]));
                id
            });
            self.extend(Extension::Factory(factory), known.as_slice(), before, choice);
        }
    }

    /// Adds the other contracts that a factory creates, such as the controller of the main instance.
    pub(super) fn expect_siblings(&mut self, choice: Choice<'_>) {
        let Choice { build, programs, configured: (main, _), .. } = choice;
        for swap in &mut self.swaps {
            let Some(Extension::Factory(id)) = swap.extension else { continue };
            let Some(factory) = self.all.blueprint(id).contract() else { continue };
            for embedded in programs.embedded(programs.id(factory, Stage::Creation)).iter().take(MAX_ADDED) {
                let contract = programs.get(*embedded).contract;
                let kind = Blueprint::Created(contract);
                if ![main, factory].contains(&contract)
                    && build.contract(contract).is_deployable()
                    && !self.all.blueprints.contains(&kind)
                {
                    swap.options[0].push(self.all.add(kind, choice));
                }
            }
        }
    }

    /// The instances that are no option of a swap.
    fn shared(&self) -> impl Iterator<Item = InstanceId> {
        let is_optional = |id: &InstanceId| self.swaps.iter().flat_map(|swap| &swap.options).any(|it| it.contains(id));
        self.ids_from(0).filter(move |id| !is_optional(id))
    }

    fn ids_from(&self, first: usize) -> impl Iterator<Item = InstanceId> + use<> {
        (first as u16..self.all.blueprints.len() as u16).map(InstanceId)
    }

    /// Adds a swap with the transitive dependencies of the `known` instances and of those from index `first` on.
    fn extend(&mut self, extension: Extension, known: &[InstanceId], first: usize, choice: Choice<'_>) {
        let mut swap = Swap { extension: Some(extension), ..Swap::default() };
        let mut served = 0;
        while let Some(id) = known.iter().copied().chain(self.ids_from(first)).nth(served) {
            served += 1;
            let Some(contract) = self.all.blueprint(id).contract() else { continue };
            let interface = self.all.interfaces[usize::from(id.0)].clone();
            let functions = interface.functions.iter().filter(|function| {
                function.can_change_state()
                    && (extension == Extension::Factory(id)
                        || is_setter(function)
                        || is_initializer(choice.build, Some(contract), function))
            });
            for (name, count) in [&interface.constructor].into_iter().chain(functions).flat_map(counted) {
                self.supply(&mut swap, id, &name, count, first, choice);
            }
        }
        // All candidates share their code, so one contract that cannot be linked would fail them all.
        let is_linkable = World::new(choice.build, choice.programs, &self.all.blueprints[first..]).is_ok();
        if !is_linkable || (extension == Extension::Setters && first == self.all.blueprints.len()) {
            self.all.blueprints.truncate(first);
            self.all.interfaces.truncate(first);
            return;
        }
        swap.options.push(self.ids_from(first).collect());
        self.swaps.push(swap);
    }

    /// Finds or adds the instances for a type that `user` takes and no candidate provides. A contract that forwards to
    /// its own interface needs another one behind it.
    fn supply(
        &mut self,
        swap: &mut Swap,
        user: InstanceId,
        name: &str,
        count: usize,
        first: usize,
        choice: Choice<'_>,
    ) {
        let is_given =
            |id: &InstanceId| *id == InstanceId::MAIN || !matches!(self.all.blueprint(*id), Blueprint::Created(_));
        if self.all.fitting.get(name).is_some_and(|ids| ids.iter().any(|id| *id != user && is_given(id))) {
            return;
        }
        let mock = mock_for(name, choice);
        let fitting = swap.fitting.entry(name.to_owned()).or_insert_with(|| {
            let is_retired = |id: &InstanceId| self.swaps.iter().any(|swap| swap.retired.contains(id));
            // A vault is a token, but not its own asset.
            let others = self.shared().skip(usize::from(mock.is_some())).filter(|id| *id != user && !is_retired(id));
            others.filter(|id| can_be_given(self.all.blueprint(*id), name, choice)).collect()
        });
        while fitting.len() < count && self.all.blueprints.len() < MAX_INSTANCES.min(first + MAX_ADDED) {
            let mut others = candidates(name, choice);
            let takes_own_type =
                others.extract_if(.., |other| Some(*other) == self.all.blueprint(user).contract()).count() > 0;
            if takes_own_type && others.is_empty() {
                break;
            }
            let blueprint = mock.map_or_else(|| blueprint_of(name, &others), Blueprint::of_mock);
            fitting.push(self.all.add(blueprint, choice));
        }
    }
}

/// Whether a function takes only addresses, flags and keys.
fn is_setter(function: &Function) -> bool {
    function.inputs.iter().all(|input| input.ty.is_address() || matches!(input.ty, Type::Bool | Type::FixedBytes(32)))
}
