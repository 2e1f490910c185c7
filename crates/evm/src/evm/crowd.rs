//! The crowd: further accounts for code that counts its users. Every state has them, with ether, without storing them.

use alloy_primitives::{Address, U256, hex};
use revm::state::AccountInfo;

/// The number of accounts.
pub const SIZE: u8 = 100;

/// All bytes of their addresses but the last, which is the account's number.
const PREFIX: [u8; 19] = hex!("c0ffee00000000000000000000000000000000");
/// The balance of each at the start, in wei: a million ether.
const BALANCE: u128 = 10_u128.pow(24);

/// The accounts, in order.
pub fn members() -> impl Iterator<Item = Address> {
    (1..=SIZE).map(|number| Address::from_slice(&[&PREFIX[..], &[number]].concat()))
}

/// The number of an account of the crowd, from 1 on.
pub fn number(address: Address) -> Option<u8> {
    let (number, prefix) = address.split_last()?;
    (*prefix == PREFIX && (1..=SIZE).contains(number)).then_some(*number)
}

/// The state of a member that has not been used yet.
pub(super) fn account(address: Address) -> Option<AccountInfo> {
    number(address).map(|_| AccountInfo { balance: U256::from(BALANCE), ..AccountInfo::default() })
}
