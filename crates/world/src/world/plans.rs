//! [`Plans`] caches the planning of the last build, so that a world is planned again only if its inputs changed. A save
//! changes one contract of many, and planning a large world takes longer than compiling it.
//!
//! In an editor, even an edited world is carried over while its setup succeeds. The search for a better one follows
//! once the save is answered, and its results are stored for the next process.

use super::{
    candidate_cache::{CachedCandidate, CandidateCache},
    environment::WorldError,
    kept_plan::{Edits, KeptPlan},
    plan::Plan,
    plan_store::{PlanStore, Searches},
    planner::{find_plan, is_inferred},
    ranking::Winner,
    recorded::Replays,
};
use bellwether_evm::code::Programs;
use bellwether_fork::fork::reads;
use bellwether_source::{
    compile::{Build, Contract, ContractId, Source},
    project::WorldConfig,
};
use parking_lot::{Mutex, MutexGuard};
use std::{collections::HashMap, path::Path, sync::Arc};

/// The file and the name of a contract.
type QualifiedName = (String, String);

/// The worlds that were tried for a contract, and the best one.
type Planned = (Vec<Arc<CachedCandidate>>, Option<Winner>);

/// How the worlds of the last build were planned.
#[derive(Debug, Default)]
pub struct Plans {
    state: Mutex<State>,
    replays: Replays,
}

#[derive(Debug, Default)]
struct State {
    tried: HashMap<QualifiedName, Planned>,
    store: Option<PlanStore>,
    /// The inferred plans of the build that has these sources and contracts. Empty without a store.
    kept: HashMap<QualifiedName, KeptPlan>,
    sources: Vec<Arc<Source>>,
    contracts: Vec<Arc<Contract>>,
}

impl Plans {
    /// Plans a world for a contract that honours its configuration.
    ///
    /// # Errors
    ///
    /// If a linked library cannot be deployed, or the configuration cannot be honoured.
    pub fn plan(
        &self,
        build: &Arc<Build>,
        programs: &Arc<Programs>,
        main: ContractId,
        config: &WorldConfig,
    ) -> Result<Plan, WorldError> {
        let key = key_of(build, main);
        let is_ranked = self.lock().tried.get(&key).is_some_and(|(_, winner)| winner.is_some());
        // A small contract without dependencies is quickly planned again.
        let is_large = |it: &KeptPlan| is_ranked || it.plan.blueprints.len() > 1;
        let applies =
            |it: &KeptPlan| it.config == *config && (is_large(it) || !it.is_doubtful) && is_inferred(build, main);
        let Some(kept) = self.kept(build, main).filter(applies).and_then(|it| it.with_code_of(build, programs)) else {
            return self.search(build, programs, main, config);
        };
        self.lock().kept.insert(key, kept.clone());
        Ok(kept.plan)
    }

    /// Forgets the worlds of contracts that are not in a build.
    pub fn retain(&self, build: &Build) {
        let State { tried, store, kept, sources, contracts } = &mut *self.lock();
        tried.retain(|(file, name), _| build.find_contract(file, name).is_some() || build.failed.contains(file));
        if store.is_some() {
            let edits = Edits::new(sources, contracts, build);
            *kept = kept.drain().filter_map(|(key, plan)| Some((key, plan.after(&edits)?))).collect();
            (*sources, *contracts) = (build.sources.clone(), build.contracts.clone());
        }
    }

    /// Stores searches in a project's cache folder, and carries plans over to each build that is passed to `retain`.
    pub fn keep_in(&self, folder: &Path) {
        self.lock().store = Some(PlanStore::new(folder));
    }

    /// The recordings as they ran on the last build.
    pub fn replays(&self) -> &Replays {
        &self.replays
    }

    /// Runs the search that was put off for a contract, if any. Returns whether it found another plan.
    pub fn replan(&self, build: &Arc<Build>, programs: &Arc<Programs>, main: ContractId) -> bool {
        let Some(KeptPlan { plan, config, .. }) = self.kept(build, main).filter(|it| it.is_doubtful) else {
            return false;
        };
        !self.search(build, programs, main, &config).is_ok_and(|new| {
            new.setup == plan.setup && new.blueprints == plan.blueprints && new.calls.takes_the_same(&plan.calls)
        })
    }

    fn search(
        &self,
        build: &Arc<Build>,
        programs: &Arc<Programs>,
        main: ContractId,
        config: &WorldConfig,
    ) -> Result<Plan, WorldError> {
        let (key, name, store) = (key_of(build, main), build.qualified_name(main), self.lock().store.clone());
        let (before, mut winner) = self.lock().tried.get(&key).cloned().unwrap_or_default();
        let stored = store.as_ref().filter(|_| before.is_empty()).and_then(|store| store.read(name));
        let mut tried = CandidateCache::after(before, stored.unwrap_or_default());
        let plan = reads::all_ran(|| find_plan(build, programs, main, config, &mut tried, &mut winner));
        let plan = plan.map_err(WorldError::of_fork).flatten();
        if let Some(store) = store.filter(|_| tried.has_news && plan.is_ok()) {
            let winner = winner.as_ref().and_then(Winner::to_json);
            store.write(name, &Searches { candidates: tried.to_store(build), winner });
        }
        let kept = plan.as_ref().ok().filter(|_| is_inferred(build, main) && self.lock().is_on(build));
        let kept = kept.map(|it| KeptPlan::new(it.clone(), config.clone(), tried.contracts(), it.sets_up(programs)));
        let mut state = self.lock();
        match kept {
            Some(kept) => state.kept.insert(key.clone(), kept),
            None => state.kept.remove(&key),
        };
        state.tried.insert(key, (tried.into_entries(), winner));
        plan
    }

    fn kept(&self, build: &Build, main: ContractId) -> Option<KeptPlan> {
        Some(self.lock()).filter(|it| it.is_on(build))?.kept.get(&key_of(build, main)).cloned()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    fn is_on(&self, build: &Build) -> bool {
        self.contracts.iter().map(Arc::as_ptr).eq(build.contracts.iter().map(Arc::as_ptr))
    }
}

fn key_of(build: &Build, contract: ContractId) -> QualifiedName {
    let (file, name) = build.qualified_name(contract);
    (file.to_owned(), name.to_owned())
}
