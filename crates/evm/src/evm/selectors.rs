//! Selectors of the ERC-20 functions that several layers recognise in calldata or bytecode.

use alloy_primitives::hex;

/// `approve(address,uint256)`.
pub const APPROVE: [u8; 4] = hex!("095ea7b3");
/// `balanceOf(address)`.
pub const BALANCE_OF: [u8; 4] = hex!("70a08231");
/// `transfer(address,uint256)`.
pub const TRANSFER: [u8; 4] = hex!("a9059cbb");
/// `transferFrom(address,address,uint256)`, which ERC-721 has too.
pub const TRANSFER_FROM: [u8; 4] = hex!("23b872dd");
