//! [`Alternatives`] are the candidate worlds of a contract: each dependency is the project's best match, a built-in mock, or another
//! contract of the project.
//!
//! All candidates share one list of instances, which only appends to the list that declared types give. An instance that a candidate
//! does not use keeps its name and address, so a stored sequence replays whichever candidate is chosen.

mod extensions;
mod forced_ether;
mod spares;
mod substitutes;

use super::{Choice, Dependencies, candidates, counted, interface};
use crate::{
    input::{Function, InstanceId, Setup},
    world::{
        blueprint::Blueprint, inference::infer_types, mocks::Mock, proxy_targets::is_plain_proxy,
        wanted_type::ANY_CONTRACT,
    },
};
use bellwether_source::{
    compile::{ContractId, TRANSFERRED_TOKEN},
    names::{self, is_called_initializer},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The most mocks of one standard in a world. A heuristic.
const MAX_MOCKS: usize = 4;
/// The maximum number of alternative project contracts tried for one type. Heuristic.
const MAX_RUNNERS_UP: usize = 2;

/// For each [`Swap`], the index of the chosen option; `None` keeps the project's best match.
pub(in crate::world) type Picks = Vec<Option<usize>>;

/// The candidate worlds of a contract.
pub(in crate::world) struct Alternatives {
    all: Dependencies,
    pub(in crate::world) swaps: Vec<Swap>,
}

/// A dependency that can be replaced.
#[derive(Default)]
pub(in crate::world) struct Swap {
    /// The parameter types that get the replacement.
    types: Vec<String>,
    /// The instances that are not deployed once they are replaced.
    retired: Vec<InstanceId>,
    /// The replacements, the likeliest first.
    pub(in crate::world) options: Vec<Vec<InstanceId>>,
    /// Whether the replacements are built-in mocks.
    pub(in crate::world) is_mock: bool,
    /// Whether the project has nothing better than a stub or a copy of the main contract.
    pub(in crate::world) is_needed: bool,
    /// Whether a mock wins a tie, because the project's match has another role. For example, a stablecoin would be its
    /// own collateral.
    pub(in crate::world) is_preferred: bool,
    /// `(old, new)` pairs of instances, replaced for every type. Such a swap has one option, and is tried last.
    pub(in crate::world) substitutes: Vec<(InstanceId, InstanceId)>,
    /// Set if the swap only adds instances. Such a swap has one option, and is tried on the best of the other candidates.
    pub(in crate::world) extension: Option<Extension>,
    /// The instances for types that only this swap provides.
    fitting: BTreeMap<String, Vec<InstanceId>>,
}

/// The instances that a swap adds.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::world) enum Extension {
    /// The contracts that the setters of dependencies take.
    Setters,
    /// This factory, which creates the main instance, and its dependencies.
    Factory(InstanceId),
}

impl Alternatives {
    pub(in crate::world) fn of(declared: &Dependencies, setup: Option<&Setup>, choice: Choice<'_>) -> Self {
        let first_appended = Some(InstanceId(declared.blueprints.len() as u16));
        let mut all = Dependencies { created_at: None, first_appended, ..declared.clone() };
        all.provide_inferred(choice);
        let (standards, others) = all.demand(choice);
        let placed = all.placed.clone();
        let mut this = Self { all, swaps: Vec::new() };
        for (mock, (types, count)) in standards {
            let types: Vec<String> = types.into_iter().collect();
            let options = this.mock_options(mock, count.min(MAX_MOCKS));
            this.add_swap(types, options, declared.blueprints.len(), choice);
        }
        for (id, address) in placed {
            let Blueprint::StandIn(name) = this.all.blueprint(id) else { continue };
            let Some(mock) = mock_for(name, choice).filter(|_| !this.all.is_configured(&[id], choice)) else {
                continue;
            };
            let replacement = this.all.add(Blueprint::of_mock(mock), choice);
            this.all.placed.insert(replacement, address);
            let options = vec![vec![replacement]];
            this.swaps.push(Swap {
                retired: vec![id],
                options,
                is_mock: true,
                is_needed: true,
                is_preferred: true,
                ..Swap::default()
            });
        }
        // Configured calls were written for the best match.
        for (name, count) in others.into_iter().filter(|_| choice.configured.1.calls.is_empty()) {
            let options =
                runners_up(&name, choice).map(|contract| vec![Blueprint::Contract(contract); count]).collect();
            this.add_swap(vec![name], options, declared.blueprints.len(), choice);
        }
        if forced_ether::may_break_a_check(choice.build, choice.programs, choice.configured.0) {
            this.all.add(Blueprint::of_mock(Mock::EtherForcer), choice);
        }
        if let Some(setup) = setup {
            this.add_substitutes(setup, choice);
            this.add_extensions(choice);
        }
        this.all.expect_proxied(declared, choice);
        this.all.add_spares(choice);
        this.expect_siblings(choice);
        this
    }

    /// The blueprints from which all candidates take their code.
    pub(in crate::world) fn blueprints(&self) -> &[Blueprint] {
        &self.all.blueprints
    }

    /// The instances of one candidate.
    pub(in crate::world) fn pick(&self, picks: &Picks) -> Dependencies {
        let mut world = self.all.clone();
        for (swap, _) in self.swaps.iter().zip(picks).filter(|(_, pick)| pick.is_some()) {
            for (name, ids) in &swap.fitting {
                world.fitting.entry(name.clone()).or_default().splice(0..0, ids.iter().copied());
            }
            if let (Some(Extension::Factory(id)), Some(main)) = (swap.extension, world.blueprints[0].contract()) {
                (world.creator, world.blueprints[0]) = (Some(id), Blueprint::Created(main));
            }
        }
        for (swap, pick) in self.swaps.iter().zip(picks) {
            let others = swap.options.iter().enumerate().filter(|(at, _)| Some(*at) != *pick);
            world.unused.extend(others.flat_map(|(_, option)| option));
            let Some(chosen) = pick.map(|at| &swap.options[at]) else { continue };
            world.unused.extend(&swap.retired);
            swap.substitutes.iter().for_each(|(old, new)| world.put_in_place(*old, *new));
            for name in &swap.types {
                let fitting = world.fitting.entry(name.clone()).or_default();
                // Mutated setups still use the stub, to model a token that returns false or a feed with a negative
                // price. A stub in place of an authority would authorize every account.
                fitting.retain(|id| match self.all.blueprint(*id) {
                    Blueprint::StandIn(_) => {
                        !chosen.iter().filter_map(|it| self.all.blueprint(*it).mock()).any(Mock::grants_rights)
                    }
                    other => matches!(other, Blueprint::Created(_)),
                });
                fitting.splice(0..0, chosen.iter().copied());
            }
        }
        world.fitting.values_mut().for_each(|fitting| fitting.retain(|id| !world.unused.contains(id)));
        world.fitting.retain(|_, fitting| !fitting.is_empty());
        world
    }

    /// The ways to provide `count` instances of a standard. Tokens get different decimals unless the contract rejects that.
    fn mock_options(&self, mock: Mock, count: usize) -> Vec<Vec<Blueprint>> {
        let repeated = |mocks: [Mock; 2]| mocks.into_iter().cycle().take(count).map(Blueprint::of_mock).collect();
        if mock != Mock::Erc20 {
            return vec![repeated([mock; 2])];
        }
        let mut options = vec![repeated([mock, Mock::Usdc]), repeated([Mock::Usdc, mock])];
        let first = self.all.interfaces[0].constructor.inputs.iter().find(|input| input.ty.is_contract());
        if first.is_some_and(|input| names::STABLECOINS.is_in(&input.name)) {
            options.reverse();
        }
        options.extend((count > 1).then(|| repeated([mock; 2])));
        options
    }

    /// Appends the replacements for some types. The first `declared` instances come from declared types.
    fn add_swap(&mut self, types: Vec<String>, options: Vec<Vec<Blueprint>>, declared: usize, choice: Choice<'_>) {
        let all = &self.all;
        let fitting = types.iter().filter_map(|name| all.fitting.get(name)).flatten().copied();
        let is_deployed = |id: &InstanceId| !matches!(all.blueprint(*id), Blueprint::Created(_));
        let replaced: BTreeSet<InstanceId> = fitting.filter(|id| *id != InstanceId::MAIN).filter(is_deployed).collect();
        let replaced = Vec::from_iter(replaced);
        if options.is_empty() || replaced.is_empty() || self.all.is_configured(&replaced, choice) {
            return;
        }
        let is_mock = options[0][0].mock().is_some();
        let is_placeholder = |id: &InstanceId| all.blueprint(*id).contract().is_none_or(|it| it == choice.configured.0);
        let is_needed = is_mock && replaced.iter().all(is_placeholder);
        let mut own_types = counted(&all.interfaces[0].constructor)
            .into_keys()
            .filter(|name| !types.contains(name) && name != ANY_CONTRACT);
        let has_role =
            own_types.any(|name| all.fitting.get(&name).is_some_and(|ids| ids.iter().any(|id| replaced.contains(id))));
        let is_preferred = is_needed || (is_mock && has_role);
        // With CREATE2 the main instance's address depends on the token addresses, so a replacement keeps the old
        // address.
        let takes_address = all.has_factory();
        let can_retire = |id: &InstanceId| {
            let stays = all.blueprint(*id).contract().is_none() && usize::from(id.0) < declared && !takes_address;
            // A copy added for an inferred type can be dropped, since the original instance fills the other roles.
            let is_copy = usize::from(id.0) >= declared && all.blueprints[1..declared].contains(all.blueprint(*id));
            is_copy || (!stays && !all.has_other_use(*id, &types))
        };
        let retired: Vec<InstanceId> = replaced.into_iter().filter(can_retire).collect();
        let add = |option: Vec<Blueprint>| {
            let ids: Vec<InstanceId> = option.into_iter().map(|blueprint| self.all.add(blueprint, choice)).collect();
            for (new, old) in ids.iter().zip(&retired).filter(|_| takes_address) {
                self.all.placed.insert(*new, self.all.address(*old));
            }
            ids
        };
        let options = options.into_iter().map(add).collect();
        self.swaps.push(Swap { types, retired, options, is_mock, is_needed, is_preferred, ..Swap::default() });
    }
}

/// For each standard, the types that belong to it and the most instances that one function takes.
type Standards = BTreeMap<Mock, (BTreeSet<String>, usize)>;

impl Dependencies {
    fn blueprint(&self, id: InstanceId) -> &Blueprint {
        &self.blueprints[usize::from(id.0)]
    }

    /// If the declared instances create proxies, adds a kind for each dependency that may be their implementation.
    fn expect_proxied(&mut self, declared: &Self, choice: Choice<'_>) {
        let is_proxy =
            |it: &Blueprint| matches!(it, Blueprint::Created(id) if is_plain_proxy(choice.build, choice.programs, *id));
        let dependencies = &declared.blueprints[1..];
        if !dependencies.iter().any(is_proxy) {
            return;
        }
        for kind in dependencies.iter().filter_map(Blueprint::contract).map(Blueprint::Created) {
            if !self.blueprints.contains(&kind) {
                self.add(kind, choice);
            }
        }
    }

    fn has_factory(&self) -> bool {
        matches!(self.blueprints[0], Blueprint::Created(_))
    }

    /// Whether this is the index of the main instance or of its factory.
    fn is_subject(&self, at: usize) -> bool {
        at <= usize::from(self.has_factory())
    }

    /// Whether an instance is needed for more than parameters of these types.
    fn has_other_use(&self, id: InstanceId, types: &[String]) -> bool {
        let mut others = self.fitting.iter().filter(|(name, _)| *name != ANY_CONTRACT && !types.contains(name));
        others.any(|(_, fitting)| fitting.contains(&id))
            || self.is_subject(usize::from(id.0))
            || self.callers.contains(&id)
            || self.placed.contains_key(&id)
            || self.kept.iter().any(|(_, kept)| *kept == Some(id))
    }

    /// The functions whose contract parameters the world provides, each with the index of its instance.
    fn served(&self) -> impl Iterator<Item = (usize, &Function)> {
        let all = self.interfaces.iter().enumerate();
        let deployed = all.filter(|(at, _)| *at == 0 || !matches!(self.blueprints[*at], Blueprint::Created(_)));
        deployed.flat_map(move |(at, interface)| {
            let is_served = move |it: &&Function| self.is_subject(at) || is_called_initializer(&it.name);
            interface.functions.iter().filter(is_served).chain([&interface.constructor]).map(move |it| (at, it))
        })
    }

    /// Adds instances for parameters whose type is inferred, and for the initializers of dependencies.
    fn provide_inferred(&mut self, choice: Choice<'_>) {
        let Choice { build, programs, configured: (main, _), .. } = choice;
        let declared: Vec<_> = self.served().map(|(_, function)| counted(function)).collect();
        for at in 0..=usize::from(self.has_factory()) {
            let Some(contract) = self.blueprints[at].contract() else { continue };
            self.interfaces[at] = Arc::new(infer_types(build, programs, contract, &self.interfaces[at]));
        }
        let mut wanted = Vec::new();
        for ((at, function), declared) in self.served().zip(declared) {
            let is_new = |(name, count): &(String, usize)| {
                declared.get(name) != Some(count) || (!self.is_subject(at) && !self.fitting.contains_key(name))
            };
            wanted.extend(counted(function).into_iter().filter(is_new).map(|wants| (at, wants)));
        }
        if wanted.is_empty() {
            return;
        }
        let before = self.blueprints.len();
        for (at, (name, count)) in wanted {
            self.provide(&name, count, main, if self.is_subject(at) { 0 } else { at }, choice);
        }
        self.complete(before, None, choice);
        self.fit_all(choice);
    }

    /// Counts the instances needed: per standard for the whole world, and per other type for the main instance.
    fn demand(&self, choice: Choice<'_>) -> (Standards, BTreeMap<String, usize>) {
        let (mut standards, mut others) = (Standards::new(), BTreeMap::new());
        let mut mocks = BTreeMap::new();
        for (at, function) in self.served() {
            let mut taken: BTreeMap<Mock, usize> = BTreeMap::new();
            for (name, count) in counted(function) {
                if let Some(mock) = *mocks.entry(name.clone()).or_insert_with(|| mock_for(&name, choice)) {
                    let (taken, (types, most)) = (taken.entry(mock).or_default(), standards.entry(mock).or_default());
                    *taken += count;
                    *most = (*most).max(*taken);
                    types.insert(name);
                } else if at == 0 {
                    let most = others.entry(name).or_insert(count);
                    *most = count.max(*most);
                }
            }
        }
        (standards, others)
    }
}

/// Whether a type names a deployable project contract, which must then be used as declared.
fn is_concrete(name: &str, Choice { build, programs, .. }: Choice<'_>) -> bool {
    let mut named = programs.contract_types(build).named(name).iter().map(|id| build.contract(*id));
    named.any(|contract| contract.is_deployable() && !build.source(contract.source).foreign)
}

/// The mock that can be passed as a type.
fn mock_for(name: &str, choice: Choice<'_>) -> Option<Mock> {
    if name == TRANSFERRED_TOKEN {
        return Some(Mock::Erc20);
    }
    let named = choice.programs.contract_types(choice.build).named(name).iter();
    let mock = named.filter_map(|id| Mock::implementing(name, &choice.build.contract(*id).abi)).max();
    mock.filter(|_| !is_concrete(name, choice))
}

/// The next best contracts for a type that need no further dependency.
fn runners_up(name: &str, choice: Choice<'_>) -> impl Iterator<Item = ContractId> {
    let fitting = if is_concrete(name, choice) { Vec::new() } else { candidates(name, choice) };
    fitting
        .into_iter()
        .filter(move |id| *id != choice.configured.0)
        .skip(1)
        .filter(move |id| stands_alone(*id, choice))
        .take(MAX_RUNNERS_UP)
}

/// Whether a contract can be deployed without any other. Tests are left out, since not every build has them.
fn stands_alone(id: ContractId, choice: Choice<'_>) -> bool {
    let contract = choice.build.contract(id);
    !choice.build.source(contract.source).is_test
        && contract.creation.links.is_empty()
        && counted(&interface(id, choice).constructor).is_empty()
}
