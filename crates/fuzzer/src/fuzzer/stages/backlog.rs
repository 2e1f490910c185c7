//! Shows the oracles a call that they could not afford when it ran. A rare payout may not come again.

use super::{shares::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, context::Context};
use bellwether_evm::evm::Executor;

pub(super) struct Backlog;

impl Stage for Backlog {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        Claim::Next.when(cx.experiments.has_due())
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let Some((state, call)) = cx.experiments.take_due() else { return };
        budget.spend();
        cx.run_and_judge(executor, &state, &call);
    }
}
