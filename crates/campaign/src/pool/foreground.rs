//! [`Foreground`] keeps the threads of a background pool at normal priority for a while after each build. At the lowest
//! priority, they would get almost no time beside solc or another build, which is when the user waits for an answer.
//!
//! A thread needs privileges to raise its own priority. So a build retires the lowered threads, and the pool starts new ones.

use std::time::{Duration, Instant};

/// How long after a build the threads keep their normal priority. Heuristic.
const ANSWER_TIME: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct Foreground {
    until: Option<Instant>,
    /// The number of builds so far.
    builds: u64,
    /// The threads that were lowered since the last build.
    lowered: usize,
}

/// The priority of one thread.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ThreadPriority {
    /// Normal, for good.
    Fixed,
    /// Normal, until the foreground time ends.
    Normal,
    /// The lowest, since this number of builds.
    Lowered(u64),
}

impl Foreground {
    /// Starts the foreground time of a build. Returns the number of threads that this retires.
    pub(super) fn begin(&mut self, now: Instant) -> usize {
        (self.until, self.builds) = (Some(now + ANSWER_TIME), self.builds + 1);
        std::mem::take(&mut self.lowered)
    }

    /// Lowers a thread if the foreground time has ended.
    pub(super) fn update(&mut self, priority: &mut ThreadPriority, now: Instant) {
        if *priority == ThreadPriority::Normal && self.until.is_none_or(|until| until <= now) {
            *priority = ThreadPriority::Lowered(self.builds);
            self.lowered += 1;
        }
    }

    /// Whether a new thread has taken the place of this one.
    pub(super) fn has_retired(&self, priority: ThreadPriority) -> bool {
        matches!(priority, ThreadPriority::Lowered(builds) if builds != self.builds)
    }

    /// Forgets a surplus thread.
    pub(super) fn remove(&mut self, priority: ThreadPriority) {
        self.lowered -= usize::from(priority == ThreadPriority::Lowered(self.builds));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_thread_is_lowered_only_after_the_answer_time_and_retired_by_the_next_build() {
        let (mut foreground, built) = (Foreground::default(), Instant::now());
        let [mut thread, mut fixed] = [ThreadPriority::Normal, ThreadPriority::Fixed];
        assert_eq!(foreground.begin(built), 0);
        foreground.update(&mut thread, built + ANSWER_TIME / 2);
        assert_eq!(thread, ThreadPriority::Normal);
        foreground.update(&mut thread, built + ANSWER_TIME);
        foreground.update(&mut fixed, built + ANSWER_TIME);
        assert_eq!([thread, fixed], [ThreadPriority::Lowered(1), ThreadPriority::Fixed]);
        assert!(!foreground.has_retired(thread));
        assert_eq!(foreground.begin(built + ANSWER_TIME), 1);
        assert!(foreground.has_retired(thread) && !foreground.has_retired(fixed));
    }

    proptest! {
        #[test]
        fn a_build_replaces_exactly_the_threads_that_it_retires(steps in prop::collection::vec((0..3_u8, 0..4_usize, 0..8_u64), 0..60)) {
            let (mut foreground, mut now, mut threads) = (Foreground::default(), Instant::now(), [ThreadPriority::Normal; 4]);
            for (step, at, seconds) in steps {
                now += Duration::from_secs(seconds);
                match step {
                    0 => foreground.update(&mut threads[at], now),
                    1 => foreground.remove(std::mem::replace(&mut threads[at], ThreadPriority::Normal)),
                    _ => {
                        let count = foreground.begin(now);
                        prop_assert_eq!(count, threads.iter().filter(|thread| foreground.has_retired(**thread)).count());
                        threads = threads.map(|thread| if foreground.has_retired(thread) { ThreadPriority::Normal } else { thread });
                    }
                }
            }
        }
    }
}
