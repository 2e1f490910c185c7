//! A [`Task`] is a unit of work for the workers of a pool: a fuzzer, or the shrinking of a session's findings. Between slices
//! it waits in the [`Queue`](super::queue::Queue) of its campaign. It moves to the next build if its session does.

use super::{differ::Differ, fair_queue::Rank};
use crate::{
    budget,
    evm::Executor,
    fuzz::{
        fuzzer::Fuzzer,
        session::{Session, priority::Priority, sessions::Sessions, shrinks::Shrinks},
    },
};
use std::{cell::Cell, collections::HashMap, sync::Arc, time::Duration};

/// Transactions in one slice. They are counted, not timed, so that one worker is deterministic; and few, so that a contract
/// whose calls take milliseconds does not keep the others waiting. Heuristic.
pub(super) const SLICE: u64 = 64;
/// Gas in one slice, so that expensive contracts and tests get no more time than others. Heuristic.
const SLICE_GAS: u64 = 8_000_000;
/// Basic blocks in one slice. This count also covers precompiles and the replays that confirm a finding. Heuristic.
const SLICE_BLOCKS: u64 = 1 << 19;
/// The maximum number of turns that a task waits after an expensive slice. Heuristic.
const MAX_OVERDRAFT: u64 = 128;
/// Transactions by which a slice may run over to finish the step that has begun. Heuristic.
pub(super) const OVERTIME: u64 = 512;

/// The kinds of work.
pub(crate) enum Work {
    Fuzz(Box<Fuzzer>),
    Shrink(Box<Shrinks>),
    Diff(Box<Differ>),
}

/// Work of a session, in the generation of a build.
pub(crate) struct Task {
    pub(super) work: Work,
    pub(crate) index: usize,
    pub(crate) generation: u64,
    /// The cached rank, with the focus version that it was computed for.
    pub(crate) rank: Cell<Option<(u64, Rank)>>,
    /// The priority of its next slice.
    pub(super) priority: Priority,
    /// The cost of the last slice, in ordinary slices. The task waits that many turns.
    overdraft: u64,
    /// Whether the last slice was too long to run nested in another slice, so that the task needs a free thread.
    pub(super) needs_thread: bool,
}

/// The cost of a slice.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Spent {
    /// Fuzzing transactions.
    pub(crate) transactions: u64,
    /// All transactions.
    pub(crate) all: u64,
    /// Gas for shrinking.
    pub(super) gas: u64,
    /// The basic blocks that ran.
    pub(super) blocks: u64,
    /// The priority with which the slice began.
    pub(super) priority: Priority,
    /// The time that it took. Zero for a nested slice, whose time counts for the slice below.
    pub(super) took: Duration,
    /// Whether its session had new coverage or a new finding.
    pub(super) has_discovered: bool,
    /// Whether the task is done for good.
    pub(super) done: bool,
}

impl Task {
    fn new(work: Work, index: usize, generation: u64) -> Self {
        let priority = if let Work::Fuzz(fuzzer) = &work { fuzzer.priority() } else { Priority::Search };
        Self { work, priority, index, generation, rank: Cell::new(None), overdraft: 0, needs_thread: false }
    }

    pub(super) fn fuzz(fuzzer: Fuzzer, index: usize, generation: u64) -> Self {
        Self::new(Work::Fuzz(Box::new(fuzzer)), index, generation)
    }

    pub(crate) fn shrink(shrinks: Shrinks, generation: u64) -> Self {
        Self::new(Work::Shrink(Box::new(shrinks)), 0, generation)
    }

    pub(crate) fn diff(differ: Differ, generation: u64) -> Self {
        Self::new(Work::Diff(Box::new(differ)), 0, generation)
    }

    pub(crate) fn session(&self) -> &Arc<Session> {
        match &self.work {
            Work::Fuzz(fuzzer) => fuzzer.session(),
            Work::Shrink(shrinks) => shrinks.session(),
            Work::Diff(differ) => &differ.session,
        }
    }

    pub(super) fn fuzzes(&self) -> bool {
        match &self.work {
            Work::Fuzz(_) => true,
            Work::Shrink(_) => false,
            Work::Diff(differ) => !differ.search.is_shrinking(),
        }
    }

    /// Whether its work is open-ended, so that no verdict or finding waits for it.
    pub(super) fn searches(&self) -> bool {
        self.priority == Priority::Search && self.fuzzes()
    }

    /// The rounds until its next turn. They grow with the time since the last new coverage.
    pub(super) fn rounds(&self) -> u64 {
        match &self.work {
            // Recorded tests are few, and the contracts with expensive fixtures need them most.
            Work::Fuzz(fuzzer) if fuzzer.has_recorded_tests() => 1,
            Work::Fuzz(_) if self.priority < Priority::Search => self.overdraft.clamp(1, MAX_OVERDRAFT),
            Work::Fuzz(fuzzer) => fuzzer.rounds() * self.overdraft.clamp(1, MAX_OVERDRAFT),
            Work::Shrink(_) => 1,
            Work::Diff(differ) => differ.rounds(),
        }
    }

    /// Runs one slice, with at most `most` fuzzing transactions.
    pub(crate) fn run(&mut self, executor: &mut Executor, most: u64, stop: &dyn Fn() -> bool) -> Spent {
        let (priority, blocks) = (self.priority, budget::used());
        let spent = match &mut self.work {
            Work::Fuzz(fuzzer) => {
                let slice = (SLICE_GAS / (fuzzer.gas() / fuzzer.transactions().max(1)).max(1)).clamp(1, SLICE);
                let slice = match priority {
                    // One step runs a batch of tests. The next step may be less urgent than the tests of another contract.
                    Priority::UnitTests | Priority::FuzzTests | Priority::OtherTests => 1,
                    _ if fuzzer.has_recorded_tests() => SLICE,
                    _ => slice,
                };
                let gas = fuzzer.gas();
                let transactions = fuzzer.run(executor, slice.min(most), most, stop);
                self.priority = fuzzer.priority();
                self.overdraft = ((fuzzer.gas() - gas) / SLICE_GAS).max((budget::used() - blocks) / SLICE_BLOCKS);
                Spent { transactions, all: transactions, ..Spent::default() }
            }
            Work::Diff(differ) => {
                let (all, gas) = differ.run(stop);
                Spent { transactions: all.min(most), all, gas, ..Spent::default() }
            }
            Work::Shrink(shrinks) => {
                let slice = shrinks.run(executor, stop);
                Spent { all: slice.transactions, gas: slice.gas, done: slice.done, ..Spent::default() }
            }
        };
        Spent { blocks: budget::used() - blocks, priority, ..spent }
    }

    /// Drops entries and states that its session has evicted.
    pub(super) fn follow_evictions(&mut self) {
        if let Work::Fuzz(fuzzer) = &mut self.work {
            fuzzer.follow_evictions();
        }
    }

    /// Migrates the task to the newest build. Returns the fuzzer's task, if the successor session has work left, and a
    /// shrinking task for late findings, unless that session already has one.
    pub(crate) fn migrate_to(self, until_quiet: bool) -> Vec<Self> {
        // Findings that are not shrunk yet get a new task on the newest build.
        let Work::Fuzz(mut fuzzer) = self.work else { return Vec::new() };
        let Some(session) = fuzzer.session().successor().cloned() else { return Vec::new() };
        fuzzer.migrate_to(session.clone());
        let task = Self::fuzz(*fuzzer, self.index, session.generation);
        let goes_on = Some(task).filter(|task| !task.is_done(until_quiet));
        goes_on.into_iter().chain(shrink(&session)).collect()
    }

    /// Whether its session has no work left for it.
    pub(super) fn is_done(&self, until_quiet: bool) -> bool {
        if let Work::Diff(differ) = &self.work {
            return differ.is_done(until_quiet);
        }
        let session = self.session();
        let nothing_new = || session.is_over() || (until_quiet && session.is_quiet() && !session.has_received());
        session.is_abandoned() || (self.fuzzes() && nothing_new())
    }
}

/// Tasks for this many additional fuzzers of a session.
pub(crate) fn fuzzers(session: &Arc<Session>, count: usize) -> Vec<Task> {
    let first = session.shared.add_fuzzers(count);
    let task = |index| Task::fuzz(Fuzzer::new(session.clone(), index), index, session.generation);
    (first..first + count).map(task).collect()
}

/// The additional fuzzer tasks that bring a session up to `count` fuzzers.
pub(crate) fn missing_fuzzers(session: &Arc<Session>, count: usize) -> Vec<Task> {
    fuzzers(session, count.saturating_sub(session.shared.fuzzers()))
}

/// The task that shrinks a session's findings, if there are any to shrink and there is no such task yet.
pub(crate) fn shrink(session: &Arc<Session>) -> Option<Task> {
    session.shrinks.take_up().then(|| Task::shrink(Shrinks::new(session.clone()), session.generation))
}

/// Orders tasks so that one fuzzer of each session comes first: with few workers every contract gets its turn.
pub(crate) fn interleaved(tasks: Vec<Task>, sessions: &Sessions) -> Vec<Task> {
    let places: HashMap<*const Session, usize> = sessions.values().map(Arc::as_ptr).zip(0..).collect();
    let place = |task: &Task| places.get(&Arc::as_ptr(task.session())).copied().unwrap_or(usize::MAX);
    let mut tasks: Vec<(usize, usize, Task)> = tasks.into_iter().map(|task| (0, place(&task), task)).collect();
    tasks.sort_by_key(|(_, place, task)| (*place, task.index));
    for at in 1..tasks.len() {
        if tasks[at].1 == tasks[at - 1].1 {
            tasks[at].0 = tasks[at - 1].0 + 1;
        }
    }
    tasks.sort_by_key(|(turn, place, _)| (*turn, *place));
    tasks.into_iter().map(|(.., task)| task).collect()
}
