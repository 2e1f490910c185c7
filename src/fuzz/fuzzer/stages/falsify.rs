//! Solves the comparison that a boolean property returns. `return a != b` has no branch, so neither coverage nor the search sees it.
//! Two runs show how a word of the preceding call moves `a - b`; the secant predicts the word at which the result changes.

use crate::{
    corpus::State,
    evm::{Comparison, Executor, Status},
    fuzz::fuzzer::{budget::TransactionBudget, model::Fuzzer},
    harness::Action,
    input::{PropertyKind, Transaction},
    search::KeepState,
    solve::{Integer, secant, signed, unsigned, word},
};
use alloy_primitives::U256;
use rand::{RngExt, seq::IndexedRandom};

/// The stage runs in one of this many steps. A heuristic.
const INTERVAL: u32 = 4;
/// The most transactions of one attempt: two probes of two each, and three predictions.
const COST: u64 = 7;

impl Fuzzer {
    pub(super) fn is_falsify_due(&mut self) -> bool {
        let mut properties = self.session.harness.calls.rules().properties.iter();
        self.session.techniques.prediction
            && properties.any(|it| it.kind == PropertyKind::IsTrue)
            && self.rng.random_ratio(1, INTERVAL)
    }

    /// Makes one attempt, from a state in which a property took a new path. Returns `None` if no prediction was made.
    pub(super) fn falsify(&mut self, executor: &mut Executor, budget: &mut TransactionBudget<'_>) -> Option<()> {
        let calls = self.session.harness.calls.clone();
        let checks =
            self.corpus.entries.iter().filter(|it| calls.property(it.transaction.call) == Some(PropertyKind::IsTrue));
        let entry = (*checks.collect::<Vec<_>>().choose(&mut self.rng).filter(|_| budget.left() >= COST)?).clone();
        let (state, mut call) = match entry.state.from.clone().filter(|_| self.rng.random()) {
            Some(last) => last,
            None => (entry.state.clone(), self.state_changing()?),
        };
        calls.restrict(&mut call).then_some(())?;
        let (field, first) = call.words(&calls).choose(&mut self.rng)?.clone();
        let (mut moved, second) = (call.clone(), first ^ U256::ONE);
        self.generator.set_word(&mut moved, &field, second).then_some(())?;
        let before = self.comparisons(executor, &state, [&call, &entry.transaction], budget)?;
        let after = self.comparisons(executor, &state, [&moved, &entry.transaction], budget)?;
        let distance = |it: &Comparison| signed(it.left.wrapping_sub(it.right));
        let pairs = before.iter().rev().zip(after.iter().rev());
        let mut pairs = pairs.take_while(|(one, other)| (one.program, one.pc) == (other.program, other.pc));
        let (one, other) = pairs.find(|(one, other)| distance(one) != distance(other))?;
        let [root, _] = secant((unsigned(first), distance(one)), (unsigned(second), distance(other)), Integer::ZERO);
        for offset in [U256::ZERO, U256::ONE, U256::MAX] {
            if self.generator.set_word(&mut call, &field, word(root?).wrapping_add(offset)) {
                self.execute(executor, &state, call.clone(), KeepState::IfNewPath, budget);
            }
        }
        Some(())
    }

    /// The last comparisons of a property after a call; `None` if either reverts.
    fn comparisons(
        &self,
        executor: &mut Executor,
        state: &State,
        calls: [&Transaction; 2],
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Vec<Comparison>> {
        let (harness, mut snapshot) = (&self.session.harness, state.snapshot.clone());
        for (call, is_property) in calls.into_iter().zip([false, true]) {
            budget.spend();
            self.session.count();
            executor.set_detailed(is_property);
            let (outcome, after) = harness.world.act(executor, &harness.calls, Action::Call(call), &snapshot);
            executor.set_detailed(false);
            snapshot = (outcome.status == Status::Success).then_some(after)?;
        }
        Some(executor.observation().comparisons.iter().copied().collect())
    }
}
