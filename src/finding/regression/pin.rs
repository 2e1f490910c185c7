//! The checks of a test that pins what a call does.

use super::layout::Lines;
use crate::input::print::solidity_string;
use alloy_dyn_abi::DynSolType;
use alloy_primitives::{Address, B256, Bytes, Log, U256, hex, keccak256};

/// Something that holds after the last call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Assertion {
    /// Whether it succeeds, and its return or revert data if that matters.
    Ends(bool, Option<Bytes>),
    Balance(Address, U256),
    /// An account, a slot and its word.
    Stores(Address, U256, U256),
    Emits(Vec<Log>),
}

/// The statements before and after the last call, which sets `success` and `result`.
#[derive(Debug)]
pub(super) struct Pin {
    pub(super) before: String,
    pub(super) after: String,
}

impl Pin {
    pub(super) fn new(assertions: &[Assertion], message: &str, name: impl Fn(Address) -> String) -> Self {
        let (mut before, mut after) = (Lines::default(), Lines::default());
        for assertion in assertions {
            match assertion {
                Assertion::Ends(success, output) => {
                    after.require(if *success { "success" } else { "!success" }, message);
                    if let Some(output) = output {
                        after.require(&format!("keccak256(result) == keccak256({})", expression(output)), message);
                    }
                }
                Assertion::Balance(account, wei) => {
                    after.require(&format!("{}.balance == {wei}", name(*account)), message)
                }
                Assertion::Stores(account, slot, word) => {
                    after.require(&format!("_wordAt({}, {slot}) == {word}", name(*account)), message);
                }
                Assertion::Emits(logs) => {
                    before.line("_recordEvents();");
                    let digest = logs.iter().fold(B256::ZERO, |digest, log| {
                        let words = std::iter::once(&digest).chain(log.topics()).flat_map(|word| word.0);
                        keccak256(words.chain(log.data.data.iter().copied()).collect::<Vec<u8>>())
                    });
                    after.require(&format!("_eventsHash() == {digest}"), message);
                }
            }
        }
        Self { before: before.text, after: after.text }
    }

    /// The name and text of each support function that it calls.
    pub(super) fn support(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        let all =
            [("_wordAt", include_str!("support/word_at.sol")), ("_eventsHash", include_str!("support/events.sol"))];
        all.into_iter().filter(|(name, _)| self.after.contains(name))
    }
}

/// Return or revert data as Solidity: readable if it is a revert string or a few words.
fn expression(data: &[u8]) -> String {
    let reason = data.strip_prefix(&keccak256("Error(string)")[..4]).and_then(|encoded| {
        let value = DynSolType::String.abi_decode(encoded).ok().filter(|value| value.abi_encode() == encoded)?;
        value.as_str().map(solidity_string)
    });
    match (reason, data.len()) {
        (Some(reason), _) => format!("abi.encodeWithSignature(\"Error(string)\", {reason})"),
        (None, 32 | 64 | 96 | 128) => {
            let words = data.chunks(32).map(|word| format!("uint256({})", U256::from_be_slice(word)));
            format!("abi.encode({})", Vec::from_iter(words).join(", "))
        }
        _ => format!("hex\"{}\"", hex::encode(data)),
    }
}
