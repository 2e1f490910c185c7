//! A [`Repetition`] replays a test's recorded calls in a session's world. A test-only step, such as a cheatcode, moves
//! into the setup with all earlier calls, so that no stage mutates it and no oracle mistakes it for an attack.

use crate::fuzzer::{
    budget::TransactionBudget, chain::Chain, context::Context, created::know_created, pick, reuse::reuse_arguments,
};
use alloy_primitives::Address;
use bellwether_evm::evm::{Executor, Snapshot, Status};
use bellwether_finding::is_possible_step;
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{
    harness::{
        Action,
        test_calls::{RecordedCall, move_addresses},
    },
    input::{Setup, SetupStep, Transaction},
    world::repair::Path,
};
use std::{collections::BTreeMap, ops::ControlFlow, sync::Arc};

/// The maximum number of test steps of a setup. Heuristic.
const MAX_STEPS: usize = 128;
/// The maximum number of mutations of a test's call whose branches the fuzzer has not covered by itself. Heuristic.
const MAX_VARIANTS: usize = 6;
/// Calls that are tried right after a test. Heuristic.
const CALLS_BEYOND: usize = 8;

/// Tries a few calls on the state after a test.
pub(super) fn call_beyond(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    budget: &mut TransactionBudget<'_>,
) {
    for _ in 0..CALLS_BEYOND {
        let Some(mut transaction) = pick::state_changing(cx).filter(|_| !budget.is_spent()) else { return };
        reuse_arguments(cx, state, &mut transaction);
        cx.execute(executor, state, transaction, KeepState::IfNewPath, budget);
    }
}

/// The state after a test's call is repaired for a state that the test did not have, such as one with other prices.
pub(super) fn repaired(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    call: Transaction,
    budget: &mut TransactionBudget<'_>,
) -> Option<Arc<State>> {
    if !cx.generator.calls.can_change_state(call.call) {
        return None;
    }
    let mut chain = Chain::new(cx, executor, budget, state.clone());
    chain.achieve(call, &Path::default(), &[], 0).then_some(chain.state)
}

/// The progress of a test's replay.
#[derive(Clone)]
pub(super) struct Repetition {
    pub(super) state: Arc<State>,
    /// Whether every call that succeeded in the test also succeeded in the replay.
    pub(super) is_faithful: bool,
    /// Maps a created contract's address in the test to its address in the replay, where they differ.
    moved: BTreeMap<Address, Address>,
}

impl Repetition {
    pub(super) fn new(state: Arc<State>) -> Self {
        Self { state, is_faithful: true, moved: BTreeMap::new() }
    }

    /// Makes the calls of the named test. Breaks if the budget is spent, or the world does not allow a call.
    pub(super) fn follow(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        (name, calls): (&str, &[RecordedCall]),
        has_fixed_senders: bool,
        budget: &mut TransactionBudget<'_>,
    ) -> ControlFlow<()> {
        let harness = cx.session.harness.clone();
        for recorded in calls {
            let mut call = recorded.transaction.clone();
            let moved = |address| self.moved.get(&address).copied();
            move_addresses(&harness, &mut call, moved);
            (call.sender, call.at) =
                (moved(call.sender).unwrap_or(call.sender), call.at.map(|at| moved(at).unwrap_or(at)));
            if budget.is_spent() || !cx.generator.allows(&call) {
                return ControlFlow::Break(());
            }
            let mut next = if recorded.is_cheat {
                budget.spend();
                self.cheat(cx, executor, Some(name), SetupStep::Call(call.clone()))
            } else {
                if has_fixed_senders {
                    cx.generator.know_sender(call.sender, &self.state.snapshot);
                }
                self.call(cx, executor, call.clone(), budget)
            };
            if next.is_none() && recorded.succeeded {
                tracing::debug!(
                    test = name,
                    function = harness.calls.function(call.call).name,
                    "a test's call reverts"
                );
                self.is_faithful = false;
                if !recorded.is_cheat {
                    next = repaired(cx, executor, &self.state, call, budget);
                }
            }
            if let Some(next) = next {
                self.record_created(&recorded.creates, &next.snapshot);
                self.state = next;
            }
        }
        ControlFlow::Continue(())
    }

    /// Moves the calls so far into the setup, if the sequence has no room for another.
    pub(super) fn make_room(&mut self, cx: &mut Context, executor: &mut Executor, name: &str) {
        if self.state.depth >= cx.store.max_depth
            && let Some(mark) = cx.session.harness.mark(name)
            && let Some(root) = self.cheat(cx, executor, Some(name), SetupStep::Call(mark))
        {
            self.state = root;
        }
    }

    /// Makes a call, and then mutations of it from the same state. Returns the state after it if it succeeds.
    pub(super) fn call(
        &self,
        cx: &mut Context,
        executor: &mut Executor,
        call: Transaction,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Arc<State>> {
        cx.feedbacks.credit.exclude(&call);
        let executed = cx.execute(executor, &self.state, call.clone(), KeepState::Yes, budget);
        for _ in 0..MAX_VARIANTS {
            if budget.is_spent() || !cx.feedbacks.credit.lacks_last_copy() {
                break;
            }
            let mut variant = call.clone();
            let field = cx.feedbacks.successes.mutations.mutate(&cx.generator, &mut cx.rng, &mut variant);
            let succeeded = cx.execute(executor, &self.state, variant, KeepState::IfNewPath, budget).succeeded;
            field
                .filter(|_| executed.succeeded)
                .into_iter()
                .for_each(|it| cx.feedbacks.successes.mutations.count(call.call, it, succeeded));
        }
        executed.succeeded.then(|| executed.next.unwrap_or_else(|| self.state.clone()))
    }

    /// Runs a test-only step. Returns a new root state whose setup includes that step and all earlier calls. `test` names the
    /// test that the step is from.
    pub(super) fn cheat(
        &self,
        cx: &mut Context,
        executor: &mut Executor,
        test: Option<&str>,
        step: SetupStep,
    ) -> Option<Arc<State>> {
        let (harness, state) = (cx.session.harness.clone(), &self.state);
        if harness.test_steps(&state.setup).len() + state.depth >= MAX_STEPS {
            return None;
        }
        cx.session.count();
        let new_test = test.filter(|test| harness.repeated_test(&state.setup) != Some(test));
        let mark = new_test.and_then(|test| harness.mark(test)).map(SetupStep::Call);
        let mut snapshot = state.snapshot.clone();
        for step in mark.iter().chain([&step]) {
            let (outcome, after) = harness.world.act(executor, &harness.calls, Action::of(step), &snapshot);
            cx.feedbacks.credit.add_code(&cx.session, step.call_id(), executor.observation());
            cx.runner.cost.total +=
                outcome.gas.min(crate::fuzzer::runner::cost::gas_of(&outcome, executor.observation()));
            snapshot = (outcome.status == Status::Success).then_some(after)?;
        }
        know_created(cx, &snapshot);
        let is_impossible = state.is_impossible
            || matches!(&step, SetupStep::Call(call) if !is_possible_step(&harness, &cx.judge.oracles.products, call, &state.snapshot));
        let added = state.last_calls(state.depth).into_iter().cloned().map(SetupStep::Call).chain(mark).chain([step]);
        let setup = Setup::new(state.setup.steps().iter().cloned().chain(added).collect())?;
        let root = State::root_beside(&cx.store.roots[0], snapshot, setup, &cx.session.meter);
        Some(Arc::new(State { last_step: state.last_step.clone(), length: state.length + 1, is_impossible, ..root }))
    }

    /// Pairs the contracts that a call created in the test with those that it created here, by the length of their code.
    fn record_created(&mut self, in_test: &[(Address, usize)], after: &Snapshot) {
        if in_test.is_empty() {
            return;
        }
        let mut new = Vec::from_iter(after.contracts().filter(|at| !self.state.snapshot.has_code(*at)));
        new.sort_unstable();
        let elsewhere = Vec::from_iter(in_test.iter().filter(|(was, _)| !new.contains(was)));
        new.retain(|at| in_test.iter().all(|(was, _)| was != at));
        for (was, length) in elsewhere {
            if let Some(at) = new.iter().position(|at| after.code(*at).len() == *length) {
                self.moved.insert(*was, new.remove(at));
            }
        }
    }
}
