//! A [`Throttle`] keeps the requests of all threads to one node within the [`Limits`].

use super::failure::Failure;
use parking_lot::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

/// The request limits per process and node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    pub per_second: u64,
    /// The same for a node on loopback.
    pub per_second_on_loopback: u64,
    pub max_requests: u64,
    /// The longest wait for an answer, and for the end of a rate limit.
    pub timeout: Duration,
}

/// Counts and spaces the requests to a node.
pub(super) struct Throttle(Mutex<Pace>);

pub(super) struct Pace {
    pub(super) limits: Limits,
    pub(super) requests: u64,
    is_loopback: bool,
    next: Instant,
}

impl Throttle {
    pub(super) fn new(limits: Limits, is_loopback: bool) -> Self {
        Self(Mutex::new(Pace { limits, requests: 0, is_loopback, next: Instant::now() }))
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Pace> {
        self.0.lock()
    }

    /// Reserves a send time at or after `earliest`, and returns it. Later requests queue behind this one.
    pub(super) fn reserve(&self, earliest: Instant) -> Result<Instant, Failure> {
        let mut pace = self.lock();
        if pace.requests >= pace.limits.max_requests {
            return Err(Failure::OverBudget(pace.limits.max_requests));
        }
        let at = pace.next.max(earliest);
        pace.requests += 1;
        let per_second = if pace.is_loopback { pace.limits.per_second_on_loopback } else { pace.limits.per_second };
        pace.next = at + Duration::from_nanos(1_000_000_000 / per_second.max(1));
        Ok(at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_spaced_until_the_budget_is_spent_except_on_loopback() {
        let sent = |is_loopback| {
            let limits =
                Limits { per_second: 10, per_second_on_loopback: u64::MAX, max_requests: 4, timeout: Duration::ZERO };
            let (throttle, start) = (Throttle::new(limits, is_loopback), Instant::now());
            [0, 0, 1_000, 0, 0]
                .map(|pause| throttle.reserve(start + Duration::from_millis(pause)).map(|at| (at - start).as_millis()))
        };
        assert_eq!(sent(false), [Ok(0), Ok(100), Ok(1_000), Ok(1_100), Err(Failure::OverBudget(4))]);
        assert_eq!(sent(true), [Ok(0), Ok(0), Ok(1_000), Ok(1_000), Err(Failure::OverBudget(4))]);
    }
}
