//! An [`UnpaidCall`] is one that might go on otherwise if somebody paid something in before it.

use super::context::Context;
use crate::{corpus::State, evm::Unpaid, input::Transaction};
use std::sync::Arc;

/// A call in which a contract has too little ether for a payment.
#[derive(Debug)]
pub(super) struct UnpaidCall {
    /// The state before it.
    pub(super) state: Arc<State>,
    /// The call.
    pub(super) transaction: Transaction,
    /// The payment.
    pub(super) unpaid: Unpaid,
}

impl Context {
    /// Notes a call in which a contract had too little ether.
    pub(super) fn note_unpaid(
        &mut self,
        unpaid: Option<Unpaid>,
        state: &Arc<State>,
        transaction: &Transaction,
        new_path: bool,
    ) {
        let Some(unpaid) = unpaid else { return };
        // Nobody in a test is somebody else than its author says.
        let is_free = self.session.harness.calls.rules().bare.is_none() && state.depth + 1 < self.max_depth;
        self.unpaid.note(transaction.call, new_path, |_| {
            is_free.then(|| UnpaidCall { state: state.clone(), transaction: transaction.clone(), unpaid })
        });
    }
}
