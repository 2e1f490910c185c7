//! Rebasing moves the sessions of a campaign to a new build. If a contract runs the same code as before, whatever its name,
//! file and lines are now, its session continues and only the findings are replayed. If the code changed, a new session replays
//! the old corpus, entries that reached new code first, with the changed blocks as targets. A new contract is seeded with the
//! corpus of a removed or changed contract that shares functions with it.
//!
//! Sessions that the last change ended are kept as retired sessions: if the next change undoes it, they continue.
//!
//! In an editor, one world and one test contract get a head start (`head_start.rs`).
//!
//! The findings that the edit may affect are replayed and reported before their fuzzer runs, and the others right after the
//! fuzzers have started (`postponed.rs`). Slow replays and duplicates are left to the workers: if several worlds found
//! the same bug, only one of the findings is replayed at once.

mod carry;
mod contained;
mod flips;
mod head_start;
mod lineage;
mod postponed;
mod proxies;
mod turn;
mod worlds;

use super::{
    model::Campaign,
    oversize::oversize,
    panics::Panics,
    planning::{Planned, Planning},
    recordings::Recordings,
};
use crate::pool::task;
use bellwether_finding::distinct;
use bellwether_fuzzer::Triage;
use bellwether_fuzzer::{
    Event, Session,
    session::{
        link_relatives, link_worlds, retry_in_real_worlds,
        sessions::{Sessions, rank_support},
    },
};
use bellwether_search::corpus::exchange::Topic;
use bellwether_source::{
    compile::{Build, ContractId, SetupFact},
    project::Config,
};
use bellwether_world::harness::{HarnessKind, Key};
use lineage::Contract;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use turn::Rebase;

impl Campaign {
    /// Moves every session to a new build. Findings are replayed before this returns; those that still fail and those that are
    /// fixed have been reported by then. Only slow replays, and duplicates of a finding that still fails, come later. Contracts
    /// whose sources failed to compile keep their last session; sessions whose code did not change continue.
    pub fn rebase(&self, build: &Arc<Build>, config: &Config, generation: u64) {
        self.rebase_until(build, config, generation, Arc::new(|| false));
    }

    /// Like `rebase`, but stops planning worlds once `stop` returns true. New contracts left unplanned get no world. If
    /// a contract with a session is left unplanned, this returns false, and the caller has to rebase again.
    pub fn rebase_until(
        &self,
        build: &Arc<Build>,
        config: &Config,
        generation: u64,
        stop: Arc<dyn Fn() -> bool + Send + Sync>,
    ) -> bool {
        let _rebasing = self.lock_rebase();
        let numbered = self.numbering.lock().programs(build);
        let (options, programs) = (self.options(), Arc::new(numbered));
        let retired = self.retired.lock().clone();
        self.plans.retain(build);
        self.record_known_setups(build);
        let mut orphans = self.orphans().clone();
        orphans.begin(build, config, options.archive.as_deref());
        let of_retired = Vec::from_iter(retired.values().flat_map(|session| session.findings()));
        let shown = self.findings().into_iter().chain(distinct(&of_retired).into_iter().cloned()).collect();
        let panics = Arc::new(Panics::new(build.clone(), generation, self.listener.clone()));
        *self.panics.lock() = Some(panics.clone());
        let mut turn = Rebase {
            campaign: self,
            options,
            config,
            build,
            planning: Planning {
                plans: &self.plans,
                build,
                programs: programs.clone(),
                config,
                stop,
                panics: &panics,
                turns: None,
            },
            programs,
            generation,
            changes: Vec::new(),
            flips: Vec::new(),
            retired,
            ended: Sessions::new(),
            back: Vec::new(),
            worldless: BTreeMap::new(),
            orphans,
            made: BTreeSet::new(),
            subclasses: BTreeMap::new(),
            suites: Vec::new(),
            affected_suites: None,
            edits: Vec::new(),
            edit: None,
            edited: Vec::new(),
            shown,
            postponed: Vec::new(),
        };
        let ids = turn.options.contracts_of(build);
        // With a transaction budget, all contracts start together, so that the budget is spent deterministically.
        if self.sessions().is_empty() && turn.retired.is_empty() && turn.options.executions.is_none() {
            turn.first_build(ids);
            return true;
        }
        turn.next_build(&ids)
    }

    /// A failing setup may only lack a fork or the final build. That is ruled out if it has worked without them.
    fn record_known_setups(&self, build: &Build) {
        for session in self.sessions().values().filter(|session| session.harness.kind() == HarnessKind::Test) {
            let before = &session.harness;
            let (file, name) = before.build.qualified_name(before.contract);
            let Some(contract) = build.find_contract(file, name) else { continue };
            let provisional_before = before.build.awaited_by_setup(before.contract);
            let has_worked =
                before.world.setup_failure.is_none() && build.awaited_by_setup(contract).is_subset(&provisional_before);
            if has_worked || before.world.reports_setup {
                build.record_setup_fact(contract, SetupFact::HasWorked);
            }
        }
    }
}

impl Rebase<'_> {
    /// Plans the worlds, and moves the sessions there. Returns false if the planning of a session's world was interrupted.
    fn next_build(&mut self, ids: &[ContractId]) -> bool {
        let campaign = self.campaign;
        let recomputed = campaign.recomputed_findings();
        let mut hold = None;
        let mut early = Vec::new();
        if campaign.keeps_states && self.options.executions.is_none() {
            // Work on the old build would compete with the planning.
            hold = Some(campaign.queue.hold());
            early = self.head_start(&mut hold);
            // The search of the last edit goes on, since this build may only add files from the background.
            if campaign.is_searching_edit() {
                hold = None;
            }
            self.planning.turns = Some(campaign.queue.turns(campaign.is_hurried.clone()));
        }
        let planning = &self.planning;
        let (planned, recordings) = rayon::join(|| planning.all(ids), || Recordings::plan(planning, ids));
        drop(hold);

        // Records the tests that pass on the old build.
        campaign.tests();
        self.end_head_start(early);
        if self.lacks_plan_of_session(&planned, &recordings) {
            self.replay_postponed(&Sessions::new());
            return false;
        }
        self.later_build(planned, recordings);
        self.report_fixed((&recomputed - &campaign.recomputed_findings()).into_iter().collect());
        true
    }

    fn lacks_plan_of_session(&self, planned: &[Planned], recordings: &Recordings) -> bool {
        let sessions = self.campaign.sessions();
        let has_session = |id: ContractId| {
            sessions.keys().any(|key| (key.file.as_str(), key.name.as_str()) == self.build.qualified_name(id))
        };
        planned.iter().any(|(id, planned)| planned.is_err() && has_session(*id))
            || recordings.is_interrupted && sessions.values().any(|session| session.harness.recorded().is_some())
    }

    /// Opens a session for each contract as soon as its world is planned: the open file first, then tests, then
    /// production contracts.
    fn first_build(&mut self, mut ids: Vec<ContractId>) {
        let (queue, products) = (&self.campaign.queue, self.build.products(self.config));
        let looked = queue.looked();
        ids.sort_by_cached_key(|id| {
            let (file, name) = self.build.qualified_name(*id);
            let path = &self.build.source(self.build.shown_at(*id).0).path;
            let is_test = HarnessKind::of(self.build, *id) == HarnessKind::Test;
            (looked.as_ref() != Some(path), !is_test, products.support(file, name).is_some())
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
                let behind_proxies = self.proxy_worlds(&sessions, &mut Sessions::new());
                self.open(behind_proxies, &mut new);
                sessions.extend(new.clone());
                self.report_flips(&sessions);
                self.settle_panics(&sessions);
                self.settle_orphans(&sessions);
            }
            queue.expect_more(!is_last);
            self.start(&sessions, &new);
        };
        let last = planning.in_parts(&ids, |planned| add(planned, false));
        add(last, true);
    }

    /// Moves the sessions to the planned worlds.
    fn later_build(&mut self, planned: Vec<Planned>, recordings: Recordings) {
        let campaign = self.campaign;
        campaign.queue.begin(self.generation);
        campaign.history().set_build(self.build);
        let (mut old, mut sessions) = (campaign.sessions().clone(), Sessions::new());
        let mut contracts = self.contracts(planned, &mut old);
        self.add_set_up_worlds(&sessions, recordings, &mut contracts, &mut old);
        self.open(contracts, &mut sessions);
        let behind_proxies = self.proxy_worlds(&sessions, &mut old);
        self.open(behind_proxies, &mut sessions);
        for (key, session) in old {
            if self.is_of_last_good_code(&key, &session) {
                let harness = session.harness.clone();
                let lineage = self.lineage(&key, Some(session), &harness);
                sessions.extend(self.contained_session(harness, lineage).map(|session| (key, session)));
            } else {
                let postponed = self.take_postponed(&session);
                self.report_fixed(Triage::of(&session).replay_earlier(&postponed));
                if session.findings().iter().all(|finding| self.is_dispensable(finding)) {
                    session.discard_findings();
                }
                self.orphans.add(&session, self.build);
                self.ended.insert(key, session);
            }
        }
        self.report_flips(&sessions);
        self.settle_panics(&sessions);
        self.settle_orphans(&sessions);
        if !self.ended.is_empty() || !self.back.is_empty() {
            *campaign.retired.lock() = std::mem::take(&mut self.ended);
        }
        campaign.queue.expect_more(false);
        self.start(&sessions, &sessions);
        if campaign.keeps_states {
            let retired = campaign.retired.lock().clone();
            retired.values().for_each(|session| session.put_away());
        }
    }

    /// Replays the findings that waited for one of these sessions, and keeps the others.
    fn settle_orphans(&mut self, sessions: &Sessions) {
        let selected = self.options.contracts_of(self.build);
        let missing_proxy = |key: &Key| self.campaign.baseline.lock().missing.skip(key);
        let products = self.build.products(self.config);
        let gone = self.orphans.settle(self.build, &products, sessions, &selected, &self.worldless, missing_proxy);
        *self.campaign.orphans() = std::mem::take(&mut self.orphans);
        self.report_fixed(gone);
    }

    /// Opens a session for each of these contracts.
    fn open(&mut self, mut contracts: Vec<Contract>, sessions: &mut Sessions) {
        // A new world takes its targets from the others.
        contracts.sort_by_key(|contract| contract.lineage.is_new());
        if let Some(exchange) = &self.options.exchange {
            exchange.subscribe(&contracts.iter().map(|contract| Topic::of(&contract.key)).collect::<Vec<_>>());
        }
        for Contract { key, harness, lineage } in contracts {
            // Tests are never deployed on a chain, and a contract that a test deploys is reported by its own session.
            let is_reported = !harness.has_fixed_setup() && harness.proxied().is_none();
            if let Some(what) = oversize(&harness).filter(|_| is_reported) {
                (self.campaign.listener)(Event::Oversized {
                    generation: self.generation,
                    harness: harness.clone(),
                    what,
                });
            }
            let is_new = lineage.is_new();
            let Some(session) = self.contained_session(harness, lineage) else { continue };
            if !is_new && session.edit.is_some() && session.has_own_edit() {
                self.edited.push(session.clone());
            }
            sessions.insert(key, session);
        }
    }

    /// Starts a fuzzer for each of the `new` sessions, which `sessions` already includes. The pool adds more for idle threads.
    fn start(&mut self, sessions: &Sessions, new: &Sessions) {
        let (campaign, queue) = (self.campaign, &self.campaign.queue);
        rank_support(sessions, self.config);
        link_relatives(sessions);
        let (linked, has_postponed) = (link_worlds(sessions), !self.postponed.is_empty());
        if has_postponed {
            queue.expect_more(true);
        } else {
            retry_in_real_worlds(&linked);
        }
        campaign.share_memory(sessions, self.config);
        campaign.sessions().clone_from(sessions);
        let lacks_fuzzer = |session: &&Arc<Session>| {
            let is_back = self.back.iter().any(|back| Arc::ptr_eq(back, session));
            !session.is_quiet() && (is_back || session.shared.fuzzers() == 0)
        };
        let mut tasks = queue.unpark();
        tasks.extend(new.values().filter(lacks_fuzzer).filter_map(task::fuzzer));
        let mut tasks = task::interleaved(tasks, sessions);
        tasks.extend(new.values().filter_map(task::shrink));
        if self.edit.is_some() || !self.back.is_empty() {
            queue.reset_usage();
        }
        campaign.pool.bring_to_foreground();
        queue.fill(self.generation, tasks);
        if has_postponed {
            self.replay_postponed(sessions);
            retry_in_real_worlds(&linked);
            queue.expect_more(false);
            queue.fill(self.generation, sessions.values().filter_map(task::shrink).collect());
        }
    }
}
