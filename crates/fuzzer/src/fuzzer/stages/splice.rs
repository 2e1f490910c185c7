//! Builds new sequences from known steps, with no branch in view: chains examples, crosses two sequences, or edits one.

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, chain::Chain, context::Context, pick::state_to_extend};
use bellwether_evm::evm::Executor;
use rand::RngExt;

pub(super) struct Splice;

impl Stage for Splice {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        Claim::For(GoalKind::Coverage).when(!cx.store.corpus.entries.is_empty())
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let start = state_to_extend(cx);
        if cx.rng.random() && !cx.feedbacks.examples.is_empty() {
            let mut chain = Chain::new(cx, executor, budget, start);
            for _ in 0..chain.cx.rng.random_range(1..=chain.cx.tuning.max_walk) {
                chain.append_example();
            }
        } else {
            let entry = cx.store.pick_entry(&cx.feedbacks.successes, &mut cx.rng);
            let mut chain = Chain::new(cx, executor, budget, entry.state.clone());
            if chain.cx.rng.random_ratio(1, 3) {
                // Crossover (sFuzz, Algorithm 1).
                let tail = chain.rewind();
                chain.state = start;
                chain.repeat_missing(&tail);
            } else {
                chain.edit();
            }
            chain.end_with(&entry.transaction);
        }
    }
}
