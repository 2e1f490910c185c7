//! Divides a fuzzer's work among its stages. Each stage makes a [`Claim`] before a step, and the [`Scheduler`] picks the one that
//! is furthest behind its share. The drawn stages get what is not claimed.
//!
//! Shares are in thousandths of all work, and are scaled down if they add up to more. All are heuristics.

use super::progress::Progress;
use crate::{
    stride::{Bid, Stride},
    work::TRANSACTION,
};

const ALL: u64 = 1_000;
/// The least that the drawn stages get.
const DRAWN: u64 = 200;
/// What is left of [`Claim::Next`] while a new check comes first.
const BESIDE_NEW_CHECK: u64 = 100;

/// Steps that aim at a new check.
pub(super) const NEW_CHECK: u64 = 8_000;
/// Steps that aim at an edit or another target.
pub(super) const NEAR_TARGET: u64 = 4_000;
/// The fast loop at the start of a run.
pub(super) const FIRST_FAST_LOOP: u64 = 1_000;
/// Calls of an earlier build that ran the lines of a new check.
pub(super) const REPLAY_FOR_NEW_CHECK: u64 = 1_000;
pub(super) const REPLAY: u64 = 300;
/// The first passes over the project's tests as seeds, and the later ones.
pub(super) const FIRST_SEEDS: u64 = 1_500;
pub(super) const LATER_SEEDS: u64 = 100;
/// The runs that fuzz tests need in order to pass, while the search finds new code and after that.
pub(super) const FUZZ_RUNS: u64 = 600;
pub(super) const FUZZ_RUNS_ON_PLATEAU: u64 = 2_000;
pub(super) const UPGRADES: u64 = 450;
/// Following the funds: during the search of an edit, early in a run, later, and later if no exit is known.
pub(super) const FUNDS_DURING_EDIT: u64 = 2_000;
pub(super) const EARLY_FUNDS: u64 = 450;
pub(super) const LATER_FUNDS: u64 = 70;
pub(super) const FUNDS_WITHOUT_EXIT: u64 = 20;
pub(super) const REACH_CHECK: u64 = 1_000;
pub(super) const REACH_BRANCH: u64 = 450;
/// The most for functions that have not succeeded.
pub(super) const UNBLOCK: u64 = 400;
/// The most for worlds with an unusual token.
pub(super) const UNUSUAL_TOKENS: u64 = 80;
/// The most for the states that a token's own functions make together.
pub(super) const EXTENSIONS: u64 = 80;
/// The most for calls that share a transaction.
pub(super) const BATCH: u64 = 150;
/// Loops that drive a counter: early in a run with annotations, early without, and later.
pub(super) const COUNTERS_WITH_ANNOTATIONS: u64 = 350;
pub(super) const EARLY_COUNTERS: u64 = 80;
pub(super) const LATER_COUNTERS: u64 = 16;

/// The work of a short step. One that runs nothing is charged this much.
const SHORT_STEP: u64 = 8 * TRANSACTION;

/// What a stage asks for before a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Claim {
    /// It has nothing to do.
    None,
    /// It has nothing to do yet, and saves up its share of about this many transactions.
    Saving(u64),
    Share(u64),
    /// This share, unless there is a baseline that has lately reached more new code for its work. Then a part of it.
    Earned(u64),
    /// This share, for the stage that the earned shares and the drawn stages are compared with.
    Baseline(u64),
    /// It goes next, unless a new check comes first.
    Next,
    /// No later stage of the table runs before it.
    First,
}

impl Claim {
    /// This claim if the stage is due, and otherwise none.
    pub(super) fn when(self, is_due: bool) -> Self {
        if is_due { self } else { Self::None }
    }

    fn share(self) -> u64 {
        match self {
            Self::Share(share) | Self::Earned(share) | Self::Baseline(share) => share.max(1),
            Self::None | Self::Saving(_) | Self::Next | Self::First => 0,
        }
    }
}

/// Whose step it is.
#[derive(Debug, Clone, Copy)]
pub(super) struct Turn {
    /// An index into the table; `None` for a drawn stage.
    pub(super) stage: Option<usize>,
    /// `None` if the step counts for no share.
    bid: Option<Bid>,
}

impl Turn {
    pub(super) fn outside_shares(stage: usize) -> Self {
        Self { stage: Some(stage), bid: None }
    }
}

pub(super) struct Scheduler {
    stride: Stride,
    /// The client that stands for all drawn stages.
    drawn: usize,
    /// The recent progress of each client.
    progress: Vec<Progress>,
    /// The part of a [`Claim::Earned`] that a stage keeps however little it finds, in thousandths.
    least_earned: u64,
}

impl Scheduler {
    pub(super) fn new(stages: usize, least_earned: u64) -> Self {
        let progress = vec![Progress::default(); stages + 1];
        Self { stride: Stride::new(stages + 1, SHORT_STEP), drawn: stages, progress, least_earned }
    }

    /// Reads the claims in the order of the table, up to the first that cannot wait.
    pub(super) fn next(&mut self, claims: impl Iterator<Item = Claim>, puts_check_first: bool) -> Turn {
        let mut shares = Vec::new();
        let mut baseline = None;
        for (stage, claim) in claims.enumerate() {
            match claim {
                Claim::None => self.stride.rest(stage, 0.0),
                Claim::Saving(transactions) => self.stride.rest(stage, (transactions * TRANSACTION / ALL) as f64),
                Claim::Share(_) | Claim::Earned(_) => shares.push((stage, claim)),
                Claim::Baseline(share) => {
                    baseline = Some(stage);
                    shares.push((stage, Claim::Share(share)));
                }
                Claim::Next if puts_check_first => shares.push((stage, Claim::Share(BESIDE_NEW_CHECK))),
                Claim::Next | Claim::First => return Turn::outside_shares(stage),
            }
        }
        let claimed: u64 = shares.iter().map(|(_, claim)| claim.share()).sum();
        shares.push((self.drawn, Claim::Earned(ALL.saturating_sub(claimed).max(DRAWN))));
        let bids = shares.into_iter().map(|(client, claim)| {
            let part = match (claim, baseline) {
                (Claim::Earned(_), Some(baseline)) => self.progress[client].rate() / self.progress[baseline].rate(),
                _ => 1.0,
            };
            Bid { client, share: claim.share() as f64 * part.clamp(self.least_earned as f64 / ALL as f64, 1.0) }
        });
        let bid = self.stride.pick(bids);
        Turn { stage: bid.map(|bid| bid.client).filter(|client| *client != self.drawn), bid }
    }

    /// Charges a step, in which `discoveries` calls reached new code.
    pub(super) fn charge(&mut self, turn: Turn, work: u64, discoveries: u64) {
        if let Some(bid) = turn.bid {
            self.progress[bid.client].add_step(discoveries, work);
            self.stride.charge(bid, if work == 0 { SHORT_STEP } else { work });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// The percentages of two stages and of the drawn ones, whose steps have these costs in transactions.
    fn percents(scheduler: &mut Scheduler, claims: [Claim; 2], costs: [u64; 3], puts_check_first: bool) -> [u64; 3] {
        let mut done = [0; 3];
        while done.iter().sum::<u64>() < 100_000 {
            let turn = scheduler.next(claims.into_iter(), puts_check_first);
            let stage = turn.stage.unwrap_or(2);
            scheduler.charge(turn, costs[stage] * TRANSACTION, 0);
            done[stage] += costs[stage];
        }
        done.map(|transactions| (transactions + 500) / 1_000)
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]

        #[test]
        fn shares_do_not_depend_on_the_cost_of_steps(costs in prop::array::uniform3(4..200_u64)) {
            let of = |shares: [u64; 2]| percents(&mut Scheduler::new(2, ALL), shares.map(Claim::Share), costs, false);
            prop_assert_eq!(of([400, 100]), [40, 10, 50]);
            prop_assert_eq!(of([1_200, 600]), [60, 30, 10]);
        }
    }

    #[test]
    fn a_new_check_goes_before_a_stage_that_is_next() {
        let claims = [Claim::Next, Claim::Share(NEW_CHECK)];
        assert_eq!(percents(&mut Scheduler::new(2, ALL), claims, [8; 3], false), [100, 0, 0]);
        assert_eq!(percents(&mut Scheduler::new(2, ALL), claims, [8; 3], true), [1, 96, 2]);
    }

    #[test]
    fn a_solver_gets_its_share_only_while_it_keeps_up_with_the_baseline() {
        let mut scheduler = Scheduler::new(2, 40);
        // The solver's steps for each hundred of the baseline, once the shares have settled.
        let mut percent = |discoveries: [u64; 2]| {
            let mut steps = [0_u64; 3];
            for step in 0..40_000 {
                let turn = scheduler.next([Claim::Earned(2_000), Claim::Baseline(4_000)].into_iter(), false);
                scheduler.charge(turn, 64 * TRANSACTION, turn.stage.map_or(0, |stage| discoveries[stage]));
                steps[turn.stage.unwrap_or(2)] += u64::from(step >= 20_000);
            }
            (100 * steps[0] + steps[1] / 2) / steps[1]
        };
        assert_eq!(percent([0, 1]), 2);
        assert_eq!(percent([0, 0]), 50);
        assert_eq!(percent([1, 2]), 25);
        assert_eq!(percent([9, 1]), 50);
    }

    #[test]
    fn only_a_stage_that_saves_catches_up() {
        let mut scheduler = Scheduler::new(2, ALL);
        percents(&mut scheduler, [Claim::None, Claim::Saving(50_000)], [8; 3], false);
        assert_eq!(percents(&mut scheduler, [Claim::Share(200); 2], [8; 3], false), [18, 28, 54]);
    }
}
