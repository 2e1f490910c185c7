//! An [`Assertion`] is a part of the behaviour that a test pins.

use alloy_primitives::{Address, Bytes, Log, U256};

/// A condition that holds after the last call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Assertion {
    /// Whether the call succeeds, and optionally its return or revert data.
    Ends(bool, Option<Bytes>),
    Balance(Address, U256),
    /// An account, a slot and its word.
    Stores(Address, U256, U256),
    /// The call emits exactly these events.
    Emits(Vec<Log>),
    /// Of these events of the call, the one at this index matters.
    Event(Vec<Log>, usize),
    /// The call succeeds. If it returns one word, this may hold its ABI type and value.
    Returns(Option<(String, U256)>),
    /// The call reverts, for any reason.
    Reverts,
    /// The earlier calls that succeed now must succeed.
    Prepared,
}
