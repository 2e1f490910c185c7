//! A [`Membership`] is the state of a campaign that it shares with the threads of its pool: its generation, whether it is
//! paused or ended, and the sink of its events.

use bellwether_fork::panics::contain;
use bellwether_fuzzer::{Event, EventSink};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// Identifies a campaign in its pool.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MemberId(pub(crate) u64);

/// A campaign in a pool.
pub(crate) struct Membership {
    pub(crate) id: MemberId,
    pub(crate) generation: AtomicU64,
    pub(crate) paused: AtomicBool,
    pub(crate) ended: AtomicBool,
    pub(super) stopped: AtomicBool,
    /// Set while a rebase keeps all tasks from running.
    pub(super) is_held: AtomicBool,
    /// Whether an edit is charged at least the CPU time of its slices.
    pub(super) times_edits: AtomicBool,
    pub(crate) until_quiet: bool,
    listener: EventSink,
}

impl Membership {
    pub(crate) fn new(id: MemberId, until_quiet: bool, listener: EventSink) -> Self {
        Self {
            id,
            generation: AtomicU64::new(0),
            paused: AtomicBool::new(false),
            ended: AtomicBool::new(false),
            stopped: AtomicBool::new(false),
            is_held: AtomicBool::new(false),
            times_edits: AtomicBool::new(false),
            until_quiet,
            listener,
        }
    }

    pub(crate) fn generation(&self) -> u64 {
        self.generation.load(Ordering::SeqCst)
    }

    pub(super) fn report_quiet(&self) {
        self.emit(Event::Quiet { generation: self.generation() });
    }

    /// Sends an event. A panic of the sink is caught, since the thread serves other campaigns too.
    pub(super) fn emit(&self, event: Event) {
        if contain(|| (self.listener)(event)).is_err() {
            tracing::error!("internal error: an event of a campaign could not be reported");
        }
    }

    /// Whether a task of this generation has to stop now.
    pub(super) fn halts(&self, generation: u64, fuzzes: bool) -> bool {
        self.stopped.load(Ordering::Relaxed)
            || self.is_held.load(Ordering::Relaxed)
            || self.paused.load(Ordering::Relaxed)
            || (fuzzes && self.ended.load(Ordering::Relaxed))
            || self.generation.load(Ordering::Relaxed) != generation
    }
}
