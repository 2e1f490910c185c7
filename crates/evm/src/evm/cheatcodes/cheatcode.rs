//! A [`Cheatcode`] is a function at a fixed address that the engine implements natively for tests. A [`CheatFamily`]
//! groups related cheatcodes; each family has a file and a section of the table.

use super::{arguments::Arguments, error::CheatError};
use crate::evm::{cheatcode_state::Cheats, hooks::Machine};
use alloy_primitives::{Address, Bytes, U256};
use bellwether_source::{compile::Build, project::ChainConfig};
use revm::context_interface::CreateScheme;

/// Whether a cheatcode is implemented.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Support {
    /// The cheatcode behaves as in Foundry.
    Supported,
    /// The cheatcode is a no-op, since its effect is irrelevant to fuzzing.
    Ignored,
    /// The cheatcode reverts with this reason.
    Unsupported(&'static str),
}

/// A function that tests call.
#[derive(Clone, Copy)]
pub struct Cheatcode {
    /// Its name and parameter types. Structs appear by name.
    pub signature: &'static str,
    /// Its return types; empty if it has none.
    pub returns: &'static str,
    /// Whether it is implemented.
    pub support: Support,
    /// A one-sentence description; empty if the previous entry's description applies.
    pub docs: &'static str,
    pub(super) run: Implementation,
}

impl std::fmt::Debug for Cheatcode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Cheatcode").field("signature", &self.signature).finish_non_exhaustive()
    }
}

impl Cheatcode {
    /// Its name.
    pub fn name(&self) -> &'static str {
        self.signature.split('(').next().unwrap_or(self.signature)
    }
}

/// A group of related cheatcodes.
#[derive(Debug, Clone, Copy)]
pub struct CheatFamily {
    /// The heading in the documentation.
    pub title: &'static str,
    /// A short introduction; may be empty.
    pub about: &'static str,
    /// The cheatcodes.
    pub cheatcodes: &'static [Cheatcode],
}

/// The implementation of a cheatcode.
pub(super) type Implementation = fn(&mut CheatCall<'_>, Arguments<'_>) -> Answer;

/// A cheatcode's ABI-encoded return data, or its error.
pub(super) type Answer = Result<Bytes, CheatError>;

/// A call of a cheatcode.
pub(super) struct CheatCall<'a> {
    /// The EVM context. `cheats` is moved out of it during the call.
    pub(super) machine: &'a mut Machine,
    /// The cheatcode state.
    pub(super) cheats: &'a mut Cheats,
    /// The caller.
    pub(super) caller: Address,
    /// The call depth.
    pub(super) depth: usize,
    /// The remaining gas.
    pub(super) gas: u64,
    /// A contract to deploy. The cheatcode then returns its address.
    pub(super) creation: Option<Creation>,
}

impl CheatCall<'_> {
    /// The chain settings.
    pub(super) fn chain(&self) -> &ChainConfig {
        self.machine.journaled_state.database.chain_or_forge()
    }

    /// The build that the test belongs to.
    pub(super) fn build(&self) -> Option<&Build> {
        self.cheats.artifacts.as_ref()?.build()
    }

    /// Charges gas in proportion to native work. Foundry's cheatcodes are free, but here a loop of them must terminate.
    pub(super) fn charge(&mut self, gas: u64) -> Result<(), CheatError> {
        self.gas = self.gas.checked_sub(gas).ok_or(CheatError::OutOfGas)?;
        Ok(())
    }
}

/// A contract that a cheatcode creates.
#[derive(Debug)]
pub(super) struct Creation {
    /// The deployer.
    pub(super) creator: Address,
    /// `tx.origin` of its constructor.
    pub(super) origin: Address,
    pub(super) scheme: CreateScheme,
    /// The value sent to the constructor, in wei.
    pub(super) value: U256,
    /// The creation code, followed by the constructor arguments.
    pub(super) code: Bytes,
}

/// An implemented cheatcode.
pub(super) const fn supported(
    signature: &'static str,
    returns: &'static str,
    run: Implementation,
    docs: &'static str,
) -> Cheatcode {
    Cheatcode { signature, returns, support: Support::Supported, docs, run }
}

/// A cheatcode that does nothing.
pub(super) const fn ignored(
    signature: &'static str,
    returns: &'static str,
    run: Implementation,
    docs: &'static str,
) -> Cheatcode {
    Cheatcode { signature, returns, support: Support::Ignored, docs, run }
}

/// A cheatcode that reverts as unsupported.
pub(super) const fn unsupported(signature: &'static str, returns: &'static str, reason: &'static str) -> Cheatcode {
    Cheatcode { signature, returns, support: Support::Unsupported(reason), docs: "", run: |_, _| Ok(Bytes::new()) }
}
