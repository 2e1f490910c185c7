//! Contracts created at run time are recognised by their code, then used as call targets and address arguments.

use crate::fuzzer::context::Context;
use alloy_primitives::Address;
use bellwether_evm::evm::Snapshot;
use bellwether_search::corpus::State;
use bellwether_world::input::{InstanceId, Transaction};
use rand::{RngExt, seq::IndexedRandom};

/// Unrecognised contracts are not added once this many accounts are known. Heuristic.
const MAX_ACCOUNTS: usize = 64;

/// Points a call to a created contract at an instance that exists in `state`. If there is none, substitutes a call
/// to the main instance.
pub(super) fn direct(cx: &mut Context, state: &State, transaction: &mut Transaction) {
    let (harness, target) = (&cx.session.harness, transaction.call.target);
    // The fixtures of a recording differ in their instances.
    let exists = || state.snapshot.has_code(transaction.at.unwrap_or(harness.calls.instance(target).address));
    if harness.recorded().map_or(!harness.calls.is_created(target), |_| target == InstanceId::MAIN || exists()) {
        return;
    }
    let there = instances_of(cx, state, transaction.call.target);
    if transaction.at.is_some_and(|at| there.contains(&at)) {
        return;
    }
    transaction.at = there.choose(&mut cx.rng).copied();
    if transaction.at.is_none()
        && let Some(other) = call_of_main(cx)
    {
        *transaction = other;
    }
}

/// The created contracts of one kind in a state.
pub(super) fn instances_of(cx: &mut Context, state: &State, kind: InstanceId) -> Vec<Address> {
    state.snapshot.created().filter(|at| kind_of(cx, &state.snapshot, *at) == Some(kind)).collect()
}

fn call_of_main(cx: &mut Context) -> Option<Transaction> {
    let calls = &cx.session.harness.calls;
    let of_main = calls.of_main(calls.state_changing());
    let of_main = if of_main.is_empty() { calls.of_main(calls.calls()) } else { of_main };
    let call = *of_main.get(cx.rng.random_range(0..of_main.len().max(1)))?;
    Some(cx.generator.transaction(&mut cx.rng, call))
}

/// Adds the contracts that a run created to the candidates for address arguments.
pub(super) fn know_created(cx: &mut Context, snapshot: &Snapshot) {
    for at in snapshot.created().collect::<Vec<_>>() {
        if let Some(id) = kind_of(cx, snapshot, at) {
            cx.generator.know_created(id, at);
        } else if cx.session.harness.crytic().is_some()
            && cx.generator.accounts.len() < MAX_ACCOUNTS
            && !cx.generator.accounts.contains(&at)
        {
            // Echidna and Medusa pass any contract's address, even if its code is unknown.
            cx.generator.accounts.push(at);
        }
    }
}

/// The instance that stands for all created contracts with the code at an address.
fn kind_of(cx: &mut Context, snapshot: &Snapshot, at: Address) -> Option<InstanceId> {
    let harness = &cx.session.harness;
    // A contract created by `setUp()` has its own instance, or is an implementation that is not called directly.
    if harness.observed_in().is_some() && harness.calls.at(at).is_some() {
        return None;
    }
    let kind = || harness.kind_at(snapshot, at);
    *cx.store.setups.created_kinds.entry((at, snapshot.code_hash(at))).or_insert_with(kind)
}
