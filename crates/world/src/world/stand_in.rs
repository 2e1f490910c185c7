//! The stub ("stand-in" in settings and output): a contract whose return values the fuzzer sets. The bytecode is
//! checked in beside its source, `stand_in.sol`; a test recompiles it.

use alloy_primitives::{Bytes, hex};

/// The Solidity source of the stub.
pub const SOURCE: &str = include_str!("stand_in.sol");

/// Its creation code, as solc 0.8.30 makes it for Byzantium with 200 optimizer runs and without metadata.
const CREATION: &str = include_str!("stand_in.hex");

/// Its creation code.
///
/// # Panics
///
/// Never: the file holds hexadecimal digits.
pub fn creation() -> Bytes {
    hex::decode(CREATION.trim()).expect("hexadecimal digits").into()
}
