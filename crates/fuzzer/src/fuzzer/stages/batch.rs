//! Looks for calls that leave a word in transient storage, and makes further calls in the same transaction.

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, context::Context, reuse::reuse_arguments};
use bellwether_evm::evm::Executor;
use bellwether_search::search::KeepState;
use bellwether_world::input::{EnvStep, Transaction};
use rand::{RngExt, seq::IndexedRandom};
use revm::bytecode::opcode;

/// The calls that are tried after one that leaves a word. Heuristic.
const FOLLOWERS: usize = 8;

pub(super) struct Batch {
    is_on: bool,
}

impl Batch {
    pub(super) fn of(cx: &Context) -> Self {
        let harness = &cx.session.harness;
        let has_transient_storage =
            harness.code().iter().any(|id| harness.programs.get(*id).has_opcode(opcode::TSTORE));
        // The tool of a harness makes one call in each transaction.
        Self { is_on: has_transient_storage && harness.calls.test_rules().is_none() }
    }

    fn try_batch(cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) -> Option<()> {
        let calls = cx.generator.calls.clone();
        let function = *calls.state_changing().choose(&mut cx.rng)?;
        let first = cx.feedbacks.successes.example_of(function, &mut cx.rng)?;
        let state = cx.execute(executor, &first.state, first.transaction.clone(), KeepState::Yes, budget).next?;
        if !state.snapshot.has_transient_storage() {
            return None;
        }
        for _ in 0..FOLLOWERS {
            let mut next = cx.generator.any_transaction(&mut cx.rng).filter(|_| !budget.is_spent())?;
            match cx.feedbacks.successes.example_of(next.call, &mut cx.rng) {
                Some(example) if cx.rng.random() => next = example.transaction.clone(),
                _ => reuse_arguments(cx, &state, &mut next),
            }
            let env = EnvStep { is_batched: true, ..EnvStep::default() };
            let next = Transaction { sender: first.transaction.sender, env, gas_limit: None, callback: None, ..next };
            cx.execute(executor, &state, next, KeepState::IfNewPath, budget);
        }
        Some(())
    }
}

impl Stage for Batch {
    fn claim(&mut self, _: &mut Context) -> Claim {
        Claim::For(GoalKind::Coverage).when(self.is_on)
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        Self::try_batch(cx, executor, budget);
    }
}
