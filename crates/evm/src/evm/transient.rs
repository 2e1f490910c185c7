//! Saves what revm clears at the end of a call: the transient storage, for the next call of the same transaction, and the
//! journal's entries, with which a fast run undoes the call.

use super::observed::Observed;
use alloy_primitives::{Address, U256};
use revm::{
    context::result::{EVMError, HaltReason, InvalidTransaction},
    handler::{FrameResult, Handler, MainnetHandler},
};
use std::{cell::Cell, convert::Infallible};

/// The nonzero words in transient storage at the end of a call, each with its account and slot, in order.
pub(super) type Words = Vec<(Address, U256, U256)>;

/// Runs a transaction as mainnet does, and saves its transient storage and its journal entries.
#[derive(Default)]
pub(super) struct CopyingHandler(pub(super) Cell<Words>);

impl Handler for CopyingHandler {
    type Evm = Observed;
    type Error = EVMError<Infallible, InvalidTransaction>;
    type HaltReason = HaltReason;

    fn reward_beneficiary(&self, evm: &mut Observed, result: &mut FrameResult) -> Result<(), Self::Error> {
        let mut words = Words::new();
        for (account, slots) in evm.inner.ctx.journaled_state.transient_storage.iter() {
            let nonzero = slots.iter().filter(|(_, word)| !word.is_zero());
            words.extend(nonzero.map(|(slot, word)| (*account, *slot, *word)));
        }
        words.sort_unstable();
        self.0.set(words);
        MainnetHandler::<_, Self::Error, _>::default().reward_beneficiary(evm, result)?;
        std::mem::swap(&mut evm.undo, &mut evm.inner.ctx.journaled_state.journal);
        Ok(())
    }
}
