//! Keeps accounts without code out of the contract parameters of setup calls.

use crate::input::{CallTable, Transaction, Type};
use alloy_primitives::Address;

/// Replaces each contract argument that is not a deployed instance with a matching one. The zero address stays: it
/// switches an optional dependency off.
pub fn replace_codeless(transaction: &mut Transaction, calls: &CallTable) {
    let function = calls.function(transaction.call);
    let is_deployed = |address: &Address| calls.at(*address).is_some_and(|id| calls.is_used(id));
    transaction.replace_words(calls, |field, word| {
        let Type::Contract { name, .. } = field.leaf(function)? else { return None };
        if word.is_zero() || is_deployed(&Address::from_word(word.into())) {
            return None;
        }
        calls.fitting().get(name)?.iter().copied().find(is_deployed).map(|address| address.into_word().into())
    });
}
