//! [`Waiting`] holds the waiting tasks of one campaign and the rest of its budget.

use super::{
    effort::Effort,
    fair_queue::{FairQueue, Rank, Ranks, Turn},
    pace::Pace,
    task::{OVERTIME, SLICE, Task, Work},
};

/// Gas that shrinking may take after the budget is spent or the campaign is ended: a few hundred thousand transactions.
/// Findings that are not shrunk by then keep their sequence. Heuristic.
const LAST_GAS: u64 = 10_000_000_000;

/// The waiting tasks of a campaign, under the lock of the dispatcher.
#[derive(Default)]
pub(crate) struct Waiting {
    pub(crate) tasks: FairQueue<Task>,
    /// Tasks of an older build, while the campaign is rebased to a new one.
    pub(super) parked: Vec<Task>,
    pub(crate) rebasing: bool,
    /// Whether more tasks are expected for this build.
    pub(super) expects_more: bool,
    /// The ranks under the current focus. `focus_number` counts changes of the focus.
    pub(crate) focus: Ranks,
    pub(super) focus_number: u64,
    pub(super) running: usize,
    budget: Option<u64>,
    /// Whether fuzzing was ended, whatever is left of the budget.
    pub(crate) ended: bool,
    /// Gas that shrinking may still take once fuzzing is over.
    last_gas: u64,
    pub(crate) paused: bool,
    pub(super) quiet: bool,
    effort: Effort,
    /// `None` if the search always runs at full speed.
    pub(super) pace: Option<Pace>,
}

impl Waiting {
    pub(super) fn with_budget(executions: Option<u64>) -> Self {
        Self { budget: executions, last_gas: LAST_GAS, quiet: true, ..Self::default() }
    }

    /// The rank of a task. It is computed once for each focus, since that looks up imports, and not after each slice.
    pub(crate) fn rank(&mut self, task: &Task) -> Rank {
        let known = task.rank.get().filter(|(number, _)| *number == self.focus_number);
        let rank = known.map_or_else(|| self.focus.of(task.session()), |(_, rank)| rank);
        task.rank.set(Some((self.focus_number, rank)));
        rank
    }

    pub(crate) fn push(&mut self, rank: Rank, task: Task) {
        let mut rounds = task.rounds();
        if task.searches() && matches!(&task.work, Work::Fuzz(fuzzer) if !fuzzer.has_recorded_tests()) {
            let weighed = self.effort.rounds(task.session(), rounds);
            // A contract of the open file is never held back, but may be the measure of the others.
            rounds = if rank == Rank::OpenFile { rounds } else { weighed };
        }
        self.tasks.push(rank, rounds, task);
    }

    /// Returns to full effort, for a new build.
    pub(super) fn restart(&mut self) {
        self.effort = Effort::default();
        self.pace = self.pace.as_ref().map(|pace| Pace::new(pace.full_speed));
    }

    /// Continues a search that has tapered off, for work that arrived between builds.
    pub(super) fn resume(&mut self) {
        if let Some(pace) = &mut self.pace {
            self.quiet &= !pace.is_exhausted();
            pace.resume();
        }
    }

    /// Whether fuzzing is over, so that only shrinking continues.
    pub(super) fn is_spent(&self) -> bool {
        self.ended || self.budget == Some(0)
    }

    /// The queue position of this rank's next runnable task. `is_free` is false if the thread has a suspended slice.
    pub(crate) fn next(&self, rank: Rank, is_free: bool) -> Option<Turn> {
        let is_resting = self.pace.as_ref().is_some_and(Pace::is_resting);
        self.left(rank, |task| (is_free || !task.needs_thread) && !(is_resting && task.searches()))
            .filter(|_| !self.paused)
    }

    fn left(&self, rank: Rank, fits: impl Fn(&Task) -> bool) -> Option<Turn> {
        let is_exhausted = self.pace.as_ref().is_some_and(Pace::is_exhausted);
        match self.is_spent() {
            false => self.tasks.first(rank, |task| fits(task) && !(is_exhausted && task.searches())),
            true => self.tasks.first(rank, |task| fits(task) && !task.fuzzes()).filter(|_| self.last_gas > 0),
        }
    }

    /// Takes the next task of a rank, with its limit of fuzzing transactions.
    pub(crate) fn take(&mut self, rank: Rank, is_free: bool) -> Option<(Task, u64)> {
        self.take_at(rank, self.next(rank, is_free)?)
    }

    /// Like `take`, for the task at a position of the queue.
    pub(super) fn take_at(&mut self, rank: Rank, turn: Turn) -> Option<(Task, u64)> {
        let task = self.tasks.take(rank, turn)?;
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
        let tasks: Vec<Task> = self.tasks.drain().collect();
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
        let done = self.running == 0 && !Rank::ALL.into_iter().any(|rank| self.left(rank, |_| true).is_some());
        let becomes_idle = done && !self.quiet && !self.rebasing && !self.expects_more;
        self.quiet |= becomes_idle;
        becomes_idle
    }
}
