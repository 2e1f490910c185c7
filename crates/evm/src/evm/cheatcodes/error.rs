//! A [`CheatError`] is a cheatcode's revert reason. As in Foundry, it is encoded as `CheatcodeError(string)`, or as
//! magic bytes for the test runner.

use crate::evm::selectors::CHEATCODE_ERROR;
use alloy_primitives::Bytes;
use bellwether_fork::fork::{Missing, reads};
use std::borrow::Cow;

/// A call of an unsupported or unknown cheatcode.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::evm) struct MissingCheatcode {
    /// Its name; empty if it is not known.
    pub(in crate::evm) name: &'static str,
    /// The first four bytes of the calldata.
    pub(in crate::evm) selector: [u8; 4],
}

/// Why a cheatcode reverts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::evm) enum CheatError {
    /// A message, prefixed with the cheatcode's name.
    Message(Cow<'static, str>),
    /// An assertion's failure message, without a prefix.
    Assertion(String),
    /// Raw revert data.
    Data(Bytes),
    /// The cheatcode ran out of gas.
    OutOfGas,
    /// The cheatcode is unsupported, for this reason.
    Unsupported(Cow<'static, str>),
    /// An environment variable that a fork may need is unset. A test can catch this error; if the test fails instead,
    /// it counts as not run.
    Unset(String),
}

/// Voids the transaction, so that `try`/`catch` cannot hide the missing fork state.
impl From<Missing> for CheatError {
    fn from(missing: Missing) -> Self {
        reads::record_miss(missing);
        Self::OutOfGas
    }
}

impl CheatError {
    /// The calldata does not match the cheatcode's parameters.
    pub(super) const MALFORMED: Self = Self::Message(Cow::Borrowed("its arguments are malformed"));

    /// An error with this message.
    pub(super) fn new(message: impl Into<Cow<'static, str>>) -> Self {
        Self::Message(message.into())
    }

    /// Turns a library's error into a message that starts with `what`.
    pub(super) fn context<E: std::fmt::Display>(what: &str) -> impl FnOnce(E) -> Self {
        move |error| Self::new(format!("{what}: {error}"))
    }

    /// The data with which the cheatcode of this name reverts.
    pub(super) fn encode(&self, name: &str) -> Bytes {
        match self {
            Self::Message(message) => revert(&format!("vm.{name}: {message}")),
            Self::Unset(message) => revert(&format!("vm.{name}: {message}")),
            Self::Assertion(message) => revert(message),
            Self::Data(data) => data.clone(),
            Self::OutOfGas => Bytes::new(),
            Self::Unsupported(why) => revert(&format!("vm.{name} is not supported: {why}")),
        }
    }
}

/// Fails with `message` unless the condition holds.
pub(super) fn ensure(holds: bool, message: &'static str) -> Result<(), CheatError> {
    if holds { Ok(()) } else { Err(CheatError::new(message)) }
}

/// A `CheatcodeError` with this text.
pub(in crate::evm) fn revert(text: &str) -> Bytes {
    let mut data = CHEATCODE_ERROR.to_vec();
    data.extend_from_slice(&super::returns::text(text));
    data.into()
}
