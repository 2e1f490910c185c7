//! Runs the call behind each state that only had its code swapped. Unchanged code can still have another effect, if it
//! depends on a code hash or on gas.

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::{
    fuzzer::{budget::TransactionBudget, context::Context, deployments},
    session::priority::Priority,
};
use bellwether_evm::evm::Executor;
use bellwether_search::corpus::State;
use bellwether_world::harness::Action;
use std::sync::Arc;

/// The states of one step. Heuristic.
const BATCH: usize = 16;
/// The seconds of an edit's search during which this stage takes turns with the others. Heuristic.
const HEAD_START: u64 = 2;

pub(super) struct ConfirmStates;

impl Stage for ConfirmStates {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        let claim = if is_overdue(cx) { Claim::Next } else { Claim::For(GoalKind::Replay) };
        claim.when(may_run(cx))
    }

    fn priority(&self, cx: &Context) -> Priority {
        if may_run(cx) && is_overdue(cx) { Priority::Corpus } else { Priority::Search }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let _phase = tracing::trace_span!(target: "phase", "replay").entered();
        let session = cx.session.clone();
        for _ in 0..BATCH {
            // The state stays in the list while its call runs, which may be interrupted.
            let Some(state) = session.shared.kept_states().unconfirmed.last().cloned() else { return };
            if budget.is_spent() {
                return;
            }
            budget.spend();
            session.count();
            if !is_reached(cx, executor, &state) {
                tracing::info!(
                    "{}: a kept state differs on the new code, so the search starts again",
                    session.harness.told_world()
                );
                session.shared.kept_states().has_wrong_state = true;
                return session.finish();
            }
            session.shared.kept_states().unconfirmed.pop_if(|last| Arc::ptr_eq(last, &state));
        }
    }
}

fn may_run(cx: &Context) -> bool {
    cx.session.settings.keeps_states
        && !cx.goals.puts_check_first
        && !cx.store.roots.is_empty()
        && cx.session.has_unconfirmed_states()
}

/// A contract's ✓ waits for all its worlds, also for those that get little of the search.
fn is_overdue(cx: &Context) -> bool {
    !cx.session.is_due_for_edit() || cx.session.edit.as_ref().is_some_and(|edit| edit.seconds() >= HEAD_START)
}

/// Whether its call leads to a state from the state before, or its setup from a fresh deployment.
fn is_reached(cx: &mut Context, executor: &mut Executor, state: &State) -> bool {
    let harness = &cx.session.harness;
    let reached = match &state.from {
        Some((before, call)) => {
            executor.set_light(true);
            let (_, after) = harness.world.act(executor, &harness.calls, Action::Call(call), &before.snapshot);
            executor.set_light(false);
            Some(after)
        }
        None => deployments::set_up(cx, executor, &state.setup).1,
    };
    reached.is_some_and(|reached| reached.has_same_contents(&state.snapshot))
}
