//! The first call of a function, and the calls that differ from a call in one respect.

use super::{clues::Clues, formats::well_formed, forward};
use crate::fuzzer::{context::Context, literal_senders::is_outsider};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{CallId, CallTable, EnvStep, Field, Parameter, Transaction, Type, Value},
    world::World,
};

/// The most words of a call, and the most instances or senders, that are tried. Heuristic.
const MAX_VARIED: usize = 8;
/// Waits for a deadline that no comparison shows, in seconds: a block, and just over a week and a month.
const WAITS: [u64; 3] = [EnvStep::BLOCK_TIME, 604_801, 2_678_401];
const SMALL: [u64; 3] = [1, 0, 2];

/// The deployer's call with default arguments and arrays of one item.
pub(super) fn first_call(cx: &Context, function: CallId) -> Transaction {
    let mut call = truncated(&cx.generator.modest_call(function, World::owner()), 1);
    if cx.generator.calls.signs {
        call.sign_plainly(&cx.generator.calls);
    }
    call
}

/// The same call with an empty call of its sender as the load. A proposal must be executable before it can be tried.
pub(super) fn unloaded(call: &Transaction, calls: &CallTable) -> Transaction {
    let mut unloaded = call.clone();
    forward::load(&mut unloaded, calls, call.sender, &[]);
    unloaded
}

/// The same call, after a further wait.
pub(super) fn later(call: &Transaction, wait: EnvStep) -> Transaction {
    let env = EnvStep { seconds: call.env.seconds + wait.seconds, blocks: call.env.blocks + wait.blocks, ..call.env };
    Transaction { env, ..call.clone() }
}

/// The calls with another sender, time or value.
pub(super) fn of_context(cx: &Context, call: &Transaction, clues: &Clues) -> Vec<Transaction> {
    let demanded = clues.senders.iter().filter(|sender| is_outsider(&cx.session.harness, **sender));
    let senders = demanded.chain(cx.generator.senders.iter().take(MAX_VARIED));
    let mut found = Vec::from_iter(senders.map(|&sender| Transaction { sender, ..call.clone() }));
    found.extend(WAITS.map(|seconds| later(call, EnvStep::of_seconds(seconds))));
    if cx.generator.calls.function(call.call).is_payable() {
        found.extend(clues.bounds.iter().chain(&[U256::ONE]).map(|&value| Transaction { value, ..call.clone() }));
    }
    found
}

/// The calls with another argument.
pub(super) fn of_arguments(calls: &CallTable, call: &Transaction, clues: &Clues) -> Vec<Transaction> {
    let [owner, .., stranger] = World::senders()[..] else { return Vec::new() };
    let instances = calls.deployed().map(|(_, it)| it.address).take(MAX_VARIED);
    let accounts = [owner, stranger].into_iter().chain(instances).chain([Address::ZERO]);
    let accounts: Vec<U256> = accounts.map(|account| account.into_word().into()).collect();
    let mut found = with_words(calls, call, |ty, _| match ty {
        Type::Address | Type::Contract { .. } => accounts.clone(),
        Type::FixedBytes(_) => clues.constants.clone(),
        _ => [&SMALL.map(U256::from)[..], &clues.bounds].concat(),
    });
    for (at, input) in calls.function(call.call).inputs.iter().enumerate().take(MAX_VARIED) {
        let values = match &input.ty {
            Type::Bytes => well_formed(owner).map(Value::Bytes).to_vec(),
            Type::Array(inner) if **inner == Type::Bytes => {
                [owner, stranger].map(|it| Value::Array(vec![Value::Bytes(it.to_vec())])).to_vec()
            }
            _ => Vec::new(),
        };
        found.extend(values.into_iter().map(|value| {
            let mut varied = call.clone();
            varied.arguments[at] = value;
            varied
        }));
    }
    found.push(truncated(call, 0));
    found
}

/// The calls with another small number, which may choose a side or a kind.
pub(super) fn of_choices(calls: &CallTable, call: &Transaction) -> Vec<Transaction> {
    let small = SMALL.map(U256::from);
    with_words(calls, call, |ty, word| match ty {
        Type::Uint(_) | Type::Bool | Type::Enum { .. } if small.contains(&word) => small.to_vec(),
        _ => Vec::new(),
    })
}

/// A call for each replacement of one argument word.
pub(super) fn with_words(
    calls: &CallTable,
    call: &Transaction,
    replacements: impl Fn(&Type, U256) -> Vec<U256>,
) -> Vec<Transaction> {
    let (function, words) = (calls.function(call.call), call.words(calls));
    let with = |field: &Field, word| {
        let mut varied = call.clone();
        varied.set_word(function, field, word).then_some(varied)
    };
    let leaves = words.iter().filter_map(|(field, word)| Some((field, replacements(field.leaf(function)?, *word))));
    leaves.take(MAX_VARIED).flat_map(|(field, words)| words.into_iter().filter_map(move |it| with(field, it))).collect()
}

/// The number of arguments that are instances of their parameter's contract type.
pub(super) fn fitting_arguments(calls: &CallTable, call: &Transaction) -> usize {
    let fits = |(input, value): &(&Parameter, &Value)| match (&input.ty, value) {
        (Type::Contract { name, .. }, Value::Address(at)) => {
            calls.fitting().get(name).is_some_and(|it| it.contains(at))
        }
        _ => false,
    };
    calls.function(call.call).inputs.iter().zip(&call.arguments).filter(fits).count()
}

fn truncated(call: &Transaction, length: usize) -> Transaction {
    let mut call = call.clone();
    for argument in &mut call.arguments {
        if let Value::Array(items) = argument {
            items.truncate(length);
        }
    }
    call
}
