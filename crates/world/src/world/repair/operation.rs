//! The loop of [`repair`]: run the call, find the guards at which it leaves its path, and try fixes until one passes.

use super::{
    blocked::{Blocked, last_reads},
    fix::{Obstacle, propose, traced},
    guard::{Fix, GuardId},
    ordinary,
    path::Path,
    place::Place,
    reshape::hashed_texts,
    runner::{Runner, RunnerParts},
    trace::{Goal, Trace},
};
use crate::input::{Field, Transaction};
use alloy_primitives::U256;
use bellwether_evm::evm::{Edge, Observation, SlotAccess, formula::BALANCE_SLOT};

/// The most variants of a call that one repair runs, beside one for each of the first guards that it passes. Heuristic.
const MAX_VARIANTS: usize = 10;
/// The most branches off the path that are looked at in one run. Heuristic.
const MAX_DEPARTURES: usize = 2;
/// A call with more branches takes too long to trace. Heuristic.
const MAX_LENGTH: u64 = 4_096;

/// Runs a call, and then variants of it until one takes `path`. They keep the `pinned` fields. If none takes all of the path,
/// the result is the last one that got to its end.
///
/// # Errors
///
/// If no variant got to the end of the path.
pub fn repair<R: Runner>(
    runner: &mut R,
    call: Transaction,
    path: &Path,
    pinned: &[Field],
) -> Result<R::Run, Box<Blocked>> {
    let mut blocked = Blocked::new(call);
    let (mut completed, mut tried) = (None, Vec::new());
    let mut allowed = MAX_VARIANTS;
    let mut next = runner.run(&blocked.call);
    while let Some((succeeded, run)) = next.take() {
        let observation = runner.parts().executor.observation();
        let (is_completed, length) = (path.is_completed(observation, succeeded), observation.length);
        let goals = goals(observation, path, !is_completed && !succeeded);
        if is_completed {
            completed = Some(run);
        }
        let mut trace = None;
        let obstacles =
            Vec::from_iter(goals.into_iter().filter_map(|goal| obstacle(runner, &blocked.call, goal, &mut trace)));
        if !is_completed {
            let RunnerParts { executor, state, .. } = runner.parts();
            blocked.describe(&obstacles, executor.observation(), state);
        }
        let mut attempt = Attempt { call: &blocked.call, pinned, length, trace, tried: &mut tried, allowed };
        if let Some((call, ran)) = obstacles.iter().find_map(|obstacle| attempt.pass(runner, obstacle)) {
            (blocked.call, next) = (call, Some(ran));
            allowed = (allowed + 1).min(2 * MAX_VARIANTS);
        }
    }
    completed.ok_or_else(|| Box::new(blocked))
}

/// What should go otherwise in a run. After a revert, the checks nearest to it come first.
fn goals(observation: &Observation, path: &Path, has_reverted: bool) -> Vec<Goal> {
    if observation.length > MAX_LENGTH {
        return Vec::new();
    }
    let branches = &observation.branches;
    let departures = (0..branches.len()).filter(|index| path.is_left_at(&branches[*index])).map(Goal::Branch);
    if has_reverted {
        std::iter::once(Goal::LastCheck).chain(departures.rev().take(MAX_DEPARTURES)).collect()
    } else {
        departures.take(MAX_DEPARTURES).collect()
    }
}

/// The guard of a goal in the last run. A new one is traced, which leaves the same observation.
fn obstacle(runner: &mut impl Runner, call: &Transaction, goal: Goal, trace: &mut Option<Trace>) -> Option<Obstacle> {
    let RunnerParts { executor, guards, .. } = runner.parts();
    let branches = &executor.observation().branches;
    let end = if let Goal::Branch(index) = goal { index + 1 } else { branches.len() };
    let id = GuardId::of(call.call, branches.get(..end)?);
    let guard = match guards.get(id) {
        Some(known) => known.clone(),
        None => {
            let trace = traced(runner, call, trace)?;
            let RunnerParts { executor, guards, .. } = runner.parts();
            guards.insert(id, trace.comparison(goal, executor.observation()).unwrap_or_default()).clone()
        }
    };
    let RunnerParts { scope, executor, .. } = runner.parts();
    let observation = executor.observation();
    let branch = observation
        .branches
        .get(..end)?
        .iter()
        .copied()
        .enumerate()
        .rfind(|(_, branch)| Some(Edge::of(branch)) == guard.blocking);
    let callee = call.at.unwrap_or(scope.calls.instance(call.call.target).address);
    let balance = Place::of(SlotAccess { address: callee, slot: BALANCE_SLOT }, &[]);
    let mut places: Vec<Place> = Vec::new();
    for place in last_reads(observation).chain([balance]) {
        if places.len() == guard.variables.len() {
            break;
        }
        if guard.variables.contains(&place.variable) && places.iter().all(|known| known.variable != place.variable) {
            places.push(place);
        }
    }
    Some(Obstacle {
        id,
        guard,
        goal,
        branch,
        places,
        hashed: hashed_texts(observation),
        codeless: observation.codeless.last().copied(),
    })
}

/// The search for a variant that gets further than one run.
struct Attempt<'a> {
    call: &'a Transaction,
    pinned: &'a [Field],
    /// The number of branches of that run.
    length: u64,
    trace: Option<Trace>,
    /// The variants that the whole repair has run.
    tried: &'a mut Vec<Transaction>,
    allowed: usize,
}

impl Attempt<'_> {
    /// A variant that passes the obstacle, with its run.
    fn pass<R: Runner>(&mut self, runner: &mut R, obstacle: &Obstacle) -> Option<(Transaction, (bool, R::Run))> {
        if runner.prefers_ordinary_numbers()
            && let Some(passed) = self.pass_with_ordinary_number(runner, obstacle)
        {
            return Some(passed);
        }
        for fix in obstacle.guard.fixes(runner.parts().rng) {
            if self.tried.len() >= self.allowed || !runner.tries_fixes() {
                return None;
            }
            let Some(variant) =
                propose(fix, runner, self.call, obstacle, &mut self.trace).filter(|variant| self.allows(variant))
            else {
                // The other fixes have cost no run so far.
                if matches!(fix, Fix::Inversion | Fix::Prediction | Fix::Format | Fix::Length) {
                    runner.parts().guards.count(obstacle.id, fix, false);
                }
                continue;
            };
            self.tried.push(variant.clone());
            let (succeeded, run) = runner.run(&variant)?;
            let RunnerParts { executor, guards, .. } = runner.parts();
            let observation = executor.observation();
            let has_passed = self.has_passed(obstacle, observation, succeeded)
                || fix.reshapes() && self.reverts_later(obstacle, observation);
            guards.count(obstacle.id, fix, has_passed);
            if has_passed {
                return Some((variant, (succeeded, run)));
            }
        }
        None
    }

    fn pass_with_ordinary_number<R: Runner>(
        &self,
        runner: &mut R,
        obstacle: &Obstacle,
    ) -> Option<(Transaction, (bool, R::Run))> {
        let variants = ordinary::variants(&runner.parts(), self.call, &obstacle.guard.operands);
        let mut nearest = None;
        let mut least = obstacle.branch.map_or(U256::ZERO, |(_, branch)| branch.cost() >> 1_usize);
        for variant in variants.into_iter().filter(|variant| self.allows(variant)) {
            let (succeeded, run) = runner.run(&variant)?;
            let observation = runner.parts().executor.observation();
            if succeeded || self.reverts_later(obstacle, observation) {
                return Some((variant, (succeeded, run)));
            }
            // Parts that must add up to a total are first reduced, and then one of them is solved for.
            if let Some((index, _)) = obstacle.branch
                && let Some(branch) = observation.branches.get(index)
                && obstacle.guard.operands.len() > 1
                && observation.length == self.length
                && branch.cost() < least
            {
                least = branch.cost();
                nearest = Some(variant);
            }
        }
        let nearest = nearest?;
        runner.run(&nearest).map(|run| (nearest, run))
    }

    fn allows(&self, variant: &Transaction) -> bool {
        variant != self.call
            && !self.tried.contains(variant)
            && self.pinned.iter().all(|field| variant.word(field) == self.call.word(field))
    }

    fn reverts_later(&self, obstacle: &Obstacle, observation: &Observation) -> bool {
        obstacle.goal == Goal::LastCheck
            && observation.length > self.length
            && GuardId::of(self.call.call, &observation.branches) != obstacle.id
    }

    fn has_passed(&self, obstacle: &Obstacle, observation: &Observation, succeeded: bool) -> bool {
        let is_revert = obstacle.goal == Goal::LastCheck;
        if is_revert && succeeded {
            return true;
        }
        let Some((index, blocking)) = obstacle.branch else { return is_revert && observation.length > self.length };
        // The compiler shares its checks, so an earlier use of one does not count.
        let mut later = observation.branches.iter().skip(if blocking.in_source { 0 } else { index });
        later.any(|branch| Edge::of(branch) == Edge::of(&blocking).other())
            && (!is_revert || GuardId::of(self.call.call, &observation.branches) != obstacle.id)
    }
}
