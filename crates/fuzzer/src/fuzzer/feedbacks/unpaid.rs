//! An [`UnpaidCall`] is a transaction that may take another path after a deposit.

use bellwether_evm::evm::Unpaid;
use bellwether_search::corpus::State;
use bellwether_world::input::Transaction;
use std::sync::Arc;

/// A call in which a contract has too little ether for a payment.
#[derive(Debug)]
pub(crate) struct UnpaidCall {
    /// The state before the call.
    pub(crate) state: Arc<State>,
    /// The call.
    pub(crate) transaction: Transaction,
    /// The payment.
    pub(crate) unpaid: Unpaid,
}
