//! Searches for the first successful call of each function. Those that a check needs come first, and each gets less and
//! less while its calls get no further.

use super::{goal_kind::GoalKind, indirect::routed, scheduler::Claim, stage::Stage};
use crate::fuzzer::{
    budget::TransactionBudget,
    chain::Chain,
    context::Context,
    deployments::keep_repaired,
    feedbacks::literal_senders::is_outsider,
    pick::{self, state_to_extend},
    progress::Gain,
    reuse::reuse_arguments,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::Executor;
use bellwether_world::{
    input::{CallId, CallRules, EnvStep, Field, InstanceId, Transaction},
    world::repair::{Blocked, Goal, Guesses, Path, Place, Runner, with_instance},
};
use rand::{RngExt, seq::IndexedMutRandom};
use std::collections::BTreeSet;

/// The nesting of the writers before a function's first success. Heuristic.
const DEPTH: u32 = 3;
/// The same for enablers that are guessed from the ABI. Heuristic.
const GUESSED_DEPTH: u32 = 1;
/// The least transactions of one turn, so that a function which reverts at once gets its share too. Heuristic.
const TURN: u64 = 8;
/// The fruitless transactions after which a function gets half its share. Heuristic.
const PATIENCE: u64 = 256;
/// The most repairs of the world for one check. Heuristic.
const MAX_REPAIRS: u32 = 8;
/// The importance of a function that a check depends on. Heuristic.
const CHECKED: u64 = 16;
/// How much more a function gets if it leads to a target. Heuristic.
const BEFORE_TARGET: u64 = 16;
/// The transactions that other stages get first. Heuristic.
const START: u64 = 64;

pub(super) struct Unblock {
    /// The main instance's functions that have not succeeded with an effect. Dependencies have their own sessions.
    blocked: Vec<BlockedFunction>,
}

struct BlockedFunction {
    call: CallId,
    importance: u64,
    leads_to_target: bool,
    /// The transactions since a call last got further.
    spent: u64,
    /// How far its furthest call had got at the last repair of the world, and the repairs since it got there.
    repairs: (usize, u32),
}

impl Unblock {
    pub(super) fn of(cx: &Context) -> Self {
        let harness = &cx.session.harness;
        let calls = &harness.calls;
        let mut blocked = Vec::new();
        for &call in calls.calls().iter().filter(|call| call.target == InstanceId::MAIN) {
            if calls.property(call).is_some() || calls.has_handlers() {
                continue;
            }
            let is_in_setup = harness.setup.steps().iter().any(|step| step.call_id() == call);
            let importance = match (cx.goals.frontier.checked_functions.contains(&call), calls.can_change_state(call)) {
                _ if is_in_setup => 1,
                (true, _) => CHECKED,
                (false, true) => 4,
                (false, false) => 1,
            };
            blocked.push(BlockedFunction { call, importance, leads_to_target: false, spent: 0, repairs: (0, 0) });
        }
        Self { blocked }
    }
}

impl Stage for Unblock {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        let count = self.blocked.len();
        self.blocked.retain(|function| is_blocked(cx, function.call));
        if self.blocked.len() < count {
            // The others may have waited for that function's writes.
            for function in &mut self.blocked {
                function.spent = function.spent.min(PATIENCE);
            }
        }
        let is_needed =
            |function: &BlockedFunction| function.importance == CHECKED && !cx.feedbacks.successes.has(function.call);
        let blocks_check = cx.goals.frontier.has_open_check() && self.blocked.iter().any(is_needed);
        let goal = if blocks_check { GoalKind::Checks } else { GoalKind::Coverage };
        Claim::For(goal).when(!self.blocked.is_empty() && cx.progress.clock >= START)
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let leading = BTreeSet::from_iter(cx.goals.frontier.functions_before_targets());
        for function in &mut self.blocked {
            function.leads_to_target = leading.contains(&function.call);
        }
        let Ok(function) = self.blocked.choose_weighted_mut(&mut cx.rng, BlockedFunction::weight) else { return };
        let progress = cx.feedbacks.successes.progress(function.call);
        let left = budget.left();
        if function.repairs.0 != progress {
            function.repairs = (progress, 0);
        }
        if let Some(furthest) =
            cx.feedbacks.successes.furthest(function.call).filter(|_| function.repairs.1 < MAX_REPAIRS)
        {
            let call = pick::again(furthest.transaction.clone(), &mut cx.rng);
            let repaired = repair_world(&mut Chain::new(cx, executor, budget, furthest.state.clone()), &call);
            function.repairs.1 += if repaired.is_some() { 1 } else { MAX_REPAIRS / 2 };
        }
        while left - budget.left() < TURN && !budget.is_spent() && is_blocked(cx, function.call) {
            let start = state_to_extend(cx);
            let mut chain = Chain::new(cx, executor, budget, start);
            if attempt(&mut chain, function.call).is_some_and(|blocked| lacks_writer(cx, &blocked)) {
                function.spent += PATIENCE;
            }
        }
        // Some functions never write.
        let factor = if cx.feedbacks.successes.has(function.call) { 4 } else { 1 };
        function.spent += factor * (left - budget.left());
        if cx.feedbacks.successes.progress(function.call) > progress {
            function.spent /= 4;
            cx.progress.add(Gain::Nearer);
        }
    }
}

impl BlockedFunction {
    /// Its weight in the draw of a function.
    fn weight(&self) -> u64 {
        let factor = if self.leads_to_target { BEFORE_TARGET } else { 1 };
        1 + 32 * factor * self.importance * PATIENCE / (PATIENCE + self.spent)
    }
}

/// A call that succeeds and changes nothing may have gone around the guards, as an empty batch does.
fn is_blocked(cx: &Context, function: CallId) -> bool {
    let has_guard =
        cx.generator.calls.can_change_state(function) && cx.feedbacks.successes.furthest(function).is_some();
    !cx.feedbacks.successes.has(function) || has_guard
}

/// Whether a guard reads only variables that neither the setup nor any known call writes.
fn lacks_writer(cx: &Context, blocked: &Blocked) -> bool {
    let is_written = |place: &Place| {
        cx.feedbacks.examples.has_writer(place.variable) || !cx.feedbacks.guards.setup.of(place.variable).is_empty()
    };
    !blocked.places.is_empty() && !blocked.places.iter().any(is_written)
}

/// Tries one way to get a call through. Returns where it was blocked at first.
fn attempt(chain: &mut Chain<'_, '_>, function: CallId) -> Option<Box<Blocked>> {
    let call = first_call(chain, function);
    let blocked = chain.call(call.clone(), &Path::default(), &[]).err()?;
    // The wait that it has gained may be wrong after other calls.
    let call = Transaction { env: call.env, ..blocked.call.clone() };
    let required = required_contract(chain.cx, &blocked);
    let tried = match chain.cx.rng.random_range(0..8_u32) {
        1..5 if required.is_some() => required.and_then(|sender| as_contract(chain, &call, sender)),
        1..4 if blocked.codeless.is_some() && with_an_instance(chain, &call, &blocked).is_some() => Some(()),
        0 | 1 => in_another_setup(chain, &call, &blocked),
        2 => after_a_writer(chain, &call, &blocked),
        3 if blocked.keys.contains(&Field::Sender) => through_another_function(chain, &call),
        // A proposal can be executed only if its own call succeeds.
        3 => chain.replace_forwarded_call(&call, call.sender, &[]),
        4 | 5 => Guesses::unblock(chain, &call, &[], GUESSED_DEPTH).ok(),
        _ => None,
    };
    if tried.is_none() {
        chain.achieve(call, &Path::default(), &[], DEPTH);
    }
    Some(blocked)
}

/// A new call or the one that got furthest, related to the chain's state. This may move the chain.
fn first_call(chain: &mut Chain<'_, '_>, function: CallId) -> Transaction {
    let cx = &mut *chain.cx;
    let mut call = match (cx.feedbacks.successes.furthest(function), cx.rng.random_range(0..8_u32)) {
        (Some(furthest), 0 | 1) => {
            let call = pick::again(furthest.transaction.clone(), &mut cx.rng);
            chain.state = furthest.state.clone();
            chain.leave_oddities();
            return call;
        }
        (Some(furthest), 2) => {
            chain.state = furthest.state.clone();
            pick::again(furthest.transaction.clone(), &mut cx.rng)
        }
        (Some(furthest), 3 | 4) => pick::again(furthest.transaction.clone(), &mut cx.rng),
        (_, 5) => {
            let sender = cx.generator.transaction(&mut cx.rng, function).sender;
            if cx.rng.random() {
                cx.generator.modest_call(function, sender)
            } else {
                cx.generator.ordinary_call(function, sender)
            }
        }
        _ => Transaction { env: EnvStep::default(), ..cx.generator.transaction(&mut cx.rng, function) },
    };
    match cx.rng.random_range(0..8_u32) {
        0 => {}
        1 | 2 => chain.vary(&mut call),
        3..6 => chain.follow_last_step(&mut call),
        _ => reuse_arguments(cx, &chain.state, &mut call),
    }
    call
}

/// The contract or hard-coded account that a guard compared the sender with.
fn required_contract(cx: &Context, blocked: &Blocked) -> Option<Address> {
    let [left, right] = blocked.operands[..] else { return None };
    let sender: U256 = blocked.call.sender.into_word().into();
    if left != sender && right != sender {
        return None;
    }
    let other = Address::from_word((left ^ right ^ sender).into());
    (cx.generator.calls.at(other).is_some() || is_outsider(&cx.session.harness, other)).then_some(other)
}

/// Makes a call that only `sender` may make.
fn as_contract(chain: &mut Chain<'_, '_>, call: &Transaction, sender: Address) -> Option<()> {
    let direct = Transaction { sender, ..call.clone() };
    if is_outsider(&chain.cx.session.harness, sender) && *chain.cx.generator.calls.rules() == CallRules::default() {
        chain.achieve(direct, &Path::default(), &[Field::Sender], DEPTH);
        return Some(());
    }
    let repaired = Transaction { sender: call.sender, ..chain.repaired_unseen(direct) };
    through_another_function(chain, &repaired)
}

fn through_another_function(chain: &mut Chain<'_, '_>, call: &Transaction) -> Option<()> {
    if chain.cx.rng.random()
        && let Some(outer) = routed(chain.cx, call)
    {
        chain.achieve(outer, &Path::default(), &[], DEPTH - 1);
        return Some(());
    }
    chain.forward(call)
}

/// Passes a contract in place of an account that it called in vain. It may first have to be registered.
fn with_an_instance(chain: &mut Chain<'_, '_>, call: &Transaction, blocked: &Blocked) -> Option<()> {
    let (call, field) = with_instance(chain.parts(), call, blocked.codeless?)?;
    let pinned = [field];
    if Guesses::unblock(chain, &call, &pinned, GUESSED_DEPTH).is_err() {
        chain.achieve(call, &Path::default(), &pinned, DEPTH);
    }
    Some(())
}

fn in_another_setup(chain: &mut Chain<'_, '_>, call: &Transaction, blocked: &Blocked) -> Option<()> {
    let root = chain.change_setup(call, &blocked.places, Goal::LastCheck)?;
    if chain.achieve(call.clone(), &Path::default(), &[], DEPTH) {
        keep_repaired(chain.cx, root);
    }
    Some(())
}

/// Changes the setup as the check suggests at which the furthest call of a function fails. `None` if it suggests nothing.
fn repair_world(chain: &mut Chain<'_, '_>, call: &Transaction) -> Option<()> {
    let path = Path::default();
    let blocked = chain.call(call.clone(), &path, &[]).err()?;
    let setup = chain.repaired_setup(&blocked)?;
    let Some(root) = chain.move_to_setup(setup) else { return Some(()) };
    // The call's amounts were chosen for the other setup.
    let ordinary = chain.cx.generator.ordinary_call(call.call, call.sender);
    // A world may need several repairs.
    let is_further = |again: Box<Blocked>| again.guard != blocked.guard && again.is_further_than(&blocked);
    if chain.call(blocked.call.clone(), &path, &[]).err().is_none_or(is_further)
        || chain.achieve(ordinary, &path, &[], DEPTH)
    {
        keep_repaired(chain.cx, root);
    }
    Some(())
}

/// Goes on from the state that a writer left. Here it may be too late for that writer, as for a deposit after a deadline.
fn after_a_writer(chain: &mut Chain<'_, '_>, call: &Transaction, blocked: &Blocked) -> Option<()> {
    let place = chain.writable(&blocked.places)?;
    chain.state = chain.writer_of(place)?.after;
    let call = chain.reading_last_write(place, call);
    chain.achieve(call, &Path::default(), &[], DEPTH);
    Some(())
}
