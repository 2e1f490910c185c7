//! Varies the arguments of a call that fails a check.

use super::lab::Lab;
use crate::proof::ComparedWord;
use alloy_primitives::U256;
use bellwether_world::{
    input::{Field, Transaction, Type, ValuePart},
    world::ACTORS,
};

/// The most calls that are tried: four arguments with a dozen values each. Heuristic.
const MAX_TRIED: usize = 48;

/// Commonly required lengths, in bytes: an address, one word and two words.
const LENGTHS: [u64; 3] = [20, 32, 64];

/// Variants of the call that each change one argument or `msg.value`. Values near the compared operands are included.
pub(crate) fn others(lab: &Lab<'_>, call: &Transaction, sides: Option<[ComparedWord; 2]>) -> Vec<Transaction> {
    let function = lab.harness.calls.function(call.call);
    let fields = other_words(lab, call, sides);
    let mut others: Vec<Transaction> = Vec::new();
    // All fields get their first value before any gets its second.
    for nth in 0..fields.iter().map(|field| field.others.len()).max().unwrap_or(0) {
        for OtherWords { field, word, others: words } in &fields {
            let Some(value) = words.get(nth).filter(|value| *value != word) else { continue };
            let mut other = call.clone();
            if other.set_word(function, field, *value) && !others.contains(&other) {
                others.push(other);
                if others.len() == MAX_TRIED {
                    return others;
                }
            }
        }
    }
    others
}

/// The call with other values in all arguments at once, distinct where possible.
pub(crate) fn others_together(lab: &Lab<'_>, call: &Transaction) -> Vec<Transaction> {
    let function = lab.harness.calls.function(call.call);
    let fields = other_words(lab, call, None);
    let longest = fields.iter().map(|field| field.others.len()).max().unwrap_or(0);
    let together = (0..longest).map(|nth| {
        let mut other = call.clone();
        for (place, OtherWords { field, others: words, .. }) in fields.iter().enumerate() {
            other.set_word(function, field, words[(nth + place) % words.len()]);
        }
        other
    });
    together.take(MAX_TRIED).collect()
}

fn other_words(lab: &Lab<'_>, call: &Transaction, sides: Option<[ComparedWord; 2]>) -> Vec<OtherWords> {
    let function = lab.harness.calls.function(call.call);
    let one = U256::ONE;
    let is_tried = |field: &Field| matches!(field, Field::Argument { .. } | Field::Value);
    let fields = call.words(&lab.harness.calls).into_iter().filter(|(field, _)| is_tried(field));
    let with_others = fields.map(|(field, word)| {
        let ty = match field {
            Field::Argument { index, .. } => Some(&function.inputs[usize::from(index)].ty),
            _ => None,
        };
        let near = sides.iter().flatten().flat_map(|side| [side.word, side.word.wrapping_sub(one)]);
        let plain = [U256::ZERO, one, U256::from(2), word.wrapping_sub(one), word.wrapping_add(one), word >> 1];
        let plain = plain.into_iter().chain(near).chain([U256::from(1_000_000_007)]);
        let others = match ty {
            _ if is_length(&field) => plain.chain(LENGTHS.map(U256::from)).collect(),
            Some(Type::Address | Type::Contract { .. }) => {
                ACTORS.iter().map(|actor| actor.address.into_word().into()).collect()
            }
            // `bytesN` values are left-aligned.
            Some(Type::FixedBytes(_)) => plain.flat_map(|word| [word, word << 248]).collect(),
            _ => plain.collect(),
        };
        OtherWords { field, word, others }
    });
    with_others.collect()
}

/// Whether a field is the length of an array, of `bytes` or of a string.
fn is_length(field: &Field) -> bool {
    matches!(field, Field::Argument { position, .. } if position.part == ValuePart::Length)
}

/// An argument, and the values to try for it.
struct OtherWords {
    field: Field,
    word: U256,
    others: Vec<U256>,
}
