//! A [`Queue`] holds the tasks of one campaign in a [`Pool`](crate::Pool). Those of the old build stop for a rebase:
//! tasks that come back are parked until it is known in which session they continue, if any.

use super::{
    dispatcher::Dispatcher,
    focus::{Focus, Ranks},
    membership::{MemberId, Membership},
    pace::Pace,
    round::Round,
    task::Task,
    turns::Turns,
    usage::Usage,
    waiting::Waiting,
};
use bellwether_fork::budget::Stop;
use bellwether_fuzzer::{EventSink, Session, work::TYPICAL_SLICE};
use std::{
    path::PathBuf,
    sync::{Arc, Weak, atomic::Ordering},
    time::{Duration, Instant},
};

/// The work that planning is charged in advance, so that it waits for an early task's first slices. Heuristic.
const HEAD_START: u64 = 4 * TYPICAL_SLICE;

/// A campaign's handle to its pool.
pub(crate) struct Queue {
    membership: Arc<Membership>,
    dispatcher: Arc<Dispatcher>,
}

/// Stops the tasks of a queue at their next transaction, until it is dropped.
pub(crate) struct Hold<'a>(&'a Queue);

impl Drop for Hold<'_> {
    fn drop(&mut self) {
        self.0.set_held(false);
    }
}

impl Queue {
    /// Registers a campaign with the dispatcher of a pool.
    pub(crate) fn join(
        dispatcher: &Arc<Dispatcher>,
        executions: Option<u64>,
        until_quiet: bool,
        listener: EventSink,
    ) -> Self {
        let make = |id| Arc::new(Membership::new(id, until_quiet, listener));
        let membership = dispatcher.register(Waiting::with_budget(executions), make);
        Self { membership, dispatcher: dispatcher.clone() }
    }

    pub(crate) fn id(&self) -> MemberId {
        self.membership.id
    }

    /// Changes the waiting tasks; does nothing if the campaign has left.
    fn change<T: Default>(&self, change: impl FnOnce(&mut Waiting) -> T) -> T {
        let changed = self.dispatcher.lock().waiting(self.membership.id).map(change).unwrap_or_default();
        self.dispatcher.notify();
        changed
    }

    pub(crate) fn hold(&self) -> Hold<'_> {
        self.set_held(true);
        Hold(self)
    }

    fn set_held(&self, is_held: bool) {
        self.membership.is_held.store(is_held, Ordering::SeqCst);
        self.change(|waiting| waiting.is_held = is_held);
    }

    /// Starts a new generation: tasks of older ones stop at their next transaction. None runs until the queue is
    /// [filled](Self::fill).
    pub(crate) fn begin(&self, generation: u64) {
        self.change(|waiting| {
            self.membership.generation.store(generation, Ordering::SeqCst);
            waiting.rebasing = true;
            let tasks = waiting.drain();
            waiting.parked.extend(tasks);
        });
    }

    /// Lets a task of the new generation run during the rebase.
    pub(crate) fn start_early(&self, task: Task) {
        self.change(|waiting| {
            waiting.restart();
            waiting.push(task);
        });
        self.dispatcher.lock().charge_planning(HEAD_START);
    }

    /// Stops the tasks that have started early, and parks them.
    pub(crate) fn recall(&self) {
        let _hold = self.hold();
        self.wait_until_idle();
        self.begin(self.generation());
    }

    pub(crate) fn turns(&self, is_hurried: Stop) -> Turns {
        Turns { dispatcher: self.dispatcher.clone(), member: self.id(), is_hurried }
    }

    /// Migrates the parked tasks of older generations to the new one and returns them.
    pub(crate) fn unpark(&self) -> Vec<Task> {
        let parked = self.change(|waiting| std::mem::take(&mut waiting.parked));
        parked.into_iter().flat_map(|task| task.migrate_to(self.membership.until_quiet)).collect()
    }

    pub(crate) fn generation(&self) -> u64 {
        self.membership.generation()
    }

    /// Lets tasks run. Tasks that were parked since [`unpark`](Self::unpark) are migrated first, without the lock, since that
    /// replays their findings.
    pub(crate) fn fill(&self, generation: u64, mut tasks: Vec<Task>) {
        let becomes_idle = loop {
            let mut state = self.dispatcher.lock();
            let Some(waiting) = state.waiting(self.membership.id).filter(|_| generation == self.generation()) else {
                return;
            };
            let late = std::mem::take(&mut waiting.parked);
            if late.is_empty() {
                (waiting.quiet, waiting.rebasing) = (false, false);
                waiting.restart();
                tasks.into_iter().for_each(|task| state.push(self.membership.id, task));
                break state.waiting(self.membership.id).is_some_and(Waiting::becomes_idle);
            }
            drop(state);
            tasks.extend(late.into_iter().flat_map(|task| task.migrate_to(self.membership.until_quiet)));
        };
        self.dispatcher.notify();
        if becomes_idle {
            self.membership.report_quiet();
        }
    }

    /// Adds tasks of the current generation. Does nothing during a rebase.
    pub(crate) fn add(&self, generation: u64, tasks: Vec<Task>) {
        let mut state = self.dispatcher.lock();
        let Some(waiting) = state.waiting(self.membership.id).filter(|waiting| !waiting.rebasing) else { return };
        if generation != self.generation() || tasks.is_empty() {
            return;
        }
        waiting.quiet = false;
        waiting.resume(Pace::sprint);
        tasks.into_iter().for_each(|task| state.push(self.membership.id, task));
        drop(state);
        self.dispatcher.notify();
    }

    /// Sets whether more tasks will come for this generation, so that the campaign does not go idle yet.
    pub(crate) fn expect_more(&self, expects: bool) {
        self.change(|waiting| waiting.expects_more = expects);
    }

    /// Sets the CPU time without a discovery after which the search rests.
    pub(crate) fn rest_after(&self, plateau: Option<Duration>) {
        self.change(|waiting| {
            if waiting.pace.as_ref().map(|pace| pace.plateau) != plateau {
                waiting.pace = plateau.map(|plateau| Pace::new(plateau, Instant::now()));
                waiting.resume(Pace::sprint);
            }
        });
    }

    pub(crate) fn time_edits(&self) {
        self.membership.times_edits.store(true, Ordering::SeqCst);
    }

    /// Starts a round. Returns whether it has anything to do.
    pub(crate) fn start_round(&self, round: Round, work: u64) -> bool {
        self.change(|waiting| {
            waiting.round = Some(round);
            waiting.work_left_in_round = work;
            waiting.quiet = false;
            !waiting.becomes_idle()
        })
    }

    /// Waits for at most `limit` until no work is left. Returns false on timeout.
    pub(crate) fn becomes_quiet_within(&self, limit: Duration) -> bool {
        self.dispatcher.wait_while(limit, |state| state.waiting(self.membership.id).is_some_and(|it| !it.quiet))
    }

    /// Starts another sprint.
    pub(crate) fn resume(&self) {
        self.change(|waiting| waiting.resume(Pace::sprint));
    }

    pub(crate) fn trickle(&self) {
        self.change(|waiting| waiting.resume(Pace::burst));
    }

    /// The path of the open file.
    pub(crate) fn looked(&self) -> Option<PathBuf> {
        self.change(|waiting| waiting.focus.looked().cloned())
    }

    pub(crate) fn focus(&self, focus: Focus) {
        self.change(|waiting| {
            waiting.focus = Ranks::by(focus);
            waiting.rank_again();
        });
    }

    /// Recomputes the ranks of waiting tasks after the set of production contracts changed.
    pub(crate) fn rank_again(&self) {
        self.change(Waiting::rank_again);
    }

    /// Gives the behaviour diff most of the work.
    pub(crate) fn only_compare(&self) {
        self.change(|waiting| waiting.only_compares = true);
    }

    pub(crate) fn usage(&self) -> Usage {
        self.change(|waiting| waiting.usage)
    }

    pub(crate) fn reset_usage(&self) {
        self.change(|waiting| waiting.usage = Usage::default());
    }

    pub(crate) fn is_paused(&self) -> bool {
        self.membership.paused.load(Ordering::SeqCst)
    }

    pub(crate) fn set_paused(&self, paused: bool) {
        self.membership.paused.store(paused, Ordering::SeqCst);
        self.change(|waiting| waiting.paused = paused);
    }

    /// Ends fuzzing; findings are still shrunk.
    pub(crate) fn end(&self) {
        self.membership.ended.store(true, Ordering::SeqCst);
        let becomes_idle = self.change(|waiting| {
            waiting.ended = true;
            waiting.becomes_idle()
        });
        if becomes_idle {
            self.membership.report_quiet();
        }
    }

    pub(crate) fn wait_until_idle(&self) {
        let mut state = self.dispatcher.lock();
        while state.waiting(self.membership.id).is_some_and(|waiting| waiting.running > 0) {
            self.dispatcher.wait(&mut state);
        }
    }

    /// Waits for at most `limit` until no task runs. Returns false on timeout.
    pub(crate) fn becomes_idle_within(&self, limit: Duration) -> bool {
        self.dispatcher.wait_while(limit, |state| state.waiting(self.membership.id).is_some_and(|it| it.running > 0))
    }

    /// Stops all tasks at their next transaction, for good.
    pub(crate) fn stop(&self) {
        self.membership.stopped.store(true, Ordering::SeqCst);
        self.set_paused(true);
    }

    /// Leaves the pool.
    pub(crate) fn leave(&self) {
        self.stop();
        self.dispatcher.leave(self.membership.id);
    }

    /// Sets the memory that the campaign asks for, in bytes, and the sessions that share it.
    pub(crate) fn ask_for_memory(&self, bytes: u64, sessions: Vec<Weak<Session>>) {
        self.dispatcher.ask_for_memory(self.membership.id, bytes, sessions);
    }
}
