//! Deploys the world: first until a setup works, then now and then with other arguments.

use super::{constructor::solve_constructor, shares::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, context::Context};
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
        if cx.roots.is_empty() {
            return Claim::First;
        }
        Claim::Next
            .when(!self.has_tried_plan || cx.rng.random_range(0..cx.tuning.redeploy_interval) == 0 && cx.has_choice())
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let harness = cx.session.harness.clone();
        if cx.roots.is_empty() {
            cx.first_deployments(executor, budget);
        } else if self.has_tried_plan {
            // A constructor may revert for these arguments.
            let _ = cx.deploy(executor, cx.roots[0].setup.steps().len() == 1);
            return;
        } else if *cx.roots[0].setup != harness.setup
            && let (_, Some(snapshot)) = cx.set_up(executor, &harness.setup)
        {
            // A stored corpus has filled the roots with the setups of an earlier plan.
            cx.know_created(&snapshot);
            cx.roots.insert(0, Arc::new(State::root(snapshot, harness.setup.clone(), &cx.session.meter)));
            cx.roots.truncate(cx.tuning.roots);
        }
        self.has_tried_plan = true;
        solve_constructor(cx, executor, budget);
    }
}
