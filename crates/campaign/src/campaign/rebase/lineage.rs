//! A contract's [`Lineage`] names the earlier session that it continues, replaces or starts from.

use super::turn::Rebase;
use crate::campaign::{model::Campaign, planning::Planned, recordings::lacks_code, seed_sources::SeedSources};
use bellwether_evm::code::{CodeChange, ContractLineage};
use bellwether_finding::Finding;
use bellwether_fuzzer::coverage::survey::fork_gaps;
use bellwether_fuzzer::{Session, session::sessions::Sessions};
use bellwether_source::compile::{ContractId, wrapped_file};
use bellwether_world::{
    harness::{Harness, Key},
    input::Sequence,
};
use std::{collections::BTreeMap, sync::Arc};

/// Why a contract has no world if planning was interrupted.
const NOT_PLANNED: &str = "the run ended while its world was being deployed; allow more `--seconds`";

/// A contract of the new build.
pub(super) struct Contract {
    pub(super) key: Key,
    pub(super) harness: Arc<Harness>,
    pub(super) lineage: Lineage,
}

/// The relation of a contract to the sessions of earlier builds.
pub(super) enum Lineage {
    /// The contract has no earlier session.
    New,
    /// The code is unchanged since this session.
    Same(Arc<Session>),
    /// The code has changed since this session.
    Changed(Arc<Session>),
    /// The code matches a retired session again. Holds that session and the one that had replaced it.
    Restored(Arc<Session>, Option<Arc<Session>>),
    /// A new contract that shares functions with removed or changed contracts. Holds the corpus and findings of the
    /// closest match.
    Seeded(Vec<Sequence>, Vec<Arc<Finding>>),
}

impl Lineage {
    /// Whether the world has had no session.
    pub(super) fn is_new(&self) -> bool {
        matches!(self, Self::New | Self::Seeded(..))
    }

    /// The world's session on the last build.
    pub(super) fn predecessor(&self) -> Option<&Arc<Session>> {
        match self {
            Self::Same(before) | Self::Changed(before) => Some(before),
            Self::Restored(_, before) => before.as_ref(),
            Self::New | Self::Seeded(..) => None,
        }
    }
}

impl Rebase<'_> {
    /// These contracts, each with its lineage. Sessions left in `old` are of contracts that were removed or do not
    /// compile.
    pub(super) fn contracts(&mut self, planned: Vec<Planned>, old: &mut Sessions) -> Vec<Contract> {
        let mut found: Vec<(Key, Arc<Harness>, Option<Arc<Session>>)> = Vec::new();
        for (id, planned) in planned {
            match planned {
                Ok(Ok(harness)) => {
                    let key = harness.key();
                    let session = old.remove(&key);
                    found.push((key, Arc::new(harness), session));
                }
                Ok(Err(why)) => drop(self.worldless.insert(id, why)),
                Err(_) => drop(self.worldless.insert(id, NOT_PLANNED.to_owned())),
            }
        }
        // Sessions in a test's world are handled later, once all test contracts are known.
        let is_gone = |(key, _): &(&Key, &Arc<Session>)| key.suite.is_none() && !self.build.failed.contains(&key.file);
        let mut gone: Vec<(Key, Arc<Session>)> =
            old.iter().filter(is_gone).map(|(key, session)| (key.clone(), session.clone())).collect();
        // A contract without a session may have been renamed or moved.
        let mut renamed = self.descendants(&gone);
        for (_, harness, session) in found.iter_mut().filter(|(.., session)| session.is_none()) {
            *session = renamed.remove(&harness.contract).and_then(|key| old.remove(&key));
        }
        gone.retain(|(key, _)| old.contains_key(key));
        let mut contracts: Vec<Contract> = found
            .into_iter()
            .map(|(key, harness, session)| {
                let lineage = self.lineage(&key, session, &harness);
                Contract { key, harness, lineage }
            })
            .collect();
        let changed = contracts.iter().filter_map(|contract| match &contract.lineage {
            Lineage::Changed(session) => Some(session.clone()),
            _ => None,
        });
        let seed_sources: Vec<Arc<Session>> = gone.into_iter().map(|(_, session)| session).chain(changed).collect();
        let seed_sources = SeedSources::of(seed_sources);
        for contract in &mut contracts {
            if matches!(contract.lineage, Lineage::New)
                && let Some(seed_source) = seed_sources.best_for(&contract.harness)
            {
                let mut corpus = seed_source.hand_over_corpus(&contract.harness).into_sequences();
                corpus.retain(|sequence| !sequence.transactions.is_empty());
                contract.lineage = Lineage::Seeded(corpus, seed_source.findings_to_replay());
            }
        }
        contracts
    }

    /// The renamed or moved contracts of the new build, each with its old key.
    fn descendants(&mut self, gone: &[(Key, Arc<Session>)]) -> BTreeMap<ContractId, Key> {
        let mut by_programs: Vec<(Arc<CodeChange>, BTreeMap<ContractId, Key>)> = Vec::new();
        for (key, before) in gone {
            let change = self.change(&before.harness);
            let at = by_programs.iter().position(|(known, _)| Arc::ptr_eq(known, &change));
            let at = at.unwrap_or_else(|| {
                by_programs.push((change, BTreeMap::new()));
                by_programs.len() - 1
            });
            by_programs[at].1.insert(before.harness.contract, key.clone());
        }
        let mut descendants = BTreeMap::new();
        for (change, mut before) in by_programs {
            for id in self.build.contract_ids() {
                if let ContractLineage::Old { contract, .. } | ContractLineage::Recompiled { contract } =
                    change.origin(id)
                    && let Some(key) = before.remove(&contract)
                {
                    descendants.entry(id).or_insert(key);
                }
            }
        }
        descendants
    }

    /// The lineage of a contract of the new build.
    pub(super) fn lineage(&self, key: &Key, before: Option<Arc<Session>>, harness: &Harness) -> Lineage {
        // Only loaded files move with a renamed contract.
        if let Some(renamed) = before.as_ref().filter(|before| before.harness.key() != *key) {
            renamed.load_entries();
        }
        let is_same = |session: &&Arc<Session>| {
            session.settings.seed == self.options.seed
                && session.settings.techniques == self.options.techniques
                && session.first_panic().is_none()
                && !session.has_wrong_state()
                && fork_gaps(session).is_empty()
                && !Campaign::switches_on(&session.config(), self.config)
                && harness.runs_the_same(&session.harness)
        };
        if let Some(before) = before.as_ref().filter(is_same) {
            return Lineage::Same(before.clone());
        }
        // The fuzzer that was taking over earlier states is gone.
        let restorable = self.retired.get(key).filter(is_same).filter(|retired| !retired.is_migrating());
        match (restorable, before) {
            (Some(restored), before) => Lineage::Restored(restored.clone(), before),
            (None, Some(before)) => Lineage::Changed(before),
            // Keep a world's corpus even if its `setUp()` failed for one build.
            (None, None) => self
                .retired
                .get(key)
                .filter(|_| harness.has_fixed_setup())
                .cloned()
                .map_or(Lineage::New, Lineage::Changed),
        }
    }

    /// Whether a session that is missing from the build keeps fuzzing its last good code. True if its file fails to
    /// compile, its test contract is compiled later, or its test contract fails to compile while the fuzzed contract is
    /// unchanged.
    pub(super) fn is_of_last_good_code(&self, key: &Key, session: &Session) -> bool {
        let fails = |file: &String| self.build.failed.contains(wrapped_file(file));
        let is_same = || {
            let now = self.build.find_contract(&key.file, &key.name);
            now.is_some_and(|now| session.harness.runs_code_of(now, &self.programs))
        };
        let comes_later = |file: &String| self.build.later.contains(file);
        let is_awaited = |file: &String| comes_later(file) || fails(file) && is_same();
        fails(&key.file)
            || key.suite.as_ref().is_some_and(|(file, _)| is_awaited(file))
            || lacks_code(&session.harness, is_awaited)
    }
}
