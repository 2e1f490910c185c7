//! Caches the results of a contract's candidate worlds: the same inputs give the same result. If only the code of
//! dependencies changed in a large world, the longest cached setup that still succeeds is reused, although a search
//! might find a better one.

use super::{
    action::Action,
    blueprint::Blueprint,
    dependencies::Dependencies,
    draft::Draft,
    environment::World,
    plan::{Plan, Settled},
    plan_store::{Searches, digest, read_setup, write_setup},
};
use crate::input::{Setup, SetupStep};
use alloy_json_abi::Function as AbiFunction;
use alloy_primitives::{Address, Bytes};
use bellwether_evm::{
    code::Programs,
    evm::{Executor, Snapshot, Status},
};
use bellwether_source::{
    compile::{Build, ContractId},
    project::WorldConfig,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// A setup of at least this many steps is reused while it succeeds. Heuristic: finding a shorter one again takes
/// milliseconds.
const LARGE: usize = 32;

/// The most setups kept for other versions of the code, so that undoing an edit restores one. Heuristic.
const MAX_SIMILAR: usize = 4;

/// The cached candidates of one contract, for the last build and for this one.
#[derive(Debug, Default)]
pub(super) struct CandidateCache {
    before: Vec<Arc<CachedCandidate>>,
    now: Vec<Arc<CachedCandidate>>,
    /// The searches of an earlier process.
    pub(super) stored: Searches,
    /// Whether anything was found that is not stored.
    pub(super) has_news: bool,
}

/// A candidate world and its result.
#[derive(Debug)]
pub(super) struct CachedCandidate {
    inputs: Inputs,
    result: Result<CachedResult, ContractId>,
}

/// The inputs that determine a candidate's result.
#[derive(Debug, Clone, PartialEq)]
struct Inputs {
    dependencies: Dependencies,
    creations: Vec<Bytes>,
    genesis: Snapshot,
    config: WorldConfig,
}

/// The cached result of a candidate.
#[derive(Debug, Clone)]
struct CachedResult {
    setup: Setup,
    facts: Facts,
}

/// The rest of a [`Settled`].
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Facts {
    configured_calls: usize,
    created_at: Option<Address>,
    is_deployed: bool,
    is_locked: bool,
    refused: BTreeSet<[u8; 4]>,
    asked: Vec<AbiFunction>,
}

impl CandidateCache {
    /// Starts from the entries of the last build.
    pub(super) fn after(before: Vec<Arc<CachedCandidate>>, stored: Searches) -> Self {
        Self { before, stored, ..Self::default() }
    }

    /// The contracts of all candidates on this build.
    pub(super) fn contracts(&self) -> impl Iterator<Item = ContractId> {
        self.now.iter().flat_map(|it| &it.inputs.dependencies.blueprints).flat_map(Blueprint::code)
    }

    /// The entries to keep for the next process.
    pub(super) fn to_store(&self, build: &Build) -> BTreeMap<u64, Json> {
        self.now.iter().filter_map(|it| Some((it.inputs.digest(), it.to_json(build)?))).collect()
    }

    /// The entries to keep for the next build.
    pub(super) fn into_entries(self) -> Vec<Arc<CachedCandidate>> {
        self.now
    }

    /// Runs a candidate unless its result is cached. The error is a dependency that cannot be deployed.
    pub(super) fn settle(
        &mut self,
        dependencies: Dependencies,
        mut world: World,
        build: &Build,
        programs: &Arc<Programs>,
        config: &WorldConfig,
    ) -> Result<Settled, ContractId> {
        if let Some(id) = config.chain_id() {
            world.genesis = world.genesis.with_chain_id(id);
        }
        let inputs = Inputs {
            dependencies: dependencies.clone(),
            creations: world.creations.clone(),
            genesis: world.genesis.clone(),
            config: config.clone(),
        };
        if let Some(tried) = self.now.iter().find(|tried| tried.inputs == inputs) {
            return Ok(tried.result.clone()?.settled(&dependencies, world, build));
        }
        let similar = self.similar(&inputs);
        self.now.extend(similar.iter().cloned());
        let known = self.before.iter().find(|tried| tried.inputs == inputs).cloned();
        if let Some(tried) = known.or_else(|| self.load(&inputs, build).map(Arc::new)) {
            self.now.push(tried.clone());
            let found = tried.result.clone()?;
            return Ok(found.settled(&dependencies, world, build));
        }
        self.has_news = true;
        let mut earlier_results = similar.iter().filter_map(|tried| tried.result.as_ref().ok());
        let holds = earlier_results.find(|found| found.still_holds(&inputs, &world, build, programs)).cloned();
        if let Some(found) = holds {
            self.now.push(Arc::new(CachedCandidate { inputs, result: Ok(found.clone()) }));
            return Ok(found.settled(&dependencies, world, build));
        }
        let settled = Draft::new(dependencies, world, build, programs).settle(config);
        let result = match &settled {
            Ok(settled) => CachedResult::of(settled).map(Ok),
            Err(contract) => Some(Err(*contract)),
        };
        self.now.extend(result.map(|result| Arc::new(CachedCandidate { inputs, result })));
        settled
    }

    fn load(&self, inputs: &Inputs, build: &Build) -> Option<CachedCandidate> {
        let json = Some(&self.stored.candidates).filter(|it| !it.is_empty())?.get(&inputs.digest())?;
        let result = match Result::<(Json, Facts), u32>::deserialize(json).ok()? {
            Ok((setup, facts)) => {
                Ok(CachedResult { setup: read_setup(&setup, &inputs.dependencies.calls(build))?, facts })
            }
            Err(contract) => Err(ContractId(contract)),
        };
        Some(CachedCandidate { inputs: inputs.clone(), result })
    }

    /// Worlds that differ from this one in the code of dependencies, those with the longest setups first.
    fn similar(&self, inputs: &Inputs) -> Vec<Arc<CachedCandidate>> {
        let is_similar =
            |tried: &&Arc<CachedCandidate>| tried.inputs != *inputs && tried.inputs.has_the_same_main(inputs);
        let mut similar: Vec<Arc<CachedCandidate>> = self.before.iter().filter(is_similar).cloned().collect();
        similar.sort_by_key(|tried| Reverse(tried.steps()));
        similar.truncate(MAX_SIMILAR);
        similar
    }
}

impl CachedCandidate {
    fn to_json(&self, build: &Build) -> Option<Json> {
        let result = match &self.result {
            Ok(found) => Ok((write_setup(&found.setup, &self.inputs.dependencies.calls(build))?, &found.facts)),
            Err(contract) => Err(contract.0),
        };
        Some(json!(result))
    }

    /// The number of steps in the cached setup.
    fn steps(&self) -> usize {
        self.result.as_ref().map_or(0, |found| found.setup.steps().len())
    }
}

impl Inputs {
    fn digest(&self) -> u64 {
        let Self { dependencies, creations, genesis, config } = self;
        let libraries =
            BTreeSet::from_iter(genesis.contracts().map(|contract| (contract, genesis.code_hash(contract))));
        digest((format!("{dependencies:?}{config:?}"), creations, libraries))
    }

    /// Whether a world differs from this one at most in the code of its dependencies.
    fn has_the_same_main(&self, other: &Self) -> bool {
        let blueprints = &self.dependencies.blueprints;
        let main = blueprints[0].contract();
        // The code of a created contract is a part of its factory's.
        let is_deployed = !matches!(blueprints[0], Blueprint::Created(_));
        let mut codes = blueprints.iter().zip(self.creations.iter().zip(&other.creations));
        is_deployed
            && self.dependencies == other.dependencies
            && self.config == other.config
            && codes.all(|(blueprint, (code, other))| code == other || blueprint.contract() != main)
    }
}

impl CachedResult {
    /// The result to cache; `None` if the configuration cannot be honoured.
    fn of(settled: &Settled) -> Option<Self> {
        let plan = settled.plan.as_ref().ok()?;
        let facts = Facts {
            configured_calls: plan.configured_calls,
            created_at: settled.dependencies.created_at,
            is_deployed: settled.is_deployed,
            is_locked: settled.is_locked,
            refused: settled.refused.clone(),
            asked: settled.asked.clone(),
        };
        Some(Self { setup: plan.setup.clone(), facts })
    }

    /// Whether the setup is large and still succeeds with the dependencies' new code.
    fn still_holds(&self, inputs: &Inputs, world: &World, build: &Build, programs: &Arc<Programs>) -> bool {
        let dependencies = self.dependencies(&inputs.dependencies);
        let main = dependencies.blueprints[0].contract().expect("the main instance is of a contract");
        let calls = dependencies.calls(build);
        let mut executor = Executor::new(programs.clone(), build.contract(main).evm_version);
        executor.prefer(main);
        let mut state = inputs.genesis.clone();
        let mut succeeds = |step: &SetupStep| {
            let (outcome, after) = world.act(&mut executor, &calls, Action::of(step), &state);
            state = after;
            outcome.status == Status::Success
        };
        self.facts.is_deployed && self.setup.steps().len() >= LARGE && self.setup.steps().iter().all(&mut succeeds)
    }

    fn dependencies(&self, planned: &Dependencies) -> Dependencies {
        let mut dependencies = planned.clone();
        dependencies.created_at = self.facts.created_at;
        dependencies
    }

    /// Restores the cached result.
    fn settled(self, planned: &Dependencies, world: World, build: &Build) -> Settled {
        let dependencies = self.dependencies(planned);
        let Self { setup, facts: Facts { configured_calls, is_deployed, is_locked, refused, asked, .. } } = self;
        let plan = Plan {
            world,
            calls: dependencies.calls(build),
            setup,
            configured_calls,
            blueprints: dependencies.blueprints.clone(),
        };
        Settled { plan: Ok(plan), dependencies, is_deployed, is_locked, refused, asked }
    }
}
