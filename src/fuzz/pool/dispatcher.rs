//! The [`Dispatcher`] decides which campaign of a pool gets the next slice. [Rank](super::fair_queue) decides first, so
//! the open file has priority in any project. Within a rank, the campaign that has run the fewest transactions wins.
//! Tests and the corpus of a new build take [`Precedence`] over that order. The dispatcher also divides the memory among sessions.

use super::{
    fair_queue::{Rank, Round, Turn},
    foreground::{Foreground, ThreadPriority},
    membership::{MemberId, Membership},
    precedence::Precedence,
    task::{SLICE, Spent, Task},
    waiting::Waiting,
};
use crate::fuzz::session::{Session, priority::Priority};
use std::{
    collections::{BTreeMap, BTreeSet},
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError, Weak},
    time::{Duration, Instant},
};

/// The state that threads and campaigns of a pool share, with a condition variable for its changes.
#[derive(Default)]
pub(crate) struct Dispatcher {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
pub(crate) struct State {
    members: BTreeMap<MemberId, Member>,
    next: u64,
    round: Round,
    precedence: Precedence,
    /// The transaction count of the campaign that ran last, per rank. A campaign that wakes up starts from this count,
    /// so that idle time earns no priority.
    floor: [u64; Rank::ALL.len()],
    /// The number of threads, without the retired ones.
    pub(super) threads: usize,
    foreground: Foreground,
}

/// A campaign, as the pool sees it.
struct Member {
    membership: Arc<Membership>,
    waiting: Waiting,
    /// The transactions charged to the campaign, per rank.
    spent: [u64; Rank::ALL.len()],
    /// The requested number of threads.
    workers: usize,
    /// The requested memory, in bytes.
    memory: u64,
    sessions: Vec<Weak<Session>>,
}

/// A slice of work.
pub(crate) struct Slice {
    pub(super) membership: Arc<Membership>,
    pub(crate) task: Task,
    /// The maximum number of fuzzing transactions.
    pub(super) most: u64,
    /// The rank at which the slice was scheduled.
    pub(crate) rank: Rank,
}

impl Dispatcher {
    pub(crate) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Registers a campaign. `make` creates its membership.
    pub(super) fn register(&self, waiting: Waiting, make: impl FnOnce(MemberId) -> Arc<Membership>) -> Arc<Membership> {
        let mut state = self.lock();
        let id = MemberId(state.next);
        state.next += 1;
        let membership = make(id);
        let (spent, sessions) = (state.floor, Vec::new());
        let member = Member { membership: membership.clone(), waiting, spent, workers: 0, memory: 0, sessions };
        state.members.insert(id, member);
        membership
    }

    /// Removes a campaign. Its tasks that still run are dropped when they come back.
    pub(crate) fn leave(&self, id: MemberId) {
        let mut state = self.lock();
        let gone = state.members.remove(&id);
        state.share_memory();
        drop(state);
        // Fuzzers and sessions may be dropped here, which happens without the lock.
        drop(gone);
        self.changed.notify_all();
    }

    /// Waits until something changes.
    pub(super) fn wait<'a>(&self, state: MutexGuard<'a, State>) -> MutexGuard<'a, State> {
        self.changed.wait(state).unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for at most `limit` while `holds` returns true. Returns false on timeout.
    pub(super) fn wait_while(&self, limit: Duration, holds: impl FnMut(&mut State) -> bool) -> bool {
        let waited = self.changed.wait_timeout_while(self.lock(), limit, holds);
        !waited.unwrap_or_else(PoisonError::into_inner).1.timed_out()
    }

    pub(super) fn notify(&self) {
        self.changed.notify_all();
    }

    /// Waits for the next slice, and sets the priority at which to run it; `None` if the thread should exit. Before
    /// blocking, calls `rest` with a predicate for the campaigns and generations that still exist.
    pub(super) fn take(
        &self,
        priority: &mut ThreadPriority,
        mut rest: impl FnMut(&dyn Fn(MemberId, u64) -> bool),
    ) -> Option<Slice> {
        let mut state = self.lock();
        loop {
            if state.foreground.has_retired(*priority) {
                return None;
            }
            if state.threads > state.wanted() {
                state.threads -= 1;
                state.foreground.remove(*priority);
                return None;
            }
            let shortest_rest = state.end_rests();
            if let Some(slice) = state.pop(true) {
                state.foreground.update(priority, Instant::now());
                return Some(slice);
            }
            rest(&|id, generation| {
                state.members.get(&id).is_some_and(|member| member.membership.generation() == generation)
            });
            state = match shortest_rest {
                Some(left) => self.changed.wait_timeout(state, left).unwrap_or_else(PoisonError::into_inner).0,
                None => self.wait(state),
            };
        }
    }

    /// The next slice for a thread whose own slice has yielded, if one is waiting.
    pub(super) fn try_take(&self) -> Option<Slice> {
        self.lock().pop(false)
    }

    /// Ends a slice and takes its tasks back. `spent` is passed once for a slice: its rank, its maximum number of transactions,
    /// and its cost. Tasks of an older build are returned: they have to be migrated first, and the slice lasts until then.
    fn take_back(&self, membership: &Membership, tasks: Vec<Task>, spent: Option<(Rank, u64, Spent)>) -> Vec<Task> {
        let mut state = self.lock();
        let threads = state.threads;
        let Some(member) = state.members.get_mut(&membership.id) else { return Vec::new() };
        if let Some((rank, most, spent)) = spent {
            // A full slice was charged when it was taken.
            let had = &mut member.spent[rank as usize];
            *had = (*had + spent.all).saturating_sub(SLICE);
            member.waiting.refund(most - spent.transactions, spent.gas);
            if let Some(pace) = &mut member.waiting.pace {
                pace.count(spent.took, spent.has_discovered, threads, Instant::now());
            }
            state.precedence.count(spent.priority, spent.blocks);
        }
        let mut behind = Vec::new();
        for task in tasks {
            if task.generation == membership.generation() {
                state.push(membership.id, task);
            } else if let Some(waiting) = state.waiting(membership.id).filter(|waiting| waiting.rebasing) {
                waiting.parked.push(task);
            } else {
                behind.push(task);
            }
        }
        let mut becomes_idle = false;
        if behind.is_empty()
            && let Some(waiting) = state.waiting(membership.id)
        {
            waiting.running -= 1;
            becomes_idle = waiting.becomes_idle();
        }
        drop(state);
        if becomes_idle {
            membership.report_quiet();
        }
        self.notify();
        behind
    }

    /// Requeues tasks. Tasks of an older build are migrated first, repeatedly if further builds arrive meanwhile.
    pub(super) fn give_back(
        &self,
        membership: &Membership,
        mut tasks: Vec<Task>,
        mut spent: Option<(Rank, u64, Spent)>,
    ) {
        loop {
            // A task of an older build is migrated even if it is done: it may hold findings that came too late for the next
            // build.
            tasks.retain(|task| task.generation != membership.generation() || !task.is_done(membership.until_quiet));
            let behind = self.take_back(membership, std::mem::take(&mut tasks), spent.take());
            if behind.is_empty() {
                return;
            }
            for task in behind {
                match catch_unwind(AssertUnwindSafe(|| task.migrate_to(membership.until_quiet))) {
                    Ok(on) => tasks.extend(on),
                    Err(_) => {
                        tracing::error!("internal error: a fuzzer could not continue with the new build, and is lost");
                    }
                }
            }
        }
    }

    /// Sets a campaign's memory request and the sessions that share it, including retired sessions. The largest request
    /// is divided equally among campaigns with sessions, and each campaign's part equally among its sessions.
    pub(crate) fn ask_for_memory(&self, id: MemberId, bytes: u64, sessions: Vec<Weak<Session>>) {
        let mut state = self.lock();
        if let Some(member) = state.members.get_mut(&id) {
            (member.memory, member.sessions) = (bytes, sessions);
        }
        let others = state.share_memory().into_iter().filter(|(of, _)| *of != id).collect::<Vec<_>>();
        drop(state);
        let members: BTreeSet<MemberId> = others.iter().map(|(of, _)| *of).collect();
        others.into_iter().for_each(|(_, session)| session.make_room());
        members.into_iter().for_each(|member| self.follow_evictions(member));
    }

    /// Makes the waiting fuzzers of a campaign drop entries and states that their sessions evicted: a paused campaign would
    /// hold that memory until it resumes.
    fn follow_evictions(&self, id: MemberId) {
        let Some((membership, tasks)) = self.lock().members.get_mut(&id).map(Member::take_tasks) else { return };
        for mut task in tasks {
            task.follow_evictions();
            self.give_back(&membership, vec![task], None);
        }
    }
}

impl Member {
    /// The highest priority among the runnable tasks of a rank, and the first turn that has it.
    fn most_urgent(&self, rank: Rank, is_free: bool) -> Option<(Priority, Turn)> {
        let runnable = self.waiting.tasks.iter(rank).filter(|(_, task)| is_free || !task.needs_thread);
        let most_urgent = runnable.map(|(turn, task)| (task.priority, *turn)).min();
        most_urgent.filter(|_| !self.waiting.paused && !self.waiting.is_spent())
    }

    /// All waiting tasks; each has to be given back.
    fn take_tasks(&mut self) -> (Arc<Membership>, Vec<Task>) {
        (self.membership.clone(), self.waiting.take_tasks())
    }
}

impl State {
    /// Sets the number of threads that a campaign asks for, and returns the number of threads that are missing, which the
    /// caller starts.
    pub(crate) fn ask_for_workers(&mut self, id: MemberId, workers: usize) -> usize {
        if let Some(member) = self.members.get_mut(&id) {
            member.workers = workers;
        }
        self.add_missing()
    }

    /// Retires the lowered threads for a new build. Returns the number of threads that the caller starts.
    pub(super) fn bring_to_foreground(&mut self) -> usize {
        self.threads -= self.foreground.begin(Instant::now());
        self.add_missing()
    }

    fn add_missing(&mut self) -> usize {
        let missing = self.wanted().saturating_sub(self.threads);
        self.threads += missing;
        missing
    }

    /// The largest thread count that any campaign requests.
    pub(crate) fn wanted(&self) -> usize {
        self.members.values().map(|member| member.workers.max(1)).max().unwrap_or(0)
    }

    pub(crate) fn waiting(&mut self, id: MemberId) -> Option<&mut Waiting> {
        self.members.get_mut(&id).map(|member| &mut member.waiting)
    }

    /// Ends the rests that are over, and returns the time until the next one is.
    fn end_rests(&mut self) -> Option<Duration> {
        self.members.values_mut().filter_map(|member| member.waiting.pace.as_mut()?.rest(Instant::now())).min()
    }

    /// Adds a waiting task.
    pub(crate) fn push(&mut self, id: MemberId, task: Task) {
        let Some(member) = self.members.get_mut(&id) else { return };
        let rank = member.waiting.rank(&task);
        if member.waiting.next(rank, true).is_none() {
            let spent = &mut member.spent[rank as usize];
            *spent = (*spent).max(self.floor[rank as usize]);
        }
        member.waiting.push(rank, task);
    }

    /// The most urgent task, if it goes ahead of the fair queue.
    fn pop_urgent(&mut self, is_free: bool) -> Option<Slice> {
        let members = || self.members.values();
        let urgent = members().flat_map(|member| Rank::ALL.map(|rank| (member, rank))).filter_map(|(member, rank)| {
            let (priority, turn) = member.most_urgent(rank, is_free)?;
            Some((priority, rank, member.spent[rank as usize], member.membership.id, turn))
        });
        let (priority, rank, _, id, turn) = urgent.min()?;
        let open_file_waits = members().any(|member| member.waiting.next(Rank::OpenFile, is_free).is_some());
        let member = self.members.get_mut(&id).filter(|_| self.precedence.admits(priority, open_file_waits))?;
        let (task, most) = member.waiting.take_at(rank, turn)?;
        member.spent[rank as usize] += SLICE;
        Some(Slice { membership: member.membership.clone(), task, most, rank })
    }

    fn pop(&mut self, is_free: bool) -> Option<Slice> {
        if let Some(slice) = self.pop_urgent(is_free) {
            return Some(slice);
        }
        let members = &mut self.members;
        let turns = |rank| members.values().filter_map(move |member| member.waiting.next(rank, is_free));
        let rank = self.round.next(|rank| turns(rank).map(|turn| turn.rounds).min())?;
        let waiting = members.iter_mut().filter(|(_, member)| member.waiting.next(rank, is_free).is_some());
        let (_, member) = waiting.min_by_key(|(id, member)| (member.spent[rank as usize], **id))?;
        let (task, most) = member.waiting.take(rank, is_free)?;
        self.floor[rank as usize] = member.spent[rank as usize];
        member.spent[rank as usize] += SLICE;
        Some(Slice { membership: member.membership.clone(), task, most, rank })
    }

    /// Sets the memory bound of every session, and returns the sessions that are over it.
    fn share_memory(&mut self) -> Vec<(MemberId, Arc<Session>)> {
        self.members.values_mut().for_each(|member| member.sessions.retain(|session| session.strong_count() > 0));
        let most = self.members.values().map(|member| member.memory).max().unwrap_or(0);
        let count = self.members.values().filter(|member| !member.sessions.is_empty()).count().max(1) as u64;
        let mut over = Vec::new();
        for (id, member) in &self.members {
            let bytes = most / count / member.sessions.len().max(1) as u64;
            for session in member.sessions.iter().filter_map(Weak::upgrade) {
                session.meter.set_bound(bytes);
                if session.meter.is_over() {
                    over.push((*id, session));
                }
            }
        }
        over
    }
}
