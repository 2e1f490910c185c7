//! The first deployments of a fuzzer. The last of them has small constructor arguments, so that short sequences reach the contract's
//! caps, deadlines and limits.

use crate::fuzzer::{
    budget::TransactionBudget,
    context::Context,
    deployments::{self, keep_root, try_deployments},
};
use alloy_primitives::U256;
use bellwether_evm::evm::Executor;
use bellwether_search::corpus::State;
use bellwether_world::input::{Field, Type};
use std::sync::Arc;

/// The largest value that is tried for an argument. Heuristic.
const MAX_SMALL: u64 = 3;
/// The budget, in setup steps. Heuristic.
const MAX_STEPS: usize = 128;

/// Tries constructor arguments until the contract is deployed, and then small ones.
pub(super) fn first_deployments(cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
    try_deployments(cx, executor, budget);
    deploy_with_small_numbers(cx, executor, budget);
}

/// Adds a root in which each integer argument of the main constructor has the smallest accepted value. Zero is
/// tried but not kept, since it often disables a feature.
fn deploy_with_small_numbers(cx: &mut Context, executor: &mut Executor, budget: &TransactionBudget<'_>) {
    let harness = cx.session.harness.clone();
    if harness.has_fixed_setup() {
        return;
    }
    let Some(first) = cx.store.roots.first().cloned() else { return };
    let Some(at) = first.setup.main_index() else { return };
    let constructor = &harness.calls.main().interface.constructor;
    let most_steps = cx.store.setups.steps + MAX_STEPS;
    let mut smallest = None;
    let mut calls = first.setup.as_calls();
    let is_number = |field: &Field| matches!(field.leaf(constructor), Some(Type::Uint(_) | Type::Int(_)));
    let words = calls[at].words(&harness.calls).into_iter();
    let numbers: Vec<(Field, U256)> = words.filter(|(field, _)| is_number(field)).collect();
    for (field, word) in numbers {
        for number in (0..=MAX_SMALL).map(U256::from).take_while(|number| *number < word) {
            if budget.is_stopped() || cx.store.setups.steps >= most_steps {
                break;
            }
            let mut tried = calls.clone();
            tried[at].set_word(constructor, &field, number);
            let setup = first.setup.with_words_of(&tried);
            let (outcome, snapshot) = deployments::set_up(cx, executor, &setup);
            cx.store.setups.gas = cx.store.setups.gas.saturating_add(outcome.gas);
            if !number.is_zero()
                && let Some(snapshot) = snapshot
            {
                smallest = Some(State::root(snapshot, setup, &cx.session.meter));
                calls = tried;
                break;
            }
        }
    }
    if let Some(smallest) = smallest {
        keep_root(cx, Arc::new(smallest));
    }
}
