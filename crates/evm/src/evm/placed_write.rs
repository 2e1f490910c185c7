//! A [`PlacedWrite`] is a write to a colliding slot by code that chooses the slot explicitly.

use crate::code::Derivation;
use alloy_primitives::{Address, U256};

/// A write that changes a colliding slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct PlacedWrite {
    /// The account whose storage is written.
    pub account: Address,
    /// The slot.
    pub slot: U256,
    /// Whether it is in transient storage.
    pub is_transient: bool,
    /// The slot's previous value.
    pub before: U256,
    /// The slot's new value.
    pub after: U256,
    /// How the slot was hashed, if it is in a mapping or a dynamic array.
    pub derivation: Option<Derivation>,
    /// Whether the last hash is explicit in the source.
    pub by_hand: bool,
}

impl PlacedWrite {
    /// A mask of the bits that the write changes.
    pub fn changed(&self) -> U256 {
        self.before ^ self.after
    }

    /// Whether both write the same slot, or entries of the same mapping or array.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        let place = |write: &Self| (write.account, write.is_transient, write.derivation, write.by_hand);
        place(self) == place(other) && (self.derivation.is_some() || self.slot == other.slot)
    }

    /// A zeroed placeholder.
    pub(super) fn any() -> Self {
        Self {
            account: Address::ZERO,
            slot: U256::ZERO,
            is_transient: false,
            before: U256::ZERO,
            after: U256::ZERO,
            derivation: None,
            by_hand: false,
        }
    }
}
