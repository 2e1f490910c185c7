//! A [`Pace`] keeps an editor's campaign light. After a build, the search sprints until it has found nothing new for a while.
//! It then rests, and goes on in short bursts. All work is paid from a credit of CPU time that refills slowly, which bounds the
//! cost of a day's saves.

use super::lanes::Lane;
use std::time::{Duration, Instant};

/// The most credit, in plateaus. Heuristic, as are the following.
const MOST_CREDIT: u32 = 12;
/// The credit grows by one second in this many.
const REFILL: u32 = 10;
/// A plateau is as long as this many bursts.
const BURSTS: u32 = 5;

/// How a task depends on the pace.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Need {
    /// The user waits for it, so it never rests.
    Urgent,
    /// A verdict waits for it, so it runs while there is credit.
    Due,
    /// It also rests at a plateau.
    Open,
}

#[derive(Debug)]
pub(super) struct Pace {
    /// The CPU time without a discovery that ends a sprint.
    pub(super) plateau: Duration,
    until_plateau: Duration,
    credit: Duration,
    refilled_at: Instant,
}

impl Pace {
    pub(super) fn new(plateau: Duration, now: Instant) -> Self {
        Self { plateau, until_plateau: plateau, credit: plateau * MOST_CREDIT, refilled_at: now }
    }

    /// Starts a sprint, for a new build or other new work.
    pub(super) fn sprint(&mut self, now: Instant) {
        self.burst(now);
        self.until_plateau = self.plateau;
    }

    /// Lets the search go on for a moment.
    pub(super) fn burst(&mut self, now: Instant) {
        let earned = now.saturating_duration_since(std::mem::replace(&mut self.refilled_at, now)) / REFILL;
        self.credit = (self.credit + earned).min(self.plateau * MOST_CREDIT);
        self.keep_going();
    }

    fn keep_going(&mut self) {
        self.credit = self.credit.max(self.plateau / BURSTS);
        self.until_plateau = self.until_plateau.max(self.plateau / BURSTS);
    }

    /// Counts a slice that has ended. Nothing rests while an edit is being searched.
    pub(super) fn count(&mut self, lane: Lane, took: Duration, has_discovered: bool) {
        self.credit = self.credit.saturating_sub(took);
        self.until_plateau = if has_discovered { self.plateau } else { self.until_plateau.saturating_sub(took) };
        if lane == Lane::Edit {
            self.keep_going();
        }
    }

    pub(super) fn admits(&self, need: Need) -> bool {
        match need {
            Need::Urgent => true,
            Need::Due => !self.credit.is_zero(),
            Need::Open => !self.credit.is_zero() && !self.until_plateau.is_zero(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const SLICE: Duration = Duration::from_millis(100);
    const PLATEAU: Duration = Duration::from_secs(5);

    /// The seconds of work until a task rests. The first `discoveries` slices find something.
    fn run(pace: &mut Pace, need: Need, discoveries: u32) -> f64 {
        let mut slices = 0;
        while pace.admits(need) {
            slices += 1;
            pace.count(Lane::Rest, SLICE, slices <= discoveries);
        }
        (SLICE * slices).as_secs_f64()
    }

    #[test]
    fn a_sprint_ends_at_its_plateau_and_a_burst_is_short() {
        let now = Instant::now();
        let mut pace = Pace::new(PLATEAU, now);
        assert_eq!(run(&mut pace, Need::Open, 30), 8.0);
        pace.burst(now);
        assert_eq!(run(&mut pace, Need::Open, 0), 1.0);
        assert_eq!(run(&mut pace, Need::Due, 0), 51.0);
        assert!(pace.admits(Need::Urgent));
    }

    #[test]
    fn nothing_rests_while_an_edit_is_searched() {
        let mut pace = Pace::new(PLATEAU, Instant::now());
        pace.count(Lane::Edit, Duration::from_secs(100), false);
        assert_eq!(run(&mut pace, Need::Open, 0), 1.0);
    }

    proptest! {
        #[test]
        fn endless_discoveries_take_a_tenth_of_the_time(pauses in prop::collection::vec(10..600_u64, 1..30)) {
            let mut now = Instant::now();
            let mut pace = Pace::new(PLATEAU, now);
            let mut work = 0.0;
            for pause in &pauses {
                now += Duration::from_secs(*pause);
                pace.sprint(now);
                work += run(&mut pace, Need::Open, u32::MAX);
            }
            prop_assert!(work <= 60.1 + pauses.iter().sum::<u64>() as f64 / 10.0, "{work}");
        }
    }
}
