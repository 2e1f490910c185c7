//! The [`Dispatcher`] hands out the slices of a pool. The [`Scheduler`] picks a lane. In that lane, the campaign with the most
//! urgent task goes next, or else the one that has done the least work there. The dispatcher also divides the memory among
//! sessions.

use super::{
    focus::Rank,
    foreground::{Foreground, ThreadPriority},
    lanes::{Grant, Lane, PerLane, Phase, Scheduler},
    membership::{MemberId, Membership},
    memory::{MemoryUse, divide},
    pace::{PRICE_IN_DEBT, Pace},
    task::{LEAST_WORK, Spent, Task, Work},
    waiting::Waiting,
};
use bellwether_fork::panics::Activity;
use bellwether_fuzzer::Session;
use parking_lot::{Condvar, Mutex, MutexGuard};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Weak},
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
    scheduler: Scheduler,
    /// The work of the campaign that ran last in each lane. A campaign that wakes up starts from there, so that idle time
    /// earns no priority.
    floor: PerLane<u64>,
    /// The fuzzers that run in each lane, with the twins that they will bring back.
    fuzzers: PerLane<usize>,
    /// The running slices that search for a new check.
    slices_for_new_checks: usize,
    /// The number of threads, without the retired ones.
    pub(super) threads: usize,
    foreground: Foreground,
    /// The bytes of the process outside the corpora, if it is measured.
    overhead: u64,
}

/// A campaign, as the pool sees it.
struct Member {
    membership: Arc<Membership>,
    waiting: Waiting,
    /// The work charged to the campaign in each lane.
    spent: PerLane<u64>,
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
    pub(super) ticket: Ticket,
}

/// The terms of a slice, which are settled when it ends.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ticket {
    pub(super) grant: Grant,
    /// The maximum number of fuzzing transactions.
    pub(super) most: u64,
    is_of_fuzzer: bool,
    is_for_new_check: bool,
    /// How many times its CPU time counts for the share of an edit.
    pub(super) price: u32,
    /// Whether the worker is to bring back a second fuzzer of the session, for a thread that would have none.
    pub(super) wants_twin: bool,
}

impl Ticket {
    fn fuzzers(self) -> usize {
        usize::from(self.is_of_fuzzer) + usize::from(self.wants_twin)
    }
}

impl Dispatcher {
    pub(crate) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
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
    pub(super) fn wait(&self, state: &mut MutexGuard<'_, State>) {
        self.changed.wait(state);
    }

    /// Waits for at most `limit` while `holds` returns true. Returns false on timeout.
    pub(super) fn wait_while(&self, limit: Duration, mut holds: impl FnMut(&mut State) -> bool) -> bool {
        let mut state = self.lock();
        self.changed.wait_while_for(&mut state, &mut holds, limit);
        !holds(&mut state)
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

            if let Some(slice) = state.pop(true) {
                // On a busy machine, the search of an edit takes longer than the foreground time.
                if !state.is_searching_edit() {
                    state.foreground.update(priority, Instant::now());
                }
                return Some(slice);
            }
            rest(&|id, generation| {
                state.members.get(&id).is_some_and(|member| member.membership.generation() == generation)
            });
            self.wait(&mut state);
        }
    }

    /// The next slice for a thread whose own slice has yielded, if one is waiting.
    pub(super) fn try_take(&self) -> Option<Slice> {
        self.lock().pop(false)
    }

    /// Ends a slice and takes its tasks back. `spent` is passed once for a slice. Tasks of an older build are returned: they have
    /// to be migrated first, and the slice lasts until then.
    fn take_back(&self, membership: &Membership, tasks: Vec<Task>, spent: Option<(Ticket, Spent)>) -> Vec<Task> {
        let mut state = self.lock();
        if let Some((ticket, spent)) = spent {
            state.settle(membership.id, ticket, &spent);
        }
        if !state.members.contains_key(&membership.id) {
            return Vec::new();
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
    pub(super) fn give_back(&self, membership: &Membership, mut tasks: Vec<Task>, mut spent: Option<(Ticket, Spent)>) {
        loop {
            // A task of an older build is migrated even if it is done: it may hold findings that came too late for the next
            // build.
            tasks.retain(|task| task.generation != membership.generation() || !task.is_done(membership.until_quiet));
            let behind = self.take_back(membership, std::mem::take(&mut tasks), spent.take());
            if behind.is_empty() {
                return;
            }
            for task in behind {
                let newest = task.session().successor().unwrap_or(task.session()).clone();
                let migrated = newest.contain(Activity::Rebasing, || task.migrate_to(membership.until_quiet));
                tasks.extend(migrated.into_iter().flatten());
            }
        }
    }

    /// Sets a campaign's memory request and the sessions that share it, including retired sessions.
    pub(crate) fn ask_for_memory(&self, id: MemberId, bytes: u64, sessions: Vec<Weak<Session>>) {
        let mut state = self.lock();
        if let Some(member) = state.members.get_mut(&id) {
            (member.memory, member.sessions) = (bytes, sessions);
        }
        let others = state.share_memory().into_iter().filter(|(of, _)| *of != id).collect();
        drop(state);
        self.make_room(others);
    }

    /// Gives the sessions what the rest of a process of this size leaves of the limit.
    pub(super) fn fit_into_process(&self, resident: u64) -> MemoryUse {
        let mut state = self.lock();
        let sessions = state.members.values().flat_map(|member| &member.sessions).filter_map(Weak::upgrade);
        state.overhead = resident.saturating_sub(sessions.map(|session| session.meter.bytes()).sum());
        let over = state.share_memory();
        let used = state.memory_use();
        drop(state);
        self.make_room(over);
        used
    }

    /// Puts away the sessions that neither are in the open file nor search an edit.
    pub(super) fn put_away_cold(&self) {
        let mut sessions = Vec::new();
        let mut members = Vec::new();
        for (id, member) in &mut self.lock().members {
            let alive = member.sessions.iter().filter_map(Weak::upgrade);
            sessions.extend(alive.map(|session| (member.waiting.focus.of(&session), session)));
            members.push(*id);
        }
        for (rank, session) in sessions {
            if rank != Rank::OpenFile && !session.is_searching_edit() {
                session.put_away();
            }
        }
        members.into_iter().for_each(|member| self.follow_evictions(member));
    }

    fn make_room(&self, over: Vec<(MemberId, Arc<Session>)>) {
        let members: BTreeSet<MemberId> = over.iter().map(|(of, _)| *of).collect();
        over.into_iter().for_each(|(_, session)| session.make_room());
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
        self.scheduler.forgive();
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

    /// Adds a waiting task.
    pub(crate) fn push(&mut self, id: MemberId, task: Task) {
        if let Some(waiting) = self.waiting(id) {
            waiting.push(task);
        }
    }

    fn waits(&self, lane: Lane, is_free: bool) -> bool {
        self.members.values().any(|member| member.waiting.next(lane, is_free).is_some())
    }

    fn is_searching_edit(&self) -> bool {
        self.fuzzers[Lane::Edit as usize] > 0 || self.waits(Lane::Edit, true)
    }

    /// Whether planning has had its share, and the campaign has other work.
    pub(super) fn holds_back_planning(&self, id: MemberId) -> bool {
        let Some(Member { waiting, .. }) = self.members.get(&id) else { return false };
        let has_work = waiting.running > 0 || Lane::ALL.into_iter().any(|lane| waiting.next(lane, true).is_some());
        has_work && self.scheduler.is_ahead(Lane::Planning, self.phase())
    }

    pub(super) fn charge_planning(&mut self, work: u64) {
        self.scheduler.charge(Grant::of(Lane::Planning, self.phase()), work);
    }

    fn phase(&self) -> Phase {
        if self.members.values().all(|member| member.waiting.only_compares) {
            Phase::Comparing
        } else if self.slices_for_new_checks > 0 || self.members.values().any(|member| member.waiting.has_new_check()) {
            Phase::NewCheck
        } else if self.is_searching_edit() {
            Phase::AfterEdit
        } else if self.members.values().any(|member| member.waiting.awaits_minimum_search()) {
            Phase::MinimumSearch
        } else {
            Phase::Later
        }
    }

    /// The next slice. `is_free` is false if the thread has a suspended slice.
    fn pop(&mut self, is_free: bool) -> Option<Slice> {
        let grant = self.scheduler.next(self.phase(), Lane::ALL.map(|lane| self.waits(lane, is_free)))?;
        let (lane, floor) = (grant.lane, self.floor[grant.lane as usize]);
        let turns = self.members.values_mut().filter_map(|member| Some((member.waiting.next(lane, is_free)?, member)));
        let (turn, member) =
            turns.min_by_key(|(turn, member)| (turn.urgency, member.spent[lane as usize].max(floor)))?;
        let (task, most) = member.waiting.take(lane, turn)?;
        let is_in_debt = member.waiting.pace.as_ref().is_some_and(Pace::is_in_debt);
        let (membership, spent) = (member.membership.clone(), &mut member.spent[lane as usize]);
        *spent = floor.max(*spent);
        self.floor[lane as usize] = *spent;

        let is_of_fuzzer = matches!(task.work, Work::Fuzz(_));
        let wants_twin = is_free && task.may_have_twin() && self.lacks_fuzzer(lane);
        let is_for_new_check = lane == Lane::Edit && task.session().has_open_check();
        self.slices_for_new_checks += usize::from(is_for_new_check);
        let price = if is_in_debt && !is_for_new_check { PRICE_IN_DEBT } else { 1 };
        let ticket = Ticket { grant, most, is_of_fuzzer, is_for_new_check, price, wants_twin };
        self.fuzzers[lane as usize] += ticket.fuzzers();
        Some(Slice { membership, task, ticket })
    }

    /// Whether a thread would find no fuzzer, once one more runs in this lane. The search of an edit needs fuzzers of its own.
    fn lacks_fuzzer(&self, lane: Lane) -> bool {
        let lanes = if lane == Lane::Edit { &[Lane::Edit][..] } else { &Lane::ALL };
        let running: usize = lanes.iter().map(|lane| self.fuzzers[*lane as usize]).sum();
        let has_fuzzer = |lane: &Lane| self.members.values().any(|member| member.waiting.has_fuzzer(*lane));
        running + 1 < self.threads && !lanes.iter().any(has_fuzzer)
    }

    /// Charges a slice that has ended.
    fn settle(&mut self, id: MemberId, ticket: Ticket, spent: &Spent) {
        let lane = ticket.grant.lane;
        self.fuzzers[lane as usize] -= ticket.fuzzers();
        self.slices_for_new_checks -= usize::from(ticket.is_for_new_check);
        self.scheduler.charge(ticket.grant, spent.charge);
        let Some(Member { waiting, spent: charged, .. }) = self.members.get_mut(&id) else { return };
        charged[lane as usize] += spent.charge;
        waiting.usage.add(lane, spent);
        waiting.work_left_in_round = waiting.work_left_in_round.saturating_sub(spent.work.max(LEAST_WORK));
        waiting.refund(ticket.most - spent.transactions, spent.gas);
        waiting.advance_awaited();
        if let Some(pace) = &mut waiting.pace {
            pace.count(lane, spent.took, spent.has_discovered);
        }
    }

    fn memory_use(&self) -> MemoryUse {
        MemoryUse {
            limit: self.members.values().map(|member| member.memory).max().unwrap_or(0),
            overhead: self.overhead,
        }
    }

    /// Sets the memory bound of every session, and returns the sessions that are over it. Each campaign with sessions gets an
    /// equal part.
    fn share_memory(&mut self) -> Vec<(MemberId, Arc<Session>)> {
        self.members.values_mut().for_each(|member| member.sessions.retain(|session| session.strong_count() > 0));
        let count = self.members.values().filter(|member| !member.sessions.is_empty()).count().max(1) as u64;
        let part = self.memory_use().room() / count;
        let mut over = Vec::new();
        for (id, member) in &mut self.members {
            let sessions = Vec::from_iter(member.sessions.iter().filter_map(Weak::upgrade));
            let ranks = Vec::from_iter(sessions.iter().map(|session| member.waiting.focus.of(session)));
            for (session, bytes) in sessions.into_iter().zip(divide(part, &ranks)) {
                session.meter.set_bound(bytes);
                if session.meter.is_over() {
                    over.push((*id, session));
                }
            }
        }
        over
    }
}
