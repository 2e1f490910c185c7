//! Makes a call through another function, for a callee that accepts only a router as the sender.

use crate::fuzzer::{context::Context, reuse::in_common};
use bellwether_world::input::{CallId, Transaction};
use rand::seq::IndexedRandom;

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
