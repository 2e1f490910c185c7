//! A [`Scripted`] account is an EOA that is given code for a transaction, so that it can run callbacks.

use super::account_code::AccountCode;
use alloy_primitives::{Address, U256};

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
