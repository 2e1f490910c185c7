//! Distinguishes realistic examples from those that only a fuzzer would write.

use alloy_primitives::U256;
use bellwether_world::{
    harness::Harness,
    input::{Sequence, Transaction, Value},
    world::{World, users},
};
use std::collections::BTreeSet;

/// The maximum bit length of a realistic amount, price or time. Heuristic.
const MAX_BITS: usize = 112;

/// Whether the transactions have no callback and no huge number.
pub(super) fn is_ordinary(transactions: &[Transaction]) -> bool {
    transactions.iter().all(|call| call.is_plain() && !call.arguments.iter().any(is_huge))
}

fn is_huge(value: &Value) -> bool {
    match value {
        Value::Uint(number, _) => number.bit_len() > MAX_BITS,
        Value::Int(number, _) => number.unsigned_abs().bit_len() > MAX_BITS,
        Value::Array(parts) | Value::FixedArray(parts) | Value::Tuple(parts) => parts.iter().any(is_huge),
        _ => false,
    }
}

/// Offers `accepts` variations of a sequence with an ordinary account and round amounts. Each builds on the accepted ones.
pub(super) fn plainer(harness: &Harness, mut sequence: Sequence, mut accepts: impl FnMut(&Sequence) -> bool) {
    let mut attempt = |sequence: &mut Sequence, change: &dyn Fn(&mut Transaction)| {
        let mut candidate = sequence.clone();
        candidate.transactions.iter_mut().for_each(change);
        let is_accepted = candidate != *sequence && accepts(&candidate);
        if is_accepted {
            *sequence = candidate;
        }
        is_accepted
    };
    let is_used =
        |user| sequence.transactions.iter().any(|call| call.sender == user || call.names(user, &harness.calls));
    if let Some(user) = users().find(|user| !is_used(*user)) {
        attempt(&mut sequence, &|call| call.put_in_place(World::owner(), user, &harness.calls));
    }
    let arguments = sequence.transactions.iter().flat_map(|call| &call.arguments);
    let numbers = BTreeSet::from_iter(arguments.filter_map(|argument| Some(argument.as_uint()?.0)));
    for number in numbers {
        let _ = round_numbers(number).into_iter().any(|round| {
            attempt(&mut sequence, &|call| {
                for argument in &mut call.arguments {
                    if let Value::Uint(own, bits) = argument
                        && *own == number
                        && round.bit_len() <= *bits
                    {
                        *own = round;
                    }
                }
            })
        });
    }
}

/// The numbers to try in place of an amount, the plainest first. Zero is the least telling amount.
fn round_numbers(number: U256) -> Vec<U256> {
    let power = |exponent: usize| U256::from(10).pow(U256::from(exponent));
    if number.is_zero() {
        return vec![power(2)];
    }
    let digits = number.to_string();
    if digits.trim_end_matches('0').len() <= 3 && number.bit_len() <= MAX_BITS {
        return Vec::new();
    }
    let unit = power(digits.len() - 1);
    let below = number / unit * unit;
    [power(2), power(18), unit, below].into_iter().chain(below.checked_add(unit)).collect()
}
