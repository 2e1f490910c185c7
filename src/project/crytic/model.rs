//! A [`CryticConfig`] is one configuration of Echidna or Medusa, with the tool's defaults filled in.

use crate::project::{
    chain::ChainConfig, document::DocumentNode, fork_settings::ForkConfig, property_config::PropertyConfig,
};
use alloy_primitives::{Address, Bytes, U256, address};
use std::collections::{BTreeMap, BTreeSet};

/// The default deployer of both tools.
pub(crate) const DEPLOYER: Address = address!("0x0000000000000000000000000000000000030000");
/// The default senders of both tools.
pub(crate) const SENDERS: [Address; 3] = [
    address!("0x0000000000000000000000000000000000010000"),
    address!("0x0000000000000000000000000000000000020000"),
    DEPLOYER,
];
/// The default gas limit of a transaction in both tools.
pub(crate) const CALL_GAS: u64 = 12_500_000;

/// The fuzzer that a configuration is written for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Tool {
    #[default]
    Echidna,
    Medusa,
}

/// How a harness is deployed, called and judged.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct CryticConfig {
    pub(crate) tool: Tool,
    /// The file, relative to the project's root. Empty for the defaults.
    pub(crate) file: String,
    /// The folder whose contracts it applies to, with a trailing slash. Empty for the whole project.
    pub(crate) scope: String,
    /// Senders, filters and limits, as the file gives them.
    pub(crate) calls: PropertyConfig,
    pub(crate) chain: ChainConfig,
    pub(crate) fork: ForkConfig,
    pub(crate) tests_properties: bool,
    pub(crate) optimizes: bool,
    pub(crate) optimization_prefixes: Vec<String>,
    /// The panic codes that fail a test; 1 is `assert`. Empty unless assertions are tested.
    pub(crate) failing_panics: BTreeSet<u64>,
    pub(crate) calls_views: bool,
    /// The most wei that a call sends.
    pub(crate) max_value: Option<U256>,
    /// The initial balance of the senders and the deployer.
    pub(crate) sender_balance: Option<U256>,
    /// The harness's address, unless the deployer's nonce decides it.
    pub(crate) address: Option<Address>,
    /// The wei for the constructor of a harness that `targets` does not name.
    pub(crate) balance: U256,
    /// The harnesses in the order of their deployment, with the wei for each constructor.
    pub(crate) targets: Vec<(String, U256)>,
    /// The contracts that are deployed first, at fixed addresses.
    pub(crate) predeploys: Vec<(String, Address)>,
    /// Creation code that is deployed first, at fixed addresses.
    pub(crate) bytecodes: Vec<(Bytes, Address)>,
    /// Constructor arguments, by contract and parameter. Every scalar is a string.
    pub(crate) arguments: BTreeMap<String, serde_json::Value>,
}

impl CryticConfig {
    pub(crate) fn deployer(&self) -> Address {
        self.calls.deployer.unwrap_or(DEPLOYER)
    }

    pub(crate) fn senders(&self) -> &[Address] {
        if self.calls.senders.is_empty() { &SENDERS } else { &self.calls.senders }
    }

    /// The sender of property checks.
    pub(crate) fn property_sender(&self) -> Address {
        match self.tool {
            Tool::Echidna => self.calls.property_sender.unwrap_or(SENDERS[0]),
            Tool::Medusa => self.senders()[0],
        }
    }

    /// The most seconds and blocks between two calls.
    pub(crate) fn max_delay(&self) -> (Option<u64>, Option<u64>) {
        let (seconds, blocks) = self.calls.max_delay;
        (seconds.or(Some(604_800)), blocks.or(Some(60_480)))
    }

    pub(crate) fn tests_assertions(&self) -> bool {
        !self.failing_panics.is_empty()
    }

    pub(crate) fn has_target(&self, contract: &str) -> bool {
        self.targets.iter().any(|(name, _)| name == contract)
    }
}

/// The values of a document, by dotted path. A wrong value counts as missing; the key table warns about it.
#[derive(Clone, Copy)]
pub(super) struct Values<'a>(pub(super) Option<&'a DocumentNode>);

impl<'a> Values<'a> {
    pub(super) fn at(self, path: &str) -> Self {
        Self(self.0.and_then(|node| node.at(path)))
    }

    pub(super) fn get<T>(self, path: &str, read: impl FnOnce(&'a DocumentNode) -> Option<T>) -> Option<T> {
        self.at(path).0.and_then(read)
    }

    pub(super) fn flag(self, path: &str, default: bool) -> bool {
        self.get(path, DocumentNode::boolean).unwrap_or(default)
    }

    pub(super) fn list<T>(self, path: &str, read: impl Fn(&'a DocumentNode) -> Option<T>) -> Vec<T> {
        self.get(path, |list| list.items().iter().map(read).collect()).unwrap_or_default()
    }

    pub(super) fn texts(self, path: &str) -> Vec<String> {
        self.list(path, |node| node.text().map(str::to_owned))
    }

    /// A sequence length.
    pub(super) fn length(self, path: &str) -> Option<usize> {
        self.get(path, |node| usize::try_from(node.u64()?.max(1)).ok())
    }
}
