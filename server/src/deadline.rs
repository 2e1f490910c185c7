//! A [`Deadline`] ends a run on the command line: after `--seconds`, or at Ctrl-C or SIGTERM.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

/// How long shrinking may continue after fuzzing has ended.
const OVERTIME: Duration = Duration::from_millis(750);

/// The time left to a build that arrives late, to deploy its worlds and replay the pending failures. Heuristic.
const LATE_BUILD: Duration = Duration::from_secs(5);

/// The end of a run.
#[derive(Debug, Clone)]
pub(crate) struct Deadline {
    time: Option<Duration>,
    /// When fuzzing ends, once the clock has started.
    at: Option<Instant>,
    interrupted: Arc<AtomicBool>,
}

impl Deadline {
    /// How long to wait for the workers to stop.
    pub(crate) const WIND_UP: Duration = Duration::from_millis(500);

    /// How often a run checks the deadline.
    pub(crate) const TICK: Duration = Duration::from_millis(100);

    /// A deadline `time` after the clock starts; `None` means no time limit.
    pub(crate) fn new(time: Option<Duration>, interrupted: &Arc<AtomicBool>) -> Self {
        Self { time, at: None, interrupted: interrupted.clone() }
    }

    /// Starts the clock if `is_ready` is true and the clock is not running yet.
    pub(crate) fn start_if(&mut self, is_ready: bool) {
        if is_ready && self.at.is_none() {
            self.at = self.time.and_then(|time| Instant::now().checked_add(time));
        }
    }

    /// Postpones the deadline if `waits` is true.
    pub(crate) fn extend_if(&mut self, waits: bool) {
        if waits {
            self.at = self.at.map(|at| at.max(Instant::now() + OVERTIME));
        }
    }

    /// The deadline for switching to a build that has just arrived.
    pub(crate) fn for_rebase(&self) -> Self {
        Self { at: self.at.map(|at| at.max(Instant::now() + LATE_BUILD)), ..self.clone() }
    }

    /// Whether fuzzing has to end.
    pub(crate) fn has_passed(&self) -> bool {
        self.at.is_some_and(|at| Instant::now() >= at)
    }

    /// Whether all work must stop, including shrinking.
    pub(crate) fn is_final(&self) -> bool {
        self.interrupted.load(Ordering::SeqCst) || self.at.is_some_and(|at| at.elapsed() >= OVERTIME)
    }

    /// [`is_final`](Self::is_final), for other threads.
    pub(crate) fn stop(&self) -> Arc<dyn Fn() -> bool + Send + Sync> {
        let deadline = self.clone();
        Arc::new(move || deadline.is_final())
    }
}
