//! The [`Scheduler`] divides a fuzzer's work. Before each step, every stage makes a [`Claim`] for a kind of goal. Each kind has its
//! share, which its stages divide by their recent progress for each unit of work. The stage that is furthest behind goes next.

use super::{earnings::Earnings, goal_kind::GoalKind};
use crate::{
    stride::{Bid, Stride},
    work::TRANSACTION,
};
use std::collections::BTreeMap;

/// A stage gets at least one part in this many of what the best stage of its goal gets, so it can earn work again. Heuristic.
const MAX_RATIO: u64 = 32;
/// The work of a short step. One that runs nothing is charged this much.
const SHORT_STEP: u64 = 8 * TRANSACTION;

/// What a stage asks for before a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Claim {
    /// It has nothing to do.
    None,
    /// A part of this goal's share.
    For(GoalKind),
    /// It has a bounded task, which goes next unless a new check comes first.
    Next,
    /// No later stage of the table runs before it.
    First,
}

impl Claim {
    /// This claim if the stage is due, and otherwise none.
    pub(super) fn when(self, is_due: bool) -> Self {
        if is_due { self } else { Self::None }
    }
}

/// Whose step it is.
#[derive(Debug, Clone, Copy)]
pub(super) struct Turn {
    /// An index into the table.
    pub(super) stage: usize,
    /// `None` if the step counts for no share.
    grant: Option<(GoalKind, Bid)>,
}

impl Turn {
    pub(super) fn outside_shares(stage: usize) -> Self {
        Self { stage, grant: None }
    }
}

pub(super) struct Scheduler {
    stride: Stride,
    /// By stage.
    earnings: Vec<Earnings>,
    /// The work that each kind of goal has had.
    spent: BTreeMap<GoalKind, u64>,
}

impl Scheduler {
    /// `solvers` says of each stage whether it is one.
    pub(super) fn new(solvers: impl IntoIterator<Item = bool>) -> Self {
        let earnings = Vec::from_iter(solvers.into_iter().map(Earnings::new));
        Self { stride: Stride::new(earnings.len(), SHORT_STEP), earnings, spent: BTreeMap::new() }
    }

    /// Reads the claims in the order of the table, up to the first that cannot wait. `None` if no stage has anything to do.
    pub(super) fn next(&mut self, claims: impl Iterator<Item = Claim>, puts_check_first: bool) -> Option<Turn> {
        let mut goals = Vec::new();
        for (stage, claim) in claims.enumerate() {
            match claim {
                Claim::None => self.stride.rest(stage),
                Claim::For(goal) => goals.push((stage, goal)),
                Claim::Next if puts_check_first => goals.push((stage, GoalKind::Postponed)),
                Claim::Next | Claim::First => return Some(Turn::outside_shares(stage)),
            }
        }
        let bids = self.bids(&goals);
        let bid = self.stride.pick(bids.into_iter())?;
        let (stage, goal) = goals.into_iter().find(|(stage, _)| *stage == bid.client)?;
        Some(Turn { stage, grant: Some((goal, bid)) })
    }

    /// Charges a step, which has earned these points.
    pub(super) fn charge(&mut self, turn: Turn, work: u64, points: u64) {
        let Some((goal, bid)) = turn.grant else { return };
        let work = if work == 0 { SHORT_STEP } else { work };
        *self.spent.entry(goal).or_default() += work;
        for earnings in &mut self.earnings {
            earnings.fade(points);
        }
        self.earnings[turn.stage].add_step(points, work);
        self.stride.charge(bid, work);
    }

    /// The share of each of these stages, which are given with their goals.
    fn bids(&self, goals: &[(usize, GoalKind)]) -> Vec<Bid> {
        let mut best_rates = BTreeMap::new();
        for &(stage, goal) in goals {
            let best = best_rates.entry(goal).or_insert(0.0);
            *best = self.earnings[stage].rate().max(*best);
        }
        let weight = |stage: usize, goal: GoalKind| {
            let ratio = self.earnings[stage].rate() / best_rates[&goal];
            // In plain proportion, many mediocre stages would outweigh the best one.
            (ratio * ratio).max(1.0 / MAX_RATIO as f64)
        };
        let mut totals = BTreeMap::new();
        for &(stage, goal) in goals {
            *totals.entry(goal).or_insert(0.0) += weight(stage, goal);
        }
        let bids = goals.iter().map(|&(stage, goal)| {
            let share = goal.share(self.spent.get(&goal).copied().unwrap_or_default()) as f64;
            Bid { client: stage, share: share * weight(stage, goal) / totals[&goal] }
        });
        bids.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use GoalKind::{Checks, Coverage, NewCheck, Target};
    use proptest::prelude::*;

    /// A stage whose steps cost this many transactions, and earn these points.
    type Fake = (Claim, u64, u64);

    /// The percentage of the next 200,000 transactions that each stage gets.
    fn percents<const N: usize>(scheduler: &mut Scheduler, stages: [Fake; N], puts_check_first: bool) -> [u64; N] {
        let mut done = [0; N];
        while done.iter().sum::<u64>() < 200_000 {
            let turn = scheduler.next(stages.iter().map(|stage| stage.0), puts_check_first).unwrap();
            let (_, cost, points) = stages[turn.stage];
            scheduler.charge(turn, cost * TRANSACTION, points);
            done[turn.stage] += cost;
        }
        done.map(|transactions| (transactions + 1_000) / 2_000)
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]

        #[test]
        fn a_goal_keeps_its_share_whatever_its_stages_cost_and_earn(
            costs in prop::array::uniform3(4..100_u64),
            points in prop::array::uniform3(0..8_u64),
        ) {
            let goals = [Coverage, Target, Target];
            let stages: [Fake; 3] = std::array::from_fn(|index| (Claim::For(goals[index]), costs[index], points[index]));
            let [coverage, ..] = percents(&mut Scheduler::new([false; 3]), stages, false);
            prop_assert!(coverage.abs_diff(20) <= 1, "{coverage}");
        }
    }

    #[test]
    fn stages_divide_a_share_by_their_recent_progress() {
        let mut scheduler = Scheduler::new([false; 2]);
        let mut first_percent = |cost: u64, points: [u64; 2]| {
            let stages = points.map(|points| (Claim::For(Checks), cost, points));
            percents(&mut scheduler, stages, false);
            percents(&mut scheduler, stages, false)[0]
        };
        assert!((3..=4).contains(&first_percent(16, [0, 8])), "a stage that gets nowhere keeps a floor");
        let rare = [[0, 1], [1, 2], [1, 1]].map(|points| first_percent(256, points));
        assert!(rare[0] < 25 && rare[0] < rare[1] && rare[1] < 45, "{rare:?}");
        assert!(rare[2].abs_diff(50) <= 2, "it earns its work back: {rare:?}");
    }

    #[test]
    fn a_solver_gets_most_of_a_plateau() {
        let [solver, other] = percents(&mut Scheduler::new([true, false]), [(Claim::For(Checks), 16, 0); 2], false);
        assert!(solver > 3 * other && other > 5, "{solver} and {other}");
    }

    #[test]
    fn a_new_check_goes_before_a_stage_that_is_next() {
        let stages = [(Claim::Next, 8, 0), (Claim::For(NewCheck), 8, 0)];
        assert_eq!(percents(&mut Scheduler::new([false; 2]), stages, false), [100, 0]);
        assert_eq!(percents(&mut Scheduler::new([false; 2]), stages, true), [1, 99]);
    }

    #[test]
    fn a_long_rest_earns_no_long_turn() {
        let mut scheduler = Scheduler::new([false; 2]);
        percents(&mut scheduler, [(Claim::None, 8, 0), (Claim::For(Target), 8, 0)], false);
        assert_eq!(percents(&mut scheduler, [Coverage, Target].map(|goal| (Claim::For(goal), 8, 0)), false), [20, 80]);
    }
}
