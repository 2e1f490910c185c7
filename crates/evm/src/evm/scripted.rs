//! A [`Scripted`] account is an EOA that is given code for a transaction, so that it can run callbacks.

use super::account_code::AccountCode;
use alloy_primitives::{Address, Bytes, U256};

/// An EOA with injected code and its callback script.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Scripted {
    /// The account.
    pub account: Address,
    /// Its code.
    pub code: AccountCode,
    /// Its storage, which holds the script.
    pub storage: Vec<(U256, U256)>,
}

impl Scripted {
    /// Stands for a call's gas limit, for which the released [`Call`](super::Call) has no field. No account gets code.
    #[doc(hidden)]
    pub fn of_gas_limit(gas: u64) -> Self {
        Self { account: Address::ZERO, code: Bytes::new().into(), storage: vec![(U256::MAX, U256::from(gas))] }
    }

    pub(super) fn gas_limit(&self) -> Option<u64> {
        match self.storage[..] {
            [(U256::MAX, gas)] if self.account.is_zero() => Some(gas.saturating_to()),
            _ => None,
        }
    }
}
