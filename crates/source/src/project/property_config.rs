//! A [`PropertyConfig`] holds the settings of `echidna.yaml` or `medusa.json` that affect how a property harness is
//! called.

use alloy_primitives::Address;

/// How contracts with properties are called.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct PropertyConfig {
    /// The test mode.
    pub mode: TestMode,
    /// The deployer of the harness.
    pub deployer: Option<Address>,
    /// The transaction senders; empty means all accounts.
    pub senders: Vec<Address>,
    /// The sender of property checks.
    pub property_sender: Option<Address>,
    /// Additional name prefixes of boolean properties.
    pub prefixes: Vec<String>,
    /// An allowlist or denylist of functions, as `Contract.function(types)`.
    pub functions: FunctionFilter,
    /// The maximum delay before a call, in seconds and in blocks.
    pub max_delay: (Option<u64>, Option<u64>),
    /// The maximum `msg.value` of a call, in wei.
    pub max_value: Option<u64>,
    /// The maximum length of a call sequence.
    pub max_calls: Option<usize>,
    /// Whether the fuzzer also calls the contracts that the harness creates.
    pub all_contracts: bool,
}

/// The test mode of Echidna or Medusa.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum TestMode {
    /// Properties.
    #[default]
    Properties,
    /// Maximizing return values.
    Optimization,
    /// Assertions only, without property functions.
    Assertions,
}

/// Which functions are called.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum FunctionFilter {
    /// A denylist.
    AllBut(Vec<String>),
    /// An allowlist.
    Only(Vec<String>),
}

impl Default for FunctionFilter {
    fn default() -> Self {
        Self::AllBut(Vec::new())
    }
}

impl FunctionFilter {
    pub fn entries(&self) -> &[String] {
        let (Self::AllBut(entries) | Self::Only(entries)) = self;
        entries
    }

    /// Whether a function of a contract is called.
    pub fn calls(&self, contract: &str, signature: &str) -> bool {
        let is_it = |listed: &String| {
            let (of, function) = listed.split_once('.').unwrap_or((contract, listed));
            of == contract && function == signature
        };
        match self {
            Self::AllBut(listed) => !listed.iter().any(is_it),
            Self::Only(listed) => listed.iter().any(is_it),
        }
    }
}

/// The configurations of Echidna and Medusa.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct PropertyConfigs {
    /// `echidna.yaml`.
    pub echidna: Option<PropertyConfig>,
    /// `medusa.json`.
    pub medusa: Option<PropertyConfig>,
}

impl PropertyConfigs {
    /// Selects the configuration for a contract by its function names.
    pub fn of_contract<'a>(&self, mut functions: impl Iterator<Item = &'a String>) -> Option<&PropertyConfig> {
        if functions.any(|name| name.starts_with("echidna_")) {
            return self.echidna.as_ref().or(self.medusa.as_ref());
        }
        self.medusa.as_ref().or(self.echidna.as_ref())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_excludes_or_selects_functions() {
        let all_but = FunctionFilter::AllBut(vec!["A.f()".to_owned()]);
        assert_eq!([("A", "f()"), ("A", "g()"), ("B", "f()")].map(|(of, f)| all_but.calls(of, f)), [false, true, true]);
        let only = FunctionFilter::Only(vec!["A.f()".to_owned()]);
        assert_eq!([("A", "f()"), ("A", "g()"), ("B", "f()")].map(|(of, f)| only.calls(of, f)), [true, false, false]);
    }
}
