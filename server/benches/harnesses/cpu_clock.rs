//! A [`CpuClock`] follows the CPU time of a process, without that of its compilers. Needs Linux.

use crate::process::own_time;
use std::{
    process::{Child, Command},
    thread,
    time::{Duration, Instant},
};

const POLL: Duration = Duration::from_millis(10);
/// A process is stopped after this many times its seconds on the wall clock, and this long for its compilers.
const MAX_SLOWDOWN: f64 = 8.0;
const MAX_COMPILATION: Duration = Duration::from_mins(20);

pub(crate) struct CpuClock {
    /// The CPU seconds at each poll.
    samples: Vec<(Instant, f64)>,
}

impl CpuClock {
    /// Follows a process until `has_ended`, and sends it the signal once it has had its seconds. The caller then waits for it.
    pub(crate) fn follow(child: &Child, seconds: f64, signal: &str, has_ended: impl Fn() -> bool) -> Self {
        let deadline = Instant::now() + MAX_COMPILATION + Duration::from_secs_f64(MAX_SLOWDOWN * seconds);
        let mut samples = Vec::new();
        let mut is_signalled = false;
        loop {
            let is_last = has_ended();
            let used = own_time(child.id()).as_secs_f64();
            samples.push((Instant::now(), used));
            if is_last {
                return Self { samples };
            }
            if !is_signalled && (used >= seconds || Instant::now() > deadline) {
                Command::new("kill").args(["-s", signal, &child.id().to_string()]).status().unwrap();
                is_signalled = true;
            }
            thread::sleep(POLL);
        }
    }

    /// The CPU seconds at a moment, rounded up to the next poll.
    pub(crate) fn at(&self, moment: Instant) -> f64 {
        let next = self.samples.partition_point(|(polled, _)| *polled < moment);
        self.samples.get(next).map_or_else(|| self.total(), |(_, seconds)| *seconds)
    }

    pub(crate) fn total(&self) -> f64 {
        self.samples.last().map_or(0.0, |(_, seconds)| *seconds)
    }
}
