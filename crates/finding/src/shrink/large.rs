//! Rounds large numbers to powers of two, which explain an overflow or a truncation better than the smallest failing
//! value does.

use super::{attempt::Attempt, together::is_number};
use alloy_primitives::U256;
use bellwether_world::input::{CallTable, Field, Transaction, brief::short};

/// A number with more bits than this is large. Heuristic.
const LARGE_BITS: usize = 64;

impl Attempt<'_> {
    /// Replaces each large number that has no exact short form, or is slightly above a power of two, with the smallest
    /// failing power of two. Each is first tried without ether, since the price may overflow to zero.
    pub(super) fn round_large(&mut self) {
        let calls = self.harness.calls.clone();
        for index in 0..self.best.transactions.len() {
            for field in large_numbers(&self.best.transactions[index], &calls) {
                let function = calls.function(self.best.transactions[index].call);
                let mut powers = (LARGE_BITS..256).map(|bits| U256::ONE << bits);
                let _ = powers.any(|power| {
                    let mut rounder = self.best.clone();
                    let call = &mut rounder.transactions[index];
                    if !call.set_word(function, &field, power) {
                        return false;
                    }
                    let mut unpaid = rounder.clone();
                    unpaid.transactions[index].value = U256::ZERO;
                    self.keep(unpaid) || self.keep(rounder)
                });
            }
        }
    }
}

/// The arguments of a call that are large numbers without a short form, or a bit more than a power of two.
fn large_numbers(call: &Transaction, calls: &CallTable) -> Vec<Field> {
    let is_argument = |field: &Field| matches!(field, Field::Argument { .. }) && is_number(call, calls, field);
    let has_short_form = |word: U256| !short(&word.to_string()).contains(['≈', '+']);
    let is_long = |word: U256| word.bit_len() > LARGE_BITS && !has_short_form(word);
    let large = call.words(calls).into_iter().filter(|(field, word)| is_argument(field) && is_long(*word));
    large.map(|(field, _)| field).collect()
}
