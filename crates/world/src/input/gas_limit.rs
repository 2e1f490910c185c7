//! The gas limit that a sender chooses for a [`Transaction`]. The released type cannot take another field, so the limit
//! stands in the place of a callback: the zero address burns all gas but the limit. A call has either one or the other.

use super::{
    sequence::Sequence,
    transaction::{Deed, Reaction, Transaction},
};
use alloy_primitives::{Address, U256};

impl Transaction {
    /// The gas limit, if the sender chose a low one.
    #[must_use]
    pub fn gas_limit(&self) -> Option<u64> {
        match self.reaction.as_deref()? {
            Reaction { account, deed: Deed::BurnGas, answer: Some(gas) } if account.is_zero() => {
                Some(gas.saturating_to())
            }
            _ => None,
        }
    }

    /// The same call with this gas limit, and without a callback.
    #[must_use]
    pub fn with_gas_limit(self, gas: u64) -> Self {
        let limit = Reaction { account: Address::ZERO, deed: Deed::BurnGas, answer: Some(U256::from(gas)) };
        Self { reaction: Some(Box::new(limit)), ..self }
    }

    /// The attacker's callback, and not a gas limit in its place.
    #[doc(hidden)]
    pub fn callback(&self) -> Option<&Reaction> {
        self.reaction.as_deref().filter(|_| self.gas_limit().is_none())
    }
}

impl Sequence {
    /// Whether a call has a gas limit, which the formats of the corpus and the fleet cannot hold.
    #[doc(hidden)]
    pub fn has_gas_limit(&self) -> bool {
        self.transactions.iter().any(|call| call.gas_limit().is_some())
    }
}
