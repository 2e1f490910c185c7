//! Substitutes for unusable dependencies of the declared world. A contract that cannot be initialized gets a proxy. A
//! stub is replaced by the real contract, if that contract's constructor failed for lack of distinct arguments or of
//! numbers within its bounds.

use super::{Alternatives, Swap};
use crate::{
    input::{InstanceId, Setup, SetupStep},
    world::{
        blueprint::Blueprint,
        dependencies::{Choice, Dependencies, MAX_INSTANCES, blueprint_of, candidates, counted, fits, interface},
        initializer::is_initializer,
    },
};
use std::collections::BTreeSet;

/// The likely reason why a constructor failed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Lack {
    /// One instance was passed for several parameter types.
    Instances,
    /// Its numbers were not repaired.
    Numbers,
}

impl Alternatives {
    /// Adds the substitute swaps. `setup` is the declared world's setup.
    pub(super) fn add_substitutes(&mut self, setup: &Setup, choice: Choice<'_>) {
        let all = &self.all;
        let given = all.fitting.values().flatten().chain(all.kept.iter().flat_map(|it| &it.1));
        let dependencies = BTreeSet::from_iter(given.copied().filter(|id| {
            !all.is_subject(usize::from(id.0))
                && !all.placed.contains_key(id)
                && !self.all.is_configured(&[*id], choice)
        }));
        self.substitute(&dependencies, |all, id| all.add_refused(id, Lack::Instances, choice));
        self.substitute(&dependencies, |all, id| all.add_proxy(id, setup, choice));
        self.substitute(&dependencies, |all, id| all.add_refused(id, Lack::Numbers, choice));
    }

    /// One swap for all instances that get a substitute, since a function often needs several of them.
    fn substitute(
        &mut self,
        ids: &BTreeSet<InstanceId>,
        add: impl Fn(&mut Dependencies, InstanceId) -> Option<InstanceId>,
    ) {
        let before = self.all.blueprints.len();
        let substitutes = Vec::from_iter(ids.iter().filter_map(|id| {
            let has_room = self.all.blueprints.len() < MAX_INSTANCES;
            Some((*id, has_room.then(|| add(&mut self.all, *id))??))
        }));
        if !substitutes.is_empty() {
            let added = (before..self.all.blueprints.len()).map(|at| InstanceId(at as u16)).collect();
            self.swaps.push(Swap { options: vec![added], substitutes, ..Swap::default() });
        }
    }

    /// Whether a swap replaces a stub with a real contract.
    pub(in crate::world) fn replaces_stand_in(&self, swap: &Swap) -> bool {
        swap.substitutes.iter().any(|substitute| self.all.blueprint(substitute.0).contract().is_none())
    }
}

impl Dependencies {
    /// Passes `new` wherever `old` was passed, unless this candidate does not use `old`.
    pub(super) fn put_in_place(&mut self, old: InstanceId, new: InstanceId) {
        if self.unused.contains(&old) {
            self.unused.insert(new);
            return;
        }
        let kept = self.kept.iter_mut().flat_map(|it| &mut it.1);
        let uses = self.fitting.values_mut().flatten().chain(kept).chain(&mut self.callers);
        uses.filter(|id| **id == old).for_each(|id| *id = new);
        if self.blueprint(new).implementation().is_none() {
            self.unused.insert(old);
        }
    }

    /// A proxy for a contract with an initializer that the setup could not call.
    fn add_proxy(&mut self, id: InstanceId, setup: &Setup, choice: Choice<'_>) -> Option<InstanceId> {
        let Blueprint::Contract(contract) = *self.blueprint(id) else { return None };
        let interface = &self.interfaces[usize::from(id.0)];
        let initializes = |function| is_initializer(choice.build, Some(contract), interface.function(function));
        let is_initialized = setup
            .steps()
            .iter()
            .any(|step| matches!(step, SetupStep::Call(it) if it.call.target == id && initializes(it.call.function)));
        let is_locked = !is_initialized
            && interface.functions.iter().any(|function| function.can_change_state() && initializes(function.id))
            && self.blueprints[0].implementation() != Some(id);
        is_locked.then(|| self.add(Blueprint::Proxy { implementation: id, contract, by: None }, choice))
    }

    /// Adds the real contract for a stub, if its deployment failed for this reason.
    fn add_refused(&mut self, id: InstanceId, lack: Lack, choice: Choice<'_>) -> Option<InstanceId> {
        let Blueprint::StandIn(name) = self.blueprint(id) else { return None };
        let best = candidates(name, Choice { refused: &BTreeSet::new(), ..choice }).into_iter().next();
        let contract = best.filter(|it| choice.refused.contains(it))?;
        let constructor = interface(contract, choice).constructor;
        let wanted = counted(&constructor);
        let needed = |name: &str| -> usize {
            let rivals = wanted.iter().filter(|it| fits(&blueprint_of(it.0, &candidates(it.0, choice)), name, choice));
            rivals.map(|rival| rival.1).sum()
        };
        let likely = match wanted.iter().any(|(name, count)| needed(name) > *count) {
            true => Lack::Instances,
            false => constructor.inputs.iter().any(|input| !input.ty.is_address()).then_some(Lack::Numbers)?,
        };
        if likely != lack {
            return None;
        }

        let mut larger = self.clone();
        let real = larger.add(Blueprint::Contract(contract), choice);
        let first = usize::from(real.0);
        // The options of other swaps count as provided, although this candidate may not deploy them.
        for name in wanted.keys() {
            let fitting = self.blueprints[1..].iter().filter(|it| fits(it, name, choice)).count();
            let optional = self.fitting.get(name).map_or(0, |given| fitting.saturating_sub(given.len()));
            larger.provide(name, needed(name) + optional, choice.configured.0, first, choice);
        }
        larger.complete(first, None, choice);
        // All candidates share their code, so one contract that cannot be linked would fail them all.
        let added = larger.blueprints[first..].iter().flat_map(Blueprint::code);
        if !added.into_iter().all(|it| choice.build.contract(it).creation.links.is_empty()) {
            return None;
        }
        larger.fit_all(choice);
        for (name, given) in &self.fitting {
            let fitting = larger.fitting.entry(name.clone()).or_default();
            fitting.retain(|id| *id > real);
            fitting.splice(0..0, given.iter().copied());
        }
        *self = larger;
        Some(real)
    }
}
