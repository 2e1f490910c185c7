//! A [`Pace`] keeps an editor's campaign light. After a build, the search sprints until it has found nothing new for a while.
//! It then rests, and goes on in short bursts. All work is paid from a credit of CPU time that refills slowly, which bounds the
//! cost of a day's saves. Work that cannot wait for credit runs up a debt, which is paid first.

use super::lanes::Lane;
use std::time::{Duration, Instant};

/// The most credit, in plateaus. Heuristic, as are the following.
const MOST_CREDIT: u32 = 12;
/// The most debt, in plateaus, so that verdicts do not wait long after many quick saves.
const MOST_DEBT: u32 = 3;
/// The credit grows by one second in this many.
const REFILL: u32 = 10;
/// A plateau is as long as this many bursts.
const BURSTS: u32 = 5;
/// In debt, the search of an edit without a new check is this many times shorter.
pub(super) const PRICE_IN_DEBT: u32 = 3;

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
    debt: Duration,
    refilled_at: Instant,
}

impl Pace {
    pub(super) fn new(plateau: Duration, now: Instant) -> Self {
        Self { plateau, until_plateau: plateau, credit: plateau * MOST_CREDIT, debt: Duration::ZERO, refilled_at: now }
    }

    /// Starts a sprint, for a new build or other new work.
    pub(super) fn sprint(&mut self, now: Instant) {
        self.burst(now);
        self.until_plateau = self.plateau;
    }

    /// Lets the search go on for a moment.
    pub(super) fn burst(&mut self, now: Instant) {
        let earned = now.saturating_duration_since(std::mem::replace(&mut self.refilled_at, now)) / REFILL;
        let repaid = earned.min(self.debt);
        self.debt -= repaid;
        self.credit = (self.credit + earned - repaid).min(self.plateau * MOST_CREDIT);
        self.keep_going();
    }

    fn keep_going(&mut self) {
        self.borrow_up_to(self.plateau / BURSTS);
        self.until_plateau = self.until_plateau.max(self.plateau / BURSTS);
    }

    /// Raises the credit to this amount, at the cost of debt.
    fn borrow_up_to(&mut self, amount: Duration) {
        let loan = amount.saturating_sub(self.credit);
        self.credit += loan;
        self.debt = (self.debt + loan).min(self.plateau * MOST_DEBT);
    }

    /// Counts a slice that has ended. Nothing rests while an edit is being searched.
    pub(super) fn count(&mut self, lane: Lane, took: Duration, has_discovered: bool) {
        self.borrow_up_to(took);
        self.credit -= took;
        self.until_plateau = if has_discovered { self.plateau } else { self.until_plateau.saturating_sub(took) };
        if lane == Lane::Edit {
            self.keep_going();
        }
    }

    pub(super) fn is_in_debt(&self) -> bool {
        !self.debt.is_zero()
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

    #[test]
    fn a_bounded_debt_is_paid_before_the_credit_grows() {
        let now = Instant::now();
        for (urgent, left) in [(70, 20.0), (1_000, 15.0)] {
            let mut pace = Pace::new(PLATEAU, now);
            pace.count(Lane::First, Duration::from_secs(urgent), false);
            assert!(pace.is_in_debt() && !pace.admits(Need::Due));
            pace.burst(now + Duration::from_secs(300));
            assert!(!pace.is_in_debt());
            assert_eq!(run(&mut pace, Need::Due, 0), left);
        }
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
