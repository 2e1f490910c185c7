//! A [`ForeignCall`] is a call from another fuzzer's corpus, with that fuzzer's addresses.

use alloy_primitives::{Address, U256};

/// A fuzzer whose corpus is read and written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Format {
    /// Foundry's `forge`: a `corpus_dir`, and the failures that it keeps.
    Forge,
    /// Echidna: the folders `coverage` and `reproducers` of its corpus.
    Echidna,
    /// Medusa: the folders `call_sequences` and `test_results` of its corpus.
    Medusa,
}

/// A call from another fuzzer's corpus.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ForeignCall {
    /// The sender.
    pub sender: Address,
    /// The address that is called, in the world of the fuzzer.
    pub target: Address,
    /// The calldata.
    pub calldata: Vec<u8>,
    /// The call value, in wei.
    pub value: U256,
    /// The delay before the call, in seconds.
    pub seconds: u64,
    /// The delay before the call, in blocks.
    pub blocks: u64,
}
