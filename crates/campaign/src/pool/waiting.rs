//! [`Waiting`] holds the waiting tasks of one campaign and the rest of its budget.

use super::{
    effort::Effort,
    fair_queue::{FairQueue, Turn},
    focus::{Rank, Ranks},
    lanes::{Lane, PerLane},
    pace::Pace,
    round::Round,
    task::{MINIMUM_SEARCH, OVERTIME, SLICE, Task, Work},
    usage::Usage,
};
use bellwether_fuzzer::{session::priority::Priority, work::TYPICAL_SLICE};
use std::time::Instant;

/// Gas that shrinking may take after the budget is spent or the campaign is ended: a few hundred thousand transactions.
/// Findings that are not shrunk by then keep their sequence. Heuristic.
const LAST_GAS: u64 = 10_000_000_000;

/// The waiting tasks of a campaign, under the lock of the dispatcher.
#[derive(Default)]
pub(crate) struct Waiting {
    lanes: PerLane<FairQueue<Task>>,
    /// Tasks of an older build, while the campaign is rebased to a new one.
    pub(super) parked: Vec<Task>,
    pub(crate) rebasing: bool,
    /// Whether more tasks are expected for this build.
    pub(super) expects_more: bool,
    /// The ranks under the current focus. `focus_number` counts changes of the focus.
    pub(super) focus: Ranks,
    focus_number: u64,
    pub(super) running: usize,
    budget: Option<u64>,
    /// Whether fuzzing was ended, whatever is left of the budget.
    pub(crate) ended: bool,
    /// Gas that shrinking may still take once fuzzing is over.
    last_gas: u64,
    pub(crate) paused: bool,
    /// Whether tasks wait for the planning of a new build.
    pub(super) is_held: bool,
    pub(super) quiet: bool,
    effort: Effort,
    /// `None` if the search always runs at full speed.
    pub(super) pace: Option<Pace>,
    /// Whether the user waits for the behaviour diff alone.
    pub(super) only_compares: bool,
    pub(super) usage: Usage,
    /// Set if the campaign runs in rounds.
    pub(super) round: Option<Round>,
    pub(super) work_left_in_round: u64,
}

impl Waiting {
    pub(super) fn with_budget(executions: Option<u64>) -> Self {
        Self { budget: executions, last_gas: LAST_GAS, quiet: true, ..Self::default() }
    }

    /// The rank of a task. It is computed once for each focus, since that looks up imports, and not after each slice.
    fn rank(&mut self, task: &Task) -> Rank {
        let known = task.rank.get().filter(|(number, _)| *number == self.focus_number);
        let rank = known.map_or_else(|| self.focus.of(task.session()), |(_, rank)| rank);
        task.rank.set(Some((self.focus_number, rank)));
        rank
    }

    pub(super) fn push(&mut self, mut task: Task) {
        let rank = self.rank(&task);
        let (lane, urgency) = task.place(rank);
        task.need = task.need_in(lane);
        let mut rounds = task.rounds(lane, rank);
        let is_plain_search = matches!(lane, Lane::OpenFile | Lane::Changed | Lane::Rest);
        if is_plain_search && matches!(&task.work, Work::Fuzz(fuzzer) if !fuzzer.has_recorded_tests()) {
            let weighed = self.effort.rounds(task.session(), rounds);
            // A contract of the open file or with an open check is never held back, but may be the measure of the others.
            let has_open_check = matches!(&task.work, Work::Fuzz(fuzzer) if fuzzer.has_open_check());
            rounds =
                if lane == Lane::OpenFile || has_open_check || task.lacks_minimum_search() { rounds } else { weighed };
        }
        // A first slice deploys a world, so those of remote worlds would hold up the search of an edit.
        let work = if lane == Lane::Edit && task.last_work == 0 { TYPICAL_SLICE } else { task.last_work };
        self.lanes[lane as usize].push(urgency, rounds * work, task);
    }

    /// Queues all tasks again without a delay, after the focus or the set of production contracts has changed.
    pub(super) fn rank_again(&mut self) {
        self.focus_number += 1;
        for mut task in self.drain() {
            task.last_work = 0;
            self.push(task);
        }
    }

    /// Moves the tasks that the user now waits for to the first lane: those with a new finding, and the last tests of an edit.
    pub(super) fn advance_awaited(&mut self) {
        let mut awaited = self.lanes[Lane::Findings as usize].extract(Task::has_new_finding);
        awaited.extend(self.lanes[Lane::Tests as usize].extract(Task::has_last_runs_of_edit));
        for mut task in awaited {
            task.last_work = 0;
            self.push(task);
        }
    }

    /// Removes all tasks.
    pub(super) fn drain(&mut self) -> Vec<Task> {
        self.lanes.iter_mut().flat_map(|lane| lane.extract(|_| true)).collect()
    }

    /// Returns to full effort, for a new build.
    pub(super) fn restart(&mut self) {
        self.effort = Effort::default();
        self.pace.iter_mut().for_each(|pace| pace.sprint(Instant::now()));
    }

    /// Wakes a resting search with `wake`.
    pub(super) fn resume(&mut self, wake: fn(&mut Pace, Instant)) {
        self.pace.iter_mut().for_each(|pace| wake(pace, Instant::now()));
        self.quiet &= !self.has_work();
    }

    /// Whether some task waits, and does not rest.
    fn has_work(&self) -> bool {
        Lane::ALL.into_iter().any(|lane| self.left(lane, |_| true).is_some())
    }

    /// Whether fuzzing is over, so that only shrinking continues.
    pub(super) fn is_spent(&self) -> bool {
        self.ended || self.budget == Some(0)
    }

    /// The turn of a lane's next task that may run now. `is_free` is false if the thread has a suspended slice.
    pub(super) fn next(&self, lane: Lane, is_free: bool) -> Option<Turn> {
        self.next_that(lane, |task| is_free || !task.needs_thread)
    }

    /// Whether a fuzzer waits in a lane, and may run now.
    pub(super) fn has_fuzzer(&self, lane: Lane) -> bool {
        self.next_that(lane, |task| matches!(task.work, Work::Fuzz(_))).is_some()
    }

    /// Whether a task waits whose search of a new check comes first.
    pub(super) fn has_new_check(&self) -> bool {
        !self.paused && self.left(Lane::Edit, |task| task.session().has_open_check()).is_some()
    }

    /// Whether a contract waits for its minimum search, and the tests only for more runs.
    pub(super) fn awaits_minimum_search(&self) -> bool {
        let urgency = |lane: Lane| self.next(lane, true).map(|turn| turn.urgency);
        urgency(Lane::Rest) == Some(MINIMUM_SEARCH)
            && urgency(Lane::Tests).is_some_and(|(priority, _)| priority == Priority::FuzzRuns)
    }

    fn next_that(&self, lane: Lane, fits: impl Fn(&Task) -> bool) -> Option<Turn> {
        if self.paused || self.is_held {
            return None;
        }
        self.left(lane, fits)
    }

    fn left(&self, lane: Lane, fits: impl Fn(&Task) -> bool) -> Option<Turn> {
        let tasks = &self.lanes[lane as usize];
        let is_awake = |task: &Task| self.pace.as_ref().is_none_or(|pace| pace.admits(task.need));
        match self.is_spent() {
            false => tasks.first(|task| fits(task) && self.is_in_round(task) && is_awake(task)),
            true => tasks.first(|task| fits(task) && !task.fuzzes()).filter(|_| self.last_gas > 0),
        }
    }

    fn is_in_round(&self, task: &Task) -> bool {
        self.round.as_ref().is_none_or(|round| round.admits(task, self.work_left_in_round))
    }

    /// Takes the task whose turn it is, with its limit of fuzzing transactions.
    pub(super) fn take(&mut self, lane: Lane, turn: Turn) -> Option<(Task, u64)> {
        let task = self.lanes[lane as usize].take(turn)?;
        let most = self.budget.map_or(SLICE + OVERTIME, |left| left.min(SLICE + OVERTIME));
        let most = if task.fuzzes() { most } else { 0 };
        if let Some(left) = &mut self.budget {
            *left -= most;
        }
        self.running += 1;
        Some((task, most))
    }

    /// Takes out all tasks and counts them as running.
    pub(super) fn take_tasks(&mut self) -> Vec<Task> {
        let tasks = self.drain();
        self.running += tasks.len();
        tasks
    }

    /// Returns `unspent` transactions to the budget, and counts `gas` that shrinking used.
    pub(super) fn refund(&mut self, unspent: u64, gas: u64) {
        if self.is_spent() {
            self.last_gas = self.last_gas.saturating_sub(gas);
        }
        if let Some(left) = &mut self.budget {
            *left += unspent;
        }
    }

    /// Whether the campaign has just run out of work. True once each time that it goes idle.
    pub(super) fn becomes_idle(&mut self) -> bool {
        let done = self.running == 0 && !self.has_work();
        let becomes_idle = done && !self.quiet && !self.rebasing && !self.expects_more;
        self.quiet |= becomes_idle;
        becomes_idle
    }
}
