//! A [`Session`] fuzzes one contract of one build. It owns the state that its fuzzers share: coverage, corpus, targets and
//! findings. Each `Fuzzer` is one worker's part of it. If the next build runs the same code, the session continues in a new
//! one, which shares everything but the findings.

use super::{
    archive::Archive, call_records::CallRecords, edit::Edit, findings::Findings, fuzz_runs, priority::Relevance,
    role::Role, settings::SearchSettings, shared::SessionShared, shrink_queue::ShrinkQueue, steering::Steering,
};
use crate::{
    event::{Event, EventSink},
    target::Targets,
    techniques::Techniques,
};
use bellwether_evm::{
    code::{CodeChange, Stage},
    evm::{Observation, Outcome},
};
use bellwether_finding::{Discovery, Finding};
use bellwether_oracle::oracle::{self, OracleSet, Violation, is_stated};
use bellwether_search::{
    corpus::{Coverage, InheritedCorpus, MemoryAccount, ReplayQueue, Share, Shared},
    tuning::Tuning,
};
use bellwether_source::{
    compile::SourceId,
    project::{Config, Level},
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{Adaptation, CallId, Sequence},
};
use parking_lot::{Mutex, MutexGuard, RwLock};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc, OnceLock, Weak,
        atomic::{AtomicBool, Ordering},
    },
};

/// At full branch coverage, and for mocks and stateless tests, the plateau threshold is divided by this. Heuristic.
const QUIET_SHARE: u64 = 10;

/// One contract being fuzzed.
pub struct Session {
    /// The contract that is fuzzed, with its world.
    pub harness: Arc<Harness>,
    pub generation: u64,
    /// Whether the session runs an earlier build's code, because its file is not compiled in the current build.
    pub is_outdated: bool,
    /// The test contracts whose tests are its seeds.
    pub suites: Vec<Arc<Harness>>,
    pub settings: SearchSettings,
    config: RwLock<Config>,

    /// The coverage of its code.
    pub coverage: Coverage,
    /// In the world of a test contract, the part of the coverage that the fuzzer's own calls reached.
    pub(super) own_coverage: Option<Coverage>,
    /// The targets in its code.
    pub targets: Arc<Targets>,
    pub steering: Steering,
    /// The edit that its targets come from.
    pub edit: Option<Arc<Edit>>,
    pub(crate) relevance: Relevance,

    pub shared: Arc<SessionShared>,
    /// The memory that its corpus takes.
    pub meter: Arc<MemoryAccount>,
    pub archive: Archive,
    pub findings: Findings,
    /// The findings that are still to be shrunk.
    pub shrinks: ShrinkQueue,

    pub role: Role,
    pub(super) links: Links,
    pub(super) listener: EventSink,
    /// Whether the deployment failure was already reported for this build.
    has_reported_undeployable: AtomicBool,
}

/// The other sessions that a session passes its findings to.
#[derive(Default)]
pub(super) struct Links {
    /// The successor on the next build.
    next: OnceLock<Arc<Session>>,
    /// For an inferred world, the sessions of its contract in the project's own worlds.
    pub(super) real_worlds: Mutex<Vec<Weak<Session>>>,
    /// For each file that defines its contract or a base, the inferred worlds of the contracts that are made of that file.
    pub(super) relatives: Mutex<BTreeMap<SourceId, Vec<Weak<Session>>>>,
    /// The project's files that define its contract and the bases.
    pub(super) own_files: OnceLock<BTreeSet<SourceId>>,
}

impl Links {
    /// The contract's sessions in the project's own worlds, the most real first.
    pub(super) fn real_worlds(&self) -> Vec<Arc<Session>> {
        self.real_worlds.lock().iter().filter_map(Weak::upgrade).collect()
    }
}

impl std::fmt::Debug for Session {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Session").field("contract", &self.harness.compiled().name).finish_non_exhaustive()
    }
}

impl Session {
    /// A session without coverage, corpus or findings.
    pub fn new(harness: Arc<Harness>, config: Config, seed: u64, generation: u64, listener: EventSink) -> Self {
        let meter = MemoryAccount::new();
        let targets = Arc::<Targets>::default();
        Self {
            generation,
            is_outdated: false,
            suites: Vec::new(),
            settings: SearchSettings::with_seed(seed),
            config: RwLock::new(config),
            coverage: Coverage::new(harness.programs.clone(), meter.clone()),
            own_coverage: harness.observed_in().map(|_| Coverage::new(harness.programs.clone(), meter.clone())),
            steering: Steering::new(harness.clone(), targets.clone()),
            targets,
            edit: None,
            relevance: Relevance::default(),
            shared: Arc::new(SessionShared::new(ReplayQueue::default())),
            meter,
            archive: Archive::new(harness.clone(), None, None),
            findings: Findings::default(),
            shrinks: ShrinkQueue::default(),
            role: Role::default(),
            links: Links::default(),
            listener,
            has_reported_undeployable: AtomicBool::new(false),
            harness,
        }
    }

    /// The session on the next build, which runs the same code: it has new source locations, settings and findings, and shares
    /// the rest.
    pub fn migrate_to(&self, harness: Arc<Harness>, config: Config, generation: u64) -> Self {
        let targets = Arc::new(self.targets.migrate_to(&self.harness, &harness));
        Self {
            generation,
            is_outdated: false,
            suites: Vec::new(),
            settings: self.settings.clone(),
            config: RwLock::new(config),
            coverage: self.coverage.migrate_to(harness.programs.clone()),
            own_coverage: self.own_coverage.as_ref().map(|own| own.migrate_to(harness.programs.clone())),
            steering: self.steering.migrate_to(harness.clone(), targets.clone()),
            targets,
            edit: self.edit.clone(),
            relevance: self.relevance.clone(),
            shared: self.shared.clone(),
            meter: self.meter.clone(),
            archive: self.archive.migrate_to(harness.clone()),
            findings: Findings::default(),
            shrinks: ShrinkQueue::default(),
            role: Role::default(),
            links: Links::default(),
            listener: self.listener.clone(),
            has_reported_undeployable: AtomicBool::new(false),
            harness,
        }
    }

    /// Carries over the earlier coverage of unchanged code.
    #[must_use]
    pub fn with_earlier(self, before: &Self, change: &CodeChange) -> Self {
        let coverage = self.coverage.with_earlier(self.harness.contract, &before.coverage, change);
        Self { coverage, ..self }
    }

    /// Sets the corpus to replay.
    #[must_use]
    pub fn with_corpus(self, sequences: Vec<Sequence>) -> Self {
        self.with_replays(ReplayQueue::of(sequences))
    }

    #[must_use]
    pub fn with_replays(self, replays: ReplayQueue) -> Self {
        Self { shared: Arc::new(SessionShared::new(replays)), ..self }
    }

    #[must_use]
    pub fn with_relevance(self, relevance: Relevance) -> Self {
        Self { relevance, ..self }
    }

    /// Reuses the store files and sync state of the session before an edit.
    #[must_use]
    pub fn with_archive_of(self, before: &Self) -> Self {
        let archive = before.archive.after_edit(self.harness.clone(), before.shared.has_evicted_coverage());
        Self { archive, ..self }
    }

    /// Queues the saved corpus for its replay, unless it is loaded already.
    pub fn load_entries(&self) {
        self.archive.load_entries(&self.shared.replays);
    }

    /// Whether received sequences are waiting, which wakes an idle session.
    pub fn has_received(&self) -> bool {
        let Some(handle) = &self.archive.exchange else { return false };
        !self.shared.replays.is_empty() || handle.has_record()
    }

    /// Deletes its confirmed findings, in the store too.
    pub fn discard_findings(&self) {
        for finding in self.take_findings() {
            self.archive.release_finding(&finding.id);
        }
    }

    /// Evicts entries and states over the memory bound; used when no fuzzer adds any.
    pub fn make_room(&self) {
        self.shared.make_room(&self.meter);
    }

    /// Sets the session that continues this one.
    pub fn hand_over(&self, next: Arc<Self>) {
        // The successor is set only once: a build has one session for each contract.
        let _ = self.links.next.set(next);
    }

    /// The session that continues this one on the newest build.
    pub fn successor(&self) -> Option<&Arc<Self>> {
        let first = self.links.next.get();
        std::iter::successors(first, |session| session.links.next.get()).last()
    }

    /// Sets the enabled techniques.
    #[must_use]
    pub fn with_techniques(mut self, techniques: Techniques) -> Self {
        self.settings.techniques = techniques;
        self
    }

    /// Sets the search parameters.
    #[must_use]
    pub fn with_tuning(mut self, tuning: Tuning) -> Self {
        self.settings.tuning = Arc::new(tuning);
        self
    }

    /// Sets the targets. Targets that are already covered, such as blocks unchanged since an earlier build, count as
    /// reached.
    #[must_use]
    pub fn with_targets(self, targets: Targets) -> Self {
        targets.reach_covered(&self.coverage);
        let targets = Arc::new(targets);
        Self { steering: Steering::new(self.harness.clone(), targets.clone()), targets, ..self }
    }

    /// Applies new settings while fuzzers run, and updates the levels and suppressions of findings.
    pub fn configure(&self, config: &Config) {
        // This lock is released before the findings are locked, since a claim reads the settings while it holds the findings.
        *self.config.write() = config.clone();
        self.findings.judge_by(config);
    }

    pub fn config(&self) -> Config {
        self.config.read().clone()
    }

    /// The level that the settings give a violation.
    pub(crate) fn level(&self, violation: &Violation) -> Level {
        let config = self.config.read();
        // Names are looked up only if they matter: a violation that is switched off may be seen in each transaction.
        match config.levels.as_deref() {
            None | Some([]) => config.level(violation.oracle),
            Some(_) => config.level_at(violation.oracle, &violation.place.names(&self.harness.build)),
        }
    }

    /// The oracles that are switched on.
    pub(crate) fn oracles(&self) -> OracleSet {
        let config = self.config.read();
        OracleSet::of(&self.harness, oracle::enabled(&config)).under(&config)
    }

    /// Adds the coverage of a transaction; true if any of it is new.
    pub(crate) fn cover(&self, observation: &Observation) -> bool {
        let is_new = self.coverage.add(observation);
        if is_new {
            self.targets.reach(observation, || (self.executions(), self.shared.started.elapsed()));
            if let Some(edit) = &self.edit
                && self.targets.reached() > 0
            {
                edit.log_first_reach();
            }
        }
        is_new
    }

    /// Counts a transaction, and returns the number of transactions so far.
    pub(crate) fn count(&self) -> u64 {
        if let Some(edit) = &self.edit {
            edit.count_execution();
        }
        self.shared.count()
    }

    /// Transactions executed.
    pub fn executions(&self) -> u64 {
        self.shared.executions()
    }

    /// The discovery of a finding that is made now.
    pub fn discovery(&self) -> Discovery {
        let elapsed = Some(self.shared.started.elapsed());
        Discovery { seed: self.settings.seed, executions: self.executions(), elapsed }
    }

    /// The transactions spent on triage, which do not count as executions.
    pub fn trial_runs(&self) -> u64 {
        self.shared.trial_runs()
    }

    /// The fuzzing transactions that succeeded.
    pub(crate) fn succeeded(&self) -> u64 {
        self.shared.succeeded()
    }

    /// Restarts the plateau count, after new coverage or a new finding.
    pub fn refresh(&self) {
        self.shared.refresh();
    }

    /// The transactions that replayed sequences of an earlier build or another machine.
    pub fn rerun(&self) -> u64 {
        self.shared.replays.transactions()
    }

    /// Whether coverage has plateaued, or the contract cannot be deployed. At full branch coverage, a tenth of the
    /// usual transactions is enough.
    pub fn is_quiet(&self) -> bool {
        self.has_plateau(|length| self.shared.is_quiet(length))
            && !self.has_runs_due()
            && !self.has_unconfirmed_states()
    }

    /// Whether states from before the edit have yet to be confirmed.
    pub fn has_unconfirmed_states(&self) -> bool {
        !self.is_over() && !self.is_abandoned() && !self.shared.kept_states().unconfirmed.is_empty()
    }

    /// Whether it has searched from a state that the new code does not reach, and so has to start again.
    pub fn has_wrong_state(&self) -> bool {
        self.shared.kept_states().has_wrong_state
    }

    /// Whether half of the plateau has passed. Work that was put off has to start now, or the session idles without it.
    pub(crate) fn is_nearly_quiet(&self) -> bool {
        let fruitless = self.executions().saturating_sub(self.shared.last_discovery());
        self.has_plateau(|length| fruitless > length / 2)
    }

    /// Whether the session's plateau, whose length is given in transactions, `has_passed`. Coverage is slow to count, so the
    /// short plateau is tried before its condition.
    fn has_plateau(&self, has_passed: impl Fn(u64) -> bool) -> bool {
        has_passed(self.settings.quiet_after)
            || has_passed(self.settings.quiet_after / QUIET_SHARE) && (self.is_minor() || self.has_reached_everything())
    }

    /// Whether the fuzzer is still working toward the required runs of a fuzz test.
    pub(super) fn has_runs_due(&self) -> bool {
        self.given_up().is_none() && fuzz_runs::are_due(&self.harness, &self.call_records(), self.executions())
    }

    /// Whether a fuzz test needs more runs in order to pass.
    pub(crate) fn lacks_runs(&self, test: CallId) -> bool {
        fuzz_runs::is_short(&self.harness, &self.call_records(), test)
    }

    pub fn call_records(&self) -> MutexGuard<'_, CallRecords> {
        self.shared.call_records.lock()
    }

    /// Whether the contract is a mock, or a test contract without call sequences.
    fn is_minor(&self) -> bool {
        self.role.is_support()
            || (self.harness.kind() == HarnessKind::Test && self.harness.calls.state_changing().is_empty())
    }

    /// Whether the contract has full branch coverage. Always false for tests and properties, which can still fail then.
    fn has_reached_everything(&self) -> bool {
        let branches = self.branches();
        self.harness.kind() == HarnessKind::Contract && branches.covered == branches.known
    }

    /// Covered directions of the branches in the source of the contract.
    pub fn branches(&self) -> Share {
        self.coverage.alone().branches(self.harness.contract)
    }

    /// Counts a panic of one of its fuzzers, and returns the number of panics so far.
    pub fn count_panic(&self) -> usize {
        self.shared.count_panic()
    }

    /// Whether its fuzzers panicked so often that it is no longer fuzzed.
    pub fn is_abandoned(&self) -> bool {
        self.shared.is_abandoned()
    }

    /// The number of distinct paths that were kept.
    pub fn path_count(&self) -> usize {
        self.shared.path_count()
    }

    /// Why the contract cannot be deployed, if so.
    pub fn undeployable(&self) -> Option<&str> {
        self.shared.undeployable()
    }

    /// Why the contract is no longer fuzzed, if so.
    pub(crate) fn given_up(&self) -> Option<String> {
        let panics = self.shared.panics();
        let abandoned = || format!("Bellwether had {panics} internal errors while fuzzing it, and stopped");
        self.explain_undeployable().or_else(|| self.is_abandoned().then(abandoned))
    }

    /// Why the contract cannot be deployed, if so, and which subclass runs its code instead.
    fn explain_undeployable(&self) -> Option<String> {
        let why = self.undeployable()?;
        Some(match self.role.subclass() {
            Some(subclass) => format!("its code runs only in the tests' subclass `{subclass}`. On its own, {why}"),
            None => why.to_owned(),
        })
    }

    /// Whether there is anything to run: a function, or a check in the constructor.
    pub(super) fn has_anything_to_run(&self) -> bool {
        let harness = &self.harness;
        let creation = harness.programs.get(harness.programs.id(harness.contract, Stage::Creation));
        let has_check = || creation.conditions.branches.keys().any(|pc| creation.is_in_source(*pc));
        !harness.calls.calls().is_empty()
            || !harness.calls.rules().properties.is_empty()
            || !harness.interface().skipped.is_empty()
            || has_check()
    }

    /// Records that nothing is left to run.
    pub(crate) fn finish(&self) {
        self.shared.finish();
    }

    /// Whether there is nothing left to run.
    pub fn is_over(&self) -> bool {
        self.is_undeployable() || self.shared.is_finished()
    }

    /// Whether the contract cannot be deployed.
    pub fn is_undeployable(&self) -> bool {
        self.shared.is_undeployable()
    }

    pub(crate) fn give_up(&self, why: String) {
        self.shared.give_up(why);
        self.report_undeployable();
    }

    /// Reports once for each build that the contract cannot be deployed, if so.
    pub fn report_undeployable(&self) {
        if let Some(why) = self.explain_undeployable().filter(|_| self.has_anything_to_run())
            && !self.role.has_other_world()
            && !self.has_reported_undeployable.swap(true, Ordering::Relaxed)
        {
            self.emit(Event::Undeployable { generation: self.generation, harness: self.harness.clone(), why });
        }
    }

    /// Adds an entry or a state of a fuzzer to the shared corpus, and updates the corpus store.
    pub(crate) fn share(&self, fuzzer: usize, shared: Shared) {
        if let Shared::Entry(entry) = &shared {
            self.archive.add_entry(entry);
        }
        self.shared.share(fuzzer, shared, &self.meter);
    }

    /// The contracts, as `FILE:NAME`, whose upgrade validation the setup or a call skipped.
    pub fn unvalidated(&self) -> BTreeSet<String> {
        self.call_records().0.values().flat_map(|record| &record.unvalidated).cloned().collect()
    }

    /// Describes an outcome, with the names of custom errors.
    pub(crate) fn describe_outcome(&self, outcome: &Outcome) -> String {
        outcome.told_in_words(|selector| self.harness.build.error_name(selector).map(str::to_owned))
    }

    /// Sends an event.
    pub(crate) fn emit(&self, event: Event) {
        if let Event::Found { finding, .. } = &event
            && let Some(edit) = &self.edit
            && is_stated(finding.violation.oracle)
            && finding.most.is_serious()
        {
            let place = finding.violation.place;
            edit.close_check(&finding.harness.build, (place.source, place.span));
        }
        (self.listener)(event);
    }

    /// Confirmed findings, ordered by violation.
    pub fn findings(&self) -> Vec<Arc<Finding>> {
        self.findings.all()
    }

    /// The confirmed findings, and those of earlier builds that were not replayed yet.
    pub fn findings_to_replay(&self) -> Vec<Arc<Finding>> {
        [self.findings(), self.shrinks.rechecks()].concat()
    }

    /// Moves the confirmed findings out, for the next build to replay. Later findings need another call.
    pub fn take_findings(&self) -> Vec<Arc<Finding>> {
        self.findings.take()
    }

    /// The corpus of a session that has ended, for the interface of other code. To free the earlier builds, the session drops the spare
    /// sequences that it has inherited and not converted yet.
    pub fn hand_over_corpus(&self, next: &Harness) -> InheritedCorpus {
        let adaptation = Adaptation::between(&self.harness.calls, &next.calls);
        InheritedCorpus::new(self.shared.shared(), self.shared.replays.hand_over(), adaptation)
    }
}
