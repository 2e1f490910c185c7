//! The [`Dependencies`] of a contract: the other instances that its world needs, inferred from parameter types. A
//! parameter of type `IERC20`, or an `address` that the source casts to one, gets a contract of the build that has
//! those functions, or else a stub. Nothing is deployed here.

mod added;
pub(super) mod alternatives;
mod matching;
mod naming;
mod stated;

pub(super) use matching::{Choice, interface};
pub(super) use naming::name;

use super::{
    blueprint::Blueprint,
    clones::may_clone,
    environment::World,
    mocks::Mock,
    registration::registers,
    wanted_type::{ANY_CONTRACT, IMPLEMENTATION, declared, exactly},
};
use crate::input::{BlockReads, CallTable, Fitting, Function, FunctionKind, Instance, InstanceId, Interface, Type};
use alloy_primitives::{Address, address};
use bellwether_evm::code::{Kept, Stage};
use bellwether_source::compile::{Build, ContractId, TRANSFERRED_TOKEN};
use matching::{blueprint_of, can_be_given, candidates, counted, fits, interface_of, parameter_of_implementation};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The maximum number of instances in a world. Heuristic, sized for Synthetix, which resolves its contracts through a
/// registry.
const MAX_INSTANCES: usize = 48;
/// The most contracts that the instances of a world are expected to create. Heuristic.
const MAX_CREATED_KINDS: usize = 6;

/// The most project contracts that are tried for an untyped address. Heuristic.
const MAX_UNTYPED_CANDIDATES: usize = 2;

/// The instances of a world, the main one first.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Dependencies {
    pub(super) blueprints: Vec<Blueprint>,
    /// The interface of each instance.
    interfaces: Vec<Arc<Interface>>,
    /// The matching instances for each parameter type.
    fitting: BTreeMap<String, Vec<InstanceId>>,
    /// The instances that are looked up in a registry, by name; `None` if one could not be added.
    pub(super) kept: Vec<(String, Option<InstanceId>)>,
    /// The instances that call the main one and are called back.
    pub(super) callers: Vec<InstanceId>,
    /// The instances with fixed addresses.
    placed: BTreeMap<InstanceId, Address>,
    /// The address of the main instance, where another instance creates it.
    pub(super) created_at: Option<Address>,
    /// The instances that only other candidate worlds deploy.
    unused: BTreeSet<InstanceId>,
    /// The instances that the configuration adds.
    pub(super) added: added::Added,
    /// The factory of a main instance that other candidate worlds, and so stored sequences, deploy directly.
    pub(super) creator: Option<InstanceId>,
    /// The first instance that a candidate world adds to the declared ones.
    first_appended: Option<InstanceId>,
}

impl Dependencies {
    /// The instances of the world of `main`, which a `factory` creates if there is one.
    pub(super) fn of(main: ContractId, factory: Option<ContractId>, choice: Choice<'_>) -> Self {
        let mut dependencies = Self {
            blueprints: Vec::new(),
            interfaces: Vec::new(),
            fitting: BTreeMap::new(),
            kept: Vec::new(),
            callers: Vec::new(),
            placed: BTreeMap::new(),
            created_at: None,
            unused: BTreeSet::new(),
            added: added::Added::default(),
            creator: None,
            first_appended: None,
        };
        match factory {
            None => drop(dependencies.add(Blueprint::Contract(main), choice)),
            Some(factory) => {
                dependencies.add(Blueprint::Created(main), choice);
                dependencies.add(Blueprint::Contract(factory), choice);
            }
        }
        dependencies.add_configured(choice);
        if choice.asked.is_some() {
            dependencies.provide_untyped(main, choice);
        }
        dependencies.complete(0, factory, choice);
        dependencies.provide_callers(main, factory, choice);
        if dependencies.interfaces.iter().any(|interface| interface.functions.iter().any(registers)) {
            dependencies.provide_registered(factory, choice);
        }
        dependencies.provide_literals(factory, choice);
        dependencies.expect_created(main, choice);
        dependencies.fit_all(choice);
        dependencies
    }

    /// Adds the contracts that the instances expect at hard-coded addresses.
    fn provide_literals(&mut self, factory: Option<ContractId>, choice: Choice<'_>) {
        let Choice { build, programs, .. } = choice;
        let mut at = 0;
        while let Some(blueprint) = self.blueprints.get(at) {
            at += 1;
            let Some(contract) = blueprint.contract() else { continue };
            let pushes = |address: &Address| {
                let word = address.into_word().into();
                let holds = |stage| programs.get(programs.id(contract, stage)).constants().contains(&word);
                holds(Stage::Creation) || holds(Stage::Runtime)
            };
            for (address, used_as) in programs.contract_types(build).literals(build, contract).iter() {
                let is_there = self.placed.values().any(|placed| placed == address);
                if is_there || is_special(*address) || !pushes(address) || self.blueprints.len() >= MAX_INSTANCES {
                    continue;
                }
                let before = self.blueprints.len();
                let id = self.add(blueprint_of(used_as, &candidates(used_as, choice)), choice);
                self.placed.insert(id, *address);
                self.complete(before, factory, choice);
            }
        }
    }

    /// Adds the transitive dependencies of the instances from index `from` on.
    fn complete(&mut self, from: usize, factory: Option<ContractId>, choice: Choice<'_>) {
        let (main, _) = choice.configured;
        let mut at = from;
        while let Some(interface) = self.interfaces.get(at).cloned() {
            // A factory supplies the constructor arguments of the main instance.
            let is_created = self.blueprints[at] == Blueprint::Created(main);
            let mut wanted = if is_created { BTreeMap::new() } else { counted(&interface.constructor) };
            if at == 0 || (at == 1 && factory.is_some()) {
                for function in &interface.functions {
                    for (name, count) in counted(function) {
                        let most = wanted.entry(name).or_default();
                        *most = count.max(*most);
                    }
                }
            }
            for (name, count) in wanted {
                self.provide(&name, count, main, at, choice);
            }
            at += 1;
        }
    }

    /// Adds the contracts that the main one calls back as `msg.sender`. A stub cannot serve, since it makes no calls.
    fn provide_callers(&mut self, main: ContractId, factory: Option<ContractId>, choice: Choice<'_>) {
        let Choice { build, programs, .. } = choice;
        for name in programs.contract_types(build).of_callers(build, main) {
            if candidates(&name, choice).iter().all(|contract| *contract == main) {
                continue;
            }
            let before = self.blueprints.len();
            self.provide(&name, 1, main, 0, choice);
            self.complete(before, factory, choice);
            let others = (0..).map(InstanceId).zip(&self.blueprints).skip(1);
            let caller = others.into_iter().find(|(_, blueprint)| can_be_given(blueprint, &name, choice));
            let caller = caller.map(|(id, _)| id).filter(|id| !self.callers.contains(id));
            self.callers.extend(caller);
        }
    }

    /// Adds the contracts that the instances look up by name.
    fn provide_registered(&mut self, factory: Option<ContractId>, choice: Choice<'_>) {
        let Choice { build, programs, configured: (main, _), .. } = choice;
        let mut at = 0;
        while let Some(blueprint) = self.blueprints.get(at) {
            let contract = blueprint.contract().unwrap_or(main);
            for kept in &programs.contract_types(build).kept(build, [main, contract]) {
                if !self.kept.iter().any(|(name, _)| *name == kept.name) {
                    let instance = self.provide_named(kept, factory, choice);
                    self.kept.push((kept.name.clone(), instance));
                }
            }
            at += 1;
        }
    }

    /// The instance for a registry name, added if missing. `None` if its type is unknown or the world is full.
    fn provide_named(&mut self, kept: &Kept, factory: Option<ContractId>, choice: Choice<'_>) -> Option<InstanceId> {
        let named = exactly(&kept.name);
        let wanted = if candidates(&named, choice).is_empty() { kept.used_as.as_ref()? } else { &named };
        let before = self.blueprints.len();
        let (main, _) = choice.configured;
        self.provide(wanted, 1, main, before, choice);
        self.complete(before, factory, choice);
        let found = self.blueprints.iter().position(|blueprint| can_be_given(blueprint, wanted, choice));
        found.map(|at| InstanceId(at as u16))
    }

    /// Adds the contracts that the instances may create: those whose code they embed, and clones of instances.
    fn expect_created(&mut self, main: ContractId, choice: Choice<'_>) {
        let Choice { build, programs, .. } = choice;
        let deployed: Vec<ContractId> = self.blueprints.iter().filter_map(Blueprint::contract).collect();
        let mut kinds: Vec<ContractId> = Vec::new();
        for contract in &deployed {
            // Constructors create contracts too. Skip embedded runtime code there, since all creation code embeds its
            // own.
            for stage in [Stage::Runtime, Stage::Creation] {
                let held = programs.embedded(programs.id(*contract, stage)).iter().map(|id| programs.get(*id));
                let held = held.filter(|held| stage == Stage::Runtime || held.stage == Stage::Creation);
                kinds.extend(held.map(|held| held.contract).filter(|held| build.contract(*held).is_deployable()));
            }
            if may_clone(build, programs, *contract) {
                kinds.extend(&deployed);
            }
        }
        let mut seen = BTreeSet::from([main]);
        kinds.retain(|kind| seen.insert(*kind));
        for kind in kinds.into_iter().take(MAX_CREATED_KINDS) {
            self.add(Blueprint::Created(kind), choice);
        }
    }

    /// Adds candidates for untyped addresses: a catch-all stub, and some contracts without constructor parameters.
    fn provide_untyped(&mut self, main: ContractId, choice: Choice<'_>) {
        let Choice { build, refused, .. } = choice;
        let main_interface = self.interfaces[0].as_ref().clone();
        self.interfaces[0] = Arc::new(main_interface.with_contract_types(
            &|function, _| (function.kind == FunctionKind::Constructor).then(|| ANY_CONTRACT.to_owned()),
            &|_| None,
        ));
        self.add(Blueprint::StandIn(ANY_CONTRACT.to_owned()), choice);
        let takes_nothing = |id: &ContractId| {
            let contract = build.contract(*id);
            *id != main
                && contract.is_deployable()
                && !refused.contains(id)
                && !build.source(contract.source).foreign
                && contract.abi.constructor.as_ref().is_none_or(|constructor| constructor.inputs.is_empty())
        };
        for contract in build.contract_ids().filter(takes_nothing).take(MAX_UNTYPED_CANDIDATES) {
            self.add(Blueprint::Contract(contract), choice);
        }
    }

    /// The instance that creates the main one, if any does.
    pub(super) fn factory(&self) -> InstanceId {
        self.creator.unwrap_or(InstanceId(1))
    }

    /// Whether a candidate world adds this instance to the declared ones.
    pub(super) fn is_appended(&self, id: InstanceId) -> bool {
        self.first_appended.is_some_and(|first| id >= first)
    }

    /// The catch-all stub.
    pub(super) fn catch_all_stub(&self) -> Option<InstanceId> {
        let is_it = |blueprint: &Blueprint| *blueprint == Blueprint::StandIn(ANY_CONTRACT.to_owned());
        self.blueprints.iter().position(is_it).map(|at| InstanceId(at as u16))
    }

    fn add(&mut self, blueprint: Blueprint, choice: Choice<'_>) -> InstanceId {
        self.interfaces.push(Arc::new(interface_of(&blueprint, choice)));
        self.blueprints.push(blueprint);
        InstanceId((self.blueprints.len() - 1) as u16)
    }

    /// Makes a proxy the main instance, with `main` as its implementation. The proxy is the contract `by`, or else the
    /// built-in one.
    pub(super) fn put_behind_proxy(&mut self, main: ContractId, by: Option<ContractId>, choice: Choice<'_>) {
        let implementation = self.add(Blueprint::Contract(main), choice);
        let proxy = Blueprint::Proxy { implementation, contract: main, by };
        self.interfaces[0] = Arc::new(interface_of(&proxy, choice));
        self.blueprints[0] = proxy;
        self.fit_all(choice);
    }

    /// Adds the dependencies of the factory's functions, without counting the main instance: a vault is a token, but
    /// not its own asset.
    pub(super) fn supply_factory(&mut self, main: ContractId, choice: Choice<'_>) {
        let before = self.blueprints.len();
        for (name, count) in self.interfaces[1].clone().functions.iter().flat_map(counted) {
            self.provide(&name, count, main, 0, choice);
        }
        self.complete(before, None, choice);
        self.fit_all(choice);
    }

    /// Deploys the implementation that the factory clones, if the factory's constructor takes it.
    pub(super) fn provide_cloned(&mut self, main: ContractId, choice: Choice<'_>) {
        let factory = self.interfaces[1].as_ref().clone();
        let named = parameter_of_implementation(&factory.constructor);
        let takes_it = |name: &str, ty: &Type| match ty {
            Type::Contract { name, .. } => fits(&self.blueprints[0], name, choice),
            _ => Some(name) == named.as_deref(),
        };
        if !factory.constructor.inputs.iter().any(|input| takes_it(&input.name, &input.ty)) {
            return;
        }
        let wanted = exactly(&choice.build.contract(main).name);
        let typed = factory.clone().with_types_of_parameters(&|name, ty| takes_it(name, ty).then(|| wanted.clone()));
        self.interfaces[1] = Arc::new(factory.with_constructor_of(Some(typed)));
        let (before, implementation) = (self.blueprints.len(), self.add(Blueprint::Contract(main), choice));
        self.complete(before, None, choice);
        self.fit_all(choice);
        self.fitting.insert(wanted, vec![implementation]);
    }

    /// Adds an instance of the contract that the main one delegatecalls.
    pub(super) fn delegate_to(&mut self, main: ContractId, code: ContractId, choice: Choice<'_>) {
        let implementation = self.add(Blueprint::Contract(code), choice);
        self.blueprints[0] = Blueprint::Delegator { contract: main, implementation };
        let own = self.interfaces[0].as_ref().clone();
        let named = parameter_of_implementation(&own.constructor);
        let contract_of = |name: &str, _: &Type| (Some(name) == named.as_deref()).then(|| IMPLEMENTATION.to_owned());
        let own = own.with_types_of_parameters(&contract_of);
        self.interfaces[0] = Arc::new(match choice.build.contract(main).abi.fallback {
            Some(_) => own.with_functions_of(&self.interfaces[usize::from(implementation.0)]),
            None => own,
        });
        self.fit_all(choice);
    }

    /// Adds instances until `count` of them match a type that the instance `at` needs.
    fn provide(&mut self, name: &str, count: usize, main: ContractId, at: usize, choice: Choice<'_>) {
        let count = self.beyond_added(name, count, choice);
        // The main instance serves any dependency that needs its type.
        if at > 0 && fits(&self.blueprints[0], name, choice) {
            return;
        }
        let have = self.blueprints[1..].iter().filter(|blueprint| can_be_given(blueprint, name, choice)).count();
        if have >= count {
            return;
        }
        let mut candidates = candidates(name, choice);
        // Another instance of the contract itself comes last.
        candidates.sort_by_key(|contract| *contract == main);
        for _ in have..count {
            if self.blueprints.len() >= MAX_INSTANCES {
                return;
            }
            self.add(blueprint_of(name, &candidates), choice);
        }
    }

    /// Finds the instances that fit each type of any parameter.
    fn fit_all(&mut self, choice: Choice<'_>) {
        let functions =
            self.interfaces.iter().flat_map(|interface| interface.functions.iter().chain([&interface.constructor]));
        let names: BTreeSet<String> = functions.flat_map(|function| counted(function).into_keys()).collect();
        let fitting = |name: &String| {
            let instances = (0..).map(InstanceId).zip(&self.blueprints);
            let mut found: Vec<InstanceId> =
                instances.filter(|(_, blueprint)| fits(blueprint, name, choice)).map(|(id, _)| id).collect();
            found.splice(0..0, self.added_for(name, choice));
            // The main instance is passed to itself only if nothing else matches, or if the type is its own contract.
            if found.len() > 1 {
                found.retain(|id| {
                    *id != InstanceId::MAIN
                        || self.blueprints[0]
                            .contract()
                            .is_some_and(|contract| choice.build.contract(contract).name == *name)
                });
            }
            if name == ANY_CONTRACT {
                found.retain(|id| *id != InstanceId::MAIN);
            }
            // An implementation is passed only to its proxy.
            let behind = self.blueprints.iter().filter_map(Blueprint::implementation);
            let behind: Vec<InstanceId> = behind.collect();
            if name == IMPLEMENTATION {
                return behind;
            }
            found.retain(|id| !behind.contains(id));
            found
        };
        self.fitting =
            names.iter().map(|name| (name.clone(), fitting(name))).filter(|(_, found)| !found.is_empty()).collect();
    }

    /// The deployment order. A constructor's dependencies come before it, except in cycles. The main instance comes
    /// after all that do not depend on it.
    pub(super) fn deployment_order(&self) -> Vec<InstanceId> {
        let (mut seen, mut order) = (self.unused.clone(), Vec::new());
        self.visit(InstanceId::MAIN, &mut seen, &mut order);
        let (mut before, mut after) = (Vec::new(), Vec::new());
        for id in (1..self.blueprints.len() as u16).map(InstanceId) {
            let mut found = Vec::new();
            self.visit(id, &mut seen, &mut found);
            for id in found {
                let wants = counted(&self.interfaces[usize::from(id.0)].constructor).into_keys();
                let wanted = wants.flat_map(|name| self.fitting.get(&name).cloned().unwrap_or_default());
                let needs_main = wanted.into_iter().any(|id| id == InstanceId::MAIN || after.contains(&id));
                if needs_main { after.push(id) } else { before.push(id) }
            }
        }
        let main = order.iter().position(|id| *id == InstanceId::MAIN).unwrap_or(order.len());
        order.splice(main..main, before);
        order.extend(after);
        self.added.sorted(order)
    }

    fn visit(&self, id: InstanceId, seen: &mut BTreeSet<InstanceId>, order: &mut Vec<InstanceId>) {
        if !seen.insert(id) {
            return;
        }
        let at = usize::from(id.0);
        if let Some(implementation) = self.blueprints[at].implementation() {
            self.visit(implementation, seen, order);
        }
        for name in counted(&self.interfaces[at].constructor).into_keys() {
            for wanted in self.fitting.get(&name).into_iter().flatten() {
                self.visit(*wanted, seen, order);
            }
        }
        if !matches!(self.blueprints[at], Blueprint::Created(_)) {
            order.push(id);
        }
    }

    /// The calls of the world.
    pub(super) fn calls(&self, build: &Build) -> CallTable {
        let is_fuzzed = |id: InstanceId, function: &Function| {
            self.blueprints[usize::from(id.0)].mock().is_none_or(|mock| mock.is_fuzzed(&function.name))
        };
        let mut calls = CallTable::new(self.instances(build), self.fitting(), BlockReads::default());
        calls.former_main = self.creator.map(|_| World::address(InstanceId::MAIN));
        calls = calls.restricted(self.unused.clone(), is_fuzzed);
        calls.added = self.added.values(&calls);
        calls
    }

    fn address(&self, id: InstanceId) -> Address {
        let created = self.created_at.filter(|_| id == InstanceId::MAIN);
        created.or_else(|| self.placed.get(&id).copied()).unwrap_or_else(|| World::address(id))
    }

    /// The instances, named, each at its address.
    pub(super) fn instances(&self, build: &Build) -> Vec<Instance> {
        let mut instances: Vec<Instance> = Vec::new();
        for ((blueprint, interface), at) in self.blueprints.iter().zip(&self.interfaces).zip(0..) {
            let contract = blueprint.contract().map(|contract| build.contract(contract));
            let of = match blueprint {
                Blueprint::StandIn(name) if name.is_empty() || name == TRANSFERRED_TOKEN => "StandIn",
                Blueprint::StandIn(name) => declared(name),
                _ => contract.map_or("", |contract| &contract.name),
            };
            let (of, called) = blueprint.mock().map_or((of, of), |mock| mock.names());
            // Its creator supplies the constructor arguments.
            let interface = match blueprint {
                Blueprint::Created(_) if at > 0 || self.creator.is_none() => {
                    Arc::new(interface.as_ref().clone().with_constructor_of(None))
                }
                _ => interface.clone(),
            };
            let instance = Instance {
                name: self.added.name(InstanceId(at)).cloned().unwrap_or_else(|| name(called, &instances)),
                contract: of.to_owned(),
                address: self.address(InstanceId(at)),
                interface,
                layout: blueprint
                    .contract()
                    .and_then(|contract| bellwether_evm::code::named_layout(build, contract))
                    .or_else(|| blueprint.mock().map(Mock::layout)),
                origin: blueprint.origin(),
            };
            instances.push(instance);
        }
        instances
    }

    /// The addresses of the instances that fit each type.
    pub(super) fn fitting(&self) -> Fitting {
        let addresses = |ids: &Vec<InstanceId>| ids.iter().map(|id| self.address(*id)).collect();
        self.fitting.iter().map(|(name, ids)| (name.clone(), addresses(ids))).collect()
    }
}

/// Whether an address cannot hold a project's contract: a precompile, a burn address, the cheatcode address, or a
/// sentinel such as `0xEeee…` for ether.
fn is_special(address: Address) -> bool {
    const CHEATCODES: Address = address!("0x7109709ECfa91a80626fF3989D68f67F5b1DD12D");
    let is_small = address[..12].iter().all(|byte| *byte == 0);
    is_small || address == CHEATCODES || address.iter().all(|byte| *byte == address[0])
}
