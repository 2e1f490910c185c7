//! Bytecode, and its instrumented execution with cheatcodes.
//!
//! [`code`] is static: it splits each contract into basic blocks, maps them to source lines, and reads storage layouts. In
//! [`evm`], an [`Executor`](evm::Executor) runs one call on a [`Snapshot`](evm::Snapshot) and records an
//! [`Observation`](evm::Observation). Nothing here knows what a bug is.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

pub mod code;
pub mod evm;

use alloy_primitives::{Log, U256};

/// The whole 32-byte words of ABI-encoded data.
pub fn abi_words(data: &[u8]) -> impl Iterator<Item = U256> + Clone {
    data.as_chunks::<32>().0.iter().map(|word| U256::from_be_bytes(*word))
}

/// A log's topics, and then the words of its data.
pub fn log_words(log: &Log) -> impl Iterator<Item = U256> {
    log.topics().iter().map(|topic| U256::from_be_bytes(topic.0)).chain(abi_words(&log.data.data))
}
