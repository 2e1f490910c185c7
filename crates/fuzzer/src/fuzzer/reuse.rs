//! Makes a call reuse the senders, arguments, mapping keys and ids of the calls before it.

use crate::fuzzer::context::Context;
use alloy_primitives::{Address, B256, U256};
use bellwether_search::corpus::{Keys, State};
use bellwether_world::input::{CallTable, Generator, Parameter, Transaction, Type, Value};
use rand::{Rng, RngExt, seq::IndexedRandom};

/// One in `HASHES` reused `bytes32` arguments, and one in `NUMBERS` reused integers, is a hash that some call looked
/// up. Heuristic.
const HASHES: u32 = 2;
const NUMBERS: u32 = 32;
/// The fewest shared arguments that count as a composite key. A struct counts on its own.
const MIN_KEY_ARGUMENTS: usize = 2;

/// A call before the one that is being drawn.
#[derive(Clone, Copy)]
pub(super) struct EarlierCall<'a> {
    call: &'a Transaction,
    /// The identifiers that it produced, if they are known.
    keys: Option<&'a Keys>,
}

impl<'a> EarlierCall<'a> {
    pub(super) fn without_keys(call: &'a Transaction) -> Self {
        Self { call, keys: None }
    }

    /// The calls that led to a state, the latest first.
    pub(super) fn before(state: &'a State) -> impl Iterator<Item = Self> {
        state.ancestors().filter_map(|state| Some(Self { call: &state.from.as_ref()?.1, keys: Some(&state.keys) }))
    }
}

/// Relates a call to those before it. It may get the last call's sender, or a sender that call passed. It may also
/// get the arguments that an earlier call hashed together, or one argument from this or an earlier call: a value of
/// the same type, a sender, a `msg.value` or a key.
pub(super) fn reuse_arguments(cx: &mut Context, state: &State, transaction: &mut Transaction) {
    reuse_from(cx, EarlierCall::before(state), transaction);
}

/// The same after these calls, the latest first.
pub(super) fn reuse_from<'a>(
    cx: &mut Context,
    earlier: impl Iterator<Item = EarlierCall<'a>>,
    transaction: &mut Transaction,
) {
    let earlier = Vec::from_iter(earlier.take(cx.tuning.related_calls));
    if let Some(EarlierCall { call: last, .. }) = earlier.first() {
        match cx.rng.random_range(0..6_u32) {
            0 | 1 => transaction.sender = last.sender,
            2 => transaction.sender = named_by(&cx.generator, &mut cx.rng, last).unwrap_or(transaction.sender),
            _ => {}
        }
    }
    if transaction.arguments.is_empty() {
        return;
    }
    if let Some(same) = hashed_before(&cx.generator.calls, &earlier, transaction)
        && cx.rng.random()
    {
        same.into_iter().for_each(|(at, value)| transaction.arguments[at] = value);
        return;
    }
    if cx.rng.random_range(0..3_u32) == 0 {
        reuse_argument(cx, &earlier, transaction);
    }
}

/// Divides one integer argument by a power of two, or sometimes multiplies it.
pub(super) fn scale_amount(generator: &Generator, rng: &mut impl Rng, call: &mut Transaction) {
    let (mut amounts, function) = (call.words(&generator.calls), generator.calls.function(call.call));
    amounts.retain(|(field, word)| word.bit_len() > 1 && matches!(field.leaf(function), Some(Type::Uint(_))));
    if let Some((field, word)) = amounts.choose(rng) {
        let shift = rng.random_range(1..word.bit_len());
        let scaled = if rng.random_ratio(2, 3) { *word >> shift } else { word.saturating_shl(shift.min(16)) };
        generator.set_word(call, field, scaled);
    }
}

/// A sender among a call's arguments, which may have received assets or a role.
fn named_by(generator: &Generator, rng: &mut impl Rng, call: &Transaction) -> Option<Address> {
    let named = call.arguments.iter().filter_map(Value::as_address);
    let senders: Vec<Address> = named.filter(|address| generator.senders.contains(address)).collect();
    senders.choose(rng).copied()
}

/// The argument values to copy, by index, from the latest matching call that hashed several arguments into one key.
fn hashed_before(
    calls: &CallTable,
    earlier: &[EarlierCall<'_>],
    transaction: &Transaction,
) -> Option<Vec<(usize, Value)>> {
    let wanted = &calls.function(transaction.call).inputs;
    let mut hashing = earlier.iter().filter(|earlier| earlier.keys.is_some_and(|keys| keys.hashes_arguments));
    hashing.find_map(|EarlierCall { call, .. }| {
        let had = &calls.function(call.call).inputs;
        let same = in_common(wanted, had);
        let values: Vec<(usize, Value)> =
            same.into_iter().map(|(at, from)| (at, call.arguments[from].clone())).collect();
        let is_key = |(at, _): &(usize, Value)| matches!(wanted[*at].ty, Type::Tuple { .. });
        (values.len() >= MIN_KEY_ARGUMENTS || values.iter().any(is_key)).then_some(values)
    })
}

fn reuse_argument(cx: &mut Context, earlier: &[EarlierCall<'_>], transaction: &mut Transaction) {
    let calls = &cx.session.harness.calls;
    let at = cx.rng.random_range(0..transaction.arguments.len());
    let wanted = &calls.function(transaction.call).inputs[at].ty;
    if let Some(key) = key_type(wanted) {
        let looked_for: Vec<&(U256, Transaction)> = cx.feedbacks.keys.wanted().collect();
        let share = if *wanted == Type::FixedBytes(32) { HASHES } else { NUMBERS };
        if let Some((word, by)) = looked_for.choose(&mut cx.rng)
            && cx.rng.random_range(0..share) == 0
        {
            transaction.arguments[at] = key(*word);
            transaction.sender = by.sender;
            return;
        }
    }
    let mut values = Vec::new();
    let mut collect = |call: &Transaction, except: Option<usize>, keys: &[U256]| {
        let parameters = calls.function(call.call).inputs.iter();
        for (index, (value, parameter)) in call.arguments.iter().zip(parameters).enumerate() {
            if parameter.ty == *wanted && Some(index) != except {
                values.push(value.clone());
            }
        }
        match wanted {
            Type::Address | Type::Contract { .. } => values.push(Value::Address(call.sender)),
            Type::Uint(256) => {
                values.extend(Some(call.value).filter(|ether| !ether.is_zero()).map(|ether| Value::Uint(ether, 256)));
                values.extend(keys.iter().map(|key| Value::Uint(*key, 256)));
            }
            Type::FixedBytes(32) => values.extend(keys.iter().map(|key| Value::FixedBytes(B256::from(*key), 32))),
            _ => {}
        }
    };
    collect(transaction, Some(at), &[]);
    for EarlierCall { call, keys } in earlier {
        collect(call, None, keys.map_or(&[], |keys| &keys.words));
    }
    if let Some(value) = values.choose(&mut cx.rng) {
        transaction.arguments[at] = value.clone();
    }
}

/// The conversion from a key to a value of this type, if there is one.
fn key_type(ty: &Type) -> Option<fn(U256) -> Value> {
    match ty {
        Type::Uint(256) => Some(|word| Value::Uint(word, 256)),
        Type::FixedBytes(32) => Some(|word| Value::FixedBytes(B256::from(word), 32)),
        _ => None,
    }
}

/// The index pairs of the parameters that two functions share. Parameters match if they have the same type, and either
/// their names match or the type is unique in both functions.
pub(super) fn in_common(wanted: &[Parameter], had: &[Parameter]) -> Vec<(usize, usize)> {
    let bare = |parameter: &Parameter| parameter.name.trim_matches('_').to_lowercase();
    let is_only = |all: &[Parameter], ty: &Type| all.iter().filter(|parameter| parameter.ty == *ty).count() == 1;
    let same = |parameter: &Parameter| {
        had.iter().position(|other| {
            other.ty == parameter.ty
                && (bare(other) == bare(parameter) || (is_only(wanted, &parameter.ty) && is_only(had, &parameter.ty)))
        })
    };
    wanted.iter().enumerate().filter_map(|(at, parameter)| Some((at, same(parameter)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_world::input::CallTable;

    #[test]
    fn parameters_match_by_name_or_unique_type() {
        let calls = CallTable::sample(&[
            "function schedule(address target, uint256 value, bytes data, bytes32 salt, uint256 delay)",
            "function execute(address target, uint256 value, bytes payload, bytes32 salt)",
            "function transfer(address to, uint256 amount)",
        ]);
        let inputs = |name: &str| {
            let all = &calls.main().interface.functions;
            &all.iter().find(|function| function.name == name).expect("it is there").inputs
        };
        assert_eq!(in_common(inputs("execute"), inputs("schedule")), [(0, 0), (1, 1), (2, 2), (3, 3)]);
        assert_eq!(in_common(inputs("transfer"), inputs("schedule")), [(0, 0)]);
        assert_eq!(in_common(inputs("schedule"), inputs("transfer")), [(0, 0)]);
    }
}
