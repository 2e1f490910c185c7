//! Continues a solution with a call that repeats its arguments, their hashes or its ids.

use super::{
    clues::{Clues, distinct},
    step::{Path, Slot},
};
use crate::fuzzer::{literal_senders::is_outsider, reuse::in_common};
use alloy_primitives::{Address, U256, keccak256};
use bellwether_world::{
    harness::Harness,
    input::{EnvStep, Parameter, Transaction, Type, Value, text_of},
    world::is_actor,
};

/// The most ids of one solution that are tried. Heuristic.
const MAX_IDS: usize = 3;

/// The variants of a call that refer to the calls of `path`.
pub(super) fn continuations(harness: &Harness, call: &Transaction, clues: &Clues, path: &Path) -> Vec<Transaction> {
    let (calls, inputs) = (&harness.calls, &harness.calls.function(call.call).inputs);
    let earlier = || path.iter().filter(|step| step.call.call.target == call.call.target);
    let plain = Transaction { env: EnvStep::default(), ..call.clone() };
    let (mut same, mut open) = (plain.clone(), Vec::from_iter(0..inputs.len()));
    for step in earlier() {
        for (at, from) in in_common(&untyped(inputs), &untyped(&calls.function(step.call.call).inputs)) {
            same.arguments[at].clone_from(&step.call.arguments[from]);
            open.retain(|it| *it != at);
        }
    }
    if call.is_signed(calls) {
        same.sign_plainly(calls);
    }
    let mut found = Vec::new();
    if let Some(&at) = open.iter().find(|at| matches!(inputs[**at].ty, Type::Uint(256) | Type::FixedBytes(32))) {
        let is_hash = inputs[at].ty == Type::FixedBytes(32);
        let texts = earlier().flat_map(|step| &step.call.arguments).filter_map(text_of).filter(|_| is_hash);
        let ids = earlier().flat_map(|step| step.ids()).filter(|id| !is_actor(Address::from_word((*id).into())));
        let hashes = texts.take(1).map(|text| U256::from_be_bytes(keccak256(text).0));
        for id in distinct(hashes.chain(ids).chain([U256::ZERO]), MAX_IDS) {
            let mut varied = same.clone();
            varied.arguments[at] = if is_hash { Value::FixedBytes(id.into(), 32) } else { Value::Uint(id, 256) };
            found.push(varied);
        }
    }
    found.push(same);
    // The last call may have entered another account where this one looked up its sender.
    let sender: U256 = call.sender.into_word().into();
    let entered = |write: &Slot| {
        let mut reads = clues.reads.iter().filter(|read| read.shares_variable(write));
        write.keys.get(reads.find_map(|read| read.keys.iter().position(|key| *key == sender))?).copied()
    };
    let named = path.last().into_iter().flat_map(|step| &step.writes).filter_map(entered);
    let named = named.map(|key| Address::from_word(key.into())).filter(|it| is_outsider(harness, *it));
    found.extend(named.take(1).map(|sender| Transaction { sender, ..plain.clone() }));
    found
}

/// The parameters with plain addresses for contracts. Two functions may use one contract through different interfaces.
fn untyped(parameters: &[Parameter]) -> Vec<Parameter> {
    let plain =
        |it: &Parameter| if it.ty.is_address() { Parameter { ty: Type::Address, ..it.clone() } } else { it.clone() };
    parameters.iter().map(plain).collect()
}
