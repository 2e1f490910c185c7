//! Deploys the world: first until a setup works, then now and then with other arguments.

use super::stage::Stage;
use crate::{
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, context::Context},
};
use rand::RngExt;

pub(super) struct Deploy;

impl Stage for Deploy {
    fn is_due(&mut self, cx: &mut Context) -> bool {
        cx.roots.is_empty()
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        cx.first_deployments(executor, budget);
    }
}

pub(super) struct Redeploy;

impl Stage for Redeploy {
    fn is_due(&mut self, cx: &mut Context) -> bool {
        cx.rng.random_range(0..cx.tuning.redeploy_interval) == 0 && cx.has_choice()
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, _: &mut TransactionBudget<'_>) {
        // A constructor may well refuse these arguments.
        let alone = cx.roots[0].setup.steps().len() == 1;
        let _ = cx.deploy(executor, alone);
    }
}
