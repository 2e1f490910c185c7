//! A [`Plan`] says where a walk starts, which check it aims at, and how it draws its calls.

use super::{
    corpus::Start,
    functions::{Weights, walks_handlers},
    knowledge::Knowledge,
};
use crate::{
    fuzzer::{
        context::Context,
        pick::state_to_extend,
        reuse::{EarlierCall, reuse_from, scale_amount},
    },
    work::Meter,
};
use bellwether_search::corpus::State;
use bellwether_world::input::{CallId, Transaction};
use rand::RngExt;

/// A walk from the miss of a check is this many times shorter than others. Heuristic.
const MISS_WALK_DIVISOR: u32 = 4;

pub(super) struct Plan {
    calls_left: u32,
    /// A walk ends early after this much work, which it reaches if it calls only slow functions.
    max_work: u64,
    meter: Meter,
    weights: Weights,
    /// The call that goes next, if it is not drawn.
    next: Option<Transaction>,
    /// The call that came nearest to failing the check at which the walk aims. Every other call repeats it.
    miss: Option<Transaction>,
}

/// A call of a walk.
pub(super) struct PlannedCall {
    pub(super) transaction: Transaction,
    /// Whether its run has to measure the distances of open checks.
    pub(super) is_measured: bool,
}

impl Plan {
    /// A walk starts from the miss of a check, from a checkpoint, or from a state of the corpus.
    pub(super) fn draw(cx: &mut Context, knowledge: &mut Knowledge) -> (Start, Self) {
        let weights = knowledge.functions.weights(cx);
        let calls_left = cx.rng.random_range(1..=cx.tuning.max_fast_walk);
        let max_work = u64::from(calls_left) * weights.affordable;
        let mut plan = Self { calls_left, max_work, meter: Meter::start(), weights, next: None, miss: None };
        let start = if cx.rng.random_ratio(cx.tuning.miss_percent, 100)
            && let Some(miss) = cx.goals.frontier.pick_check(&mut cx.rng)
        {
            plan.calls_left = calls_left.div_ceil(MISS_WALK_DIVISOR);
            plan.miss = Some(miss.call);
            Start::at(miss.state)
        } else if cx.rng.random_ratio(cx.tuning.checkpoint_percent, 100)
            && let Some((start, call)) = knowledge.corpus.pick(&mut cx.rng)
        {
            plan.next = Some(mutated_or_same(cx, call));
            start
        } else if walks_handlers(&cx.session.harness) {
            Start::at(cx.store.pick_state(&mut cx.rng))
        } else {
            Start::at(state_to_extend(cx))
        };
        (with_room(cx, start), plan)
    }

    /// The known call that the walk starts with or aims at, if there is one.
    pub(super) fn first_call(&self) -> Option<&Transaction> {
        self.next.as_ref().or(self.miss.as_ref())
    }

    /// The next call after `origin` and `calls`. `None` at the end of the walk.
    pub(super) fn next_call(
        &mut self,
        cx: &mut Context,
        knowledge: &Knowledge,
        origin: &State,
        calls: &[Transaction],
    ) -> Option<PlannedCall> {
        if self.calls_left == 0 || self.meter.read(0) > self.max_work {
            return None;
        }
        self.calls_left -= 1;
        if let Some(transaction) = self.next.take() {
            return Some(PlannedCall { transaction, is_measured: false });
        }
        if let Some(miss) = &self.miss
            && cx.rng.random()
        {
            return Some(PlannedCall { transaction: mutated_or_same(cx, miss.clone()), is_measured: true });
        }

        let function = knowledge.functions.pick(&self.weights, &mut cx.rng);
        let mut transaction = draw_call(cx, function);
        let earlier = calls.iter().rev().map(EarlierCall::without_keys).chain(EarlierCall::before(origin));
        reuse_from(cx, earlier, &mut transaction);
        if cx.rng.random_ratio(cx.tuning.seen_value_percent, 100) {
            knowledge.values.pass_one(&mut transaction, &mut cx.rng);
        }
        cx.session.harness.calls.draw_fixtures(&mut cx.rng, &mut transaction);
        Some(PlannedCall { transaction, is_measured: cx.rng.random_ratio(cx.tuning.measured_percent, 100) })
    }

    /// Often makes a variant of a call with a rare effect go next. The state that allowed one may allow more.
    pub(super) fn follow_rare_effect(&mut self, cx: &mut Context, call: &Transaction) {
        if call.arguments.is_empty() || !cx.rng.random_ratio(cx.tuning.follow_percent, 100) {
            return;
        }
        let variant = self.next.insert(call.clone());
        if cx.rng.random() {
            scale_amount(&cx.generator, &mut cx.rng, variant);
        } else {
            cx.generator.mutate_transaction(&mut cx.rng, variant);
        }
    }
}

/// Random arguments seldom pass the guards of a production contract, so there most calls are variants of one that had an effect.
fn draw_call(cx: &mut Context, function: CallId) -> Transaction {
    if !walks_handlers(&cx.session.harness)
        && cx.rng.random_ratio(cx.tuning.example_percent, 100)
        && let Some(example) = cx.feedbacks.examples.of(function, &mut cx.rng)
    {
        let mut call = example.step.call.clone();
        if cx.rng.random() {
            cx.feedbacks.successes.mutations.mutate(&cx.generator, &mut cx.rng, &mut call);
        }
        return call;
    }
    cx.generator.transaction(&mut cx.rng, function)
}

fn mutated_or_same(cx: &mut Context, mut call: Transaction) -> Transaction {
    if cx.rng.random() {
        cx.generator.mutate_transaction(&mut cx.rng, &mut call);
    }
    call
}

/// The start, or an earlier state if its sequence leaves little room for more calls.
fn with_room(cx: &mut Context, start: Start) -> Start {
    if start.origin.is_impossible {
        Start::at(cx.store.roots[0].clone())
    } else if start.depth() + cx.store.max_depth.div_ceil(8) > cx.store.max_depth {
        Start::at(start.origin.ancestor(cx.rng.random_range(0..=start.origin.depth / 2)))
    } else {
        start
    }
}
