//! An [`OldSlot`] shows a layout change that no getter shows: by where the new code stores or reads a variable.

use alloy_primitives::U256;
use bellwether_world::input::Sequence;

/// The slot of a variable in the previous version, and what a compatible version does with it.
#[derive(Debug, Clone)]
pub struct OldSlot {
    pub variable: String,
    /// The setup and one call, or the setup up to the step that shows the change.
    pub sequence: Sequence,
    pub slot: U256,
    /// The variable's bits in the slot.
    pub mask: U256,
    /// The slot that the new code uses.
    pub used: U256,
    /// Whether the slots are those of a mapping's entry.
    pub has_keys: bool,
    pub expected: SlotUsage,
}

/// What a compatible version does with a slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SlotUsage {
    /// It leaves this value in the variable, also if the bits of `stale` were set before.
    Stores {
        value: U256,
        is_address: bool,
        stale: U256,
    },
    Accesses,
    /// It does not access the slot, since the call uses only another variable.
    Avoids,
}

/// A word that a test stores before the last call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoredRead {
    /// The slot of the contract.
    pub slot: U256,
    /// The length slot of an array that must not be empty.
    pub list: Option<U256>,
    /// The word.
    pub word: U256,
    /// The condition on the call's result.
    pub compared: Compared,
}

/// A condition on a call's result after a word was stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Compared {
    /// The result is unchanged if this word is stored instead.
    With(U256),
    /// The result equals this word.
    Output(U256),
}
