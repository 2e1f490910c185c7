//! Solves the comparison that a boolean property returns. `return a != b` has no branch, so neither coverage nor the search sees it.
//! Two runs show how a word of the preceding call moves `a - b`; the secant predicts the word at which the result changes.

use super::stage::Stage;
use crate::{
    corpus::State,
    evm::{Comparison, Executor, Status},
    fuzz::fuzzer::{budget::TransactionBudget, context::Context},
    harness::Action,
    input::{PropertyKind, Transaction},
    search::KeepState,
    solve::{Integer, secant, signed, unsigned, word},
};
use alloy_primitives::U256;
use rand::{RngExt, seq::IndexedRandom};

/// The stage runs in one of this many steps. Heuristic.
const INTERVAL: u32 = 4;
/// The most transactions of one attempt: two probes of two each, and three predictions.
const COST: u64 = 7;

pub(super) struct Falsify;

impl Stage for Falsify {
    fn is_due(&mut self, cx: &mut Context) -> bool {
        let mut properties = cx.session.harness.calls.rules().properties.iter();
        cx.session.techniques.prediction
            && properties.any(|it| it.kind == PropertyKind::IsTrue)
            && cx.rng.random_ratio(1, INTERVAL)
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        falsify(cx, executor, budget);
    }
}

/// Makes one attempt, from a state in which a property took a new path. Returns `None` if no prediction was made.
fn falsify(cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) -> Option<()> {
    let calls = cx.session.harness.calls.clone();
    let checks =
        cx.corpus.entries.iter().filter(|it| calls.property(it.transaction.call) == Some(PropertyKind::IsTrue));
    let entry = (*checks.collect::<Vec<_>>().choose(&mut cx.rng).filter(|_| budget.left() >= COST)?).clone();
    let (state, mut call) = match entry.state.from.clone().filter(|_| cx.rng.random()) {
        Some(last) => last,
        None => (entry.state.clone(), cx.state_changing()?),
    };
    calls.restrict(&mut call).then_some(())?;
    let (field, first) = call.words(&calls).choose(&mut cx.rng)?.clone();
    let (mut moved, second) = (call.clone(), first ^ U256::ONE);
    cx.generator.set_word(&mut moved, &field, second).then_some(())?;
    let before = comparisons(cx, executor, &state, [&call, &entry.transaction], budget)?;
    let after = comparisons(cx, executor, &state, [&moved, &entry.transaction], budget)?;
    let distance = |it: &Comparison| signed(it.left.wrapping_sub(it.right));
    let pairs = before.iter().rev().zip(after.iter().rev());
    let mut pairs = pairs.take_while(|(one, other)| (one.program, one.pc) == (other.program, other.pc));
    let (one, other) = pairs.find(|(one, other)| distance(one) != distance(other))?;
    let [root, _] = secant((unsigned(first), distance(one)), (unsigned(second), distance(other)), Integer::ZERO);
    for offset in [U256::ZERO, U256::ONE, U256::MAX] {
        if cx.generator.set_word(&mut call, &field, word(root?).wrapping_add(offset)) {
            cx.execute(executor, &state, call.clone(), KeepState::IfNewPath, budget);
        }
    }
    Some(())
}

/// The last comparisons of a property after a call; `None` if either reverts.
fn comparisons(
    cx: &Context,
    executor: &mut Executor,
    state: &State,
    calls: [&Transaction; 2],
    budget: &mut TransactionBudget<'_>,
) -> Option<Vec<Comparison>> {
    let (harness, mut snapshot) = (&cx.session.harness, state.snapshot.clone());
    for (call, is_property) in calls.into_iter().zip([false, true]) {
        budget.spend();
        cx.session.count();
        executor.set_detailed(is_property);
        let (outcome, after) = harness.world.act(executor, &harness.calls, Action::Call(call), &snapshot);
        executor.set_detailed(false);
        snapshot = (outcome.status == Status::Success).then_some(after)?;
    }
    Some(executor.observation().comparisons.iter().copied().collect())
}
