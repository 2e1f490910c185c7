//! An [`ExpectedCall`] is a pending `expectCall`, and an [`ExpectedCreate`] a pending `expectCreate`.

use alloy_primitives::{Address, Bytes, U256, hex};

/// The gas stipend of a call with value, which a test's expected gas excludes.
const STIPEND: u64 = 2_300;

/// An expected call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::evm) struct ExpectedCall {
    /// The expected callee.
    pub(in crate::evm) callee: Address,
    /// A prefix of the calldata.
    pub(in crate::evm) calldata: Bytes,
    /// The expected `msg.value`, in wei; `None` for any.
    pub(in crate::evm) value: Option<U256>,
    /// The expected gas limit; `None` for any.
    pub(in crate::evm) gas: Option<u64>,
    /// The minimum gas; `None` for any.
    pub(in crate::evm) min_gas: Option<u64>,
    /// Whether only a DELEGATECALL counts.
    pub(in crate::evm) is_delegated: bool,
    /// The expected number of calls.
    pub(in crate::evm) count: u64,
    /// Whether `count` is exact rather than a minimum.
    pub(in crate::evm) is_exact: bool,
    /// The number of matching calls so far.
    pub(in crate::evm) seen: u64,
}

impl ExpectedCall {
    /// Adds the stipend to the expected gas of a call with value.
    pub(in crate::evm) fn with_stipend(mut self) -> Self {
        if self.value.is_some_and(|value| !value.is_zero()) {
            self.gas = self.gas.map(|gas| gas.saturating_add(STIPEND));
            self.min_gas = self.min_gas.map(|gas| gas.saturating_add(STIPEND));
        }
        self
    }

    /// Whether a call matches.
    pub(in crate::evm) fn fits(&self, callee: Address, input: &[u8], value: Option<U256>, gas: u64) -> bool {
        self.callee == callee
            && input.starts_with(&self.calldata)
            && (self.value.is_none() || self.value == value)
            && self.gas.is_none_or(|expected| expected == gas)
            && self.min_gas.is_none_or(|least| least <= gas)
    }

    /// The failure message, if the expectation is unmet.
    pub(in crate::evm) fn failure_message(&self) -> Option<String> {
        let holds = if self.is_exact { self.seen == self.count } else { self.seen >= self.count };
        if holds {
            return None;
        }
        let parts = [
            Some(format!("data {}", hex::encode_prefixed(&self.calldata))),
            self.value.map(|value| format!("value {value}")),
            self.gas.map(|gas| format!("gas {gas}")),
            self.min_gas.map(|gas| format!("minimum gas {gas}")),
        ];
        let expected: Vec<String> = parts.into_iter().flatten().collect();
        Some(format!(
            "expected call to {} with {} to be called {}, but was called {}",
            self.callee,
            expected.join(", "),
            times(self.count),
            times(self.seen)
        ))
    }
}

fn times(count: u64) -> String {
    format!("{count} time{}", if count == 1 { "" } else { "s" })
}

/// An expected creation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::evm) struct ExpectedCreate {
    /// The expected runtime code.
    pub(in crate::evm) code: Bytes,
    /// The expected deployer.
    pub(in crate::evm) deployer: Address,
    /// Whether CREATE2 is expected, rather than CREATE.
    pub(in crate::evm) by_create2: bool,
}

impl ExpectedCreate {
    /// The failure message for a missing creation.
    pub(in crate::evm) fn failure_message(&self) -> String {
        let scheme = if self.by_create2 { "CREATE2" } else { "CREATE" };
        let code = hex::encode_prefixed(&self.code);
        format!("expected {scheme} call by address {:#x} for bytecode {code} but not found", self.deployer)
    }
}
