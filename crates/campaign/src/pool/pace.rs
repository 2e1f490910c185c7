//! A [`Pace`] lets the search of an editor's campaign taper off. A build grants working time, each slice spends some, and new
//! coverage or a finding earns a little back. As the credit runs low, slices alternate with ever longer rests, so the use of the
//! CPU decays exponentially until the campaign is quiet. Tests without a verdict and shrinking never rest.

use std::time::{Duration, Instant};

/// The time at full speed, in time constants of the decay. Heuristic, as are the following.
const FULL_SPEED: f64 = 6.0;
/// The credit that a slice with a discovery earns.
const REWARD: f64 = 1.0 / 64.0;
/// Discoveries raise the credit at most to this, so that the many easy ones after a build do not postpone the decay.
const MOST_EARNED: f64 = 1.5;
/// The credit for work from outside: another machine's sequences, or a baseline to compare with.
const NEW_WORK: f64 = 0.5;
/// The credit at which the search stops. The decay takes three time constants to get there.
const EXHAUSTED: f64 = 0.05;
/// The longest rest, in time constants.
const LONGEST_REST: f64 = 0.25;

#[derive(Debug)]
pub(super) struct Pace {
    /// How long the search runs at full speed after a build.
    pub(super) full_speed: Duration,
    /// The working time left, in time constants. Below 1, it is also the share of the time that is spent working.
    credit: f64,
    rests_until: Option<Instant>,
}

impl Pace {
    /// The pace right after a build.
    pub(super) fn new(full_speed: Duration) -> Self {
        Self { full_speed, credit: FULL_SPEED + 1.0, rests_until: None }
    }

    /// Grants time for work that arrived between builds.
    pub(super) fn resume(&mut self) {
        self.credit = self.credit.max(NEW_WORK);
    }

    /// Counts a slice that has just ended on one of `threads` threads.
    pub(super) fn count(&mut self, took: Duration, has_discovered: bool, threads: usize, now: Instant) {
        let (constant, threads) = (self.full_speed.div_f64(FULL_SPEED), threads.max(1) as f64);
        let work = took.div_duration_f64(constant) / threads;
        let reward = if has_discovered && self.credit < MOST_EARNED { REWARD / threads } else { 0.0 };
        self.credit = (self.credit + reward - work).max(0.0);
        self.rests_until = (self.credit < 1.0 && !self.is_exhausted()).then(|| {
            let left = self.rest(now).unwrap_or_default().div_duration_f64(constant);
            now + constant.mul_f64((left + work * (1.0 / self.credit - 1.0)).min(LONGEST_REST))
        });
    }

    /// Whether the search has stopped.
    pub(super) fn is_exhausted(&self) -> bool {
        self.credit <= EXHAUSTED
    }

    pub(super) fn is_resting(&self) -> bool {
        self.rests_until.is_some()
    }

    /// The time left of the current rest. Ends a rest that is over.
    pub(super) fn rest(&mut self, now: Instant) -> Option<Duration> {
        self.rests_until = self.rests_until.filter(|end| *end > now);
        self.rests_until.map(|end| end - now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// The seconds of work in each 20 s until the search stops, for at most ten minutes. Every `nth` slice makes a discovery.
    fn simulate(slice: Duration, nth: u32, threads: usize) -> Vec<f64> {
        let (mut pace, started) = (Pace::new(Duration::from_secs(120)), Instant::now());
        let (mut now, mut slices, mut work) = (started, 0, Vec::new());
        while !pace.is_exhausted() && work.len() < 30 {
            work.resize((now - started).as_secs() as usize / 20 + 1, 0.0);
            *work.last_mut().unwrap() += slice.as_secs_f64();
            now += slice;
            for _ in 0..threads {
                slices += 1;
                pace.count(slice, slices % nth == 0, threads, now);
            }
            now += pace.rest(now).unwrap_or_default();
        }
        work
    }

    #[test]
    fn effort_decays_after_two_minutes_without_discoveries() {
        let work = simulate(Duration::from_millis(10), u32::MAX, 1);
        assert_eq!(Vec::from_iter(work.iter().map(|it| it.round() as u32)), [20, 20, 20, 20, 20, 20, 13, 5, 2, 0]);
    }

    #[test]
    fn frequent_discoveries_keep_the_search_at_full_speed() {
        let work = simulate(Duration::from_millis(10), 20, 1);
        assert!(work.len() == 30 && work[28] > 19.9, "{work:?}");
    }

    #[test]
    fn new_work_resumes_a_search_that_has_stopped() {
        let mut pace = Pace::new(Duration::from_secs(1));
        pace.count(Duration::from_secs(9), false, 1, Instant::now());
        assert!(pace.is_exhausted() && !pace.is_resting());
        pace.resume();
        assert!(!pace.is_exhausted());
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]

        #[test]
        fn a_discovery_a_second_ends_within_five_minutes(millis in 10..2_000_u32, threads in 1..16_usize) {
            let work = simulate(Duration::from_millis(millis.into()), 1_000_u32.div_ceil(millis), threads);
            prop_assert!((7..15).contains(&work.len()), "{work:?}");
        }
    }
}
