//! A [`CallbackCandidate`] is a transaction that may take another path if one of the EOAs it involves had code.

use alloy_primitives::Address;
use bellwether_search::corpus::State;
use bellwether_world::input::Transaction;
use std::sync::Arc;

/// A transaction that pays an EOA, calls it or checks its code.
#[derive(Debug)]
pub(crate) struct CallbackCandidate {
    /// The state before the transaction.
    pub(crate) state: Arc<State>,
    /// The call.
    pub(crate) transaction: Transaction,
    /// The EOA.
    pub(crate) actor: Address,
    /// Whether the transaction depends on the account having code.
    pub(crate) wants_code: bool,
    /// The number of such calls of the function so far, this one included.
    pub(crate) times: u64,
}
