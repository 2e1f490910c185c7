//! A [`Task`] is a unit of work for the workers of a pool: a fuzzer, or the shrinking of a session's findings. Between slices
//! it waits in the [`Queue`](super::queue::Queue) of its campaign. It moves to the next build if its session does.

use super::pace::Need;
use super::{differ::Differ, fair_queue::Urgency, focus::Rank, lanes::Lane};
use bellwether_evm::evm::Executor;
use bellwether_fork::{budget::QUICK_BLOCKS, panics::Activity};
use bellwether_fuzzer::{
    Fuzzer, Session,
    session::{priority::Priority, sessions::Sessions, shrinks::Shrinks},
    work::{Meter, SECOND},
};
use std::{cell::Cell, collections::HashMap, sync::Arc, time::Duration};

/// Transactions in one slice. They are counted, not timed, so that one worker is deterministic; and few, so that a contract
/// whose calls take milliseconds does not keep the others waiting. Heuristic.
pub(super) const SLICE: u64 = 64;
/// Gas in one slice, so that a contract with expensive calls does not keep the others waiting. Heuristic.
const SLICE_GAS: u64 = 8_000_000;
/// The least work that a slice is charged, since a task may return without running code. Heuristic.
pub(super) const LEAST_WORK: u64 = SECOND / 4_000;
/// The most work that a slice is charged. A longer one has yielded to other tasks meanwhile. Heuristic.
const MOST_WORK: u64 = 2 * SECOND;
/// Production code gets this many times the work of a mock. Heuristic.
const SUPPORT_ROUNDS: u64 = 16;
/// The most by which the share of a behaviour diff is divided once it finds nothing new. Heuristic.
const MAX_DIFF_BACK_OFF: u64 = 16;
/// The work for which a test contract's runs go first, once they are all that an edit waits for. Heuristic.
const LAST_RUNS: u64 = SECOND;
/// Transactions by which a slice may run over to finish the step that has begun. Heuristic.
pub(super) const OVERTIME: u64 = 512;

/// The urgency of a contract that has not had its minimum search. It goes before the other tasks of [`Lane::Rest`].
pub(super) const MINIMUM_SEARCH: Urgency = (Priority::Search, Rank::Rest);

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
    /// How its next slice depends on the pace.
    pub(super) need: Need,
    /// The work that its last slice was charged.
    pub(super) last_work: u64,
    /// Whether the last slice was too long to run nested in another slice, so that the task needs a free thread.
    pub(super) needs_thread: bool,
}

/// The cost of a slice.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Spent {
    /// Fuzzing transactions.
    pub(crate) transactions: u64,
    /// Gas for shrinking.
    pub(super) gas: u64,
    /// All its work, and the part of that which went to the oracles' experiments.
    pub(super) work: u64,
    pub(super) experiments: u64,
    /// The work that its lane is charged.
    pub(super) charge: u64,
    /// The CPU time that it took.
    pub(super) took: Duration,
    /// Whether its session had new coverage or a new finding.
    pub(super) has_discovered: bool,
    /// Whether the task is done for good.
    pub(super) done: bool,
}

impl Spent {
    /// The cost of a slice that did not return.
    pub(super) fn lost(transactions: u64) -> Self {
        Self { transactions, work: QUICK_BLOCKS, charge: QUICK_BLOCKS, ..Self::default() }
    }
}

impl Task {
    fn new(work: Work, index: usize, generation: u64) -> Self {
        let priority = if let Work::Fuzz(fuzzer) = &work { fuzzer.priority() } else { Priority::Search };
        Self {
            work,
            priority,
            need: Need::Urgent,
            index,
            generation,
            rank: Cell::new(None),
            last_work: 0,
            needs_thread: false,
        }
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

    pub(super) fn activity(&self) -> Activity {
        match &self.work {
            Work::Fuzz(_) => Activity::Fuzzing,
            Work::Shrink(_) => Activity::Shrinking,
            Work::Diff(_) => Activity::Comparing,
        }
    }

    pub(super) fn fuzzes(&self) -> bool {
        match &self.work {
            Work::Fuzz(_) => true,
            Work::Shrink(_) => false,
            Work::Diff(differ) => !differ.is_shrinking(),
        }
    }

    /// Whether its work is open-ended, so that no verdict or finding waits for it.
    pub(super) fn searches(&self) -> bool {
        self.priority == Priority::Search && self.fuzzes()
    }

    /// How a slice in this lane depends on the pace.
    pub(super) fn need_in(&self, lane: Lane) -> Need {
        if lane == Lane::Edit || self.priority.is_awaited() || !self.fuzzes() {
            Need::Urgent
        } else if !self.searches() || self.lacks_minimum_search() || self.session().has_unconfirmed_states() {
            Need::Due
        } else {
            Need::Open
        }
    }

    /// Whether more fuzzers of its session would be of use.
    pub(super) fn may_have_twin(&self) -> bool {
        matches!(self.work, Work::Fuzz(_)) && !self.priority.is_awaited()
    }

    /// The lane of its next slice, and its urgency there.
    pub(super) fn place(&self, rank: Rank) -> (Lane, Urgency) {
        let unranked = (self.priority, Rank::Rest);
        match (&self.work, self.priority) {
            (Work::Shrink(_), _) if self.has_new_finding() => (Lane::First, (Priority::Shrinking, rank)),
            (Work::Shrink(_), _) => (Lane::Findings, unranked),
            (Work::Diff(differ), _) if differ.checks_rules() => (Lane::Rules, unranked),
            (Work::Diff(_), _) => (Lane::Diff, unranked),
            (_, Priority::UnitTests | Priority::FuzzTests) => (Lane::First, (self.priority, rank)),
            _ if self.has_last_runs_of_edit() => (Lane::First, (Priority::FuzzTests, rank)),
            (_, Priority::Corpus | Priority::Search) if self.session().is_due_for_edit() => {
                let is_near = self.priority == Priority::Corpus
                    && self.session().has_own_edit()
                    && !self.session().has_open_check();
                (Lane::Edit, (if is_near { Priority::Corpus } else { Priority::Search }, Rank::Rest))
            }
            (_, Priority::Corpus) => (Lane::First, (self.priority, rank)),
            (_, Priority::Search) if rank == Rank::OpenFile => (Lane::OpenFile, unranked),
            (_, Priority::Search) if rank == Rank::Changed => (Lane::Changed, unranked),
            (_, Priority::Search) if self.lacks_minimum_search() => (Lane::Rest, MINIMUM_SEARCH),
            (_, Priority::Search) => (Lane::Rest, (Priority::Search, Rank::Support)),
            _ => (Lane::Tests, (self.priority, rank)),
        }
    }

    pub(super) fn lacks_minimum_search(&self) -> bool {
        matches!(&self.work, Work::Fuzz(fuzzer) if fuzzer.lacks_minimum_search())
    }

    /// Whether it is to shrink a finding that the user waits for.
    pub(super) fn has_new_finding(&self) -> bool {
        matches!(self.work, Work::Shrink(_)) && self.session().shrinks.has_urgent()
    }

    /// Whether an editor's verdict on an edit still waits for the runs of its fuzz tests, after the search.
    pub(super) fn has_last_runs_of_edit(&self) -> bool {
        let Work::Fuzz(fuzzer) = &self.work else { return false };
        let session = fuzzer.session();
        let (work, _) = fuzzer.work();
        self.priority == Priority::FuzzRuns
            && session.settings.keeps_states
            && session.has_searched_edit()
            && work < LAST_RUNS
    }

    /// How many times its last slice's work the other tasks of its lane do before its next one. This grows with the time since
    /// the last new coverage.
    pub(super) fn rounds(&self, lane: Lane, rank: Rank) -> u64 {
        match &self.work {
            Work::Fuzz(_) if lane == Lane::Edit => self.session().rounds_for_edit(),
            // Recorded tests are few, and the contracts with expensive fixtures need them most.
            Work::Fuzz(fuzzer) if fuzzer.has_recorded_tests() || self.priority < Priority::Search => 1,
            Work::Fuzz(fuzzer) if fuzzer.lacks_minimum_search() => 1,
            Work::Fuzz(fuzzer) if rank == Rank::Support => SUPPORT_ROUNDS * fuzzer.rounds(),
            Work::Fuzz(fuzzer) => fuzzer.rounds(),
            Work::Shrink(_) => 1,
            Work::Diff(differ) => differ.rounds(),
        }
    }

    /// Runs one slice in a lane, with at most `most` fuzzing transactions.
    pub(super) fn run(&mut self, executor: &mut Executor, lane: Lane, most: u64, stop: &dyn Fn() -> bool) -> Spent {
        let _phase = self.span(lane).entered();
        let (meter, mut back_off) = (Meter::start(), 1);
        let spent = match &mut self.work {
            Work::Fuzz(fuzzer) => {
                let slice = match self.priority {
                    // One step runs a batch of tests. The next step may be less urgent than the tests of another contract.
                    Priority::UnitTests | Priority::FuzzTests | Priority::OtherTests => 1,
                    _ if fuzzer.has_recorded_tests() => SLICE,
                    _ => (SLICE_GAS / (fuzzer.gas() / fuzzer.transactions().max(1)).max(1)).clamp(1, SLICE),
                };
                let (work, experiments) = fuzzer.work();
                let transactions = fuzzer.run(executor, slice.min(most), most, stop);
                self.priority = fuzzer.priority();
                let (work, experiments) = (fuzzer.work().0 - work, fuzzer.work().1 - experiments);
                Spent { transactions, work, experiments, ..Spent::default() }
            }
            Work::Diff(differ) => {
                let (runs, gas) = differ.run(stop);
                back_off = differ.rounds().min(MAX_DIFF_BACK_OFF);
                Spent { transactions: runs.min(most), gas, work: meter.read(runs), ..Spent::default() }
            }
            Work::Shrink(shrinks) => {
                let slice = shrinks.run(executor, stop);
                Spent { gas: slice.gas, done: slice.done, work: meter.read(slice.transactions), ..Spent::default() }
            }
        };
        self.last_work = spent.work.clamp(LEAST_WORK, MOST_WORK);
        if let Some(edit) = self.session().edit.as_ref().filter(|_| lane == Lane::Edit) {
            edit.charge(self.last_work, spent.transactions);
        }
        Spent { charge: back_off * self.last_work, ..spent }
    }

    /// Charges the edit for the CPU time that its last slice took beyond its work.
    pub(super) fn charge_time(&self, took: Duration) {
        if let Some(edit) = &self.session().edit {
            let work = (took.as_secs_f64() * SECOND as f64) as u64;
            edit.charge(work.saturating_sub(self.last_work), 0);
        }
    }

    /// The kind of work that the log's timeline counts a slice for.
    fn span(&self, lane: Lane) -> tracing::Span {
        match (&self.work, lane) {
            (Work::Shrink(_), _) => tracing::trace_span!(target: "phase", "findings"),
            (Work::Diff(_), _) => tracing::trace_span!(target: "phase", "diff"),
            (_, Lane::Edit) => tracing::trace_span!(target: "phase", "edit"),
            _ if matches!(self.priority, Priority::Corpus | Priority::Search) => {
                tracing::trace_span!(target: "phase", "other")
            }
            _ => tracing::trace_span!(target: "phase", "tests"),
        }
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

/// The task of an additional fuzzer of a session. `None` if making the fuzzer panics.
pub(crate) fn fuzzer(session: &Arc<Session>) -> Option<Task> {
    let index = session.shared.add_fuzzer();
    session.contain(Activity::Fuzzing, || Task::fuzz(Fuzzer::new(session.clone(), index), index, session.generation))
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
