//! Makes a call through another function, for a callee that accepts only a router or itself as the sender.

use crate::fuzzer::{context::Context, reuse::in_common};
use alloy_primitives::U256;
use bellwether_search::corpus::State;
use bellwether_world::input::{CallId, Transaction, Value, forwarding_parameters};
use rand::{RngExt, seq::IndexedRandom};
use std::sync::Arc;

/// Routes the call through another instance's function that takes most of the same parameters.
pub(super) fn routed(cx: &mut Context, inner: &Transaction) -> Option<Transaction> {
    let calls = cx.generator.calls.clone();
    let shared = |call: CallId| in_common(&calls.function(call).inputs, &calls.function(inner.call).inputs);
    let is_router =
        |call: &CallId| call.target != inner.call.target && 2 * shared(*call).len() > inner.arguments.len().max(2);
    let routers = Vec::from_iter(calls.state_changing().iter().copied().filter(is_router));
    let router = *routers.choose(&mut cx.rng)?;
    let mut call =
        Transaction { sender: inner.sender, env: inner.env, ..cx.generator.transaction(&mut cx.rng, router) };
    for (at, from) in shared(router) {
        call.arguments[at].clone_from(&inner.arguments[from]);
    }
    Some(call)
}

/// A successful call, changed to forward `inner`, with the state that it ran on. A wallet's self-only functions can be
/// called in no other way.
pub(super) fn forwarded(cx: &mut Context, inner: &Transaction) -> Option<(Arc<State>, Transaction)> {
    let calls = cx.generator.calls.clone();
    let places = |call: CallId| Some((call, forwarding_parameters(&calls.function(call).inputs)?));
    let forwarders =
        calls.state_changing().iter().filter(|call| cx.successes.has(**call)).filter_map(|call| places(*call));
    let (function, [target, data]) = *Vec::from_iter(forwarders).choose(&mut cx.rng)?;
    let example = cx.successes.example_of(function, &mut cx.rng)?;
    let mut call = cx.again(example.transaction.clone());
    for argument in call.arguments.iter_mut().skip(target) {
        // Amounts of ether and gas, and the kind of call.
        if let Value::Uint(number, _) = argument
            && cx.rng.random_ratio(7, 8)
        {
            *number = U256::ZERO;
        }
    }
    call.arguments[target] = Value::Address(calls.instance(inner.call.target).address);
    call.arguments[data] = Value::Bytes(inner.calldata(&calls));
    Some((example.state.clone(), call))
}
