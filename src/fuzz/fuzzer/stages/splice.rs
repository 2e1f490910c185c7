//! Splices sequences that each run a target. Every call brings its own earlier calls along, however many it needs.
//! These calls have been judged before, so only one that enters a new block is shown to the oracles.

use super::stage::Stage;
use crate::{
    corpus::{Keys, State},
    evm::{Executor, Status},
    fuzz::{
        fuzzer::{
            budget::TransactionBudget,
            context::{Context, InFlight},
        },
        session::priority::Priority,
        target::TargetState,
    },
    harness::HarnessKind,
    input::{SetupStep, Transaction},
    search::KeepState,
};
use rand::RngExt;
use std::sync::Arc;

/// The most earlier calls that one call brings along. Heuristic.
const MAX_HISTORY: usize = 12;
/// While a targeted assertion holds, the stage gets two thirds of this many first transactions. Heuristic.
const OPENING: u64 = 9_000;
/// Besides that, it gets one in this many transactions. Heuristic.
const SHARE: u64 = 16;
/// Splices in one step.
const BATCH: usize = 8;

#[derive(Default)]
pub(super) struct Splice {
    /// The version of the targets for which `has_assertion` is known.
    version: Option<u64>,
    /// Whether the failure of an assertion is an open target.
    has_assertion: bool,
}

impl Stage for Splice {
    /// Like `aim`, waits for the search's first attempt at a branch near a target.
    fn is_due(&mut self, cx: &mut Context) -> bool {
        let session = &cx.session;
        let applies = session.harness.kind() == HarnessKind::Contract && session.techniques.orders_objectives();
        if !(applies && session.targets.has_open_named() && cx.guidance.calls.functions() > 1) {
            self.has_assertion = false;
            return false;
        }
        cx.sync_targets();
        let targets = &cx.session.targets;
        if self.version.replace(targets.version()) != Some(targets.version()) {
            self.has_assertion =
                targets.list().iter().zip(targets.states()).any(|(it, state)| it.fails && state == TargetState::Open);
        }
        let opening = if self.has_assertion { cx.clock.min(OPENING) * 2 / 3 } else { 0 };
        cx.guidance.spliced < opening + cx.clock / SHARE && !cx.search.queue.is_near_target()
    }

    fn priority(&self, cx: &Context) -> Priority {
        if self.has_assertion && cx.clock < OPENING { Priority::FuzzRuns } else { Priority::Search }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let before = budget.left();
        (0..BATCH).for_each(|_| splice(cx, executor, budget));
        cx.guidance.spliced += (before - budget.left()).max(BATCH as u64);
    }
}

/// Runs one or two examples, and then another, or a call that missed a branch on the way to a target.
fn splice(cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
    let last =
        if cx.rng.random_ratio(1, 3) { cx.search.queue.entry_on_way(&cx.session.coverage, &mut cx.rng) } else { None };
    let last = last.map(|entry| (entry.state.clone(), entry.transaction.clone()));
    let count = cx.rng.random_range(1..=2) + usize::from(last.is_none());
    let parts = Vec::from_iter((0..count).filter_map(|_| cx.guidance.calls.example(&mut cx.rng)).chain(last));
    if parts.is_empty() {
        return;
    }
    // One part provides the state, so its earlier calls come before all others.
    let base = cx.rng.random_range(0..parts.len());
    let mut state = if cx.rng.random_ratio(3, 4) { parts[base].0.clone() } else { parts[base].0.ancestor(0) };
    for (before, call) in &parts {
        let call = &mut call.clone();
        match cx.rng.random_range(0..6_u32) {
            0 | 1 => cx.scale_amount(call),
            2 => cx.reuse_arguments(&state, call),
            _ => {}
        }
        let mut next = if cx.rng.random_ratio(3, 4) || Arc::ptr_eq(before, &state) {
            run(cx, executor, &state, call, budget)
        } else {
            None
        };
        if next.is_none() {
            for earlier in history(cx, before) {
                state = run(cx, executor, &state, earlier, budget).unwrap_or(state);
            }
            next = run(cx, executor, &state, call, budget);
        }
        let Some(next) = next else { return };
        state = next;
    }
}

/// The state after a call, if it succeeds.
fn run(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    call: &Transaction,
    budget: &mut TransactionBudget<'_>,
) -> Option<Arc<State>> {
    let (session, mut call) = (cx.session.clone(), cx.again(call.clone()));
    cx.direct(state, &mut call);
    if budget.is_spent() || !session.harness.calls.restrict(&mut call) {
        return None;
    }
    budget.spend();
    session.count();
    cx.in_flight = InFlight::Call(state.clone(), call.clone());
    let outcome = cx.run_capped(executor, &state.snapshot, &call)?;
    let is_new = executor.observation().blocks.iter().any(|it| !session.coverage.has_block(it.program, it.block));
    if is_new && !budget.is_over() {
        let executed = cx.execute(executor, state, call, KeepState::Yes, budget);
        return executed.next.filter(|_| executed.succeeded);
    }
    (outcome.status == Status::Success && state.depth < cx.max_depth).then(|| {
        let snapshot = executor.commit();
        if !snapshot.has_created_the_same(&state.snapshot) {
            cx.know_created(&snapshot);
        }
        Arc::new(State::after(state, call, Keys::default(), snapshot, &session.meter))
    })
}

/// The last calls that led to a state. Of a test's steps, only those count that the fuzzer could make itself.
fn history<'a>(cx: &Context, state: &'a State) -> Vec<&'a Transaction> {
    let harness = &cx.session.harness;
    let is_ordinary = |call: &Transaction| {
        harness.calls.state_changing().contains(&call.call)
            && cx.generator.senders.contains(&call.sender)
            && cx.generator.allows(call)
    };
    let of_test = harness.test_steps(&state.setup).iter().filter_map(|step| match step {
        SetupStep::Call(call) if is_ordinary(call) => Some(call),
        _ => None,
    });
    let mut calls =
        Vec::from_iter(of_test.chain(state.last_calls(MAX_HISTORY)).filter(|it| !harness.is_test_call(it.call)));
    calls.split_off(calls.len().saturating_sub(MAX_HISTORY))
}
