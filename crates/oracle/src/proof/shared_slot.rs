//! A [`SharedSlot`] is the proof that two contracts, which run on one storage, use the same bytes of it.

use alloy_primitives::U256;
use bellwether_source::compile::ContractId;
use bellwether_world::{
    harness::Harness,
    input::{Function, Transaction},
};
use std::sync::Arc;

/// A call of one contract that uses the bytes of another's variable.
#[derive(Debug, Clone)]
pub struct SharedSlot {
    /// The world of the called contract, and the call after its setup.
    pub harness: Arc<Harness>,
    pub call: Transaction,
    pub slot: U256,
    /// The shared bits of the slot.
    pub mask: U256,
    /// The length slots of the arrays that must not be empty.
    pub lists: Vec<U256>,
    pub effect: SlotEffect,
    /// The other contract, and the name of its variable.
    pub owner: (ContractId, String),
    /// A function by which the other contract accesses the slot, with zeros as arguments and in empty storage.
    pub owners_access: Option<Function>,
}

/// What a call does with the bits of a slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SlotEffect {
    /// It changes them if the slot holds this word.
    Overwrites(U256),
    /// It ends differently for these two words.
    DependsOn([U256; 2]),
}
