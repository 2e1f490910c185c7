//! A [`Campaign`] fuzzes all contracts of a project, on the threads of a [`Pool`], until it is dropped. `rebase.rs` moves it to
//! a new build.

use super::{
    baseline::Baseline,
    orphans::Orphans,
    panics::Panics,
    unreplayed::{Unreplayed, mark_inconclusive},
};
use crate::pool::{Pool, Usage, focus::Focus, queue::Queue, task};
use bellwether_diff::Diff;
use bellwether_evm::code::Numbering;
use bellwether_finding::{Finding, distinct};
use bellwether_fork::{
    budget::{self, Budget, Stop},
    panics::Activity,
};
use bellwether_fuzzer::session::hints::hints;
use bellwether_fuzzer::session::remarks::remarks;
use bellwether_fuzzer::{
    Event, EventSink, Options, Progress, Remark, Session, Survey, TargetReport,
    session::{
        sessions::{Sessions, rank_support},
        shrinks::Shrinks,
        worlds::Worlds,
    },
    verdict::{History, Tests, judge_tests},
};
use bellwether_oracle::oracle::OracleMeta;
use bellwether_search::corpus::memory;
use bellwether_source::project::{Config, Level};
use bellwether_world::{harness::Harness, world::Plans};
use parking_lot::{Mutex, MutexGuard};
use std::{
    collections::BTreeSet,
    sync::Arc,
    sync::mpsc,
    time::{Duration, Instant},
};

/// All sessions of a project, and their queue in a pool.
pub struct Campaign {
    options: Mutex<Options>,
    pub(super) listener: EventSink,
    /// Locked only briefly, and never during a replay, so that asking for progress does not block.
    sessions: Mutex<Sessions>,
    /// Held during a rebase and while the campaign is cleared, so that only one of them runs at a time.
    rebasing: Mutex<()>,
    /// Retired sessions: those that the last change ended, kept in case that change is undone.
    pub(super) retired: Mutex<Sessions>,
    orphans: Mutex<Orphans>,
    pub(super) numbering: Mutex<Numbering>,
    /// How the worlds of the last build were planned.
    pub(super) plans: Plans,
    /// Those of the last rebase.
    pub(super) panics: Mutex<Option<Arc<Panics>>>,
    /// The deploy scripts of the last build that fail, and the parts of recordings that are no seeds.
    pub(super) unused_scripts: Mutex<Vec<Remark>>,
    /// The recordings of the last build, or their parts, that are stale or unusable.
    pub(super) recording_gaps: Mutex<Vec<Remark>>,
    /// The builds that storage layouts are compared with.
    pub(super) baseline: Mutex<Baseline>,
    /// The last behaviour diff, and a token whose drop cancels its tasks.
    pub(super) diff: Mutex<Option<(Arc<Diff>, Arc<()>)>>,
    pub(super) queue: Queue,
    history: Mutex<History>,
    pub(super) pool: Pool,
    /// Whether this campaign created the pool.
    owns_pool: bool,
    pub(super) reports_improvements: bool,
    pub(super) keeps_states: bool,
    /// Whether a newer build waits for the rebase.
    pub(super) is_hurried: Stop,
}

impl std::fmt::Debug for Campaign {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Campaign").field("options", &self.options).finish_non_exhaustive()
    }
}

impl Campaign {
    /// Starts a campaign with a pool of its own, whose threads are idle until the first build.
    ///
    /// # Errors
    ///
    /// If the system cannot start a thread.
    pub fn start(options: Options, listener: EventSink) -> std::io::Result<Self> {
        let pool = Pool::new(options.background);
        let mut campaign = Self::start_in(&pool, options, listener)?;
        campaign.owns_pool = true;
        Ok(campaign)
    }

    /// Like [`start`](Self::start), with the events in a channel.
    pub fn start_with_events(options: Options) -> std::io::Result<(Self, mpsc::Receiver<Event>)> {
        let (sender, events) = mpsc::channel();
        // The receiver is gone once the run is over.
        let campaign = Self::start(options, Arc::new(move |event| drop(sender.send(event))));
        let explain = |error: std::io::Error| {
            std::io::Error::new(error.kind(), format!("cannot start the fuzzing threads: {error}"))
        };
        Ok((campaign.map_err(explain)?, events))
    }

    /// Starts a campaign in an existing pool, which grows to at least `options.workers` threads.
    ///
    /// # Errors
    ///
    /// If the system cannot start a thread.
    pub fn start_in(pool: &Pool, options: Options, listener: EventSink) -> std::io::Result<Self> {
        let queue = Queue::join(&pool.dispatcher, options.executions, options.until_quiet, listener.clone());
        let workers = options.workers;
        let campaign = Self {
            options: Mutex::new(options),
            listener,
            sessions: Mutex::default(),
            rebasing: Mutex::default(),
            retired: Mutex::default(),
            orphans: Mutex::default(),
            numbering: Mutex::default(),
            plans: Plans::default(),
            panics: Mutex::default(),
            unused_scripts: Mutex::default(),
            recording_gaps: Mutex::default(),
            baseline: Mutex::default(),
            diff: Mutex::default(),
            queue,
            history: Mutex::default(),
            pool: pool.clone(),
            owns_pool: false,
            reports_improvements: false,
            keeps_states: false,
            is_hurried: Arc::new(|| false),
        };
        campaign.pool.ask_for_workers(campaign.queue.id(), workers)?;
        Ok(campaign)
    }

    /// Makes a slow shrink send [`Event::Found`] again for each shorter sequence.
    #[must_use]
    pub fn reporting_improvements(mut self) -> Self {
        self.reports_improvements = true;
        self
    }

    /// Makes each rebase keep the states of edited contracts, and search a new check before other work. Call
    /// [`replan`](Self::replan) once there are no [unconfirmed states](Self::has_unconfirmed_states).
    #[must_use]
    pub fn keeping_states(mut self) -> Self {
        self.keeps_states = true;
        self
    }

    /// Ends the search of an edit after its share of CPU time, if that comes before its share of work. A basic block costs several
    /// times more in some worlds than in others. Results then depend on the machine.
    #[must_use]
    pub fn timing_edits(self) -> Self {
        self.queue.time_edits();
        self
    }

    /// Sets the condition under which a rebase no longer leaves most of the work to the search of an edit.
    #[must_use]
    pub fn hurried_when(mut self, is_hurried: Stop) -> Self {
        self.is_hurried = is_hurried;
        self
    }

    /// Whether states from before an edit have yet to be confirmed on the new code.
    pub fn has_unconfirmed_states(&self) -> bool {
        let sessions = self.sessions().clone();
        sessions.values().any(|session| session.may_find_wrong_state())
    }

    /// The current options.
    pub fn options(&self) -> Options {
        self.options.lock().clone()
    }

    /// Sets the number of threads that this campaign requests, at least one. The pool's size is the largest request of
    /// its campaigns. Fuzzers keep their state.
    ///
    /// # Errors
    ///
    /// If the system cannot start a thread.
    pub fn set_workers(&self, workers: usize) -> std::io::Result<()> {
        self.options.lock().workers = workers;
        self.pool.ask_for_workers(self.queue.id(), workers)
    }

    /// Wakes idle sessions that have received sequences from other machines. Active sessions poll for them anyway.
    pub fn receive(&self) {
        let generation = self.queue.generation();
        let wakes =
            |session: &&Arc<Session>| session.generation == generation && session.is_quiet() && session.has_received();
        let tasks = self.sessions().values().filter(wakes).filter_map(task::fuzzer).collect();
        self.queue.add(generation, tasks);
        if self.sessions().values().any(|session| session.has_received()) {
            self.queue.resume();
        }
    }

    /// Lets the search rest once it has found nothing new in `plateau` of CPU time, or has used its credit. The campaign is then
    /// quiet until the next build or [`trickle`](Self::trickle). With `None`, the default, results do not depend on time.
    pub fn rest_after(&self, plateau: Option<Duration>) {
        self.queue.rest_after(plateau);
    }

    /// Lets a resting search go on for a moment, after which [`Event::Quiet`] is sent again. Does nothing if no work is left.
    pub fn trickle(&self) {
        self.queue.trickle();
    }

    /// Whether the fuzzers are running, and an edit has not had its share of the search yet.
    pub fn is_searching_edit(&self) -> bool {
        let sessions = Vec::from_iter(self.sessions().values().cloned());
        !self.queue.is_paused() && sessions.iter().any(|session| session.is_searching_edit())
    }

    /// The contracts whose own edit has had its search, and whose kept states are confirmed, by file and name.
    pub fn searched_contracts(&self) -> BTreeSet<(String, String)> {
        let sessions = self.sessions().clone();
        let mut edited = BTreeSet::new();
        let mut unfinished = BTreeSet::new();
        for (key, session) in &sessions {
            let name = (key.file.clone(), key.name.clone());
            if session.is_searching_edit() || session.has_unconfirmed_states() {
                unfinished.insert(name);
            } else if session.edit.is_some() && session.has_own_edit() {
                edited.insert(name);
            }
        }
        &edited - &unfinished
    }

    /// Whether other work may start without keeping the user waiting, or running while they have paused the fuzzers.
    pub fn has_spare_time(&self) -> bool {
        !self.queue.is_paused() && !self.is_searching_edit()
    }

    /// The file that the user last looked at.
    pub fn open_file(&self) -> Option<std::path::PathBuf> {
        self.queue.looked()
    }

    /// How the work was divided since the code last changed.
    pub fn usage(&self) -> Usage {
        self.queue.usage()
    }

    /// Sets the RNG seed. Takes effect at the next rebase, which may be to the current build.
    pub fn set_seed(&self, seed: u64) {
        self.options.lock().seed = seed;
    }

    /// Applies a configuration's severity levels, production contracts and memory limit without interrupting fuzzing.
    /// Other settings take effect with the next build. So does enabling an oracle, which needs a corpus replay: see
    /// [`Campaign::needs_rebase`].
    pub fn configure(&self, config: &Config) {
        self.orphans().context.iter_mut().for_each(|(_, old)| old.clone_from(config));
        let sessions = self.sessions();
        for session in sessions.values() {
            session.configure(config);
        }
        rank_support(&sessions, config);
        self.share_memory(&sessions, config);
        drop(sessions);
        self.queue.rank_again();
    }

    /// Whether [`Campaign::configure`] is not enough, because an oracle was enabled or the world settings changed.
    pub fn needs_rebase(before: &Config, after: &Config) -> bool {
        Self::switches_on(before, after) || before.world != after.world
    }

    /// Whether an oracle was enabled, or may have been for some location.
    pub(super) fn switches_on(before: &Config, after: &Config) -> bool {
        before.levels != after.levels
            || OracleMeta::ids().any(|oracle| before.level(oracle) == Level::Off && after.level(oracle) != Level::Off)
    }

    pub(super) fn sessions(&self) -> MutexGuard<'_, Sessions> {
        self.sessions.lock()
    }

    pub(super) fn orphans(&self) -> MutexGuard<'_, Orphans> {
        self.orphans.lock()
    }

    /// Takes the rebase lock, waiting for any running rebase.
    pub(super) fn lock_rebase(&self) -> MutexGuard<'_, ()> {
        self.rebasing.lock()
    }

    /// Gives most of the search to the contracts that the user works on, from the next slice on, for all builds. It does not wait for
    /// a rebase.
    pub fn focus(&self, focus: Focus) {
        self.queue.focus(focus);
    }

    /// Pauses or resumes fuzzing, at the next transaction. A pause also writes the corpus store, since the process may end
    /// soon.
    pub fn set_paused(&self, paused: bool) {
        self.queue.set_paused(paused);
        if paused && let Some(archive) = &self.options.lock().archive {
            archive.hurry();
        }
    }

    /// Ends fuzzing regardless of the remaining budget. Findings are still shrunk, under the same limit as when the
    /// budget runs out; then [`Event::Quiet`] is sent.
    pub fn end(&self) {
        self.queue.end();
    }

    /// Pauses and waits until nothing runs; findings that were being confirmed have been reported by then.
    pub fn pause_and_wait(&self) {
        self.queue.set_paused(true);
        self.queue.wait_until_idle();
    }

    /// Pauses, and reports the findings that are not shrunk yet with their shortest sequences so far. Returns within about `limit`,
    /// even if a task does not stop: drop the campaign afterwards, since [`stop`](Self::stop) would wait for it.
    pub fn wind_up(&self, limit: Duration) {
        let deadline = Instant::now() + limit / 2;
        self.queue.set_paused(true);
        if !self.queue.becomes_idle_within(limit) {
            return;
        }
        let sessions: Vec<Arc<Session>> = self.sessions().values().cloned().collect();
        // A finding that is not reached in time keeps its sequence.
        let _ = Budget::until(Arc::new(move || Instant::now() >= deadline)).run(|| {
            for session in sessions.into_iter().filter(|session| !session.findings().is_empty()) {
                session.contain(Activity::Shrinking, || Shrinks::new(session.clone()).report_best());
                budget::check();
            }
        });
    }

    /// The progress of each contract, ordered by key. Contracts with nothing to run are left out.
    pub fn progress(&self) -> Vec<Progress> {
        Worlds::of(&self.sessions()).iter().map(Worlds::progress).collect()
    }

    /// The coverage summary of the contracts of [`Campaign::progress`].
    pub fn survey(&self) -> Survey {
        let sessions = self.sessions().clone();
        let mut survey = Survey::of(&Worlds::of(&sessions));
        self.unreplayed().iter().for_each(|finding| finding.mark(&mut survey));
        for finding in sessions.values().flat_map(|session| session.findings()) {
            if let Some(skip) = finding.pending() {
                mark_inconclusive(&mut survey, &finding.file, finding.lines.line, &skip);
            }
        }
        survey
    }

    /// The unsuppressed findings whose replay was inconclusive, unless their oracle reports their line anyway.
    pub fn unreplayed(&self) -> Vec<Unreplayed> {
        let sessions = Vec::from_iter(self.sessions().values().cloned());
        Unreplayed::all(&sessions, &self.orphans())
    }

    /// The remarks on all contracts: diagnostics that are not findings.
    pub fn remarks(&self) -> Vec<Remark> {
        let sessions: Vec<Arc<Session>> = self.sessions().values().cloned().collect();
        let scripts = self.unused_scripts.lock().clone().into_iter().chain(self.recording_gaps());
        let of_sessions =
            sessions.iter().filter_map(|session| session.contain(Activity::Reporting, || remarks(session)));
        of_sessions.flatten().chain(scripts).chain(self.upgrade_remarks()).collect()
    }

    /// The remarks on recorded tests that were not checked.
    pub fn recording_gaps(&self) -> Vec<Remark> {
        self.recording_gaps.lock().clone()
    }

    /// One hint for each function that is the only one to break an accounting rule about sums or assets.
    pub fn hints(&self) -> Vec<Remark> {
        let sessions: Vec<Arc<Session>> = self.sessions().values().cloned().collect();
        let hints = sessions.iter().filter_map(|session| session.contain(Activity::Reporting, || hints(session)));
        let mut hints = Vec::from_iter(hints.flatten());
        hints.sort_by(|one, other| (&one.file, one.line).cmp(&(&other.file, other.line)));
        hints.dedup_by(|one, other| (&one.file, one.line) == (&other.file, other.line));
        hints
    }

    /// The tests, invariants and properties of the project, with their results.
    pub fn tests(&self) -> Tests {
        let sessions = self.sessions().clone();
        let sessions = sessions.into_iter().filter(|(key, _)| key.suite.is_none()).map(|(_, session)| session);
        judge_tests(&Vec::from_iter(sessions), &self.findings(), &mut self.history())
    }

    pub(super) fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock()
    }

    /// The contracts that are fuzzed, each with its world.
    pub fn harnesses(&self) -> Vec<Arc<Harness>> {
        self.sessions().values().map(|session| session.harness.clone()).collect()
    }

    /// Deletes all sessions and findings, in memory and in the corpus store, so that the next build starts from nothing.
    /// Nothing is fuzzed until then.
    pub fn forget(&self, generation: u64) {
        let _rebasing = self.lock_rebase();
        self.queue.begin(generation);
        self.queue.wait_until_idle();
        self.sessions().clear();
        self.retired.lock().clear();
        *self.orphans() = Orphans::default();
        self.forget_first_layouts();
        if let Some(archive) = self.options().archive {
            archive.clear();
            archive.flush();
        }
    }

    /// The targets of each contract with their states, for the contracts of [`Campaign::progress`].
    pub fn reaching(&self) -> Vec<TargetReport> {
        Worlds::of(&self.sessions()).iter().map(Worlds::targets).collect()
    }

    /// Like [`Campaign::reaching`], but only for the edited contracts, if there are any.
    pub fn reaching_edits(&self) -> Vec<TargetReport> {
        let sessions = self.sessions();
        let all = Worlds::of(&sessions);
        let is_edited = |worlds: &Worlds<'_>| worlds.first().targets.are_named();
        let has_edits = all.iter().any(is_edited);
        all.iter().filter(|worlds| !has_edits || is_edited(worlds)).map(Worlds::targets).collect()
    }

    /// The confirmed findings of the current build, one per location and oracle, sorted by file and line.
    pub fn findings(&self) -> Vec<Arc<Finding>> {
        let all: Vec<Arc<Finding>> = self.sessions().values().flat_map(|session| session.findings()).collect();
        distinct(&all).into_iter().cloned().collect()
    }

    /// Divides the campaign's memory equally among all sessions, including the retired ones.
    pub(super) fn share_memory(&self, sessions: &Sessions, config: &Config) {
        let retired = self.retired.lock().clone();
        let all = sessions.values().chain(retired.values()).map(Arc::downgrade).collect();
        self.queue.ask_for_memory(config.memory_mib().saturating_mul(memory::MIB), all);
        retired.values().for_each(|session| session.make_room());
    }

    /// Drops the sessions that are kept for an undo, and with them the previous build.
    pub fn drop_retired(&self) {
        let retired = std::mem::take(&mut *self.retired.lock());
        drop(retired);
    }

    /// A number that grows whenever a target is reached or proved unreachable, within one build.
    pub fn targets_version(&self) -> u64 {
        self.sessions().values().map(|session| session.targets.version()).sum()
    }

    /// Stops the campaign and waits for its running tasks. Also shuts down the pool if the campaign owns it.
    pub fn stop(self) {
        self.queue.stop();
        self.queue.wait_until_idle();
        self.queue.leave();
        if self.owns_pool {
            self.pool.join();
        }
    }
}

impl Drop for Campaign {
    fn drop(&mut self) {
        self.queue.leave();
        if let Some(archive) = &self.options.get_mut().archive {
            archive.flush();
        }
    }
}
