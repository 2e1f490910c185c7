//! Finds a value that may be packed with others.

use alloy_primitives::{Address, U256};

/// Whether a word contains an account, alone or packed with other values.
pub fn holds(word: U256, account: Address) -> bool {
    has_part(&word.to_be_bytes::<32>(), account.as_slice())
}

pub fn has_part(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}
