//! The fast loop: long random walks through the handlers of a harness, on one mutable state. A sequence runs again in full, with
//! snapshots, oracles and feedbacks, only if its last call reaches new code, comes nearer to an open check, or may fail.

mod checkpoints;
mod functions;
mod invariants;
mod knowledge;
mod plan;
mod suspects;
mod values;
mod walk;

use super::{
    shares::{
        Claim, {self},
    },
    stage::Stage,
};
use crate::{
    fuzzer::{budget::TransactionBudget, context::Context, effort::Effort, runner::InFlight},
    work::SECOND,
};
use bellwether_evm::evm::{Executor, Features};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{harness::HarnessKind, input::Transaction};
use checkpoints::Start;
use functions::Functions;
use invariants::InvariantTurns;
use knowledge::Knowledge;
use plan::Plan;
use std::sync::Arc;
use walk::Walk;

/// The transactions that full runs get first. Nearly each of them reaches new code. Heuristic.
const START: u64 = 400;
/// Its share doubles after each such amount of the fuzzer's work, up to this many times. So the solvers get an early turn in a small
/// harness, where walks stall at once. The last share is tuned on scfuzzbench.
const DOUBLING_WORK: u64 = SECOND / 2;
const MAX_DOUBLINGS: u64 = 4;

#[derive(Default)]
pub(super) struct FastLoop {
    features: Option<Box<Features>>,
    knowledge: Knowledge,
}

impl FastLoop {
    pub(super) fn of(cx: &Context) -> Self {
        let harness = &cx.session.harness;
        let invariants = InvariantTurns::of(&harness.calls);
        let has_handlers =
            harness.kind() != HarnessKind::Contract && harness.has_fixed_setup() && harness.calls.has_handlers();
        if !has_handlers || invariants.is_empty() && !harness.is_in_assertion_mode() {
            return Self::default();
        }
        Self {
            features: None,
            knowledge: Knowledge { functions: Functions::of(harness), invariants, ..Knowledge::default() },
        }
    }

    /// Runs calls in full, and returns the state after them.
    fn rerun(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        mut state: Arc<State>,
        mut calls: Vec<Transaction>,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Arc<State>> {
        let last = calls.pop()?;
        for call in calls {
            if budget.is_over() {
                return None;
            }
            state =
                cx.execute_with(Effort::Light, executor, &state, call, KeepState::Yes, budget).next.unwrap_or(state);
        }
        if budget.is_over() {
            return None;
        }
        let discoveries = cx.progress.discoveries;
        let next = cx.execute(executor, &state, last.clone(), KeepState::Yes, budget).next;
        if cx.progress.discoveries > discoveries {
            self.knowledge.checkpoints.add(cx, Start::at(state.clone()), last);
        }
        Some(next.unwrap_or(state))
    }
}

impl Stage for FastLoop {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        self.knowledge.checkpoints.follow_evictions(cx.store.corpus.evictions);
        let has_world = cx.store.roots.first().is_some_and(|root| !root.snapshot.has_forks());
        let doublings = (cx.judge.experiments.all_work() / DOUBLING_WORK).min(MAX_DOUBLINGS);
        Claim::Baseline(shares::FIRST_FAST_LOOP << doublings)
            .when(cx.progress.clock >= START && has_world && !self.knowledge.functions.is_empty())
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        self.knowledge.values.begin_walk(&cx.store.roots[0].snapshot);
        let (mut start, mut plan) = Plan::draw(cx, &mut self.knowledge);
        loop {
            cx.runner.in_flight = InFlight::Nothing;
            let Some(run) = executor.run_fast(&start.snapshot, &mut self.features) else { return };
            let Start { origin, calls, .. } = start;
            let unchecked = self.knowledge.invariants.all().collect();
            let walk = Walk { cx, knowledge: &mut self.knowledge, budget, run, origin: &origin, calls, unchecked };
            let Some(calls) = walk.follow(&mut plan) else { return };
            let Some(state) = self.rerun(cx, executor, origin, calls, budget) else { return };
            start = Start::at(state);
        }
    }
}
