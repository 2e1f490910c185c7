//! Distinguishes realistic examples from those that only a fuzzer would write.

use bellwether_world::input::{Transaction, Value};

/// The maximum bit length of a realistic amount, price or time. Heuristic.
const MAX_BITS: usize = 112;

/// Whether the transactions have no callback and no huge number.
pub(super) fn is_ordinary(transactions: &[Transaction]) -> bool {
    transactions.iter().all(|call| call.reaction.is_none() && !call.arguments.iter().any(is_huge))
}

fn is_huge(value: &Value) -> bool {
    match value {
        Value::Uint(number, _) => number.bit_len() > MAX_BITS,
        Value::Int(number, _) => number.unsigned_abs().bit_len() > MAX_BITS,
        Value::Array(parts) | Value::FixedArray(parts) | Value::Tuple(parts) => parts.iter().any(is_huge),
        _ => false,
    }
}
