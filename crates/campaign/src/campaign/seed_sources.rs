//! Chooses the earlier session whose corpus seeds a new contract.

use bellwether_fuzzer::Session;
use bellwether_world::harness::Harness;
use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

/// Sessions whose corpus can seed a new contract, indexed by the signatures of their state-changing functions.
pub(super) struct SeedSources {
    sessions: Vec<Arc<Session>>,
    with: HashMap<String, Vec<usize>>,
}

impl SeedSources {
    pub(super) fn of(sessions: Vec<Arc<Session>>) -> Self {
        let mut with: HashMap<String, Vec<usize>> = HashMap::new();
        for (at, session) in sessions.iter().enumerate() {
            for function in session.harness.interface().functions.iter().filter(|function| function.can_change_state())
            {
                with.entry(function.signature.clone()).or_default().push(at);
            }
        }
        Self { sessions, with }
    }

    /// The session that shares the most state-changing functions with a contract, if any. The first wins a tie.
    pub(super) fn best_for(&self, harness: &Harness) -> Option<&Arc<Session>> {
        let mut shared: BTreeMap<usize, usize> = BTreeMap::new();
        for function in &harness.interface().functions {
            for at in self.with.get(&function.signature).into_iter().flatten() {
                *shared.entry(*at).or_default() += 1;
            }
        }
        let best = shared.into_iter().rev().max_by_key(|(_, count)| *count)?;
        self.sessions.get(best.0)
    }
}
