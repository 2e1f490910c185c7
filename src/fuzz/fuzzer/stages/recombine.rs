//! Chains previously successful calls, with different amounts. A call that reverts is retried after the calls that
//! originally enabled it.

use super::stage::Stage;
use crate::{
    corpus::{Entry, State},
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, context::Context},
    input::{Transaction, Type},
    search::KeepState,
};
use rand::RngExt;
use std::sync::Arc;

/// The weight of the stage. Heuristic.
const WEIGHT: u32 = 50;
/// The maximum number of earlier calls replayed to enable an example. Heuristic.
const MAX_ENABLERS: usize = 3;
/// Examples that are drawn for the next call. Heuristic.
const CANDIDATES: usize = 3;

pub(super) struct Recombine;

impl Stage for Recombine {
    fn weight(&self, cx: &Context) -> u32 {
        let is_useful = cx.successes.writer_count() > 1 && !cx.session.harness.calls.has_handlers();
        if is_useful { WEIGHT } else { 0 }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        chain(cx, executor, budget, |cx| cx.successes.any_writer(&mut cx.rng), None);
    }
}

/// Chains the examples that `draw` returns. `probe` is tried in each state on the way.
pub(super) fn chain(
    cx: &mut Context,
    executor: &mut Executor,
    budget: &mut TransactionBudget<'_>,
    draw: fn(&mut Context) -> Option<Arc<Entry>>,
    probe: Option<&Entry>,
) {
    let Some(mut example) = draw(cx) else { return };
    let mut state = if cx.rng.random_ratio(3, 4) { example.state.clone() } else { cx.pick_state() };
    for _ in 0..cx.rng.random_range(2..=2 * cx.tuning.max_walk) {
        if budget.is_spent() || state.depth >= cx.max_depth {
            return;
        }
        let mut call = varied(cx, &example.transaction);
        follow_structs(cx, &state, &mut call);
        let next = cx.execute(executor, &state, call, KeepState::Yes, budget).next;
        state = next.or_else(|| enabled(cx, executor, &state, &example, budget)).unwrap_or(state);
        if let Some(probe) = probe.filter(|_| !budget.is_spent()) {
            let call = varied(cx, &probe.transaction);
            if !cx.execute(executor, &state, call, KeepState::IfNewPath, budget).succeeded {
                enabled(cx, executor, &state, probe, budget);
            }
        }
        if !cx.rng.random_ratio(1, 6) {
            // An example from the same deployment is more likely to succeed.
            let others = Vec::from_iter((0..CANDIDATES).filter_map(|_| draw(cx)));
            let other = others.iter().find(|it| Arc::ptr_eq(&it.state.setup, &state.setup)).or(others.first());
            example = other.cloned().unwrap_or(example);
        }
    }
}

/// The example call: unchanged, mutated, or with an amount scaled.
fn varied(cx: &mut Context, example: &Transaction) -> Transaction {
    let mut call = cx.again(example.clone());
    match cx.rng.random_range(0..4_u32) {
        0 | 1 => {}
        2 => drop(cx.mutations.mutate(&cx.generator, &mut cx.rng, &mut call)),
        _ => cx.scale_amount(&mut call),
    }
    call
}

/// Copies struct arguments from the previous call, since they often identify a market or an order.
fn follow_structs(cx: &Context, state: &State, call: &mut Transaction) {
    let (calls, Some((_, last))) = (&cx.generator.calls, &state.from) else { return };
    let passed = || calls.function(last.call).inputs.iter().zip(&last.arguments).filter(|_| last.call != call.call);
    let inputs = calls.function(call.call).inputs.iter().enumerate();
    let structs = inputs.filter(|(_, input)| matches!(input.ty, Type::Tuple { .. }));
    let same = structs.filter_map(|(at, input)| Some((at, passed().find(|(it, _)| it.ty == input.ty)?.1.clone())));
    for (at, value) in Vec::from_iter(same) {
        call.arguments[at] = value;
    }
}

/// Replays the last calls that enabled an example, then the example. Returns the resulting state if the example
/// succeeds.
fn enabled(
    cx: &mut Context,
    executor: &mut Executor,
    start: &Arc<State>,
    example: &Entry,
    budget: &mut TransactionBudget<'_>,
) -> Option<Arc<State>> {
    let reads = Vec::from_iter(executor.observation().reads.iter().map(|read| (read.address, read.slot)));
    let steps = example.state.ancestors().filter_map(|after| Some((after, after.from.as_ref()?)));
    let writers =
        steps.filter(|(after, (before, _))| before.snapshot.differs_at(&after.snapshot, reads.iter().copied()));
    let enablers: Vec<&Transaction> = writers.map(|(_, (_, call))| call).take(MAX_ENABLERS).collect();
    let mut state = Some(start.clone()).filter(|_| !enablers.is_empty())?;
    for call in enablers.into_iter().rev() {
        if !budget.is_spent() && !cx.session.harness.is_test_call(call.call) {
            let call = cx.again(call.clone());
            state = cx.execute(executor, &state, call, KeepState::Yes, budget).next.unwrap_or(state);
        }
    }
    let call = Some(cx.again(example.transaction.clone())).filter(|_| !budget.is_spent())?;
    cx.execute(executor, &state, call, KeepState::Yes, budget).next
}
