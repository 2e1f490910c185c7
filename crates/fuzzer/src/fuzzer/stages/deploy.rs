//! Deploys the world: first until a setup works, then now and then with other arguments.

use super::{constructor::solve_constructor, scheduler::Claim, stage::Stage};
use crate::fuzzer::{
    budget::TransactionBudget, context::Context, created::know_created, deployments,
    first_deployments::first_deployments, setup_variants::has_choice,
};
use bellwether_evm::evm::Executor;
use bellwether_search::corpus::State;
use rand::RngExt;
use std::sync::Arc;

#[derive(Default)]
pub(super) struct Deploy {
    has_tried_plan: bool,
}

impl Stage for Deploy {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        if cx.store.roots.is_empty() {
            return Claim::First;
        }
        Claim::Next.when(
            !self.has_tried_plan
                || cx.rng.random_range(0..cx.tuning.redeploy_interval) == 0 && has_choice(&cx.session.harness),
        )
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let harness = cx.session.harness.clone();
        if cx.store.roots.is_empty() {
            first_deployments(cx, executor, budget);
        } else if self.has_tried_plan {
            // A constructor may revert for these arguments.
            let _ = deployments::deploy(cx, executor, cx.store.roots[0].setup.steps().len() == 1);
            return;
        } else if *cx.store.roots[0].setup != harness.setup
            && let (_, Some(snapshot)) = deployments::set_up(cx, executor, &harness.setup)
        {
            // A stored corpus has filled the roots with the setups of an earlier plan.
            know_created(cx, &snapshot);
            cx.store.roots.insert(0, Arc::new(State::root(snapshot, harness.setup.clone(), &cx.session.meter)));
            cx.store.roots.truncate(cx.tuning.roots);
        }
        self.has_tried_plan = true;
        solve_constructor(cx, executor, budget);
    }
}
