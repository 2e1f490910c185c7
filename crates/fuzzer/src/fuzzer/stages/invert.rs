//! Solves the traced conditions of a missed branch: for the last call, with earlier calls, or with the constructor too.

use crate::fuzzer::{budget::TransactionBudget, context::Context, deployments::try_setup};
use bellwether_evm::evm::{Edge, Executor};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{
    harness::Action,
    input::{InstanceId, SetupStep, Transaction},
    world::repair::{Goal, Trace},
};
use std::sync::Arc;

/// The maximum number of earlier calls whose arguments the solver may change. Heuristic.
const EARLIER_CALLS: usize = 3;
/// The nodes that the solver may evaluate in the first attempt. Later attempts get more. Heuristic.
const WORK: usize = 16_000;

/// Traces a call and runs the solution for `edge`, or for a failed `vm.assume`. Returns whether that call succeeded.
pub(super) fn invert(
    cx: &mut Context,
    executor: &mut Executor,
    (state, last): (&Arc<State>, &Transaction),
    (edge, attempt): (Option<Edge>, u32),
    budget: &mut TransactionBudget<'_>,
) -> bool {
    let harness = cx.session.harness.clone();
    let looks_back = cx.session.settings.techniques.demand_driven;
    let takes_numbers = looks_back && state.setup.main().is_some_and(|main| !main.arguments.is_empty());
    let redeploys = attempt == 3 && takes_numbers && !harness.has_fixed_setup() && state.depth <= EARLIER_CALLS;
    let earlier = if looks_back && attempt % 2 == 1 { state.depth.min(EARLIER_CALLS) } else { 0 };
    let setup = if redeploys { state.setup.steps() } else { &[] };
    let mut calls = if redeploys { state.setup.as_calls() } else { Vec::new() };
    calls.extend(state.last_calls(earlier).into_iter().chain([last]).cloned());
    if !cx.session.settings.techniques.prediction || !cx.uses("inversion") || budget.left() < 2 * calls.len() as u64 {
        return false;
    }

    let (mut trace, mut start) = (Trace::default(), state.ancestor(state.depth - earlier));
    let mut snapshot = if redeploys { &harness.world.genesis } else { &start.snapshot }.clone();
    for (at, call) in calls.iter().enumerate() {
        budget.spend();
        cx.session.count();
        let step = setup.get(at);
        let is_free = step.is_none_or(|it| matches!(it, SetupStep::Deploy(it) if it.instance == InstanceId::MAIN));
        trace.run(
            harness.scope(),
            executor,
            &snapshot,
            step.map_or(Action::Call(call), Action::of),
            is_free.then_some((at, call)),
        );
        snapshot = executor.commit();
    }
    let work = WORK << (attempt / 2).min(3);
    if !trace.solve(edge.map_or(Goal::Assumption, Goal::Edge), &mut calls, &cx.generator, &mut cx.rng, work) {
        return false;
    }
    let transactions = calls.split_off(setup.len());
    if redeploys {
        let solved = state.setup.with_words_of(&calls);
        let Some(snapshot) = try_setup(cx, executor, &solved).1 else { return false };
        start = Arc::new(State::root(snapshot, solved, &cx.session.meter));
    }
    transactions.into_iter().all(|transaction| {
        let executed = cx.execute(executor, &start, transaction, KeepState::Yes, budget);
        start = executed.next.unwrap_or_else(|| start.clone());
        executed.succeeded
    })
}
