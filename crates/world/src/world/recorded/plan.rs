//! Plans a contract's world from a recording. The fixture of the best scenario is the planned setup. Each scenario that
//! takes a new path through the contract is a seed, with its own fixture.

use super::{
    choice::scenarios,
    history::{History, StepKind},
    scenario::Scenario,
    table::{Cast, Table},
    translate::{RecordedSeed, Target, Translation},
};
use crate::{
    input::{BlockReads, CallRules, CallTable, Fitting, InstanceId, SetupStep},
    world::{
        blueprint::Blueprint,
        environment::World,
        foundry::{SetUpWorld, cheatcode_instance, fitting},
        plan::Plan,
    },
};
use alloy_primitives::{Address, Bytes};
use bellwether_evm::evm::{Executor, Instruments};
use bellwether_source::compile::ContractId;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
};

/// The most recorded accounts that send the fuzzer's calls from the start. Heuristic.
const MAX_SENDERS: usize = 8;
/// The most instances for contracts that the fixture's factories create. Heuristic.
const MAX_CREATED: usize = 64;

/// The tests of one contract in a recording.
#[derive(Debug, Clone)]
pub struct RecordedWorld {
    /// The replayed recording.
    pub history: Arc<History>,
    /// The number of tests that exceed a limit, or deploy the contract in another way than the planned setup.
    pub left_out: usize,
    /// Whether every fixture ends early, at a call that panics.
    pub is_broken: bool,
    seeds: Vec<(Scenario, Cast)>,
    translated: OnceLock<Vec<RecordedSeed>>,
    untyped: InstanceId,
    /// The planned step in which a factory creates the main instance.
    creation: Option<SetupStep>,
}

impl RecordedWorld {
    /// `None` if no recorded fixture deploys the contract on this build.
    pub(crate) fn plan(history: &Arc<History>, contract: ContractId) -> Option<(Plan, Self)> {
        let (scenarios, mut left_out) = scenarios(history, contract);
        let fixture = scenarios
            .first()
            .map(|scenario| Scenario { steps: scenario.steps[..scenario.fixture].to_vec(), ..scenario.clone() })?;
        let mut table = Table::new(history, contract, fixture.subject);
        let cast = table.cast(&fixture)?;
        let members = add_created(history, &mut table, &fixture, cast.clone());
        add_kinds(history, &mut table, &scenarios);
        let (planned, mut paths, mut seeds) = (table.instances.len(), BTreeSet::new(), Vec::new());
        for scenario in scenarios {
            let runs =
                scenario.steps(history).enumerate().flat_map(|(at, it)| it.runs.iter().map(move |run| (at, run)));
            let own = runs.filter(|(_, it)| (it.contract, it.account) == (contract, scenario.subject));
            let own = BTreeSet::from_iter(own.map(|(at, it)| (at < scenario.fixture, it.path)));
            // Every scenario gets its instances, so that the table does not change with the paths.
            let cast = table.cast(&scenario);
            left_out += usize::from(scenario.is_cut || cast.is_none() && !own.is_subset(&paths));
            if let Some(cast) = cast.filter(|_| !own.is_subset(&paths)) {
                paths.extend(own);
                seeds.push((scenario, cast));
            }
        }
        table.link_proxies();
        let untyped = table.add_untyped(World::address(InstanceId(table.instances.len() as u16)));
        table.push(cheatcode_instance(&table.instances), Blueprint::StandIn("Vm".to_owned()), Bytes::new());
        let Table { mut instances, blueprints, creations, .. } = table;
        let mut world = history.chain.world.clone();
        (world.creations, world.people) = (creations, senders(history, &seeds));
        // These tests show the effect of an edit at once.
        seeds.sort_by_cached_key(|(it, _)| !it.steps(history).any(|step| step.panics));

        // A factory's addresses may depend on steps of other tests, so they are known only after a run.
        let mut executor = world.executor(&history.programs);
        executor.set_instruments(&Instruments { calls: true, ..Instruments::default() });
        let calls = CallTable::new(instances.clone(), Fitting::new(), BlockReads::default());
        let target = Target { history, world: &world, calls: &calls, blueprints: &blueprints, untyped };
        let mut trial = Translation::new(target, &cast);
        trial.seed(&fixture, None, &mut executor)?;
        for (account, id) in &members {
            instances[usize::from(id.0)].address = *trial.moved.get(&history.accounts[*account].address)?;
        }
        let fitting = fitting(&instances[..planned], &blueprints, &history.build, &history.programs);
        let unused = (planned as u16..instances.len() as u16).map(InstanceId).collect();
        let calls = CallTable::new(instances, fitting, BlockReads::default()).restricted(unused, |_, _| true);
        let (seed, creation) =
            Translation::new(Target { calls: &calls, ..target }, &cast).seed(&fixture, None, &mut executor)?;

        world.implementations = implementations(history, &members, &calls);
        let rules = rules(history, &members, &calls, &blueprints, &world);
        let plan = Plan { world, calls: calls.with_rules(rules), setup: seed.setup, configured_calls: 1, blueprints };
        let (is_broken, translated) = (fixture.is_broken, OnceLock::new());
        Some((plan, Self { history: history.clone(), left_out, is_broken, seeds, translated, untyped, creation }))
    }

    /// The seeds as calls of the planned world, except those that do not create the main instance there. The executor
    /// must keep call trees.
    pub(crate) fn seeds(&self, planned: SetUpWorld<'_>, executor: impl FnOnce() -> Executor) -> &[RecordedSeed] {
        if let Some(seeds) = self.translated.get() {
            return seeds;
        }
        // Outside of `get_or_init`: a long step yields to other fuzzers on this thread, which may want the seeds too.
        let (SetUpWorld { world, calls, blueprints, .. }, mut executor) = (planned, executor());
        let target = Target { history: &self.history, world, calls, blueprints, untyped: self.untyped };
        let mut seeds = Vec::<RecordedSeed>::new();
        for (scenario, cast) in &self.seeds {
            if let Some((seed, _)) =
                Translation::new(target, cast).seed(scenario, self.creation.as_ref(), &mut executor)
            {
                // Equal fixtures share their memory.
                let shared = seeds.last().map(|last| last.setup.clone()).filter(|it| *it == seed.setup);
                seeds.push(RecordedSeed { setup: shared.unwrap_or(seed.setup), ..seed });
            }
        }
        self.translated.get_or_init(|| seeds)
    }

    /// Whether both have the same recording and use the same tests of it.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        let (own, others) = (&self.history.recording, &other.history.recording);
        self.seeds == other.seeds && (Arc::ptr_eq(own, others) || own == others)
    }
}

/// Adds the contracts that the fixture's code creates to those that it deploys.
fn add_created(history: &History, table: &mut Table<'_>, fixture: &Scenario, mut members: Cast) -> Cast {
    members.insert(fixture.subject, InstanceId::MAIN);
    let created = fixture.steps(history).flat_map(|step| step.created.iter().copied());
    for account in created.filter(|it| *it != fixture.subject && history.role(*it).is_some()).take(MAX_CREATED) {
        members.insert(account, table.add(account, history.accounts[account].address, false));
    }
    members
}

/// Adds an instance for each contract that the calls of a test create.
fn add_kinds(history: &History, table: &mut Table<'_>, scenarios: &[Scenario]) {
    let created = scenarios
        .iter()
        .flat_map(|scenario| scenario.steps(history).skip(scenario.fixture))
        .flat_map(|step| &step.created);
    let named = created.filter_map(|it| Some((history.build.qualified_name(history.role(*it)?), *it)));
    for account in BTreeMap::from_iter(named).into_values() {
        table.add(account, World::address(InstanceId(table.instances.len() as u16)), true);
    }
}

/// The accounts that send the seeds' transactions, in the order of their first one.
fn senders(history: &History, seeds: &[(Scenario, Cast)]) -> Vec<Address> {
    let (genesis, mut seen) = (&history.chain.world.genesis, BTreeSet::from_iter(World::senders()));
    let steps = seeds.iter().flat_map(|(it, _)| it.steps(history)).filter(|step| step.kind != StepKind::Cheat);
    // Contracts are not funded.
    steps
        .map(|step| step.sender)
        .filter(|it| seen.insert(*it) && !genesis.balance(*it).is_zero())
        .take(MAX_SENDERS)
        .collect()
}

/// The address of the latest implementation behind each proxy of the fixture.
fn implementations(history: &History, members: &Cast, calls: &CallTable) -> BTreeMap<Address, Address> {
    let behind = |(account, id): (&usize, &InstanceId)| {
        let implementation = history.accounts[*account]
            .implementations
            .iter()
            .rev()
            .find_map(|implementation| members.get(implementation))?;
        Some((calls.instance(*id).address, calls.instance(*implementation).address))
    };
    members.iter().filter_map(behind).collect()
}

/// Allows the calls of every instance that has a source and is not behind a proxy.
fn rules(history: &History, members: &Cast, calls: &CallTable, blueprints: &[Blueprint], world: &World) -> CallRules {
    let behind = history.accounts.iter().flat_map(|account| &account.implementations).filter_map(|it| members.get(it));
    let behind = BTreeSet::from_iter(behind.copied().filter(|id| *id != InstanceId::MAIN));
    let is_called = |id: InstanceId| !behind.contains(&id) && blueprints[usize::from(id.0)].contract().is_some();
    let allowed = calls.calls().iter().copied().filter(|call| is_called(call.target)).collect();
    CallRules {
        allowed: Some(allowed),
        senders: [World::senders(), world.people.clone()].concat(),
        ..CallRules::default()
    }
}
