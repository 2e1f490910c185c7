//! A [`Price`] is a machine's hourly cost.

use std::time::Duration;

const SECONDS_PER_HOUR: f64 = 3600.0;

/// A machine's hourly cost, in any currency.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Price(pub(crate) f64);

impl Price {
    /// The cost of running for `time`.
    pub(super) fn of(self, time: Duration) -> f64 {
        time.as_secs_f64() / SECONDS_PER_HOUR * self.0
    }

    /// The time that an amount pays for; `None` if it is not a valid duration.
    pub(crate) fn time_for(self, amount: f64) -> Option<Duration> {
        Duration::try_from_secs_f64(amount / self.0 * SECONDS_PER_HOUR).ok()
    }
}
