//! Rebasing moves the sessions of a campaign to a new build. If a contract runs the same code as before, whatever its name,
//! file and lines are now, its session continues and only the findings are replayed. If the code changed, a new session replays
//! the old corpus, entries that reached new code first, with the changed blocks as targets. A new contract is seeded with the
//! corpus of a removed or changed contract that shares functions with it.
//!
//! Sessions that the last change ended are kept as retired sessions: if the next change undoes it, they continue.
//!
//! The findings of the old build are replayed and reported first; no fuzzer runs before that. Only a slow replay is left to
//! the workers.

use super::{
    model::Campaign,
    orphans::Orphans,
    oversize::oversize,
    planning::{Planned, Planning, unused_script},
    recordings::{Recordings, lacks_code},
    seed_sources::SeedSources,
    suite_choice,
};
use crate::{
    budget::{QUICK_BLOCKS, within},
    code::{CodeChange, ContractLineage, Programs, Stage},
    compile::{Build, ContractId, wrapped_file},
    corpus::exchange::Topic,
    finding::Finding,
    fuzz::{
        event::Event,
        options::Options,
        pool::task,
        session::{
            Session,
            findings::Earlier,
            link_worlds,
            sessions::{Sessions, is_product, rank_support},
        },
        target::Targets,
    },
    harness::{Harness, HarnessKind, Key},
    input::{Adaptation, Sequence},
    project::Config,
    world::foundry::{is_dedicated_world, only_sets_up},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, PoisonError},
};

/// Why a contract has no world if planning was interrupted.
const NOT_PLANNED: &str = "the run ended while its world was being deployed; allow more `--seconds`";

/// The maximum number of sequences that one rebase runs ahead of the fuzzers. Heuristic: each runs a whole setup.
const MAX_PROBES: usize = 48;

/// A contract of the new build.
struct Contract {
    key: Key,
    harness: Arc<Harness>,
    lineage: Lineage,
}

/// The relation of a contract to the sessions of earlier builds.
enum Lineage {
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

/// A rebase to one build.
struct Rebase<'a> {
    campaign: &'a Campaign,
    options: Options,
    config: &'a Config,
    build: &'a Arc<Build>,
    programs: Arc<Programs>,
    planning: Planning<'a>,
    generation: u64,
    /// The code change from each earlier build (usually one), keyed by that build's programs.
    changes: Vec<(Arc<Programs>, Arc<CodeChange>)>,
    retired: Sessions,
    /// Sessions that this build ends.
    ended: Sessions,
    /// Restored sessions, and idle ones that got new seeds: they have no fuzzers any more.
    back: Vec<Arc<Session>>,
    /// Contracts without a world of their own, and why.
    worldless: BTreeMap<ContractId, String>,
    orphans: Orphans,
    /// Contracts that a test's `setUp()` deploys.
    made: BTreeSet<ContractId>,
    /// The test contracts of the build.
    suites: Vec<Arc<Harness>>,
    /// How many more sequences that reach the edit may be run ahead of the fuzzers.
    probes: usize,
}

impl Campaign {
    /// Moves every session to a new build. Findings are replayed before this returns; those that still fail and those that are
    /// fixed have been reported by then. Contracts whose sources failed to compile keep their last session; sessions whose code
    /// did not change continue.
    pub fn rebase(&self, build: &Arc<Build>, config: &Config, generation: u64) {
        self.rebase_until(build, config, generation, Arc::new(|| false));
    }

    /// Like `rebase`, but stops planning worlds once `stop` returns true. New contracts left unplanned get no world. If
    /// a contract with a session is left unplanned, the campaign stays on its old build and this returns false.
    #[doc(hidden)]
    pub fn rebase_until(
        &self,
        build: &Arc<Build>,
        config: &Config,
        generation: u64,
        stop: Arc<dyn Fn() -> bool + Send + Sync>,
    ) -> bool {
        let _rebasing = self.lock_rebase();
        let numbered = self.numbering.lock().unwrap_or_else(PoisonError::into_inner).programs(build);
        let (options, programs) = (self.options(), Arc::new(numbered));
        let retired = self.retired.lock().unwrap_or_else(PoisonError::into_inner).clone();
        self.plans.retain(build);
        let mut orphans = self.orphans().clone();
        orphans.begin(build, config, options.archive.as_deref());
        let mut turn = Rebase {
            campaign: self,
            options,
            config,
            build,
            planning: Planning { plans: &self.plans, build, programs: programs.clone(), config, stop },
            programs,
            generation,
            changes: Vec::new(),
            retired,
            ended: Sessions::new(),
            back: Vec::new(),
            worldless: BTreeMap::new(),
            orphans,
            made: BTreeSet::new(),
            suites: Vec::new(),
            probes: if self.queue.is_paused() { 0 } else { MAX_PROBES },
        };
        let ids = turn.options.contracts_of(build);
        // With a transaction budget, all contracts start together, so that the budget is spent deterministically.
        if self.sessions().is_empty() && turn.retired.is_empty() && turn.options.executions.is_none() {
            turn.first_build(ids);
            return true;
        }
        // The fuzzers go on with the old build meanwhile.
        let planning = &turn.planning;
        let (planned, recordings) = rayon::join(|| planning.all(&ids), || Recordings::plan(planning, &ids));
        let has_session = |id: ContractId| {
            self.sessions().keys().any(|key| (key.file.as_str(), key.name.as_str()) == build.qualified_name(id))
        };
        let is_interrupted = planned.iter().any(|(id, planned)| planned.is_err() && has_session(*id))
            || recordings.is_interrupted && self.sessions().values().any(|it| it.harness.recorded().is_some());
        if !is_interrupted {
            turn.later_build(planned, recordings);
        }
        !is_interrupted
    }
}

impl Rebase<'_> {
    /// Opens a session for each contract as soon as its world is planned: the open file first, then production
    /// contracts.
    fn first_build(&mut self, mut ids: Vec<ContractId>) {
        let (queue, products, count) = (&self.campaign.queue, self.build.products(self.config), ids.len());
        let looked = queue.looked();
        ids.sort_by_key(|id| {
            let (file, name) = self.build.qualified_name(*id);
            let path = &self.build.source(self.build.shown_at(*id).0).path;
            (looked.as_ref() != Some(path), products.support(file, name).is_some())
        });
        self.campaign.history().set_build(self.build);
        queue.begin(self.generation);
        queue.expect_more(true);
        let (planning, mut sessions) = (self.planning.clone(), Sessions::new());
        let mut add = |planned, is_last| {
            let (mut contracts, mut new) = (self.contracts(planned, &mut Sessions::new()), Sessions::new());
            if is_last {
                self.add_set_up_worlds(
                    &sessions,
                    Recordings::plan(&planning, &ids),
                    &mut contracts,
                    &mut Sessions::new(),
                );
            }
            self.open(contracts, &mut new);
            sessions.extend(new.clone());
            if is_last {
                self.settle_orphans(&sessions);
            }
            queue.expect_more(!is_last);
            self.start(&sessions, &new, count);
        };
        let last = planning.in_parts(&ids, |planned| add(planned, false));
        add(last, true);
    }

    /// Moves the sessions to the planned worlds.
    fn later_build(&mut self, planned: Vec<Planned>, recordings: Recordings) {
        let (campaign, count) = (self.campaign, planned.len());
        campaign.queue.begin(self.generation);
        // Records the tests that pass on the old build.
        campaign.tests();
        campaign.history().set_build(self.build);
        let layouts = campaign.layout_findings();
        let (mut old, mut sessions) = (campaign.sessions().clone(), Sessions::new());
        let mut contracts = self.contracts(planned, &mut old);
        self.add_set_up_worlds(&sessions, recordings, &mut contracts, &mut old);
        self.open(contracts, &mut sessions);
        for (key, session) in old {
            if self.is_of_last_good_code(&key, &session) {
                let harness = session.harness.clone();
                let lineage = self.lineage(&key, Some(session), &harness);
                let session = self.session(harness, lineage);
                campaign.compare_layout(&session, self.config);
                sessions.insert(key, session);
            } else {
                self.orphans.add(&session, self.build);
                self.ended.insert(key, session);
            }
        }
        self.settle_orphans(&sessions);
        if !self.ended.is_empty() || !self.back.is_empty() {
            *campaign.retired.lock().unwrap_or_else(PoisonError::into_inner) = std::mem::take(&mut self.ended);
        }
        campaign.queue.expect_more(false);
        self.start(&sessions, &sessions, count);
        self.report_fixed((&layouts - &campaign.layout_findings()).into_iter().collect());
    }

    /// Replays the findings that waited for one of these sessions, and keeps the others.
    fn settle_orphans(&mut self, sessions: &Sessions) {
        let selected = self.options.contracts_of(self.build);
        let gone = self.orphans.settle(self.build, sessions, &selected, &self.worldless);
        *self.campaign.orphans() = std::mem::take(&mut self.orphans);
        self.report_fixed(gone);
    }

    /// Whether a session that is missing from the build keeps fuzzing its last good code. True if its file fails to
    /// compile, its test contract is compiled later, or its test contract fails to compile while the fuzzed contract is
    /// unchanged.
    fn is_of_last_good_code(&self, key: &Key, session: &Session) -> bool {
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

    /// Adds each production contract that a test's `setUp()` deploys, in that test's world, in addition to its inferred
    /// world. Reports the contracts that have no world at all.
    fn add_set_up_worlds(
        &mut self,
        opened: &Sessions,
        recordings: Recordings,
        contracts: &mut Vec<Contract>,
        old: &mut Sessions,
    ) {
        let harnesses = contracts.iter().map(|contract| &contract.harness);
        let harnesses = opened.values().map(|session| &session.harness).chain(harnesses);
        let suites = harnesses.filter(|harness| harness.kind() == HarnessKind::Test);
        let mut suites: Vec<Arc<Harness>> = suites.cloned().collect();
        // A generated test repeats a finding, in a world that is fuzzed already.
        let is_written = |suite: &Arc<Harness>| !self.build.source(suite.compiled().source).is_generated_test();
        suites.retain(is_written);
        suites.extend(self.suites_beside(&suites).into_iter().filter(is_written));
        let products = self.build.products(self.config);
        let is_product = |id: &ContractId| is_product(self.build, &products, *id);
        for id in self.options.contracts_of(self.build).into_iter().filter(is_product) {
            let seeding = suite_choice::seeding(&suites, id);
            let worlds =
                self.worlds_for(id, &suites, old).filter_map(|suite| Harness::made_by_tests(suite, id, &seeding));
            for harness in worlds.map(Arc::new) {
                let key = harness.key();
                let lineage = self.lineage(&key, old.remove(&key), &harness);
                contracts.push(Contract { key, harness, lineage });
                self.made.insert(id);
            }
        }
        self.suites = suites;
        self.add_recorded_worlds(recordings, contracts, old);
        for session in opened.values().filter(|session| self.made.contains(&session.harness.contract)) {
            session.set_has_other_world();
        }
        for (contract, why) in self.worldless.clone() {
            if !self.made.contains(&contract) {
                self.campaign.history().add_worldless(contract, why.clone());
                let (generation, build) = (self.generation, self.build.clone());
                (self.campaign.listener)(Event::Worldless { generation, build, contract, why });
            }
        }
    }

    /// Adds each contract that a recording deploys, in that recording's world.
    fn add_recorded_worlds(&mut self, recordings: Recordings, contracts: &mut Vec<Contract>, old: &mut Sessions) {
        let Recordings { worlds, remarks, .. } = recordings;
        self.campaign.unused_scripts.lock().unwrap_or_else(PoisonError::into_inner).extend(remarks);
        for harness in worlds.into_iter().map(Arc::new) {
            let key = harness.key();
            self.made.insert(harness.contract);
            if !old.get(&key).is_some_and(|session| self.is_of_last_good_code(&key, session)) {
                let lineage = self.lineage(&key, old.remove(&key), &harness);
                contracts.push(Contract { key, harness, lineage });
            }
        }
    }

    /// The test contracts in whose worlds a contract is fuzzed: the best ones, and earlier ones that have findings.
    fn worlds_for<'s>(
        &self,
        id: ContractId,
        suites: &'s [Arc<Harness>],
        old: &Sessions,
    ) -> impl Iterator<Item = &'s Harness> + use<'s> {
        let has_findings = |suite: &Harness| {
            let ((file, name), suite) = (self.build.qualified_name(id), suite.key());
            let key = Key { file: file.to_owned(), name: name.to_owned(), suite: Some((suite.file, suite.name)) };
            self.orphans.awaits(&key)
                || old.get(&key).is_some_and(|it| !it.findings().is_empty() || !it.findings.undecided().is_empty())
        };
        let best = suite_choice::best(suites, id);
        let chosen =
            suites.iter().map(Arc::as_ref).filter(|suite| best.contains(&suite.contract) || has_findings(suite));
        chosen.collect::<Vec<_>>().into_iter()
    }

    /// Seeds a session with the tests of each test contract that deploys the session's contract.
    fn seeded(&self, mut session: Session) -> Arc<Session> {
        let harness = session.harness.clone();
        session.is_outdated = !Arc::ptr_eq(&harness.build, self.build);
        if harness.suite().is_some() && !session.is_outdated {
            session.suites = suite_choice::seeding(&self.suites, harness.contract);
        }
        Arc::new(session)
    }

    /// The test contracts that provide worlds but are not fuzzed themselves. Either the options select only other
    /// contracts, or the test contract has no tests and is a dedicated world or deploys a contract that no `known`
    /// suite does.
    fn suites_beside(&self, known: &[Arc<Harness>]) -> Vec<Arc<Harness>> {
        let made: BTreeSet<ContractId> = known.iter().flat_map(|suite| suite.members_made_by_setup()).collect();
        let deploys_more = |id: ContractId| {
            let embedded = self.programs.embedded(self.programs.id(id, Stage::Runtime));
            only_sets_up(self.build, id) && embedded.iter().any(|it| !made.contains(&self.programs.get(*it).contract))
        };
        let is_wanted = |id: &ContractId| {
            !self.options.contracts.is_empty() || deploys_more(*id) || is_dedicated_world(self.build, *id)
        };
        let is_known = |id: ContractId| known.iter().any(|suite| suite.contract == id);
        let is_suite = |id: &ContractId| HarnessKind::of(self.build, *id) == HarnessKind::Test && !is_known(*id);
        let suites: Vec<ContractId> = self.build.contract_ids().filter(is_wanted).filter(is_suite).collect();
        let planned = self.planning.all(&suites);
        *self.campaign.unused_scripts.lock().unwrap_or_else(PoisonError::into_inner) =
            planned.iter().filter_map(|planned| unused_script(self.build, planned)).collect();
        planned.into_iter().filter_map(|(_, planned)| planned.ok()?.ok().map(Arc::new)).collect()
    }

    /// Opens a session for each of these contracts.
    fn open(&mut self, contracts: Vec<Contract>, sessions: &mut Sessions) {
        if let Some(exchange) = &self.options.exchange {
            exchange.subscribe(&contracts.iter().map(|contract| Topic::of(&contract.key)).collect::<Vec<_>>());
        }
        for Contract { key, harness, lineage } in contracts {
            // Tests are never deployed on a chain, and a contract that a test deploys is reported by its own session.
            let is_test = harness.has_fixed_setup();
            if let Some(what) = oversize(&harness).filter(|_| !is_test) {
                (self.campaign.listener)(Event::Oversized {
                    generation: self.generation,
                    harness: harness.clone(),
                    what,
                });
            }
            let session = self.session(harness, lineage);
            self.campaign.compare_layout(&session, self.config);
            sessions.insert(key, session);
        }
    }

    /// Starts the fuzzers of the `new` sessions, which `sessions` already includes. `count` is the expected total.
    fn start(&self, sessions: &Sessions, new: &Sessions, count: usize) {
        let campaign = self.campaign;
        rank_support(sessions, self.config);
        link_worlds(sessions);
        campaign.share_memory(sessions, self.config);
        campaign.sessions().clone_from(sessions);
        let fuzzers = self.options.workers.max(1).div_ceil(count.max(sessions.len()).max(1));
        let waiting = campaign.queue.unpark();
        let busy = new.values().filter(|session| !session.is_quiet());
        let missing = busy.flat_map(|session| {
            let is_back = self.back.iter().any(|back| Arc::ptr_eq(back, session));
            if is_back { task::fuzzers(session, fuzzers) } else { task::missing_fuzzers(session, fuzzers) }
        });
        let mut tasks = task::interleaved(waiting.into_iter().chain(missing).collect(), sessions);
        tasks.extend(new.values().filter_map(task::shrink));
        campaign.queue.fill(self.generation, tasks);
    }

    /// These contracts, each with its lineage. Sessions left in `old` are of contracts that were removed or do not
    /// compile.
    fn contracts(&mut self, planned: Vec<Planned>, old: &mut Sessions) -> Vec<Contract> {
        let mut found: Vec<(Key, Arc<Harness>, Option<Arc<Session>>)> = Vec::new();
        for (id, planned) in planned {
            match planned {
                Ok(Ok(harness)) => {
                    let key = harness.key();
                    let session = old.remove(&key);
                    found.push((key, Arc::new(harness), session));
                }
                Ok(Err(error)) => drop(self.worldless.insert(id, error.to_string())),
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
                let mut corpus = seed_source.corpus_for(&contract.harness);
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
    fn lineage(&self, key: &Key, before: Option<Arc<Session>>, harness: &Harness) -> Lineage {
        let is_same = |session: &&Arc<Session>| {
            session.seed == self.options.seed
                && session.techniques == self.options.techniques
                && !session.is_abandoned()
                && session.fork_gaps().is_empty()
                && !Campaign::switches_on(&session.config(), self.config)
                && harness.runs_the_same(&session.harness)
        };
        if let Some(before) = before.as_ref().filter(is_same) {
            return Lineage::Same(before.clone());
        }
        match (self.retired.get(key).filter(is_same), before) {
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

    /// The session on a contract, with the findings that still fail.
    fn session(&mut self, harness: Arc<Harness>, lineage: Lineage) -> Arc<Session> {
        let mut near_edit = Vec::new();
        let (session, before, findings) = match lineage {
            Lineage::Same(before) => {
                let session = before.migrate_to(harness, self.config.clone(), self.generation);
                let findings = before.with_undecided(&before.take_findings());
                (session, Some(before), findings)
            }
            Lineage::Restored(restored, before) => {
                let session = self.seeded(restored.migrate_to(harness, self.config.clone(), self.generation));
                before.iter().for_each(|before| session.take_files_of(before));
                // The restored session's findings apply again, even if the build in between fixed them.
                self.record_other_world(&session);
                session.replay(&restored.findings_to_replay());
                let findings = before.iter().flat_map(|it| it.with_undecided(&it.findings())).collect::<Vec<_>>();
                self.report_fixed(session.replay_earlier(&findings));
                session.report_undeployable();
                self.ended.extend(before.map(|before| (before.harness.key(), before)));
                self.back.push(session.clone());
                return session;
            }
            Lineage::Changed(before) => {
                let change = self.change_to(&before.harness, &harness);
                let adaptation = Adaptation::between(&before.harness.calls, &harness.calls);
                let reach;
                (reach, near_edit) = before.shared.reach().rebased(&harness, &adaptation);
                let corpus = near_edit.iter().cloned().chain(before.corpus_for(&harness)).collect();
                let targets = targets(&self.options, &before, &harness, &change);
                let session =
                    self.fresh(harness).with_earlier(&before, &change).with_corpus(corpus).with_part_of(&before);
                *session.shared.reach() = reach;
                let findings = before.with_undecided(&before.findings());
                self.ended.insert(before.harness.key(), before);
                (session.with_targets(targets), None, findings)
            }
            Lineage::Seeded(corpus, findings) => {
                let targets = self.options.targets_of(&harness);
                let session = self.seeded(self.loading(harness, corpus).with_targets(targets));
                // Only the session that produced these findings reports them as fixed.
                self.record_other_world(&session);
                session.replay_earlier(&Earlier::all(&findings, true));
                return session;
            }
            Lineage::New => {
                let targets = self.options.targets_of(&harness);
                (self.loading(harness, Vec::new()).with_targets(targets), None, Vec::new())
            }
        };
        let session = self.seeded(session);
        self.record_other_world(&session);
        self.report_fixed(session.replay_earlier(&findings));
        near_edit.truncate(self.probes);
        // The fuzzers replay the same sequences, so slow ones are left to them.
        let goes_on = within(QUICK_BLOCKS, || session.probe(&near_edit)) == Ok(false);
        self.probes = if goes_on { self.probes - near_edit.len() } else { 0 };
        if let Some(before) = before {
            let is_new = |suite: &Arc<Harness>| !before.suites.iter().any(|known| known.runs_the_same(suite));
            if self.options.until_quiet && session.is_quiet() && session.suites.iter().any(is_new) {
                session.refresh();
                self.back.push(session.clone());
            }
            session.report_undeployable();
            before.hand_over(session.clone());
        }
        session
    }

    /// Records whether a session's contract is also fuzzed in another world.
    fn record_other_world(&self, session: &Session) {
        if session.harness.observed_in().is_none() && self.made.contains(&session.harness.contract) {
            session.set_has_other_world();
        }
    }

    /// A session on a contract that is new in this process: it starts from the corpus store and this corpus.
    fn loading(&self, harness: Arc<Harness>, corpus: Vec<Sequence>) -> Session {
        let session = self.fresh(harness).with_archive(self.options.archive.as_ref());
        let session = session.with_exchange(self.options.exchange.as_ref());
        let mut kept = session.load_corpus();
        kept.sequences.extend(corpus);
        kept.sequences.splice(..0, session.replay_kept(&kept.findings));
        if kept.sequences.is_empty() {
            session.prune_unconfirmed(true);
        }
        session.with_corpus(kept.sequences)
    }

    fn fresh(&self, harness: Arc<Harness>) -> Session {
        let listener = self.campaign.listener.clone();
        let session = Session::new(harness, self.config.clone(), self.options.seed, self.generation, listener);
        let session = session.with_techniques(self.options.techniques).with_quiet_after(self.options.quiet_after);
        session.with_replays_only(self.options.replays_only)
    }

    /// The change from a build that a session was on to the new build.
    fn change(&mut self, before: &Harness) -> Arc<CodeChange> {
        let known = self.changes.iter().find(|(programs, _)| Arc::ptr_eq(programs, &before.programs));
        if let Some((_, change)) = known {
            return change.clone();
        }
        let change = CodeChange::between((&before.build, &before.programs), (self.build, &self.programs));
        let change = Arc::new(change);
        self.changes.push((before.programs.clone(), change.clone()));
        change
    }

    /// The change from a harness to a new one, which may itself be of the old build.
    fn change_to(&mut self, before: &Harness, harness: &Harness) -> Arc<CodeChange> {
        if Arc::ptr_eq(&harness.programs, &self.programs) {
            return self.change(before);
        }
        Arc::new(CodeChange::between((&before.build, &before.programs), (&harness.build, &harness.programs)))
    }

    fn report_fixed(&self, ids: Vec<String>) {
        for id in ids {
            (self.campaign.listener)(Event::Fixed { generation: self.generation, id });
        }
    }
}

/// The targets after a change: changed blocks, and blocks of targets that were open before and still exist. If there are none,
/// as after a change of settings, the targets of a first build. Targets that the user named replace all of these.
fn targets(options: &Options, before: &Session, harness: &Harness, change: &CodeChange) -> Targets {
    if !options.targets.is_empty() {
        return options.targets_of(harness);
    }
    let waiting = if before.targets.guide() { before.targets.open_blocks() } else { Vec::new() };
    let waiting: BTreeSet<_> = waiting.into_iter().collect();
    let code = harness.code();
    let changed = code.iter().flat_map(|id| change.changed_in(*id).iter().map(|block| (*id, *block)));
    let still = code.iter().flat_map(|id| {
        let blocks = harness.programs.get(*id).block_ids();
        blocks.map(move |block| (*id, block))
    });
    let still = still.filter(|(id, block)| change.old(*id, *block).is_some_and(|old| waiting.contains(&old)));
    let targets = Targets::of_blocks(harness, changed.chain(still));
    if targets.is_empty() { options.targets_of(harness) } else { targets }
}
