//! Replays the corpus of an earlier build or process on this build.

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::{
    fuzzer::{
        budget::TransactionBudget, chain::Chain, context::Context, created::know_created, deployments,
        deployments::know_instances, effort::Effort, first_deployments::first_deployments,
    },
    session::priority::Priority,
};
use bellwether_evm::evm::Executor;
use bellwether_finding::Loop;
use bellwether_fork::{budget::catch, fork::reads};
use bellwether_search::{
    corpus::{PrefixHash, State},
    search::KeepState,
};
use bellwether_world::{
    harness::HarnessKind,
    input::{PropertyKind, Sequence, Setup},
    world::repair::Path,
};
use std::sync::Arc;

pub(super) struct Replay;

impl Stage for Replay {
    /// The first sequences are those that reached the lines around an edit. They go before the other stages.
    fn claim(&mut self, cx: &mut Context) -> Claim {
        let replays = &cx.session.shared.replays;
        if cx.session.settings.replays_only {
            Claim::First
        } else if replays.is_empty() && !cx.session.archive.has_unloaded_entries() {
            Claim::None
        } else if cx.store.roots.is_empty() {
            Claim::First
        } else if cx.goals.puts_check_first && replays.is_before_inherited() {
            Claim::For(GoalKind::ReplayForNewCheck)
        } else if replays.may_wait() && !cx.goals.puts_check_first {
            Claim::For(GoalKind::Replay)
        } else {
            Claim::Next
        }
    }

    /// The corpus of a test contract has no priority of its own, since its entries are runs of its tests.
    fn priority(&self, cx: &Context) -> Priority {
        let (session, replays) = (&cx.session, &cx.session.shared.replays);
        let is_minor = session.relevance.is_corpus_unaffected
            || cx.goals.puts_check_first && !replays.is_before_inherited()
            || session.role.is_support()
            || session.harness.kind() == HarnessKind::Test;
        let is_done = replays.is_empty() && !session.archive.has_unloaded_entries();
        if is_minor || is_done || replays.may_wait() { Priority::Search } else { Priority::Corpus }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let _phase = tracing::trace_span!(target: "phase", "replay").entered();
        cx.session.load_entries();
        let Some(sequence) = cx.session.shared.replays.next() else {
            if cx.session.settings.replays_only {
                cx.session.finish();
            }
            return;
        };
        cx.runner.cost.is_uncapped = true;
        match catch(|| reads::all_ran(|| replay(cx, executor, sequence.clone(), budget))) {
            Ok(Ok(())) => {}
            Ok(Err(_)) => cx.session.archive.keep_unconfirmed(),
            Err(interrupted) => {
                cx.session.shared.replays.put_back(sequence);
                interrupted.resume();
            }
        }
        cx.runner.cost.is_uncapped = false;
        if cx.session.shared.replays.is_empty() {
            cx.session.archive.prune_unconfirmed(!cx.store.roots.is_empty());
        }
    }
}

/// Runs a sequence of an earlier build, starting after the longest prefix that was replayed before.
fn replay(cx: &mut Context, executor: &mut Executor, sequence: Sequence, budget: &mut TransactionBudget<'_>) {
    let session = cx.session.clone();
    // A unit test that its own stage has run to the end has nothing more to show.
    let has_run = |test| {
        session.harness.calls.property(test) == Some(PropertyKind::UnitTest)
            && session.call_records().0.get(&test).is_some_and(|record| record.calls > 0)
    };
    if !session.settings.replays_only
        && !cx.store.roots.is_empty()
        && sequence.transactions.last().is_some_and(|last| has_run(last.call))
    {
        return;
    }
    let sequence = session.harness.conform(sequence);
    if cx.store.roots.is_empty() && !session.harness.test_steps(&sequence.setup).is_empty() {
        first_deployments(cx, executor, budget);
    }
    let rerun = &session.shared.replays;
    let mut prefix = PrefixHash::of(&sequence.setup);
    let Some(mut state) = rerun.state(prefix).or_else(|| deploy_again(cx, executor, &sequence.setup, budget)) else {
        return;
    };
    rerun.record(prefix, &state);
    know_instances(&mut cx.generator);
    let is_planned = session.harness.test_steps(&state.setup).is_empty();
    if is_planned
        && cx.store.roots.len() < cx.tuning.roots
        && !cx.store.roots.iter().any(|root| root.setup == state.setup)
    {
        cx.store.roots.push(state.clone());
    }
    for (at, transaction) in sequence.transactions.iter().enumerate() {
        prefix = prefix.then(transaction);
        if let Some(known) = rerun.state(prefix) {
            state = known;
            continue;
        }
        // The state advances no further, so the rest of a loop is left to the `counters` stage.
        let round = &sequence.transactions[at.saturating_sub(Loop::MAX_PERIOD)..at];
        if state.depth > 0
            && state.depth >= cx.store.max_depth
            && at > 2 * cx.store.max_depth
            && round.contains(transaction)
        {
            continue;
        }
        if budget.is_over() {
            return rerun.put_back(sequence);
        }
        rerun.count();
        let executed = cx.execute_with(Effort::Light, executor, &state, transaction.clone(), KeepState::Yes, budget);
        // Every call but the last one succeeded before the edit.
        let is_broken = !executed.succeeded && at + 1 < sequence.transactions.len();
        if let Some(next) = executed.next {
            state = next;
        } else if is_broken && !session.settings.replays_only {
            let mut chain = Chain::new(cx, executor, budget, state);
            let _ = chain.call(transaction.clone(), &Path::default(), &[]);
            state = chain.state;
        }
        rerun.record(prefix, &state);
    }
}

/// The state after a setup from an earlier build. Falls back to the first root if a constructor now fails.
fn deploy_again(
    cx: &mut Context,
    executor: &mut Executor,
    setup: &Setup,
    budget: &mut TransactionBudget<'_>,
) -> Option<Arc<State>> {
    if let Some(root) = cx.store.roots.iter().find(|root| *root.setup == *setup) {
        return Some(root.clone());
    }
    if let (_, Some(snapshot)) = deployments::set_up(cx, executor, setup) {
        know_created(cx, &snapshot);
        let (setup, meter) = (setup.clone(), &cx.session.meter);
        return Some(Arc::new(match cx.store.roots.first().filter(|_| cx.session.harness.has_fixed_setup()) {
            Some(base) => State::root_beside(base, snapshot, setup, meter),
            None => State::root(snapshot, setup, meter),
        }));
    }
    if cx.store.roots.is_empty() {
        first_deployments(cx, executor, budget);
    }
    cx.store.roots.first().cloned()
}
