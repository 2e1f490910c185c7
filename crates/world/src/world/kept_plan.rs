//! A [`KeptPlan`] is an inferred plan that moves from build to build while the ABIs of its instances stay the same.
//! [`Edits`] tell whether the planner might choose differently on the new build.

use super::{action::Action, blueprint::Blueprint, environment::World, foundry::is_suite, plan::Plan};
use alloy_primitives::Address;
use bellwether_evm::code::{Programs, Stage, named_layout};
use bellwether_source::{
    compile::{Build, Contract, ContractId, Source, SourceId},
    project::WorldConfig,
};
use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

#[derive(Debug, Clone)]
pub(super) struct KeptPlan {
    pub(super) plan: Plan,
    pub(super) config: WorldConfig,
    /// The contracts of all worlds that the planner tried.
    candidates: BTreeSet<ContractId>,
    /// Whether the planner might choose differently now.
    pub(super) is_doubtful: bool,
    /// Whether `plan` holds the code or the storage layouts of an earlier build.
    has_old_code: bool,
    /// Whether the planner found a setup that succeeds.
    worked: bool,
}

/// How a build differs from the one before.
pub(super) struct Edits<'a> {
    build: &'a Build,
    /// The new id of each old contract whose ABI is unchanged.
    ids: Vec<Option<ContractId>>,
    /// The sources whose text, imports or bytecode changed.
    affected: BTreeSet<SourceId>,
    /// The sources that those import: an edit may have given their contracts a factory or a caller.
    imported: BTreeSet<SourceId>,
    /// Whether a new contract or ABI may fit any parameter.
    has_new_types: bool,
}

impl KeptPlan {
    pub(super) fn new(
        plan: Plan,
        config: WorldConfig,
        candidates: impl Iterator<Item = ContractId>,
        worked: bool,
    ) -> Self {
        Self { plan, config, candidates: candidates.collect(), is_doubtful: false, has_old_code: false, worked }
    }

    /// The plan with the ids of the new build; `None` if an instance's contract is gone or has another ABI.
    pub(super) fn after(mut self, edits: &Edits<'_>) -> Option<Self> {
        let source = |id: ContractId| edits.build.contract(id).source;
        let is_affected = |id: ContractId| edits.affected.contains(&source(id));
        for id in self.plan.blueprints.iter_mut().flat_map(ids_mut).flatten() {
            *id = edits.ids[id.0 as usize]?;
            self.has_old_code |= is_affected(*id);
        }
        let count = self.candidates.len();
        self.candidates = self.candidates.iter().filter_map(|id| edits.ids[id.0 as usize]).collect();
        self.is_doubtful |= self.has_old_code
            || edits.has_new_types
            || self.candidates.len() < count
            || self.candidates.iter().copied().any(is_affected)
            || edits.imported.contains(&source(self.plan.blueprints[0].contract()?));
        Some(self)
    }

    /// The plan with the build's code; `None` if that breaks its setup.
    pub(super) fn with_code_of(mut self, build: &Build, programs: &Arc<Programs>) -> Option<Self> {
        if !std::mem::take(&mut self.has_old_code) {
            return Some(self);
        }
        let Plan { world, calls, blueprints, .. } = &mut self.plan;
        let old = std::mem::replace(world, World::new(build, programs, blueprints).ok()?);
        world.genesis = world.genesis.clone().with_chain_id(old.genesis.chain_id());
        (world.seeds, world.declared_setup) = (old.seeds, old.declared_setup);
        for (instance, blueprint) in calls.instances_mut().iter_mut().zip(&*blueprints) {
            if let Some(id) = blueprint.contract() {
                instance.layout = named_layout(build, id);
            }
        }
        let is_same = world.creations == old.creations && world.genesis == old.genesis;
        if is_same || !self.worked {
            return Some(self);
        }
        if let Some(address) = address_from_factory(&self.plan, programs) {
            move_main(&mut self.plan, address);
        }
        self.plan.sets_up(programs).then_some(self)
    }
}

impl<'a> Edits<'a> {
    /// Compares a build with the sources and contracts of the one before.
    pub(super) fn new(sources: &[Arc<Source>], contracts: &[Arc<Contract>], build: &'a Build) -> Self {
        let texts: HashMap<_, _> = sources.iter().map(|source| (&source.name, &source.text)).collect();
        let all = || (0..).map(SourceId).zip(&build.sources);
        let edited = all().filter(|(_, it)| texts.get(&it.name) != Some(&&it.text));
        let (mut edited, mut ids) = (Vec::from_iter(edited.map(|(id, _)| id)), Vec::new());
        for old in contracts {
            let id = build.find_contract(&sources[old.source.0 as usize].name, &old.name);
            let new = id.map(|id| build.contract(id)).filter(|new| !Arc::ptr_eq(old, new));
            let runs_differently =
                |it: &&Arc<Contract>| it.creation.code != old.creation.code || it.evm_version != old.evm_version;
            edited.extend(new.filter(runs_differently).map(|it| it.source));
            ids.push(id.filter(|_| new.is_none_or(|new| new.abi == old.abi)));
        }
        let mut importers = vec![Vec::new(); build.sources.len()];
        all().for_each(|(id, source)| source.imports.iter().for_each(|import| importers[import.0 as usize].push(id)));
        let affected = reachable(edited, |id| &importers[id.0 as usize]);
        let production = affected.iter().copied().filter(|id| !build.source(*id).is_test);
        let imported = reachable(production.collect(), |id| &build.source(id).imports);
        let known = BTreeSet::from_iter(ids.iter().flatten());
        let has_new_types = build.contract_ids().any(|id| !known.contains(&id) && !is_suite(build, id));
        Self { build, ids, affected, imported, has_new_types }
    }
}

/// The new address of a main instance that a factory creates, if it has moved. With CREATE2, the address depends on the code.
fn address_from_factory(plan: &Plan, programs: &Arc<Programs>) -> Option<Address> {
    let Blueprint::Created(main) = plan.blueprints[0] else { return None };
    let runtime = programs.id(main, Stage::Runtime);
    let mut executor = plan.world.executor(programs);
    let mut state = plan.world.genesis.clone();
    for step in plan.setup.steps() {
        let (_, after) = plan.world.act(&mut executor, &plan.calls, Action::of(step), &state);
        if after.has_code(plan.calls.main().address) {
            return None;
        }
        state = after;
    }
    let unknown = state.created().filter(|address| plan.calls.at(*address).is_none());
    let mut instances =
        unknown.filter(|address| programs.recognise(&state.code(*address), Stage::Runtime).contains(&runtime));
    let address = instances.next()?;
    instances.next().is_none().then_some(address)
}

fn move_main(plan: &mut Plan, address: Address) {
    let old = plan.calls.main().address;
    let mut steps = plan.setup.as_calls();
    let mut seeds = plan.world.seeds.to_vec();
    for call in steps.iter_mut().chain(seeds.iter_mut().flatten()) {
        call.put_in_place(old, address, &plan.calls);
    }
    plan.setup = plan.setup.with_words_of(&steps);
    plan.world.seeds = seeds.into();
    plan.calls.move_main_to(address);
}

fn reachable<'a>(mut open: Vec<SourceId>, next: impl Fn(SourceId) -> &'a [SourceId]) -> BTreeSet<SourceId> {
    let mut found = BTreeSet::new();
    while let Some(id) = open.pop() {
        if found.insert(id) {
            open.extend(next(id));
        }
    }
    found
}

fn ids_mut(blueprint: &mut Blueprint) -> [Option<&mut ContractId>; 2] {
    match blueprint {
        Blueprint::Contract(contract)
        | Blueprint::Delegator { contract, .. }
        | Blueprint::Created(contract)
        | Blueprint::SetUp(contract) => [Some(contract), None],
        Blueprint::Proxy { contract, by, .. } => [Some(contract), by.as_mut()],
        Blueprint::StandIn(_) => [None, None],
    }
}
