//! [`Orphans`] are findings without a session: their contract was moved, does not compile or has no world. They wait
//! for a session that can replay them, and end only with their code.

use bellwether_finding::{NOT_REPLAYED, RESTORE_WORLD};
use bellwether_fuzzer::Triage;
use bellwether_fuzzer::{
    Session,
    session::{
        findings::Earlier,
        sessions::{Sessions, is_test_code},
    },
};
use bellwether_oracle::proof::Skip;
use bellwether_search::corpus::store::{CorpusStore, NewerFinding};
use bellwether_source::{
    compile::{Build, ContractId},
    project::{Config, Products},
};
use bellwether_world::harness::Key;
use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

#[derive(Clone, Default)]
pub(super) struct Orphans {
    /// The last build and its settings.
    pub(super) context: Option<(Arc<Build>, Config)>,
    all: Vec<Orphan>,
    /// The findings of a later release, which no session can replay.
    pub(super) newer: Vec<NewerFinding>,
}

#[derive(Clone)]
struct Orphan {
    earlier: Arc<Earlier>,
    /// Its contract's folder in the store, if no session has loaded it.
    folder: Option<PathBuf>,
    /// Its session's key in the last build.
    key: Option<Key>,
    /// Why it was not replayed; `None` if its contract is not selected, or is still being compiled.
    skip: Option<Skip>,
}

impl Orphans {
    /// Starts a rebase. The stored files of moved contracts are put where their sessions will look.
    pub(super) fn begin(&mut self, build: &Arc<Build>, config: &Config, store: Option<&CorpusStore>) {
        if self.context.replace((build.clone(), config.clone())).is_none() {
            let stored = store.map(CorpusStore::all_findings).unwrap_or_default();
            self.newer = stored.newer;
            for (folder, saved) in stored.readable {
                self.all.push(Orphan { earlier: Earlier::stored(saved), folder: Some(folder), key: None, skip: None });
            }
        }
        for orphan in &mut self.all {
            orphan.key = key_in(build, &orphan.earlier);
            if let (Some(store), Some(folder), Some(key)) = (store, &orphan.folder, &orphan.key)
                && *key != orphan.earlier.saved.key()
                && folder.exists()
            {
                store.adopt(folder, key);
            }
        }
    }

    /// Takes the findings of a session that has no successor.
    pub(super) fn add(&mut self, session: &Session, build: &Build) {
        for earlier in Triage::of(session).with_undecided(&session.findings()) {
            self.all.push(Orphan { key: key_in(build, &earlier), earlier, folder: None, skip: None });
        }
    }

    /// Whether a finding waits for this session.
    pub(super) fn awaits(&self, key: &Key) -> bool {
        self.all.iter().any(|orphan| orphan.key.as_ref() == Some(key))
    }

    /// Ends a rebase: hands findings to their sessions, and explains the rest. Returns the ids that are obsolete. `missing_proxy`
    /// says why a world behind a proxy was not made; without a reason, its upgrade is over.
    pub(super) fn settle(
        &mut self,
        build: &Build,
        products: &Products,
        sessions: &Sessions,
        selected: &[ContractId],
        worldless: &BTreeMap<ContractId, String>,
        missing_proxy: impl Fn(&Key) -> Option<Skip>,
    ) -> Vec<String> {
        let mut gone = Vec::new();
        self.all.retain_mut(|Orphan { earlier, folder, key, skip }| {
            let saved = &earlier.saved;
            if let Some(session) = key.as_ref().and_then(|key| sessions.get(key)) {
                // A session loads its own folder.
                if folder.is_none() {
                    gone.extend(Triage::of(session).replay_earlier(std::slice::from_ref(earlier)));
                }
                return false;
            }
            // A test's subclass is fuzzed in that test's world without being selected.
            let is_wanted = |id: &ContractId, key: &Key| {
                let contract = build.contract(*id);
                selected.contains(id)
                    || key.suite.is_some() && is_test_code(build, products, contract.source, &contract.name)
            };
            let contract = saved.contract(build).ok().filter(|id| key.as_ref().is_some_and(|key| is_wanted(id, key)));
            *skip = saved.not_compiled(build).or_else(|| {
                let (contract, suite) = (contract?, saved.suite(build).ok()?);
                if saved.proxy_world().is_some() && !worldless.contains_key(&contract) {
                    return missing_proxy(key.as_ref()?).map(|skip| Skip::new(NOT_REPLAYED, skip.reason, skip.remedy));
                }
                if let Some(file) = saved.recording() {
                    let reason = format!("{file} no longer deploys a `{}`", saved.contract);
                    return Some(Skip::new(NOT_REPLAYED, reason, "run `bellwether record` again"));
                }
                let (name, deployer) = (&saved.contract, &build.contract(suite.unwrap_or(contract)).name);
                let session =
                    sessions.values().find(|session| !session.is_outdated && Some(session.harness.contract) == suite);
                let setup_failure = session.and_then(|session| session.harness.world.setup_failure.as_ref());
                Some(match worldless.get(&suite.unwrap_or(contract)).or(setup_failure) {
                    Some(why) => Skip::new(NOT_REPLAYED, format!("`{deployer}` is not fuzzed: {why}"), ""),
                    None => {
                        Skip::new(NOT_REPLAYED, format!("`{deployer}` no longer deploys a `{name}`"), RESTORE_WORLD)
                    }
                })
            });
            let stays = folder.is_some() || skip.is_some() && !earlier.is_deleted_in(build);
            gone.extend((!stays).then(|| saved.id.clone()));
            skip.take_if(|_| saved.files().any(|file| build.later.contains(file)) && folder.is_some());
            stays
        });
        gone
    }

    /// The findings that could not be replayed, and why.
    pub(super) fn undecided(&self) -> impl Iterator<Item = (Arc<Earlier>, Skip)> {
        self.all.iter().filter_map(|orphan| Some((orphan.earlier.clone(), orphan.skip.clone()?)))
    }
}

/// The key of a finding's session in a build. A namesake that existed beside its contract is not that contract.
fn key_in(build: &Build, Earlier { saved, finding, .. }: &Earlier) -> Option<Key> {
    let named = |id| {
        let (file, name) = build.qualified_name(id);
        (file.to_owned(), name.to_owned())
    };
    let (file, name) = named(saved.contract(build).ok()?);
    let existed = finding.as_ref().is_some_and(|finding| finding.harness.build.find_contract(&file, &name).is_some());
    let suite = saved.suite(build).ok()?.map(named).or_else(|| saved.key().suite);
    (file == saved.contract_file || !existed).then_some(Key { file, name, suite })
}
