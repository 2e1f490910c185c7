//! Reruns a call in which a contract lacked ether, after a deposit by another account. An insolvent contract then pays
//! one user with the ether of another.

use crate::fuzzer::{budget::TransactionBudget, context::Context, feedbacks::unpaid::UnpaidCall};
use alloy_primitives::U256;
use bellwether_evm::evm::{Executor, Unpaid};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{
    input::{CallId, Transaction},
    world::ACTORS,
};

/// The most deposits tried before one call. Heuristic.
const MAX_PAYMENTS: usize = 6;
/// The most further deposits taken from other sequences. Heuristic.
const MAX_ELSEWHERE: usize = 4;

/// Reruns the call after each candidate deposit, until it succeeds.
pub(super) fn pay_in(cx: &mut Context, executor: &mut Executor, call: UnpaidCall, budget: &mut TransactionBudget<'_>) {
    let UnpaidCall { state, transaction, unpaid } = call;
    let wanted = state.snapshot.balance(unpaid.payer).saturating_add(unpaid.missing);
    for payment in payments(cx, &state, &transaction, unpaid) {
        if budget.is_spent() {
            return;
        }
        let Some(paid) = cx.execute(executor, &state, payment, KeepState::Yes, budget).next else { continue };
        let available = paid.snapshot.balance(unpaid.payer);
        let attempts =
            std::iter::once(transaction.clone()).chain(scaled_to_balance(cx, &transaction, wanted, available));
        for attempt in attempts.collect::<Vec<_>>() {
            if budget.is_spent() || cx.execute(executor, &paid, attempt, KeepState::IfNewPath, budget).succeeded {
                return;
            }
        }
    }
}

/// The call with its amount or quantity scaled down from `wanted` wei to the `available` wei that the contract has.
fn scaled_to_balance(cx: &Context, transaction: &Transaction, wanted: U256, available: U256) -> Option<Transaction> {
    let calls = &cx.session.harness.calls;
    let less = |word: U256| {
        let is_factor = !word.is_zero() && (wanted % word).is_zero();
        is_factor.then(|| available / (wanted / word)).filter(|less| !less.is_zero() && *less < word)
    };
    let mut other = transaction.clone();
    other.replace_arguments(calls, less).then_some(other)
}

/// Deposits into the contract that lacks ether: those of this sequence, new calls of payable functions, and deposits
/// from other sequences.
fn payments(cx: &mut Context, state: &State, transaction: &Transaction, unpaid: Unpaid) -> Vec<Transaction> {
    let calls = &cx.session.harness.calls;
    let is_payable =
        |call: CallId| calls.instance(call.target).address == unpaid.payer && calls.function(call).is_payable();
    let made = state.ancestors().filter_map(|state| state.from.as_ref()).map(|(_, made)| made);
    let made: Vec<Transaction> = made.filter(|made| !made.value.is_zero() && is_payable(made.call)).cloned().collect();
    let other: Vec<CallId> = calls.calls().iter().copied().filter(|call| is_payable(*call)).collect();
    let other = other.into_iter().map(|call| cx.generator.transaction(&mut cx.rng, call));
    let payers = ACTORS.iter().map(|actor| actor.address).filter(|payer| *payer != transaction.sender);
    let payers: Vec<_> = payers.collect();
    let mut raised: Vec<Transaction> = made.into_iter().chain(other).take(MAX_PAYMENTS).collect();
    for payment in &mut raised {
        payment.value = payment.value.max(unpaid.missing);
    }
    // These keep their `msg.value`, which may have to match an argument.
    let known = cx.feedbacks.leads.payments.iter().map(|(_, made)| made);
    let elsewhere = known.filter(|made| is_payable(made.call) && !made.value.is_zero()).take(MAX_ELSEWHERE).cloned();
    let mut payments: Vec<Transaction> = raised.into_iter().chain(elsewhere).collect();
    for (index, payment) in payments.iter_mut().enumerate() {
        payment.sender = payers[index % payers.len()];
        payment.gas_limit = None;
        payment.callback = None;
    }
    payments
}
