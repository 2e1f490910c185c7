//! The [`ShrinkQueue`] holds the findings of a session that were reported and are still to be shrunk, and those of an earlier build
//! whose replay the rebase has left for later.

use super::findings::Earlier;
use crate::work::SECOND;
use bellwether_finding::{Finding, Shrinker};
use parking_lot::{Mutex, MutexGuard};
use std::{collections::VecDeque, sync::Arc};

/// The gas after which a job takes turns with the others. Heuristic.
const EXPENSIVE: u64 = 200_000_000;
/// The work that the first new error or warning gets ahead of the search. The second gets half of it, and so on. Heuristic.
const HEAD_START: u64 = SECOND / 4;

/// Findings to be shrunk: the urgent ones first, and otherwise the oldest.
#[derive(Debug, Default)]
pub struct ShrinkQueue(Mutex<Jobs>);

#[derive(Debug, Default)]
struct Jobs {
    waiting: VecDeque<Job>,
    rechecks: VecDeque<Arc<Earlier>>,
    /// The findings that have had a head start.
    head_starts: u64,
    /// Whether a task has claimed the queue.
    taken: bool,
}

#[derive(Debug)]
pub(crate) struct Job {
    /// The finding as it was first reported.
    pub(super) first: Arc<Finding>,
    pub(super) shrinker: Shrinker,
    pub(crate) condition: Condition,
    pub(crate) gas: u64,
    /// The gas at which its best sequence was last reported.
    pub(super) reported_at: u64,
    /// The work that it still gets ahead of the search.
    pub(super) head_start: u64,
}

impl Job {
    /// Whether the user waits for it.
    fn is_urgent(&self) -> bool {
        self.head_start > 0
    }
}

impl Jobs {
    fn urgent(&self) -> usize {
        self.waiting.iter().take_while(|job| job.is_urgent()).count()
    }
}

/// The condition under which the shrinker keeps a candidate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Condition {
    /// The candidate reproduces the violation.
    Shown,
    /// Triage also accepts the candidate, at the same level. Triage takes many runs, so this condition is used only if
    /// triage rejects the shortest reproducing sequence.
    Claimed,
}

impl ShrinkQueue {
    fn lock(&self) -> MutexGuard<'_, Jobs> {
        self.0.lock()
    }

    /// Adds a finding. It `is_new` unless an earlier build or run had it.
    pub(crate) fn push(&self, first: Arc<Finding>, is_new: bool) {
        let shrinker = Shrinker::of(first.sequence.clone());
        let mut jobs = self.lock();
        let mut head_start = 0;
        if is_new && first.is_serious() {
            jobs.head_starts += 1;
            head_start = HEAD_START / jobs.head_starts;
        }
        let job = Job { first, shrinker, condition: Condition::Shown, gas: 0, reported_at: 0, head_start };
        let position = if job.is_urgent() { jobs.urgent() } else { jobs.waiting.len() };
        jobs.waiting.insert(position, job);
    }

    /// Whether the next finding is a new error or warning that has not had much work yet.
    pub fn has_urgent(&self) -> bool {
        self.lock().urgent() > 0
    }

    /// Claims the queue for a new task: true if it is not empty and no task works on it.
    pub fn take_up(&self) -> bool {
        let mut jobs = self.lock();
        let begins = !(jobs.taken || jobs.waiting.is_empty() && jobs.rechecks.is_empty());
        jobs.taken |= begins;
        begins
    }

    /// The next finding. If there is none, the queue is free to be claimed again.
    pub(crate) fn next(&self) -> Option<Job> {
        let mut jobs = self.lock();
        let next = jobs.waiting.pop_front();
        jobs.taken = next.is_some() || !jobs.rechecks.is_empty();
        next
    }

    /// Takes out all jobs, which have to be put back.
    pub(super) fn drain(&self) -> VecDeque<Job> {
        std::mem::take(&mut self.lock().waiting)
    }

    /// Requeues an unfinished job: at the back if it has been expensive, or else behind only more urgent ones.
    pub(crate) fn put_back(&self, job: Job) {
        let mut jobs = self.lock();
        let position = if job.is_urgent() {
            0
        } else if job.gas < EXPENSIVE {
            jobs.urgent()
        } else {
            jobs.waiting.len()
        };
        jobs.waiting.insert(position, job);
    }

    /// Adds a finding of an earlier build that is still to be replayed.
    pub(super) fn push_recheck(&self, finding: Arc<Earlier>) {
        self.lock().rechecks.push_back(finding);
    }

    /// The findings of earlier builds that await a replay, including any replay in progress.
    pub(crate) fn rechecks(&self) -> Vec<Arc<Finding>> {
        self.lock().rechecks.iter().filter_map(|old| old.finding.clone()).collect()
    }

    /// The first finding that awaits a replay.
    pub(super) fn next_recheck(&self) -> Option<Arc<Earlier>> {
        self.lock().rechecks.front().cloned()
    }

    /// Removes the first finding that awaits a replay.
    pub(super) fn finish_recheck(&self) {
        self.lock().rechecks.pop_front();
    }
}
