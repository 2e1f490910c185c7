//! Enablers are calls that change what a reverted call has read: a mapping's entry, such as a role, or a stub's answer.

use super::{
    attempt::Attempt,
    clues::Clues,
    step::Slot,
    variations::{first_call, with_words},
};
use crate::fuzzer::context::Context;
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{CallId, InstanceId, Transaction, Type, Value},
    world::{World, is_actor},
};

/// The number of mapping entries, from the last one read, for which a writer is sought. Heuristic.
const MAX_ENTRIES: usize = 2;

/// The attempt after each call that takes the keys of an entry that it read, or that sets a dependency's flag.
pub(super) fn writers(cx: &Context, attempt: &Attempt, clues: &Clues) -> Vec<Attempt> {
    let calls = &cx.generator.calls;
    let mut found = Vec::new();
    // The variables of the main instance are written by the solutions of other goals.
    let is_sought = |it: &&Slot| !it.keys.is_empty() || calls.at(it.account) != Some(InstanceId::MAIN);
    for slot in clues.reads.iter().filter(is_sought).take(MAX_ENTRIES) {
        let functions = calls.state_changing().iter().filter(|it| calls.instance(it.target).address == slot.account);
        let writers = functions
            .filter(|function| **function != attempt.call.call)
            .filter_map(|function| with_keys(cx, *function, &slot.keys));
        found.extend(writers.map(|call| Attempt { wanted: Some(slot.clone()), ..attempt.after(vec![call]) }));
    }
    found
}

/// The attempt after each new answer of a stub that it called.
pub(super) fn answers(cx: &Context, attempt: &Attempt, clues: &Clues) -> Vec<Attempt> {
    let calls = &cx.generator.calls;
    let answers = clues.answers.iter().flat_map(|answer| {
        let plain = first_call(cx, *answer);
        let compared = with_words(calls, &plain, |_, _| [&clues.constants[..], &clues.bounds].concat());
        [plain, Transaction::with_nothing(*answer, World::owner(), calls)].into_iter().chain(compared)
    });
    answers.map(|answer| attempt.after(vec![answer])).collect()
}

/// A call that passes each key in a parameter of its type, or as the sender. `None` if a key has no place.
fn with_keys(cx: &Context, function: CallId, keys: &[U256]) -> Option<Transaction> {
    let (calls, mut call) = (&cx.generator.calls, first_call(cx, function));
    let inputs = &calls.function(function).inputs;
    let mut open = Vec::from_iter(0..inputs.len());
    for &key in keys.iter().rev() {
        let account = Address::from_word(key.into());
        let is_account =
            key.bit_len() <= 160 && (cx.generator.accounts.contains(&account) || calls.at(account).is_some());
        let value = |at: &usize| match inputs[*at].ty {
            Type::Address | Type::Contract { .. } if is_account => Some(Value::Address(account)),
            Type::Uint(bits) if !is_account && key.bit_len() <= bits => Some(Value::Uint(key, bits)),
            Type::FixedBytes(32) if !is_account => Some(Value::FixedBytes(key.into(), 32)),
            _ => None,
        };
        let mut places = open.iter().filter_map(|at| Some((*at, value(at)?)));
        // An id precedes its amount, and a recipient follows the sender.
        match if is_account { places.next_back() } else { places.next() } {
            Some((at, value)) => {
                call.arguments[at] = value;
                open.retain(|it| *it != at);
            }
            None if is_actor(account) => call.sender = account,
            None => return None,
        }
    }
    Some(call)
}
