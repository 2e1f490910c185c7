//! A [`Throttle`] rate-limits one kind of client update to one per second.

use super::project::results::Results;
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// The minimum time between two updates.
const MIN_INTERVAL: Duration = Duration::from_secs(1);

/// The time of the last update, and whether another is pending.
#[derive(Debug, Default)]
pub(super) struct Throttle {
    last_sent: Option<Instant>,
    is_pending: bool,
}

impl Throttle {
    /// Sets whether an update is pending.
    pub(super) fn set_pending(&mut self, is_pending: bool) {
        self.is_pending = is_pending;
    }

    /// Whether to send an update now. If so, records it as sent.
    pub(super) fn poll(&mut self, now: Instant) -> bool {
        let is_due = self.is_pending && self.due().is_none_or(|due| now >= due);
        if is_due {
            (self.last_sent, self.is_pending) = (Some(now), false);
        }
        is_due
    }

    /// The time at which the pending update, if any, may be sent.
    pub(super) fn due(&self) -> Option<Instant> {
        self.last_sent.filter(|_| self.is_pending).map(|last_sent| last_sent + MIN_INTERVAL)
    }
}

/// Whether both lists hold identical results, compared by pointer.
pub(super) fn are_same(before: &[Arc<Results>], now: &[Arc<Results>]) -> bool {
    before.len() == now.len() && before.iter().zip(now).all(|(before, now)| Arc::ptr_eq(before, now))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn updates_are_sent_at_most_once_a_second() {
        let start = Instant::now();
        let mut throttle = Throttle::default();
        for (milliseconds, is_pending, is_due, due) in [
            (0, false, false, None),
            (0, true, true, None),
            (10, true, false, Some(1_000)),
            (900, false, false, None),
            (999, true, false, Some(1_000)),
            (1_000, true, true, None),
            (1_500, true, false, Some(2_000)),
        ] {
            let at = |milliseconds| start + Duration::from_millis(milliseconds);
            throttle.set_pending(is_pending);
            assert_eq!(
                (throttle.poll(at(milliseconds)), throttle.due()),
                (is_due, due.map(at)),
                "after {milliseconds} ms"
            );
        }
    }
}
