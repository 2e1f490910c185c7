//! Ranks the candidate worlds of a contract by how many of its state-changing functions can succeed. The [`Winner`] is kept from build
//! to build while its seeds hold, so an edit of a function body costs one replay of them and no search.

mod stored;

use super::{
    candidate_cache::CandidateCache,
    configured_values::fixed_arguments,
    dependencies::{
        Choice,
        alternatives::{Alternatives, Extension, Picks},
    },
    environment::{World, WorldError},
    permissions::{Permissions, is_grant},
    plan::{Plan, Settled},
    rehearsal::Rehearsal,
};
use crate::input::{CallId, CallTable, InstanceId, Setup, SetupStep, Transaction};
use alloy_primitives::Bytes;
use bellwether_evm::code::Programs;
use bellwether_source::names;
use std::{cmp::Reverse, mem, sync::Arc};

/// The most candidates that are rehearsed for one contract. A heuristic.
const MAX_CANDIDATES: usize = 6;
/// A contract without dependencies is rehearsed only if it has at least this many state-changing functions. Random
/// calls quickly cover smaller contracts.
const MANY_FUNCTIONS: usize = 8;
/// The most permissions that are tried for one candidate. Each costs a rehearsal. A heuristic.
const MAX_PERMISSIONS: usize = 6;

/// The best candidate of a build.
#[derive(Debug, Clone)]
pub(super) struct Winner {
    picks: Picks,
    /// The table that the grants and seeds refer to, and the code that they last ran on.
    calls: CallTable,
    creations: Vec<Bytes>,
    /// The drafted setup, and the same with permissions.
    drafted: Setup,
    permitted: Setup,
    grants: Grants,
    rehearsal: Rehearsal,
}

/// Permissions that the setup gives the main instance.
#[derive(Debug, Clone, Default)]
struct Grants {
    calls: Vec<Transaction>,
    /// Whether tokens that the main instance controls start with zero supply. Tokens minted directly would be unbacked.
    unfunded: bool,
}

struct Candidate {
    picks: Picks,
    plan: Plan,
    /// The setup before permissions were added.
    drafted: Setup,
    is_locked: bool,
    rehearsal: Rehearsal,
}

/// Picks the best world, starting from the `declared` world. `winner` holds the last build's choice, and is updated.
pub(super) fn best_world(
    declared: Settled,
    choice: Choice<'_>,
    programs: &Arc<Programs>,
    tried: &mut CandidateCache,
    winner: &mut Option<Winner>,
) -> Result<Plan, WorldError> {
    let alternatives =
        Alternatives::of(&declared.dependencies, declared.plan.as_ref().ok().map(|it| &it.setup), choice);
    let is_small = |plan: &Plan| plan.calls.main().interface.state_changing().len() < MANY_FUNCTIONS;
    if alternatives.pick(&Picks::new()).deployment_order() == [InstanceId::MAIN]
        && declared.plan.as_ref().is_ok_and(is_small)
    {
        return declared.plan;
    }
    let mut ranking = Ranking { alternatives, choice, programs, tried };
    if winner.is_none() {
        *winner = ranking.load();
    }
    let kept = winner.as_mut().and_then(|winner| ranking.keep(winner));
    let found = kept.or_else(|| {
        let (plan, found) = ranking.rank(winner.as_ref().map(|winner| &winner.picks))?;
        (*winner, ranking.tried.has_news) = (Some(found), true);
        Some(plan)
    });
    let (Some(mut plan), Some(winner)) = (found, winner) else { return declared.plan };
    plan.world.seeds = winner.rehearsal.seeds.as_slice().into();
    let has_more = |declared: &Plan| {
        plan.setup.deployments().any(|deployment| usize::from(deployment.instance.0) >= declared.blueprints.len())
    };
    plan.world.declared_setup = declared.plan.ok().filter(has_more).map(|declared| declared.setup);
    Ok(plan)
}

struct Ranking<'a> {
    alternatives: Alternatives,
    choice: Choice<'a>,
    programs: &'a Arc<Programs>,
    tried: &'a mut CandidateCache,
}

impl Ranking<'_> {
    /// The last build's world, if it still works.
    fn keep(&mut self, winner: &mut Winner) -> Option<Plan> {
        let (mut plan, _) = self.plan(&winner.picks).filter(|(plan, _)| plan.calls.takes_the_same(&winner.calls))?;
        if plan.configured_calls > 0 && !winner.grants.calls.is_empty() {
            return None;
        }
        if winner.permitted != winner.drafted {
            let drafted = mem::replace(&mut plan.setup, winner.permitted.clone());
            let is_repeatable =
                drafted == winner.drafted && self.is_allowed(&plan, &plan.setup) && plan.sets_up(self.programs);
            if !is_repeatable {
                return None;
            }
        }
        plan.setup = winner.grants.added_to(&plan);
        let Rehearsal { score, full_score, .. } = winner.rehearsal;
        // After a low score, rank again: the edit may have made another candidate work.
        let holds = plan.world.creations == winner.creations
            || (2 * score > full_score && winner.rehearsal.holds(&plan, self.programs));
        holds.then(|| {
            winner.creations.clone_from(&plan.world.creations);
            plan
        })
    }

    /// The best candidate. A tie goes to the incumbent, then to the project's own contracts.
    fn rank(&mut self, incumbent: Option<&Picks>) -> Option<(Plan, Winner)> {
        let swaps = &self.alternatives.swaps;
        let own: Picks = swaps.iter().map(|swap| swap.is_preferred.then_some(0)).collect();
        let mocked: Picks = swaps.iter().map(|swap| swap.is_mock.then_some(0)).collect();
        let (ordinary, last): (Vec<_>, Vec<_>) =
            swaps.iter().enumerate().filter(|it| it.1.extension.is_none()).partition(|it| it.1.substitutes.is_empty());
        let last = Vec::from_iter(last.into_iter().map(|(at, swap)| (at, self.alternatives.replaces_stand_in(swap))));
        let changes = ordinary.into_iter().flat_map(|(at, swap)| {
            let options = (0..swap.options.len()).map(Some).chain((!swap.is_needed).then_some(None));
            options.map(move |pick| (at, pick))
        });
        let changes: Vec<(usize, Option<usize>)> = changes.collect();
        let incumbent = incumbent.filter(|picks| picks.iter().zip(&own).all(|(pick, own)| pick >= own));
        let extensions = Vec::from_iter(swaps.iter().enumerate().filter_map(|(at, swap)| Some((at, swap.extension?))));
        let unextended =
            |(at, pick): (usize, &Option<usize>)| pick.filter(|_| extensions.iter().all(|extension| extension.0 != at));
        let incumbent = incumbent.map(|picks| Picks::from_iter(picks.iter().enumerate().map(unextended)));
        let (mut best, mut seen) = (None, Vec::new());
        for picks in incumbent.iter().chain([&own, &mocked]) {
            self.challenge(&mut best, &mut seen, picks.clone());
        }
        for (at, pick) in changes {
            // Some functions, such as `permit`, succeed in no world.
            let is_good = |it: &Candidate| !it.is_locked && 4 * it.rehearsal.score > 3 * it.rehearsal.full_score;
            if seen.len() >= MAX_CANDIDATES || best.as_ref().is_some_and(is_good) {
                break;
            }
            let mut picks = best.as_ref().map_or(&mocked, |best| &best.picks).clone();
            picks[at] = pick;
            self.challenge(&mut best, &mut seen, picks);
        }
        if best.as_ref().is_none_or(|best| best.is_locked) {
            self.challenge(&mut best, &mut seen, vec![None; own.len()]);
        }
        for (at, is_real) in last {
            let mut picks = best.as_ref().map_or(&own, |best| &best.picks).clone();
            picks[at] = Some(0);
            // A stub lets any call succeed, so its score is not comparable with the real contract's.
            let former = best.take_if(|_| is_real);
            self.challenge(&mut best, &mut seen, picks);
            if former.is_some() && best.as_ref().is_none_or(|best| best.is_locked || best.rehearsal.score == 0) {
                best = former;
            }
        }
        // A constructor that calls its deployer works only with a factory.
        for (at, extension) in &extensions {
            if best.is_none() && matches!(extension, Extension::Factory(_)) {
                let mut picks = own.clone();
                picks[*at] = Some(0);
                best = self.candidate(picks);
            }
        }
        let mut best = best?;
        self.add_permissions(&mut best);
        for (at, extension) in extensions {
            best = self.extended(&best, at, extension).unwrap_or(best);
        }
        let permitted = best.plan.setup.clone();
        let grants = self.move_grants_to_setup(&mut best);
        let Candidate { picks, plan, drafted, mut rehearsal, .. } = best;
        rehearsal.blocked = Vec::new();
        let (calls, creations) = (plan.calls.clone(), plan.world.creations.clone());
        Some((plan, Winner { picks, calls, creations, drafted, permitted, grants, rehearsal }))
    }

    /// Rehearses a candidate, which replaces the best one if it is better.
    fn challenge(&mut self, best: &mut Option<Candidate>, seen: &mut Vec<Picks>, picks: Picks) {
        let is_perfect =
            |it: &Candidate| it.rehearsal.score == it.rehearsal.full_score && it.rehearsal.unheld_tokens == 0;
        if seen.contains(&picks) || best.as_ref().is_some_and(is_perfect) {
            return;
        }
        seen.push(picks.clone());
        let Some(candidate) = self.candidate(picks) else { return };
        // Calls with an amount of zero succeed even with a token that nobody can get.
        let merit = |it: &Candidate| (!it.is_locked, it.rehearsal.score, Reverse(it.rehearsal.unheld_tokens));
        if best.as_ref().is_none_or(|best| merit(&candidate) > merit(best)) {
            *best = Some(candidate);
        }
    }

    fn candidate(&mut self, picks: Picks) -> Option<Candidate> {
        let (plan, is_locked) = self.plan(&picks)?;
        let rehearsal = Rehearsal::of(&plan, self.programs);
        let Rehearsal { score, full_score, .. } = rehearsal;
        tracing::debug!(contract = %plan.calls.main().name, ?picks, score, full_score, "world rehearsed");
        Some(Candidate { picks, drafted: plan.setup.clone(), plan, is_locked, rehearsal })
    }

    /// The best candidate with the extension of the swap `at`, if that improves it.
    fn extended(&mut self, best: &Candidate, at: usize, extension: Extension) -> Option<Candidate> {
        let before = &best.rehearsal;
        let is_wanted = match extension {
            Extension::Setters => before.score < before.full_score,
            Extension::Factory(_) => best.plan.setup.main().is_some(),
        };
        let mut picks = is_wanted.then(|| best.picks.clone())?;
        picks[at] = Some(0);
        let mut larger = self.candidate(picks)?;
        self.add_permissions(&mut larger);
        let (after, calls, steps) = (&larger.rehearsal, &larger.plan.calls, larger.plan.setup.as_calls());
        let is_better = match extension {
            // A rehearsal may miss the way from a dependency's function to those of the main instance.
            Extension::Setters => {
                let mut opened = after.effective.difference(&before.effective);
                let needed_wiring = |call: &CallId| {
                    best.plan.calls.is_used(call.target)
                        && calls.function(*call).inputs.iter().all(|input| input.ty.contract_types().is_empty())
                };
                let is_wired_to_itself =
                    |step: &Transaction| step.names(calls.instance(step.call.target).address, &best.plan.calls);
                let wins_tie = opened.any(needed_wiring) || best.plan.setup.as_calls().iter().any(is_wired_to_itself);
                after.score > before.score || (after.score == before.score && wins_tie)
            }
            // Functions that only the factory may call lower the score, as they should. An instance that was deployed
            // before the main one cannot know its address.
            Extension::Factory(_) => {
                after.effective.iter().any(|call| call.target == InstanceId::MAIN)
                    && !steps.iter().any(|step| step.names(World::address(InstanceId::MAIN), calls))
            }
        };
        is_better.then_some(larger)
    }

    /// Gives instances the permissions that they lack on each other, unless fewer functions succeed then.
    fn add_permissions(&self, Candidate { plan, rehearsal, .. }: &mut Candidate) {
        if plan.configured_calls > 0 || plan.calls.deployed().count() < 2 {
            return;
        }
        let mut permissions = Permissions::default();
        for _ in 0..MAX_PERMISSIONS {
            let Some(setup) = permissions.next_setup(plan, self.programs, &rehearsal.blocked) else { break };
            if !self.is_allowed(plan, &setup) {
                continue;
            }
            let without = mem::replace(&mut plan.setup, setup);
            let again = Rehearsal::of(plan, self.programs);
            tracing::debug!(contract = %plan.calls.main().name, score = again.score, "permission rehearsed");
            if again.score >= rehearsal.score { *rehearsal = again } else { plan.setup = without }
        }
    }

    /// Whether an edited setup keeps the arguments that the configuration fixes.
    fn is_allowed(&self, plan: &Plan, setup: &Setup) -> bool {
        let mut calls = plan.calls.clone();
        calls.fixed_arguments = fixed_arguments(self.choice.configured.1, &calls).unwrap_or_default();
        calls.allows_setup(setup)
    }

    /// The plan of a candidate and whether its initializers all revert; `None` if it cannot be deployed.
    fn plan(&mut self, picks: &Picks) -> Option<(Plan, bool)> {
        let Self { choice: Choice { build, configured: (_, config), .. }, programs, .. } = *self;
        let swaps = &self.alternatives.swaps;
        if picks.len() != swaps.len() || picks.iter().zip(swaps).any(|(pick, swap)| *pick >= Some(swap.options.len())) {
            return None;
        }
        let dependencies = self.alternatives.pick(picks);
        let world = World::new(build, programs, self.alternatives.blueprints()).ok()?;
        let settled = self.tried.settle(dependencies, world, build, programs, config).ok()?;
        Some((settled.plan.ok().filter(|_| settled.is_deployed)?, settled.is_locked))
    }

    /// Makes the grants that the seeds needed part of the setup, unless fewer functions succeed then or the user wrote the setup calls.
    fn move_grants_to_setup(&self, Candidate { plan, rehearsal, .. }: &mut Candidate) -> Grants {
        let mut calls: Vec<Transaction> = Vec::new();
        for call in rehearsal.seeds.iter().flatten().filter(|call| is_grant(call, &plan.calls)) {
            if plan.configured_calls == 0 && !calls.contains(call) {
                calls.push(call.clone());
            }
        }
        let without = plan.setup.clone();
        for unfunded in [true, false].into_iter().filter(|_| !calls.is_empty()) {
            let grants = Grants { calls: calls.clone(), unfunded };
            plan.setup = grants.added_to(plan);
            let again = Rehearsal::of(plan, self.programs);
            if again.score >= rehearsal.score {
                *rehearsal = again;
                return grants;
            }
            plan.setup = without.clone();
        }
        Grants::default()
    }
}

impl Grants {
    fn added_to(&self, plan: &Plan) -> Setup {
        let is_dropped = |step: &SetupStep| {
            let SetupStep::Call(call) = step else { return false };
            self.unfunded
                && self.calls.iter().any(|grant| grant.call.target == call.call.target)
                && names::MINTS.is_in(&plan.calls.function(call.call).name)
                && !call.names(plan.calls.main().address, &plan.calls)
        };
        let kept = plan.setup.steps().iter().filter(|step| !is_dropped(step)).cloned();
        Setup::new(kept.chain(self.calls.iter().cloned().map(SetupStep::Call)).collect()).expect("only calls change")
    }
}
