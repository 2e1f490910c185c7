//! A [`CallbackCandidate`] is a transaction that may take another path if one of the EOAs it involves had code.

use alloy_primitives::Address;
use bellwether_search::corpus::State;
use bellwether_world::input::Transaction;
use std::sync::Arc;

/// A transaction that pays an EOA, calls it or checks its code.
#[derive(Debug)]
pub(super) struct CallbackCandidate {
    /// The state before the transaction.
    pub(super) state: Arc<State>,
    /// The call.
    pub(super) transaction: Transaction,
    /// The EOA.
    pub(super) actor: Address,
    /// Whether the transaction depends on the account having code.
    pub(super) wants_code: bool,
    /// The number of such calls of the function so far, this one included.
    pub(super) times: u64,
}
