//! [`Plans`] caches the planning of the last build, so that a world is planned again only if its inputs changed. A save
//! changes one contract of many, and planning a large world takes longer than compiling it.

use super::{
    candidate_cache::{CachedCandidate, CandidateCache},
    environment::WorldError,
    plan::Plan,
    planner::find_plan,
    ranking::Winner,
};
use crate::{
    code::Programs,
    compile::{Build, ContractId},
    fork::reads,
    project::WorldConfig,
};
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// The file and the name of a contract.
type QualifiedName = (String, String);

/// The worlds that were tried for a contract, and the best one.
type Planned = (Vec<Arc<CachedCandidate>>, Option<Winner>);

/// How the worlds of the last build were planned.
#[derive(Debug, Default)]
pub struct Plans {
    tried: Mutex<HashMap<QualifiedName, Planned>>,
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
        let (file, name) = build.qualified_name(main);
        let key = (file.to_owned(), name.to_owned());
        let (before, mut winner) = self.lock().get(&key).cloned().unwrap_or_default();
        let mut tried = CandidateCache::after(before);
        let plan = reads::all_ran(|| find_plan(build, programs, main, config, &mut tried, &mut winner));
        self.lock().insert(key, (tried.into_entries(), winner));
        plan.map_err(WorldError::of_fork)?
    }

    /// Forgets the worlds of contracts that are not in a build.
    pub fn retain(&self, build: &Build) {
        self.lock().retain(|(file, name), _| build.find_contract(file, name).is_some());
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<QualifiedName, Planned>> {
        self.tried.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
