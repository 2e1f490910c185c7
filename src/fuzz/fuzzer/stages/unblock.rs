//! Cycles through the functions that have never succeeded. Calls each after a successful call, reusing that call's
//! sender and arguments.

use super::stage::Stage;
use crate::{
    corpus::State,
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, context::Context, reuse::in_common},
    input::{CallId, EnvStep, InstanceId, Transaction, Value, forwarding_parameters},
    search::KeepState,
};
use alloy_primitives::U256;
use rand::{RngExt, seq::IndexedRandom};
use std::{collections::VecDeque, sync::Arc};

/// The weight of the stage at first. Heuristic.
const WEIGHT: u32 = 40;
/// Calls of one function in one step. Heuristic.
const TRIES: usize = 4;
/// The number of failed turns per blocked function between halvings of the stage's weight. Heuristic.
const PATIENCE: usize = 64;
/// Delays, in seconds, that just exceed an hour, a day, a week, a month and a year.
const WAITS: [u64; 5] = [3_601, 86_401, 604_801, 2_678_401, 31_622_401];

pub(super) struct Unblock {
    /// The functions that had not succeeded at their last turn, the next one first.
    blocked: VecDeque<CallId>,
    /// Steps since a blocked function last succeeded.
    failed_steps: usize,
}

impl Unblock {
    /// Covers only the main instance's functions, since dependencies have their own sessions.
    pub(super) fn of(cx: &Context) -> Self {
        let calls = &cx.session.harness.calls;
        let is_wanted = |call: &CallId| call.target == InstanceId::MAIN && calls.property(*call).is_none();
        let blocked = calls.calls().iter().copied().filter(is_wanted).filter(|_| !calls.has_handlers());
        Self { blocked: blocked.collect(), failed_steps: 0 }
    }
}

impl Stage for Unblock {
    fn weight(&self, _: &Context) -> u32 {
        let halvings = self.failed_steps.checked_div(PATIENCE * self.blocked.len());
        halvings.map_or(0, |halvings| WEIGHT >> halvings.min(3))
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        self.blocked.retain(|call| !cx.successes.has(*call));
        let Some(&function) = self.blocked.front() else { return };
        self.blocked.rotate_left(1);
        self.failed_steps += 1;

        let furthest = cx.successes.furthest(function);
        let mut state = cx.pick_state();
        let earlier = cx.successes.any_writer(&mut cx.rng).filter(|_| cx.rng.random_ratio(2, 3));
        if let Some(earlier) = earlier {
            let start = furthest.as_ref().filter(|_| cx.rng.random()).map_or(&earlier.state, |it| &it.state);
            let call = cx.again(earlier.transaction.clone());
            state = cx.execute(executor, start, call, KeepState::Yes, budget).next.unwrap_or(state);
        }
        for _ in 0..TRIES {
            if budget.is_spent() {
                return;
            }
            if let Some(furthest) = furthest.as_ref().filter(|_| cx.rng.random_ratio(1, 4)) {
                // The call may only need a smaller amount, or a caller that implements the callback.
                let mut call = cx.again(furthest.transaction.clone());
                cx.scale_amount(&mut call);
                let call = routed(cx, &call).unwrap_or(call);
                cx.execute(executor, &furthest.state, call, KeepState::IfNewPath, budget);
                continue;
            }
            let mut call = match furthest.as_ref().filter(|_| cx.rng.random()) {
                Some(furthest) => cx.again(furthest.transaction.clone()),
                None => Transaction { env: EnvStep::default(), ..cx.generator.transaction(&mut cx.rng, function) },
            };
            borrow(cx, &state, &mut call);
            if cx.rng.random_ratio(1, 4)
                && let Some((start, forwarded)) = forwarded(cx, &call)
            {
                cx.execute(executor, &start, forwarded, KeepState::IfNewPath, budget);
                continue;
            }
            if cx.execute(executor, &state, call, KeepState::IfNewPath, budget).succeeded {
                self.failed_steps = 0;
                return;
            }
        }
    }
}

/// Routes the call through another instance's function that takes most of the same parameters. Returns `None` at least
/// half of the time.
fn routed(cx: &mut Context, inner: &Transaction) -> Option<Transaction> {
    let calls = cx.generator.calls.clone();
    let shared = |call: CallId| in_common(&calls.function(call).inputs, &calls.function(inner.call).inputs);
    let is_router =
        |call: &CallId| call.target != inner.call.target && 2 * shared(*call).len() > inner.arguments.len().max(2);
    let routers = Vec::from_iter(calls.state_changing().iter().copied().filter(is_router));
    let router = *routers.choose(&mut cx.rng).filter(|_| cx.rng.random())?;
    let mut call =
        Transaction { sender: inner.sender, env: inner.env, ..cx.generator.transaction(&mut cx.rng, router) };
    for (at, from) in shared(router) {
        call.arguments[at].clone_from(&inner.arguments[from]);
    }
    Some(call)
}

/// A successful call, changed to forward `inner`, with the state that it ran on. A wallet's self-only functions can be
/// called in no other way.
fn forwarded(cx: &mut Context, inner: &Transaction) -> Option<(Arc<State>, Transaction)> {
    let calls = cx.generator.calls.clone();
    let places = |call: CallId| Some((call, forwarding_parameters(&calls.function(call).inputs)?));
    let forwarders = calls.state_changing().iter().filter(|call| cx.successes.has(**call)).filter_map(|it| places(*it));
    let (function, [target, data]) = *Vec::from_iter(forwarders).choose(&mut cx.rng)?;
    let example = cx.successes.example_of(function, &mut cx.rng)?;
    let mut call = cx.again(example.transaction.clone());
    for argument in call.arguments.iter_mut().skip(target) {
        // Amounts of ether and gas, and the kind of call.
        if let Value::Uint(number, _) = argument
            && cx.rng.random_ratio(7, 8)
        {
            *number = U256::ZERO;
        }
    }
    call.arguments[target] = Value::Address(calls.instance(inner.call.target).address);
    call.arguments[data] = Value::Bytes(inner.calldata(&calls));
    Some((example.state.clone(), call))
}

/// Randomly changes a call's sender and delay, and copies arguments from the calls that led to `state`.
fn borrow(cx: &mut Context, state: &State, call: &mut Transaction) {
    let (calls, rng) = (&cx.generator.calls, &mut cx.rng);
    let earlier = state.last_calls(cx.tuning.related_calls);
    match rng.random_range(0..3_u32) {
        0 => call.sender = earlier.last().map_or(call.sender, |last| last.sender),
        1 => call.sender = cx.generator.senders.choose(rng).copied().unwrap_or(call.sender),
        _ => {}
    }
    if calls.block_reads.timestamp && rng.random_ratio(1, 3) {
        call.env = EnvStep::of_seconds(WAITS[rng.random_range(0..WAITS.len())]);
    }
    let ids = Vec::from_iter(state.ancestors().take(earlier.len()).flat_map(|it| it.keys.words.iter().copied()));
    for (input, argument) in calls.function(call.call).inputs.iter().zip(&mut call.arguments) {
        let passed = earlier.iter().flat_map(|it| calls.function(it.call).inputs.iter().zip(&it.arguments));
        let mut passed = Vec::from_iter(passed.filter(|(other, _)| other.ty == input.ty));
        if passed.iter().any(|(other, _)| other.name == input.name) {
            passed.retain(|(other, _)| other.name == input.name);
        }
        match (rng.random_range(0..6_u32), &mut *argument, ids.choose(rng)) {
            (0..3, ..) if !passed.is_empty() => argument.clone_from(passed[rng.random_range(0..passed.len())].1),
            (3, Value::Uint(number, 256), Some(id)) => *number = *id,
            (3, Value::FixedBytes(bytes, 32), Some(id)) => *bytes = (*id).into(),
            (3, Value::Address(address), _) => *address = call.sender,
            _ => {}
        }
    }
}
