//! A [`BuildQueue`] debounces builds. The first request after a quiet period starts a build immediately. Requests that
//! follow soon after, or during a build, are coalesced into one more build. Saving many files, or a formatter that
//! saves again, thus costs only one extra build.

use std::time::{Duration, Instant};

/// The reason for a build that starts background compilation or collects its results.
pub(super) const BACKGROUND: &str = "background";

/// The debounce period of a pending build. Heuristic.
const QUIET_PERIOD: Duration = Duration::from_millis(100);
/// The maximum delay from debouncing, so that continuous saving still gets results. Heuristic.
const MAX_DELAY: Duration = Duration::from_millis(500);

#[derive(Debug, Default)]
pub(crate) struct BuildQueue {
    last: u64,
    state: QueueState,
    wanted: Option<PendingBuild>,
    /// The time of the last request.
    asked: Option<Instant>,
}

#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
enum QueueState {
    /// The builder waits.
    #[default]
    Idle,
    /// The builder compiles.
    Compiling,
    /// The build is done, and the campaign is being rebased.
    Rebasing,
}

/// A build that has not started.
#[derive(Debug, Clone, Copy)]
struct PendingBuild {
    /// The reason given by the first non-background request.
    reason: &'static str,
    /// The start time, provided that the builder is idle.
    due: Instant,
    /// The upper bound on `due`.
    latest: Instant,
}

impl BuildQueue {
    /// Requests a build.
    pub(crate) fn ask(&mut self, reason: &'static str, now: Instant) {
        let silent = self.asked.replace(now).is_none_or(|asked| asked + QUIET_PERIOD <= now);
        self.wanted = Some(match self.wanted {
            Some(wanted) if wanted.reason == BACKGROUND => {
                PendingBuild { reason, due: wanted.latest.min(now + QUIET_PERIOD), ..wanted }
            }
            Some(wanted) => PendingBuild { due: wanted.latest.min(now + QUIET_PERIOD), ..wanted },
            None if silent && self.state == QueueState::Idle => PendingBuild { reason, due: now, latest: now },
            None => PendingBuild { reason, due: now + QUIET_PERIOD, latest: now + MAX_DELAY },
        });
    }

    /// Starts the pending build if it is due. Returns its generation and reason.
    pub(crate) fn begin(&mut self, now: Instant) -> Option<(u64, &'static str)> {
        let reason = self.wanted.take_if(|wanted| self.state == QueueState::Idle && wanted.due <= now)?.reason;
        tracing::debug!(reason, "build");
        self.last += 1;
        self.state = QueueState::Compiling;
        Some((self.last, reason))
    }

    /// Records that compilation has finished.
    pub(crate) fn built(&mut self) {
        self.state = QueueState::Rebasing;
    }

    /// Records that the builder is idle.
    pub(crate) fn done(&mut self) {
        self.state = QueueState::Idle;
    }

    /// The time at which the pending build is due.
    pub(crate) fn due(&self) -> Option<Instant> {
        self.wanted.filter(|_| self.state == QueueState::Idle).map(|wanted| wanted.due)
    }

    /// Whether the builder is busy.
    pub(crate) fn busy(&self) -> bool {
        self.state != QueueState::Idle
    }

    /// Whether the builder is compiling.
    pub(crate) fn compiling(&self) -> bool {
        self.state == QueueState::Compiling
    }

    /// Whether a build is pending because files or settings changed.
    pub(crate) fn has_edit(&self) -> bool {
        self.wanted.is_some_and(|wanted| wanted.reason != BACKGROUND)
    }

    /// Whether a build is pending.
    pub(crate) fn has_pending(&self) -> bool {
        self.wanted.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The start times of builds that are requested at the times `asked` and each take `build`, all in milliseconds.
    fn begun(asked: impl IntoIterator<Item = u64>, build: u64) -> Vec<u64> {
        let (start, mut queue, mut begun, mut ends) = (Instant::now(), BuildQueue::default(), Vec::new(), None);
        let asked: Vec<u64> = asked.into_iter().collect();
        for now in 0..5_000 {
            if ends == Some(now) {
                queue.built();
                queue.done();
            }
            let time = start + Duration::from_millis(now);
            if asked.contains(&now) {
                queue.ask("saved", time);
            }
            if let Some((generation, _)) = queue.begin(time) {
                begun.push(now);
                ends = Some(now + build);
                assert_eq!(generation, begun.len() as u64);
            }
            assert!(queue.due().is_none_or(|due| due > time), "begun when it was due");
        }
        begun
    }

    #[test]
    fn single_save_builds_immediately() {
        assert_eq!(begun([7], 30), [7]);
        assert_eq!(begun([7, 1_000, 2_000], 30), [7, 1_000, 2_000]);
    }

    #[test]
    fn twenty_saves_within_a_tenth_of_a_second_make_two_builds() {
        for (build, second) in [(1, 195), (5, 195), (30, 195), (195, 195), (1_000, 1_000)] {
            assert_eq!(begun((0..20).map(|number| number * 5), build), [0, second], "builds of {build} ms each");
        }
        assert_eq!(begun([0, 10], 1_000), [0, 1_000], "what waited long enough waits no more");
    }

    #[test]
    fn continuous_saving_still_builds() {
        assert_eq!(begun((0..100).map(|number| number * 20), 30), [0, 520, 1_040, 1_560, 2_080]);
    }

    #[test]
    fn first_request_gives_the_reason() {
        let (mut queue, now) = (BuildQueue::default(), Instant::now());
        queue.ask("opened", now);
        assert_eq!(queue.begin(now), Some((1, "opened")));
        queue.ask("saved", now);
        queue.ask("the settings changed", now);
        assert_eq!((queue.begin(now + MAX_DELAY), queue.compiling(), queue.has_pending()), (None, true, true));
        queue.built();
        assert_eq!((queue.busy(), queue.compiling(), queue.due()), (true, false, None));
        queue.done();
        assert_eq!(queue.begin(now + MAX_DELAY), Some((2, "saved")));
    }
}
