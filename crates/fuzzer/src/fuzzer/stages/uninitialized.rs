//! Front-runs each initializer of the planned setup: an attacker calls it, and then each state-changing
//! function.

use super::{scheduler::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, context::Context, deployments, effort::Effort};
use alloy_primitives::U256;
use bellwether_evm::evm::Executor;
use bellwether_oracle::experiment::map_accounts;
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{
    input::{InstanceId, Setup, Transaction, Value},
    world::{is_actor, is_initializer, users},
};
use std::sync::Arc;

#[derive(Default)]
pub(super) struct Uninitialized {
    was_tried: bool,
}

impl Stage for Uninitialized {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        Claim::Next.when(
            !self.was_tried && cx.store.index == 0 && cx.store.max_depth > 0 && cx.session.harness.proxied().is_none(),
        )
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        self.was_tried = true;
        let harness = cx.session.harness.clone();
        if harness.has_fixed_setup() || harness.configured_calls > 0 {
            return;
        }
        for (at, step) in harness.setup.steps().iter().enumerate() {
            let own = step.transaction().filter(|call| call.call.target == InstanceId::MAIN);
            if own.is_some_and(|call| {
                is_initializer(&harness.build, Some(harness.contract), harness.calls.function(call.call))
            }) {
                front_run(cx, executor, at, budget);
            }
        }
    }
}

/// `at` is the initializer's position in the setup.
fn front_run(cx: &mut Context, executor: &mut Executor, at: usize, budget: &mut TransactionBudget<'_>) -> Option<()> {
    let harness = cx.session.harness.clone();
    let (table, steps) = (&harness.calls, harness.setup.steps());
    let mut initialize = harness.setup.call(at)?.clone();
    let attacker = users().find(|user| !initialize.names(*user, table))?;
    map_accounts(table, &mut initialize, &|it| if is_actor(it) { attacker } else { it });
    // A threshold of one lets the attacker act alone.
    let mut alone = initialize.clone();
    alone.arguments.iter_mut().for_each(|argument| {
        if let Value::Uint(number, _) = argument {
            *number = U256::ONE;
        }
    });
    let setup = Setup::new(steps[..at].to_vec())?;
    let root = Arc::new(State {
        oddities: 2,
        ..State::root(deployments::set_up(cx, executor, &setup).1?, setup, &cx.session.meter)
    });
    let state = [alone, initialize].into_iter().find_map(|call| {
        (!budget.is_spent()).then(|| cx.execute(executor, &root, call, KeepState::Yes, budget).next)?
    })?;
    for call in table.of_main(table.state_changing()) {
        let mut call = Transaction::with_nothing(*call, attacker, table);
        call.arguments
            .iter_mut()
            .filter(|argument| argument.as_address().is_some())
            .for_each(|argument| *argument = Value::Address(attacker));
        if budget.is_spent() {
            return None;
        }
        cx.execute_with(Effort::AllOracles, executor, &state, call, KeepState::IfNewPath, budget);
    }
    Some(())
}
