//! [`SessionShared`] is the state of fuzzing a contract beside its coverage: paths, the shared corpus, the sequences that are
//! still to be replayed, and counters. It belongs to code, not to a build: as long as the code stays the same, the sessions of
//! all builds share it.

use super::{
    call_records::CallRecords, kept_states::KeptStates, reach_index::ReachIndex, rejections::Rejections,
    samples::Samples, successes::Successes, tallies::Tallies, visits::Visits,
};
use alloy_primitives::map::HashSet;
use bellwether_evm::{
    code::{BlockId, ProgramId},
    evm::Edge,
};
use bellwether_fork::panics::InternalError;
use bellwether_search::corpus::{Entry, MemoryAccount, Objective, ReplayQueue, Shared, SharedCorpus};
use dashmap::DashMap;
use parking_lot::{Mutex, MutexGuard, RwLock};
use std::{
    collections::BTreeSet,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering},
    },
    time::Instant,
};

/// A quiet session has run at least this many times the transactions that it took to reach its last new coverage or
/// finding. Heuristic.
const QUIET_FACTOR: u64 = 3;
/// The fuzzer panics that a session tolerates. The next one stops it. Heuristic.
const MAX_PANICS: usize = 3;
/// The memory charged for a path, in bytes.
const PATH: u64 = 24;

/// State that the sessions on the same code share.
#[derive(Debug)]
pub struct SessionShared {
    /// The total number of fuzzers ever created.
    fuzzers: AtomicUsize,
    paths: DashMap<u64, ()>,
    corpus: RwLock<SharedCorpus>,
    reach: Mutex<ReachIndex>,
    kept_states: Mutex<KeptStates>,
    /// The number of times that entries or states were evicted from the shared corpus.
    evictions: AtomicU64,
    has_evicted_coverage: AtomicBool,
    /// Sequences from the corpus of other code that are still to be replayed.
    pub(crate) replays: ReplayQueue,
    executions: AtomicU64,
    /// The fuzzing transactions that succeeded.
    succeeded: AtomicU64,
    /// The transactions spent on triage.
    trial_runs: AtomicU64,
    /// The transaction count at the last new coverage or finding.
    novelty: AtomicU64,
    panics: AtomicUsize,
    pub(super) first_panic: OnceLock<InternalError>,
    pub started: Instant,
    /// How calls ended.
    pub(crate) call_records: Mutex<CallRecords>,
    /// The functions that returned without a revert, each by its code and selector.
    pub succeeded_functions: Mutex<BTreeSet<(ProgramId, [u8; 4])>>,
    successes: Mutex<Successes>,
    tallies: Mutex<Tallies>,
    visits: Mutex<Visits>,
    rejections: Mutex<Rejections>,
    samples: Mutex<Samples>,
    /// Whether everything has run, and there is no input to vary.
    finished: AtomicBool,
    /// The contract's unreachable blocks, once the proofs have run.
    unreachable: OnceLock<BTreeSet<(ProgramId, BlockId)>>,
    /// Why the contract cannot be deployed, once that is known. Read at every step, so without a lock.
    undeployable: OnceLock<String>,
}

impl SessionShared {
    /// An empty state with sequences to be replayed.
    pub(crate) fn new(replays: ReplayQueue) -> Self {
        Self {
            fuzzers: AtomicUsize::new(0),
            paths: DashMap::new(),
            corpus: RwLock::default(),
            reach: Mutex::default(),
            kept_states: Mutex::default(),
            evictions: AtomicU64::new(0),
            has_evicted_coverage: AtomicBool::new(false),
            replays,
            executions: AtomicU64::new(0),
            succeeded: AtomicU64::new(0),
            trial_runs: AtomicU64::new(0),
            novelty: AtomicU64::new(0),
            panics: AtomicUsize::new(0),
            first_panic: OnceLock::new(),
            started: Instant::now(),
            call_records: Mutex::default(),
            succeeded_functions: Mutex::default(),
            successes: Mutex::default(),
            tallies: Mutex::default(),
            visits: Mutex::default(),
            rejections: Mutex::default(),
            samples: Mutex::default(),
            finished: AtomicBool::new(false),
            unreachable: OnceLock::new(),
            undeployable: OnceLock::new(),
        }
    }

    /// The sequences that reach each line.
    pub fn reach(&self) -> MutexGuard<'_, ReachIndex> {
        self.reach.lock()
    }

    pub(crate) fn kept_states(&self) -> MutexGuard<'_, KeptStates> {
        self.kept_states.lock()
    }

    /// The code that ran in successful calls.
    pub(crate) fn successes(&self) -> MutexGuard<'_, Successes> {
        self.successes.lock()
    }

    /// How the checks of annotations ended.
    pub(crate) fn tallies(&self) -> MutexGuard<'_, Tallies> {
        self.tallies.lock()
    }

    /// How often each block of the contract ran.
    pub(crate) fn visits(&self) -> MutexGuard<'_, Visits> {
        self.visits.lock()
    }

    /// The experiments that showed no bug.
    pub fn rejections(&self) -> MutexGuard<'_, Rejections> {
        self.rejections.lock()
    }

    /// Samples of how each function changes the contract's sums and assets.
    pub(super) fn samples(&self) -> MutexGuard<'_, Samples> {
        self.samples.lock()
    }

    /// Counts a new fuzzer, and returns its index.
    pub fn add_fuzzer(&self) -> usize {
        self.fuzzers.fetch_add(1, Ordering::Relaxed)
    }

    /// The total number of fuzzers ever created.
    pub fn fuzzers(&self) -> usize {
        self.fuzzers.load(Ordering::Relaxed)
    }

    pub(crate) fn executions(&self) -> u64 {
        self.executions.load(Ordering::Relaxed)
    }

    /// Counts a transaction, and returns the number of transactions so far.
    pub(crate) fn count(&self) -> u64 {
        self.executions.fetch_add(1, Ordering::Relaxed) + 1
    }

    pub(crate) fn succeeded(&self) -> u64 {
        self.succeeded.load(Ordering::Relaxed)
    }

    /// Counts a successful fuzzing transaction.
    pub(crate) fn count_success(&self) {
        self.succeeded.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn trial_runs(&self) -> u64 {
        self.trial_runs.load(Ordering::Relaxed)
    }

    /// Counts transactions spent on triage.
    pub(crate) fn count_trial_runs(&self, count: u64) {
        self.trial_runs.fetch_add(count, Ordering::Relaxed);
    }

    /// Restarts the plateau count, after new coverage or a new finding.
    pub(crate) fn refresh(&self) {
        self.novelty.store(self.executions(), Ordering::Relaxed);
    }

    /// The transaction count at the last new coverage or finding.
    pub fn last_discovery(&self) -> u64 {
        self.novelty.load(Ordering::Relaxed)
    }

    /// Whether more than `quiet_after` consecutive transactions found nothing new, or the contract cannot be deployed.
    /// The threshold grows after a long search: see [`QUIET_FACTOR`].
    pub(crate) fn is_quiet(&self, quiet_after: u64) -> bool {
        let novelty = self.last_discovery();
        let enough = novelty.saturating_mul(QUIET_FACTOR).max(novelty.saturating_add(quiet_after));
        self.is_undeployable() || self.is_finished() || self.executions() > enough
    }

    /// Counts a panic of one of its fuzzers, and returns the number of panics so far.
    pub(crate) fn count_panic(&self) -> usize {
        self.panics.fetch_add(1, Ordering::Relaxed) + 1
    }

    pub(crate) fn panics(&self) -> usize {
        self.panics.load(Ordering::Relaxed)
    }

    /// Whether its fuzzers panicked so often that it is no longer fuzzed.
    pub(crate) fn is_abandoned(&self) -> bool {
        self.panics() > MAX_PANICS
    }

    pub(crate) fn is_undeployable(&self) -> bool {
        self.undeployable.get().is_some()
    }

    /// Why the contract cannot be deployed, if so.
    pub(super) fn undeployable(&self) -> Option<&str> {
        self.undeployable.get().map(String::as_str)
    }

    /// Sets why the contract cannot be deployed. The first reason is kept.
    pub(crate) fn give_up(&self, why: String) {
        self.undeployable.get_or_init(|| why);
    }

    /// Merges and clears a fuzzer's call records.
    pub(crate) fn merge_from(&self, records: &mut CallRecords) {
        if !records.is_empty() {
            self.call_records.lock().merge_from(records);
        }
    }

    /// Records that nothing is left to run.
    pub(crate) fn finish(&self) {
        self.finished.store(true, Ordering::Relaxed);
    }

    /// Whether nothing is left to run.
    pub fn is_finished(&self) -> bool {
        self.finished.load(Ordering::Relaxed)
    }

    /// The unreachable blocks, once the proofs have run.
    pub(crate) fn unreachable(&self) -> Option<&BTreeSet<(ProgramId, BlockId)>> {
        self.unreachable.get()
    }

    /// Sets the blocks that cannot be entered.
    pub(crate) fn set_unreachable(&self, blocks: BTreeSet<(ProgramId, BlockId)>) {
        self.unreachable.get_or_init(|| blocks);
    }

    /// The number of distinct paths that were kept.
    pub(super) fn path_count(&self) -> usize {
        self.paths.len()
    }

    /// Whether this path was taken before.
    pub(crate) fn knows_path(&self, path: u64) -> bool {
        self.paths.contains_key(&path)
    }

    /// Adds a path; false if it was taken before or the memory is used up.
    pub(crate) fn add_path(&self, path: u64, memory: &MemoryAccount) -> bool {
        !self.knows_path(path) && memory.charge_fixed_if_light(PATH) && self.paths.insert(path, ()).is_none()
    }

    /// Adds a fuzzer's entry or state, and evicts others if that exceeds the memory bound.
    pub(crate) fn share(&self, fuzzer: usize, shared: Shared, memory: &MemoryAccount) {
        self.corpus.write().add(fuzzer, shared);
        self.make_room(memory);
    }

    /// Evicts entries and states over the memory bound. The corpus store keeps its copies.
    pub(crate) fn make_room(&self, memory: &MemoryAccount) {
        if memory.is_over() {
            let mut corpus = self.corpus.write();
            self.evictions.fetch_add(1, Ordering::Relaxed);
            let has_coverage = |shared: &Shared| matches!(shared, Shared::Entry(entry) if entry.covers_more);
            self.has_evicted_coverage.fetch_or(corpus.evict(memory.room()).iter().any(has_coverage), Ordering::Relaxed);
        }
    }

    /// Evicts the entries without new coverage, and the states, that do not fit into this many bytes.
    pub(super) fn evict_spare(&self, room: u64) {
        let mut corpus = self.corpus.write();
        if !corpus.evict_spare(room).is_empty() {
            self.evictions.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Whether an entry with new coverage is only in the corpus store.
    pub(super) fn has_evicted_coverage(&self) -> bool {
        self.has_evicted_coverage.load(Ordering::Relaxed)
    }

    /// The number of evictions so far. After an eviction, fuzzers drop everything that is not in [`kept`](Self::kept).
    pub(crate) fn evictions(&self) -> u64 {
        self.evictions.load(Ordering::Relaxed)
    }

    /// The addresses of all entries and states in the shared corpus.
    pub(crate) fn kept(&self) -> HashSet<usize> {
        self.read(|corpus| corpus.all().map(Shared::identity).collect())
    }

    /// The entries and states that other fuzzers shared since `cursor`, and the cursor for the next poll.
    pub fn poll(&self, fuzzer: usize, cursor: u64) -> (Vec<Shared>, u64) {
        self.read(|corpus| corpus.poll(fuzzer, cursor))
    }

    /// The whole shared corpus, ordered by [`Shared::rank`].
    pub(crate) fn shared(&self) -> Vec<Shared> {
        let mut shared: Vec<Shared> = self.read(|corpus| corpus.all().cloned().collect());
        shared.sort_by_key(Shared::rank);
        shared
    }

    /// The shared corpus entry that came closest to an edge. The shortest sequence wins a tie.
    pub(crate) fn closest(&self, edge: Edge) -> Option<Arc<Entry>> {
        let objective = Objective::Edge(edge);
        let distance =
            |entry: &Entry| entry.missed.iter().find(|(it, _)| *it == objective).map(|(_, distance)| *distance);
        self.read(|corpus| {
            let entries = corpus.all().filter_map(|shared| match shared {
                Shared::Entry(entry) => Some((distance(entry)?, entry)),
                Shared::State(_) => None,
            });
            entries.min_by_key(|(distance, entry)| (*distance, entry.state.depth)).map(|(_, entry)| entry.clone())
        })
    }

    fn read<T>(&self, ask: impl FnOnce(&SharedCorpus) -> T) -> T {
        ask(&self.corpus.read())
    }
}
