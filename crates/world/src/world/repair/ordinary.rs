//! Ordinary replacements for a number that a guard rejects. The bound of the guard would pass too, and is seldom realistic.

use super::runner::RunnerParts;
use crate::input::{EnvStep, Field, Transaction, Type};
use alloy_primitives::U256;

/// Replacements for a larger number, in order: 0.5e18, 0.1e18 and a percentage.
const SMALLER: [u64; 3] = [500_000_000_000_000_000, 100_000_000_000_000_000, 100];

/// Variants with a start time delayed, one operand reduced, or all of them, as a sum needs. The likeliest come first.
/// Any number may be an operand of a guard that the trace has not explained.
pub(super) fn variants(parts: &RunnerParts<'_>, call: &Transaction, operands: &[Field]) -> Vec<Transaction> {
    let mut numbers = call.choices(parts.scope.calls);
    numbers.retain(|choice| matches!(choice.ty, Some(Type::Uint(_) | Type::Int(_))));
    if numbers.iter().any(|number| operands.contains(&number.field)) {
        numbers.retain(|number| operands.contains(&number.field));
    }

    let now = U256::from(parts.state.moment().timestamp);
    let mut changes = Vec::new();
    for start in numbers.iter().filter(|number| number.word == now) {
        changes.push((vec![start], now + U256::from(EnvStep::DAY)));
    }
    for smaller in SMALLER.map(U256::from) {
        let larger = Vec::from_iter(numbers.iter().filter(|number| number.word > smaller));
        changes.extend(larger.iter().map(|number| (vec![*number], smaller)));
        if larger.len() > 1 {
            changes.push((larger, smaller));
        }
    }

    let mut variants = Vec::new();
    for (changed, word) in changes {
        let mut variant = call.clone();
        if changed.iter().all(|number| parts.generator.set_word(&mut variant, &number.field, word)) {
            variants.push(variant);
        }
    }
    variants
}
