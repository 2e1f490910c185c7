//! Mutates all leaves of a test's arguments at once. Independently drawn leaves are rarely all ordinary (to pass
//! `vm.assume`) or all extreme (to overflow wide arithmetic).

use super::{number, types::Type, value::Value};
use alloy_primitives::U256;
use rand::{Rng, RngExt};

impl Type {
    /// Replaces the addresses and unsigned numbers of `value` by random ones. Numbers are not zero and have at most `width` bits.
    pub(crate) fn randomize<R: Rng + ?Sized>(&self, rng: &mut R, value: &mut Value, width: usize) {
        self.for_each_leaf(value, &mut |ty, leaf| match (ty, leaf) {
            (Self::Uint(_), Value::Uint(word, bits)) => *word = number::random(rng, width.min(*bits)).max(U256::ONE),
            (_, Value::Address(address)) => rng.fill(address.as_mut_slice()),
            (_, Value::FixedBytes(word, length)) => rng.fill(&mut word[..*length]),
            _ => {}
        });
    }

    /// Moves every unsigned number of `value` to just below its maximum.
    pub(crate) fn saturate<R: Rng + ?Sized>(&self, rng: &mut R, value: &mut Value) {
        self.for_each_leaf(value, &mut |ty, leaf| {
            if let (Self::Uint(_), Value::Uint(word, bits)) = (ty, leaf) {
                *word = (U256::MAX >> (256 - *bits)) - U256::from(rng.random_range(0..4u8));
            }
        });
    }

    /// Wraps out-of-range enum values, which the ABI decoder would reject, into range.
    pub(crate) fn clamp_enums(&self, value: &mut Value) {
        self.for_each_leaf(value, &mut |ty, leaf| {
            if let (Self::Enum { members, .. }, Value::Uint(word, _)) = (ty, leaf) {
                *word %= U256::from(*members.max(&1));
            }
        });
    }

    fn for_each_leaf(&self, value: &mut Value, visit: &mut impl FnMut(&Self, &mut Value)) {
        match (self, value) {
            (Self::Array(inner) | Self::FixedArray(inner, _), Value::Array(items) | Value::FixedArray(items)) => {
                items.iter_mut().for_each(|item| inner.for_each_leaf(item, visit));
            }
            (Self::Tuple { fields, .. }, Value::Tuple(items)) => {
                fields.iter().zip(items).for_each(|(field, item)| field.ty.for_each_leaf(item, visit));
            }
            (_, leaf) => visit(self, leaf),
        }
    }
}
