//! Calls properties: invariants after state changes that may affect them, and unit tests once.

use crate::fuzzer::{budget::TransactionBudget, context::Context, created::instances_of, effort::Effort};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::Stage,
    evm::{Executor, Observation, Outcome, Status},
};
use bellwether_search::{
    corpus::{Keys, State},
    search::KeepState,
};
use bellwether_world::{
    harness::{Action, Harness, HarnessKind},
    input::{CallId, InstanceId, PropertyKind, Transaction},
};
use std::sync::Arc;

/// The first transactions, in which accounts are learned from a `setUp()` that calls `svm`, and the most accounts. Heuristics.
const LEARNING: u64 = 64;
const MAX_ACCOUNTS: usize = 16;

/// The state that a transaction starts from. A test starts after `setUp()` and its prelude; a call that would make its sequence too
/// long replaces the last one. The error is that of a `setUp()` which rejects the test's inputs.
pub(super) fn start_of(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    transaction: &Transaction,
) -> Result<Arc<State>, Box<Outcome>> {
    let harness = &cx.session.harness;
    match (harness.calls.property(transaction.call), harness.calls.rules().max_calls) {
        (Some(kind), _) if !kind.holds_in_all_states() => {
            let mut state = state.ancestor(0);
            for call in harness.calls.prelude(transaction) {
                let learns_holders = cx.progress.clock < LEARNING && call.is_symbolic_setup(&harness.calls);
                executor.keep_preimages(learns_holders);
                let (outcome, after) =
                    harness.world.act(executor, &harness.calls, Action::Call(&call), &state.snapshot);
                executor.keep_preimages(false);
                if learns_holders {
                    add_holders(&mut cx.generator.accounts, executor.observation());
                }
                if outcome.status != Status::Success && call.is_symbolic_setup(&harness.calls) {
                    return Err(Box::new(outcome));
                }
                state = Arc::new(State::after(&state, call, Keys::default(), after, &cx.session.meter));
            }
            Ok(state)
        }
        (None, Some(most)) if state.depth >= most => Ok(state.ancestor(most.saturating_sub(1))),
        _ => Ok(state.clone()),
    }
}

/// Records a call's outcome. A state in which an optimization property reaches a new maximum is kept.
pub(super) fn record(
    cx: &mut Context,
    executor: &Executor,
    state: &Arc<State>,
    transaction: &Transaction,
    outcome: &Outcome,
) {
    let kind = cx.session.harness.calls.property(transaction.call);
    let harness = &cx.session.harness;
    // Each created instance has its own slots, so its reads are not remembered.
    if kind.is_some_and(PropertyKind::holds_in_all_states) && !harness.calls.is_created(transaction.call.target) {
        cx.goals.invariants.learn(transaction.call, executor, &harness.programs);
    }
    if kind.is_none() && outcome.status == Status::Success && ran_other_code(harness, transaction.call, executor) {
        return;
    }
    if cx.runner.records.record(transaction.call, kind, (outcome, executor), || state.sequence_with(transaction)) {
        cx.store.keep_state(&cx.session, state, &mut cx.rng);
    }
}

/// Calls the invariants in the states to which the last step led.
pub(super) fn check_properties(cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
    while let Some(unchecked) = cx.goals.invariants.next(cx.runner.cost.total - cx.runner.cost.fast) {
        let mut affected: Vec<CallId> = cx.goals.invariants.affected(&cx.generator.calls, &unchecked.changes).collect();
        affected.retain(|call| !cx.goals.invariants.is_skipped(*call, &cx.session, &mut cx.rng));
        if budget.left() < affected.len() as u64 {
            return cx.goals.invariants.unchecked.push(unchecked);
        }
        let before = cx.runner.cost.total;
        for invariant in affected {
            call_property(cx, executor, &unchecked.state, (invariant, 0), budget);
        }
        cx.goals.invariants.gas += cx.runner.cost.total - before;
    }
}

/// Calls a property with a row of its table, or with drawn arguments.
pub(super) fn call_property(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    (property, row): (CallId, usize),
    budget: &mut TransactionBudget<'_>,
) {
    let mut transaction = cx.generator.transaction(&mut cx.rng, property);
    if let Some(rows) = cx.session.harness.calls.rows(property) {
        transaction.arguments.clone_from(&rows[row]);
    }
    if cx.session.harness.calls.is_created(property.target) {
        for at in instances_of(cx, state, property.target) {
            if !budget.is_over() {
                cx.execute(
                    executor,
                    state,
                    Transaction { at: Some(at), ..transaction.clone() },
                    KeepState::IfNewPath,
                    budget,
                );
            }
        }
        return;
    }
    cx.execute_with(Effort::Light, executor, state, transaction, KeepState::IfNewPath, budget);
}

/// Adds the mapping keys of a `setUp()` that may be accounts, such as `address(0x1001)`.
fn add_holders(accounts: &mut Vec<Address>, setup: &Observation) {
    for preimage in setup.preimages.iter().filter(|preimage| preimage.bytes.len() == 64) {
        let key = U256::from_be_slice(&preimage.bytes[..32]);
        let account = Address::from_word(key.into());
        if (9..=160).contains(&key.bit_len()) && accounts.len() < MAX_ACCOUNTS && !accounts.contains(&account) {
            accounts.push(account);
        }
    }
}

/// Whether a call of the fuzzed contract returned without running its code, as after an upgrade or a self-destruct.
fn ran_other_code(harness: &Harness, call: CallId, executor: &Executor) -> bool {
    let own = harness.programs.id(harness.contract, Stage::Runtime);
    call.target == InstanceId::MAIN
        && harness.kind() == HarnessKind::Contract
        && executor.kept_blocks().iter().all(|visit| visit.program != own)
}
