//! A [`Pace`] limits one kind of update to the client to once a second.

use super::project::results::Results;
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// The minimum time between two updates.
const MIN_INTERVAL: Duration = Duration::from_secs(1);

/// The time of the last update, and whether another is pending.
#[derive(Debug, Default)]
pub(super) struct Pace {
    told: Option<Instant>,
    has_news: bool,
}

impl Pace {
    /// Sets whether an update is pending.
    pub(super) fn set_news(&mut self, has_news: bool) {
        self.has_news = has_news;
    }

    /// Whether to send an update now. If so, records it as sent.
    pub(super) fn tell(&mut self, now: Instant) -> bool {
        let tells = self.has_news && self.due().is_none_or(|due| now >= due);
        if tells {
            (self.told, self.has_news) = (Some(now), false);
        }
        tells
    }

    /// The time at which the pending update, if any, may be sent.
    pub(super) fn due(&self) -> Option<Instant> {
        self.told.filter(|_| self.has_news).map(|told| told + MIN_INTERVAL)
    }
}

/// Whether these are the same results, unchanged.
pub(super) fn are_same(before: &[Arc<Results>], now: &[Arc<Results>]) -> bool {
    before.len() == now.len() && before.iter().zip(now).all(|(before, now)| Arc::ptr_eq(before, now))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn updates_are_sent_at_most_once_a_second() {
        let start = Instant::now();
        let mut pace = Pace::default();
        for (milliseconds, has_news, tells, due) in [
            (0, false, false, None),
            (0, true, true, None),
            (10, true, false, Some(1_000)),
            (900, false, false, None),
            (999, true, false, Some(1_000)),
            (1_000, true, true, None),
            (1_500, true, false, Some(2_000)),
        ] {
            let at = |milliseconds| start + Duration::from_millis(milliseconds);
            pace.set_news(has_news);
            assert_eq!((pace.tell(at(milliseconds)), pace.due()), (tells, due.map(at)), "after {milliseconds} ms");
        }
    }
}
