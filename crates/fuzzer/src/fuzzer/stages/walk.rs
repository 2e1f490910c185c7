//! A random walk: several state-changing calls in a row, then any call. A call that commits to a known hash is followed
//! by the call that looks it up. A function that chance has left out is called early on, so that a short run tries them all.

use super::{call_from_state::call_from_state, goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, context::Context, effort::Effort, pick, reuse::reuse_arguments};
use bellwether_evm::evm::Executor;
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::input::{CallId, CallTable, Transaction};
use rand::RngExt;

/// The transactions after which each function that has had no call gets one. Heuristic.
const ROLL_CALL: u64 = 400;
/// In assertion mode, the part of a walk's calls that go to the functions that have not failed. Heuristic.
const OPEN_CHECK_CALLS: f64 = 0.8;

#[derive(Default)]
pub(super) struct Walk {
    /// The main instance's functions that may have had no call yet, once for each try. Tests have stages of their own.
    uncalled: Vec<CallId>,
}

impl Walk {
    pub(super) fn of(calls: &CallTable) -> Self {
        let functions = calls.of_main(calls.calls()).iter().filter(|call| calls.property(**call).is_none());
        Self { uncalled: functions.flat_map(|function| [*function; 2]).collect() }
    }

    /// Whether a function is overdue for its first call.
    fn has_overdue(&mut self, cx: &Context) -> bool {
        if self.uncalled.is_empty() || cx.progress.clock < ROLL_CALL {
            return false;
        }
        let records = cx.session.call_records();
        // A single call may have sent ether to a function that is not payable.
        let count = |call: &CallId| {
            records.0.get(call).into_iter().chain(cx.runner.records.0.get(call)).map(|record| record.calls).sum::<u64>()
        };
        self.uncalled.retain(|call| count(call) < 2 && !cx.feedbacks.successes.has(*call));
        !self.uncalled.is_empty()
    }
}

impl Stage for Walk {
    /// A session with no function to call ends here.
    fn claim(&mut self, cx: &mut Context) -> Claim {
        let is_next = cx.session.harness.calls.calls().is_empty() || self.has_overdue(cx);
        if is_next { Claim::Next } else { Claim::For(GoalKind::Coverage) }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        if cx.session.harness.calls.calls().is_empty() {
            return finish(cx);
        }
        if self.has_overdue(cx)
            && let Some(function) = self.uncalled.pop()
        {
            return call_from_state(cx, executor, Some(function), budget);
        }
        if cx.rng.random_ratio(cx.tuning.single_call_percent, 100) {
            return call_from_state(cx, executor, None, budget);
        }
        let mut state = cx.store.pick_state(&mut cx.rng);
        let mut looked_for = None;
        for _ in 0..cx.rng.random_range(1..=cx.tuning.max_walk) {
            if budget.is_spent() || state.depth >= cx.store.max_depth {
                return;
            }
            let Some(transaction) = looked_for.take().or_else(|| related(cx, &state, next_transaction)) else {
                break;
            };
            if let Some(next) =
                cx.execute_with(Effort::Light, executor, &state, transaction, KeepState::Yes, budget).next
            {
                let (_, entered) = next.from.as_ref().expect("a transaction led here");
                looked_for = cx.feedbacks.keys.looked_for(entered, &cx.session.harness.calls).cloned();
                state = next;
            }
        }
        if !budget.is_spent()
            && let Some(transaction) = looked_for.or_else(|| related(cx, &state, last_transaction))
        {
            cx.execute_with(Effort::Light, executor, &state, transaction, KeepState::IfNewPath, budget);
        }
    }
}

/// A random call that reuses values of the calls before it.
fn related(cx: &mut Context, state: &State, draw: fn(&mut Context) -> Option<Transaction>) -> Option<Transaction> {
    let mut transaction = draw(cx)?;
    reuse_arguments(cx, state, &mut transaction);
    cx.session.harness.calls.draw_fixtures(&mut cx.rng, &mut transaction);
    Some(transaction)
}

/// The next call of a walk. In assertion mode, most calls go evenly to the functions that have not failed, views included.
fn next_transaction(cx: &mut Context) -> Option<Transaction> {
    match cx.goals.frontier.open_checks.pick(&mut cx.rng) {
        Some(function) if cx.rng.random_bool(OPEN_CHECK_CALLS) => Some(cx.generator.transaction(&mut cx.rng, function)),
        _ => pick::state_changing(cx),
    }
}

/// The last call of a walk. Half of the time it calls a function that needs other states, if there is one.
fn last_transaction(cx: &mut Context) -> Option<Transaction> {
    if cx.goals.search.demanding.is_empty() || cx.rng.random() {
        return cx.generator.any_transaction(&mut cx.rng);
    }
    let at = cx.rng.random_range(0..cx.goals.search.demanding.len());
    let function = *cx.goals.search.demanding.keys().nth(at)?;
    Some(cx.generator.transaction(&mut cx.rng, function))
}

fn finish(cx: &Context) {
    if cx.session.harness.calls.rules().properties.is_empty() {
        cx.session.give_up("it has no function that can be called; only its constructor was run".to_owned());
    } else {
        // Its properties have run, and no call can change their results.
        cx.session.finish();
    }
}
