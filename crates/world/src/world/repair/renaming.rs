//! A [`Renaming`] lets an argument stand for an earlier result. When a repeated call returns, logs or creates another id
//! than it did originally, the later calls that passed the old id pass the new one. Sequences hold only concrete values.

use super::{
    guard::Guards,
    step::{KnownCall, Origin},
};
use crate::input::{Choice, Field, Generator, Transaction, Type, generate::MAX_SECONDS};
use alloy_primitives::{Address, U256};
use std::collections::BTreeMap;

/// A number of at most this many bits may equal an id by chance, so it is renamed only where it is used as a key.
const SMALL_BITS: usize = 8;
/// A chain with an earlier timestamp is a test's, on which dates cannot be told from amounts.
const FIRST_DATE: u64 = 1_000_000_000;

/// The new word for each old one, with its origin. A word without an origin was chosen, and stays.
#[derive(Debug, Clone, Default)]
pub struct Renaming(BTreeMap<U256, (Option<Origin>, U256)>);

impl Renaming {
    pub fn of(pairs: impl IntoIterator<Item = (U256, U256)>) -> Self {
        Self(pairs.into_iter().map(|(old, new)| (old, (None, new))).collect())
    }

    /// Pairs the results and arguments of a step with those of its repetition.
    pub fn learn(&mut self, original: &KnownCall, repeated: &KnownCall, generator: &Generator, guards: &Guards) {
        let mut unpaired = repeated.results.to_vec();
        for &(origin, old) in &original.results {
            let Some(at) = unpaired.iter().position(|(other, _)| *other == origin) else { continue };
            let (_, new) = unpaired.remove(at);
            if old != new && self.0.get(&old).is_none_or(|(known, _)| Some(origin) < *known) {
                self.0.insert(old, (Some(origin), new));
            }
        }
        if original.call.arguments == repeated.call.arguments && original.call.value == repeated.call.value {
            return;
        }
        for (field, old) in original.call.words(&generator.calls) {
            let is_passed = matches!(field, Field::Argument { .. } | Field::Value)
                && (old.bit_len() > SMALL_BITS || guards.may_be_key(original.call.call, &field));
            if let Some(new) = repeated.call.word(&field).filter(|new| is_passed && *new != old) {
                self.0.entry(old).or_insert((None, new));
            }
        }
    }

    /// The call with the new words.
    pub fn apply(&self, call: &Transaction, generator: &Generator, guards: &Guards) -> Transaction {
        let mut renamed = call.clone();
        if self.0.is_empty() {
            return renamed;
        }
        for Choice { field, word: old, ty } in call.choices(&generator.calls) {
            let Some((_, new)) = self.0.get(&old) else { continue };
            let is_reference = match ty {
                Some(ty) => old.bit_len() > SMALL_BITS || !ty.is_address() && guards.may_be_key(call.call, &field),
                None => field == Field::Sender && call.callback.is_none(),
            };
            if is_reference {
                generator.set_word(&mut renamed, &field, *new);
            }
        }
        if let Some((_, new)) = call.at.and_then(|at| self.0.get(&at.into_word().into())) {
            renamed.at = Some(Address::from_word((*new).into()));
        }
        renamed
    }

    /// The call of a step, for a chain whose time is `now`. A date that lay ahead of the step lies as far ahead again.
    pub fn call_of(&self, step: &KnownCall, now: u64, generator: &Generator, guards: &Guards) -> Transaction {
        let mut call = self.apply(&step.call, generator, guards);
        let then = step.timestamp.saturating_sub(step.call.env.seconds);
        if now == then || then < FIRST_DATE || !generator.calls.block_reads.timestamp {
            return call;
        }
        let function = generator.calls.function(call.call);
        call.replace_words(&generator.calls, |field, word| {
            let ahead = u64::try_from(word).ok()?.checked_sub(then)?;
            let is_date = ahead <= MAX_SECONDS && matches!(field.leaf(function), Some(Type::Uint(_)));
            (is_date && step.call.word(field) == Some(word)).then(|| U256::from(now.saturating_add(ahead)))
        });
        call
    }
}
