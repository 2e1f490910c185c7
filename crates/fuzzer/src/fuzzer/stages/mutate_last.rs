//! Mutates the last transaction of an entry, from the state before it.

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, chain::Chain, context::Context, effort::Effort, pick};
use bellwether_evm::evm::Executor;
use bellwether_search::search::KeepState;
use bellwether_world::harness::HarnessKind;
use rand::RngExt;

pub(super) struct MutateLast;

impl Stage for MutateLast {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        Claim::For(GoalKind::Coverage).when(!cx.store.corpus.entries.is_empty())
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let entry = cx.store.pick_entry(&cx.feedbacks.successes, &mut cx.rng);
        for _ in 0..cx.tuning.mutations_per_entry {
            if budget.is_spent() {
                return;
            }
            if cx.session.harness.calls.property(entry.transaction.call).is_some_and(|kind| !kind.is_drawn()) {
                // This property has no arguments to mutate: its result depends on the earlier calls.
                let mut chain = Chain::new(cx, executor, budget, entry.state.clone());
                chain.edit();
                chain.end_with(&entry.transaction);
                continue;
            }
            let mut transaction = pick::again(entry.transaction.clone(), &mut cx.rng);
            // In a test, a revert is the goal, so mutations are not biased towards success.
            let is_plain = cx.session.harness.kind() == HarnessKind::Contract;
            if is_plain && cx.feedbacks.successes.includes(&entry) && cx.rng.random_ratio(3, 4) {
                let field = cx.feedbacks.successes.mutations.mutate(&cx.generator, &mut cx.rng, &mut transaction);
                let executed =
                    cx.execute_with(Effort::Light, executor, &entry.state, transaction, KeepState::IfNewPath, budget);
                if let Some(field) = field {
                    cx.feedbacks.successes.mutations.count(entry.transaction.call, field, executed.succeeded);
                }
                continue;
            }
            for _ in 0..=cx.rng.random_range(0..4_u32) / 3 {
                cx.generator.mutate_transaction(&mut cx.rng, &mut transaction);
            }
            cx.execute_with(Effort::Light, executor, &entry.state, transaction, KeepState::IfNewPath, budget);
        }
    }
}
