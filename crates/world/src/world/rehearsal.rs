//! A [`Rehearsal`] asks repair for one effective call of each state-changing function of the main instance. Its score ranks
//! candidate worlds, and its sequences seed the fuzzer. The user's calls accumulate, so a withdrawal follows a deposit.

use super::{
    action::Action,
    actors::ACTORS,
    defaults::ORDINARY_AMOUNT,
    environment::World,
    plan::Plan,
    repair::{Attempts, Guesses, KnownCall, Point, Repairer, Runner, Work, fails_assertion},
};
use crate::input::{CallId, EnvStep, FunctionKind, InstanceId, Origin, Transaction};
use alloy_primitives::Address;
use bellwether_evm::{
    code::Programs,
    evm::{Snapshot, Status},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The user, and the user's counterparty.
const USER: Address = ACTORS[1].address;
const OTHER_USER: Address = ACTORS[2].address;
/// The work for a whole rehearsal, and for one call. Heuristics that bound the time of planning.
const TOTAL_WORK: Work = Work { runs: 3_000, gas: 400_000_000 };
const CALL_WORK: Work = Work { runs: 100, gas: 40_000_000 };
/// The most calls that accumulate. Heuristic.
const MAX_HISTORY: usize = 18;
/// A wait that outlasts default periods and deadlines, in seconds.
const WAIT: u64 = 31 * 86_400;

/// One pass over the functions that have had no effect yet.
struct Round {
    amount: u128,
    /// The value of plain addresses.
    account: Address,
    /// The nesting of enablers.
    depth: u32,
    /// Whether the user first sends tokens to the main instance, as a pool expects.
    pays_ahead: bool,
}

const PLAIN: Round = Round { amount: ORDINARY_AMOUNT, account: USER, depth: 0, pays_ahead: false };
/// The first rounds show what each function writes. Half a token is also a valid fraction, and 1 an id.
const ROUNDS: [Round; 8] = [
    PLAIN,
    Round { amount: 5 * 10_u128.pow(17), ..PLAIN },
    Round { amount: 1, account: OTHER_USER, ..PLAIN },
    Round { depth: 1, ..PLAIN },
    Round { pays_ahead: true, ..PLAIN },
    Round { amount: 5 * 10_u128.pow(17), depth: 2, ..PLAIN },
    Round { amount: 1_000_000, account: OTHER_USER, depth: 1, pays_ahead: true },
    Round { amount: 1, depth: 2, ..PLAIN },
];

/// The functions that can succeed in a world.
#[derive(Debug, Clone, Default)]
pub(super) struct Rehearsal {
    /// For each such function, a sequence that ends by calling it.
    pub(super) seeds: Vec<Vec<Transaction>>,
    /// The sum of their [points](Attempts::points).
    pub(super) score: usize,
    /// The highest possible score.
    pub(super) full_score: usize,
    /// The tokens among the dependencies that the user neither holds after the setup nor gets from a call.
    pub(super) unheld_tokens: usize,
    /// The functions that had an effect, also those of dependencies.
    pub(super) effective: BTreeSet<CallId>,
    /// The calls that reverted for good, or until they got enablers, each with its state.
    pub(super) blocked: Vec<(Transaction, Snapshot)>,
}

impl Rehearsal {
    pub(super) fn of(plan: &Plan, programs: &Arc<Programs>) -> Self {
        let calls = &plan.calls;
        let mut goals = calls.of_main(calls.state_changing()).to_vec();
        goals.retain(|goal| calls.function(*goal).kind == FunctionKind::Function);
        let is_wired = |goal: CallId| plan.setup.steps().iter().any(|step| step.call_id() == goal);

        let generator = plan.generator();
        let mut executor = plan.executor(programs);
        let mut repairer = Repairer::new(&plan.world, &generator, &mut executor, plan.world.genesis.clone());
        set_up(&mut repairer, plan);
        let mut unheld = tokens_not_held(&plan.world, &mut repairer);
        survey_dependencies(&mut repairer);
        let mut successes = BTreeMap::<CallId, Arc<KnownCall>>::new();
        let mut blocked = Vec::new();
        for (index, round) in ROUNDS.iter().enumerate() {
            if round.depth > 0 && blocked.is_empty() {
                blocked.extend(repairer.attempts.blocked());
            }
            for &goal in &goals {
                // Wiring may have mistaken `deposit(token, …)` for a setter, so wired functions get one attempt.
                let is_done =
                    index > 0 && is_wired(goal) || successes.get(&goal).is_some_and(|step| !step.writes.is_empty());
                if !is_done
                    && !repairer.spent.reaches(TOTAL_WORK)
                    && let Some(step) = attempt(&mut repairer, goal, round)
                {
                    successes.insert(goal, step);
                }
            }
        }

        let writes = Vec::from_iter(successes.values().flat_map(|step| &step.writes));
        unheld.retain(|token| writes.iter().all(|place| place.slot.address != *token));
        let attempts = repairer.attempts;
        let score = goals.iter().map(|goal| if is_wired(*goal) { 2 } else { attempts.points(*goal) }).sum();
        let asserted = goals.iter().filter_map(|goal| attempts.asserted.get(goal));
        let seeds = asserted.chain(successes.values()).map(KnownCall::sequence).collect();
        for (call, state) in attempts.blocked() {
            if !blocked.iter().any(|(known, before)| *known == call && before.changes(&state).is_empty()) {
                blocked.push((call, state));
            }
        }
        Self {
            seeds,
            score,
            full_score: 2 * goals.len(),
            unheld_tokens: unheld.len(),
            effective: attempts.effective,
            blocked,
        }
    }

    /// Whether no seed reverts on a new build. A failing `assert` does not count, so adding one leaves the world as it is.
    pub(super) fn holds(&self, plan: &Plan, programs: &Arc<Programs>) -> bool {
        let Plan { world, calls, setup, .. } = plan;
        let mut executor = world.executor(programs);
        let mut start = world.genesis.clone();
        for step in setup.steps() {
            (_, start) = world.act(&mut executor, calls, Action::of(step), &start);
        }
        self.seeds.iter().all(|seed| {
            let mut state = start.clone();
            for call in seed {
                let (outcome, after) = world.act(&mut executor, calls, Action::Call(call), &state);
                if outcome.status != Status::Success {
                    return fails_assertion(executor.observation());
                }
                state = after;
            }
            true
        })
    }
}

/// Runs the setup, which counts neither as history nor as work.
fn set_up(repairer: &mut Repairer<'_>, plan: &Plan) {
    for step in plan.setup.as_calls() {
        if repairer.append_unchanged(&step) {
            repairer.guards.setup.add(step.call, repairer.executor.observation());
        }
    }
    repairer.point = Point::start(repairer.point.state.clone());
    repairer.attempts = Attempts::default();
    repairer.spent = Work::default();
    repairer.prefers_ordinary_numbers = true;
}

/// The addresses of the dependencies that are tokens, and in which the user has no balance.
fn tokens_not_held(world: &World, repairer: &mut Repairer<'_>) -> Vec<Address> {
    let generator = repairer.generator;
    let mut unheld = Vec::new();
    for (target, token) in generator.calls.deployed().skip(1).filter(|(_, it)| it.interface.is_token()) {
        let Some(function) = token.interface.by_signature("balanceOf(address)") else { continue };
        let call = generator.default_call(CallId { target, function: function.id }, USER, USER, 0);
        let state = &repairer.point.state;
        let (outcome, _) = world.act(repairer.executor, &generator.calls, Action::Call(&call), state);
        if token.origin != Origin::StandIn && outcome.output.iter().all(|byte| *byte == 0) {
            unheld.push(token.address);
        }
    }
    unheld
}

/// Learns what the functions of dependencies write, from the deployer's plain calls.
fn survey_dependencies(repairer: &mut Repairer<'_>) {
    let generator = repairer.generator;
    let calls = &generator.calls;
    repairer.allow(Work { runs: TOTAL_WORK.runs / 5, gas: TOTAL_WORK.gas / 5 });
    for &id in calls.state_changing().iter().filter(|id| id.target != InstanceId::MAIN && !calls.is_created(id.target))
    {
        let function = calls.function(id);
        // Balances come from funding and transfers, never from a mock's `setBalance` or `burn`.
        if calls.instance(id.target).interface.is_token()
            && function.takes_amount()
            && function.signature != "approve(address,uint256)"
        {
            repairer.guards.excluded.insert(id);
            continue;
        }
        for amount in [ORDINARY_AMOUNT, 1] {
            let call = generator.default_call(id, World::owner(), calls.main().address, amount);
            if let Some((true, point)) = repairer.run(&call)
                && let Some(step) = point.last_step()
            {
                repairer.guards.learn_writer(step);
                break;
            }
        }
    }
}

/// A successful call of a function. It stays in the repairer's sequence unless it could block others.
fn attempt(repairer: &mut Repairer<'_>, goal: CallId, round: &Round) -> Option<Arc<KnownCall>> {
    let start = repairer.position();
    let mut call = repairer.generator.default_call(goal, USER, round.account, round.amount);
    if round.depth > 0 && repairer.attempts.points(goal) == 1 {
        call.env = EnvStep::of_seconds(WAIT);
    }
    repairer.allow(CALL_WORK);
    if round.pays_ahead {
        pay_ahead(repairer, round.amount);
    }
    let result = Guesses::unblock(repairer, &call, &[], round.depth);
    let end = repairer.position();
    if result.is_err() || !is_ordinary(&end) || repairer.steps().len() > MAX_HISTORY {
        repairer.go_to(start);
    }
    result.ok()?;
    let step = end.last_step()?;
    repairer.guards.learn_writer(step);
    Some(step.clone())
}

/// Whether the last step had an effect, and is no admin call, delay or full withdrawal.
fn is_ordinary(point: &Point) -> bool {
    let Some(step) = point.last_step() else { return false };
    !step.writes.is_empty()
        && step.call.sender != World::owner()
        && step.history().all(|step| step.call.env == EnvStep::default())
        && step.writes.iter().all(|place| !place.value_in(&point.state).is_zero())
}

/// Sends the user's tokens of each kind to the main instance: ten, or else `amount`.
fn pay_ahead(repairer: &mut Repairer<'_>, amount: u128) {
    let generator = repairer.generator;
    let calls = &generator.calls;
    for &id in calls.state_changing().iter().filter(|id| calls.function(**id).signature == "transfer(address,uint256)")
    {
        let transfer = |amount| generator.default_call(id, USER, calls.main().address, amount);
        if !repairer.append_unchanged(&transfer(ORDINARY_AMOUNT)) {
            repairer.append_unchanged(&transfer(amount));
        }
    }
}
