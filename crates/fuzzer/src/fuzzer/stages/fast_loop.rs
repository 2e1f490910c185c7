//! The fast loop: long random walks on one mutable state, through the handlers of a harness or the functions of a contract with
//! open checks. A sequence runs again in full, with snapshots, oracles and feedbacks, only if its last call reaches new code, comes
//! nearer to an open check, or may fail.

mod call;
mod corpus;
mod functions;
pub(super) mod inputs;
mod invariants;
mod knowledge;
mod plan;
mod suspects;
mod values;
mod walk;

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, context::Context, effort::Effort, runner::InFlight};
use bellwether_evm::evm::{Executor, Features};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{harness::HarnessKind, input::Transaction};
use corpus::Start;
use functions::{Functions, walks_handlers};
use invariants::InvariantTurns;
use knowledge::Knowledge;
use plan::Plan;
use rand::RngExt;
use std::sync::Arc;
use walk::Walk;

/// The transactions that full runs get first. Nearly each of them reaches new code. Heuristic.
const START: u64 = 400;

#[derive(Default)]
pub(super) struct FastLoop {
    features: Option<Box<Features>>,
    knowledge: Knowledge,
}

impl FastLoop {
    pub(super) fn of(cx: &Context) -> Self {
        let harness = &cx.session.harness;
        let invariants = InvariantTurns::of(&harness.calls);
        let has_checks = if walks_handlers(harness) {
            !invariants.is_empty() || harness.is_in_assertion_mode()
        } else {
            harness.kind() == HarnessKind::Contract && cx.goals.frontier.has_open_check()
        };
        if !has_checks {
            return Self::default();
        }
        Self {
            features: None,
            knowledge: Knowledge {
                functions: Functions::of(harness, &cx.goals.frontier.checked_functions),
                invariants,
                ..Knowledge::default()
            },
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
            self.knowledge.corpus.add(cx, Start::at(state.clone()), last);
        }
        Some(next.unwrap_or(state))
    }
}

impl Stage for FastLoop {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        self.knowledge.corpus.follow_evictions(cx.store.corpus.evictions);
        let has_world = cx.store.roots.first().is_some_and(|root| !root.snapshot.has_forks());
        if !has_world || cx.progress.clock < START || self.knowledge.functions.is_empty() {
            Claim::None
        } else if walks_handlers(&cx.session.harness) {
            Claim::For(GoalKind::Sequences)
        } else {
            Claim::For(GoalKind::Checks).when(cx.goals.frontier.has_open_check())
        }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        self.knowledge.values.begin_walk(&cx.store.roots[0].snapshot);
        let (mut start, mut plan) = Plan::draw(cx, &mut self.knowledge);
        if let Some(call) = plan.first_call()
            && budget.left() > 1
            && cx.rng.random_ratio(cx.tuning.inner_calls_percent, 100)
            && cx.runner.peek_in_detail(&cx.session, executor, &start.snapshot, call, budget).is_some()
        {
            self.knowledge.values.learn_inner_calls(executor.observation());
        }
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
