//! A [`Worker`] is a thread of a [`Pool`](crate::Pool): it takes tasks, runs each for a slice, and gives it back. A fuzzer that
//! panics is reported and replaced, and the thread continues. A session whose fuzzers panic too often is left alone until the
//! next build, and after its first panic nothing in it passes. All other sessions and campaigns continue.
//!
//! A slice that takes long yields: the thread runs slices of other tasks on top of it, and then resumes it. The points at which it
//! yields are counted in basic blocks, so one worker stays deterministic. A slice on top of another is interrupted if it takes long
//! too, and its task waits for a free thread.

use super::{
    dispatcher::{Dispatcher, Slice},
    foreground::ThreadPriority,
    lanes::Lane,
    membership::{MemberId, Membership},
    task::{self, Spent, Task, Work},
};
use bellwether_evm::{code::Programs, evm::Executor};
use bellwether_fork::{
    budget::{Budget, QUICK_BLOCKS, Stop, is_exhausted},
    fork::reads,
    panics::{InternalError, contain},
};
use bellwether_fuzzer::{Event, Fuzzer, session::shrinks::Shrinks};
use bellwether_source::project::EvmVersion;
use bellwether_world::harness::Harness;
use cpu_time::ThreadTime;
use std::{
    cell::Cell,
    sync::{Arc, atomic::Ordering},
    thread::JoinHandle,
    time::Duration,
};

/// The maximum number of executors cached per thread. Each project needs an executor, plus another for contracts whose
/// files currently fail to compile. Heuristic.
const MAX_EXECUTORS: usize = 16;

/// Slices that may be on a thread's stack at once. The topmost no longer yields. Heuristic.
const MAX_DEPTH: usize = 6;
/// The basic-block budget of a nested slice, which holds up the suspended slice below. Heuristic.
const NESTED_BLOCKS: u64 = 2 * QUICK_BLOCKS;
/// Slices of other tasks that run each time a long slice yields. Heuristic.
const SLICES_PER_YIELD: usize = 8;
/// The stack of a thread, in bytes, with room for [`MAX_DEPTH`] slices.
const STACK: usize = 16 << 20;

/// A thread that fuzzes.
pub(crate) struct Worker {
    thread: JoinHandle<()>,
}

impl Worker {
    pub(crate) fn start(index: usize, dispatcher: Arc<Dispatcher>, background: bool) -> std::io::Result<Self> {
        let priority = if background { ThreadPriority::Normal } else { ThreadPriority::Fixed };
        let builder = std::thread::Builder::new().name(format!("fuzz-{index}")).stack_size(STACK);
        Ok(Self { thread: builder.spawn(move || work(&dispatcher, priority))? })
    }

    pub(super) fn has_ended(&self) -> bool {
        self.thread.is_finished()
    }

    pub(crate) fn join(self) {
        // A panic was already reported where it happened.
        let _ = self.thread.join();
    }
}

/// The executors of one thread. They cannot move between threads; fuzzers can.
#[derive(Default)]
pub(crate) struct Executors(Vec<Cached>);

/// An executor with its key, and the generation in which it was used last.
struct Cached {
    member: MemberId,
    generation: u64,
    programs: Arc<Programs>,
    version: EvmVersion,
    has_cheatcodes: bool,
    executor: Executor,
}

impl Executors {
    /// The executor for a contract of a campaign. Executors that were not used in this generation are dropped.
    fn of(&mut self, member: MemberId, generation: u64, harness: &Harness) -> &mut Executor {
        self.retain(|of, its| of != member || its == generation);
        let version = harness.compiled().evm_version;
        let has_cheatcodes = harness.world.has_cheatcodes();
        let is_it = |cached: &Cached| {
            (cached.member, cached.version, cached.has_cheatcodes) == (member, version, has_cheatcodes)
                && Arc::ptr_eq(&cached.programs, &harness.programs)
        };
        match self.0.iter().position(is_it) {
            Some(at) => self.0[..=at].rotate_right(1),
            None => {
                let (programs, executor) = (harness.programs.clone(), harness.executor());
                self.0.insert(0, Cached { member, generation, programs, version, has_cheatcodes, executor });
            }
        }
        self.0.truncate(MAX_EXECUTORS);
        let executor = &mut self.0[0].executor;
        executor.prefer(harness.contract);
        harness.world.prepare(executor);
        executor
    }

    /// Keeps the executors whose campaign and generation `keeps` accepts.
    pub(crate) fn retain(&mut self, keeps: impl Fn(MemberId, u64) -> bool) {
        self.0.retain(|cached| keeps(cached.member, cached.generation));
    }
}

/// Gives this thread the lowest priority, so that an editor, a build or a game goes first.
pub fn yield_to_others() {
    if let Err(error) = thread_priority::set_current_thread_priority(thread_priority::ThreadPriority::Min) {
        tracing::debug!(%error, "the thread keeps its normal priority");
    }
}

fn work(dispatcher: &Arc<Dispatcher>, mut priority: ThreadPriority) {
    let (mut executors, mut applied) = (Executors::default(), priority);
    while let Some(slice) = dispatcher.take(&mut priority, |keeps| executors.retain(keeps)) {
        if std::mem::replace(&mut applied, priority) != priority {
            yield_to_others();
        }
        run_slice(dispatcher, &mut executors, slice, None);
    }
}

/// The slices on a thread's stack that have yielded to the current one.
#[derive(Clone)]
struct Suspended {
    depth: usize,
    /// Whether any suspended slice must stop, which requires the slices nested in it to end first.
    stop: Stop,
}

/// Runs a slice and gives its task back.
fn run_slice(dispatcher: &Arc<Dispatcher>, executors: &mut Executors, slice: Slice, below: Option<&Suspended>) {
    let Slice { membership, mut task, ticket } = slice;
    let (session, generation, fuzzes) = (task.session().clone(), task.generation, task.fuzzes());
    let (member, outer) = (membership.clone(), below.map(|below| below.stop.clone()));
    let stop: Stop = Arc::new(move || member.halts(generation, fuzzes) || outer.as_ref().is_some_and(|stop| stop()));
    let suspended = Suspended { depth: below.map_or(1, |below| below.depth + 1), stop: stop.clone() };
    let mut budget = Budget::until(stop.clone()).limited_to(below.map(|_| NESTED_BLOCKS));
    if suspended.depth < MAX_DEPTH {
        let (dispatcher, mut executors) = (dispatcher.clone(), Executors::default());
        budget = budget.yielding_to(move || {
            let slices = std::iter::from_fn(|| if (suspended.stop)() { None } else { dispatcher.try_take() });
            for slice in slices.take(SLICES_PER_YIELD) {
                reads::isolated(|| run_slice(&dispatcher, &mut executors, slice, Some(&suspended)));
            }
        });
    }
    let last_discovery = session.shared.last_discovery();
    let ran = task.activity().run(&session.harness.compiled().name, || {
        let executor = executors.of(membership.id, generation, &session.harness);
        let ended = budget.run(|| (task.run(executor, ticket.grant.lane, ticket.most, &*stop), is_exhausted()));
        let (spent, was_interrupted) = ended.unwrap_or((Spent::lost(0), true));
        if was_interrupted {
            *executor = session.harness.executor();
        }
        task.needs_thread = was_interrupted;
        let has_twin = ticket.wants_twin && !stop() && !task.is_done(membership.until_quiet);
        (spent, if has_twin { task::fuzzer(&session) } else { None })
    });
    let (task, twin, spent) = match ran {
        Ok((spent, twin)) => ((!spent.done).then_some(task), twin, spent),
        Err(error) => {
            *executors = Executors::default();
            (replace(&membership, task, &error), None, Spent::lost(ticket.most))
        }
    };
    let has_discovered = session.shared.last_discovery() != last_discovery;
    let spent = Spent { took: take_cpu_time(), has_discovered, ..spent };
    if let Some(task) = &task
        && ticket.grant.lane == Lane::Edit
        && membership.times_edits.load(Ordering::Relaxed)
    {
        task.charge_time(spent.took * ticket.price);
    }
    let back = task.into_iter().chain(twin).chain(task::shrink(&session)).collect();
    dispatcher.give_back(&membership, back, Some((ticket, spent)));
}

/// The thread's CPU time since its last slice ended, so that a nested slice counts only once.
fn take_cpu_time() -> Duration {
    thread_local! {
        static TAKEN: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    }
    let total = ThreadTime::now().as_duration();
    total.saturating_sub(TAKEN.replace(total))
}

/// Reports a panic with the data to reproduce it, and returns a replacement task: a fuzzer with a new seed, or a
/// shrinking task that skips the offending finding. `None` if the session panics too often.
fn replace(membership: &Membership, task: Task, error: &InternalError) -> Option<Task> {
    let session = task.session().clone();
    session.record_panic(error.clone());
    let name = &session.harness.compiled().name;
    let doing = match &task.work {
        Work::Fuzz(fuzzer) => {
            // Fall back to the debug format if the sequence cannot be written as JSON.
            let calls = fuzzer.in_flight().map_or_else(String::new, |sequence| {
                let written = || sequence.to_json(&session.harness.calls).to_string();
                contain(written).unwrap_or_else(|_| format!("{sequence:?}"))
            });
            format!("fuzzer {}, sequence {calls}", task.index)
        }
        Work::Shrink(_) => "shrinking a finding".to_owned(),
        Work::Diff(_) => "comparing with the base".to_owned(),
    };
    let panics = session.count_panic();
    let follows =
        if !session.is_abandoned() { "its fuzzing continues" } else { "it is not fuzzed until the next build" };
    let report = format!(
        "{}; build {}, contract {name}, seed {}, {doing}; {follows}",
        error.panic, session.harness.build.id, session.settings.seed
    );
    membership.emit(Event::Panicked { generation: task.generation, contract: name.clone(), report });
    if session.is_abandoned() {
        return None;
    }
    let (index, generation) = (task.index + panics * 1000, task.generation);
    match task.work {
        Work::Fuzz(_) => contain(|| Task::fuzz(Fuzzer::new(session, index), index, generation)).ok(),
        Work::Shrink(_) => contain(|| Task::shrink(Shrinks::new(session), generation)).ok(),
        Work::Diff(_) => None,
    }
}
