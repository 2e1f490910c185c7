//! Selects a transaction's own call or the reentrant call of its callback.

use bellwether_world::input::Transaction;

/// The account that makes a call within a transaction.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Caller {
    /// Its sender: the transaction itself.
    Sender,
    /// The callback's account: the reentrant call.
    Called,
}

impl Caller {
    pub(super) fn call(self, transaction: &Transaction) -> Option<&Transaction> {
        match self {
            Self::Sender => Some(transaction),
            Self::Called => transaction.callback_call(),
        }
    }

    pub(super) fn call_mut(self, transaction: &mut Transaction) -> Option<&mut Transaction> {
        match self {
            Self::Sender => Some(transaction),
            Self::Called => transaction.callback_call_mut(),
        }
    }
}
