//! A [`CryticConfig`] is one configuration of Echidna or Medusa, with the tool's defaults filled in.

use crate::project::{
    chain::ChainConfig, document::DocumentNode, fork_settings::ForkConfig, property_config::PropertyConfig,
};
use alloy_primitives::{Address, Bytes, U256, address};
use std::collections::{BTreeMap, BTreeSet};

/// The default deployer of both tools.
pub const DEPLOYER: Address = address!("0x0000000000000000000000000000000000030000");
/// The default senders of both tools.
pub const SENDERS: [Address; 3] = [
    address!("0x0000000000000000000000000000000000010000"),
    address!("0x0000000000000000000000000000000000020000"),
    DEPLOYER,
];
/// The default gas limit of a transaction in both tools.
pub const CALL_GAS: u64 = 12_500_000;

/// The fuzzer that a configuration is written for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tool {
    #[default]
    Echidna,
    Medusa,
}

/// How a harness is deployed, called and judged.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct CryticConfig {
    pub tool: Tool,
    /// The file, relative to the project's root. Empty for the defaults.
    pub file: String,
    /// The folder whose contracts it applies to, with a trailing slash. Empty for the whole project.
    pub scope: String,
    /// Senders, filters and limits, as the file gives them.
    pub calls: PropertyConfig,
    pub chain: ChainConfig,
    pub(crate) fork: ForkConfig,
    pub tests_properties: bool,
    pub optimizes: bool,
    pub optimization_prefixes: Vec<String>,
    /// The panic codes that fail a test; 1 is `assert`. Empty unless assertions are tested.
    pub failing_panics: BTreeSet<u64>,
    pub calls_views: bool,
    /// The maximum `msg.value` of a call, in wei.
    pub max_value: Option<U256>,
    /// The initial balance of the senders and the deployer.
    pub sender_balance: Option<U256>,
    /// The harness's address, unless the deployer's nonce decides it.
    pub address: Option<Address>,
    /// The wei sent to the constructor of a harness that is not in `targets`.
    pub balance: U256,
    /// The harnesses in the order of their deployment, with the wei for each constructor.
    pub targets: Vec<(String, U256)>,
    /// The contracts that are deployed first, at fixed addresses.
    pub predeploys: Vec<(String, Address)>,
    /// Creation code that is deployed first, at fixed addresses.
    pub bytecodes: Vec<(Bytes, Address)>,
    /// Constructor arguments, by contract and parameter. Every scalar is a string.
    pub arguments: BTreeMap<String, serde_json::Value>,
}

impl CryticConfig {
    pub fn deployer(&self) -> Address {
        self.calls.deployer.unwrap_or(DEPLOYER)
    }

    pub fn senders(&self) -> &[Address] {
        if self.calls.senders.is_empty() { &SENDERS } else { &self.calls.senders }
    }

    /// The sender of property checks.
    pub fn property_sender(&self) -> Address {
        match self.tool {
            Tool::Echidna => self.calls.property_sender.unwrap_or(SENDERS[0]),
            Tool::Medusa => self.senders()[0],
        }
    }

    /// The maximum delay between two calls, in seconds and in blocks.
    pub fn max_delay(&self) -> (Option<u64>, Option<u64>) {
        let (seconds, blocks) = self.calls.max_delay;
        (seconds.or(Some(604_800)), blocks.or(Some(60_480)))
    }

    pub fn tests_assertions(&self) -> bool {
        !self.failing_panics.is_empty()
    }

    pub fn has_target(&self, contract: &str) -> bool {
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
