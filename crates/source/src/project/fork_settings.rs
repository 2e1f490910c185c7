//! The settings of forks: Bellwether's own, and those that Foundry and Hardhat configure.

use super::{document::DocumentNode, settings::Setting};
use bellwether_fork::fork::{Endpoint, ForkTarget, Limits, Secret};
use std::{collections::BTreeMap, time::Duration};

/// The `fork.*` settings. They are validated when a [`Config`](super::Config) is read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ForkSettings {
    pub(super) url: Option<Secret>,
    pub(super) block_number: Option<u64>,
    requests_per_second: Option<u64>,
    max_requests: Option<u64>,
    timeout: Option<u64>,
}

impl ForkSettings {
    /// `fork.url` and `fork.blockNumber`.
    pub fn new(url: Option<&str>, block_number: Option<u64>) -> Self {
        Self { url: url.map(Secret::from), block_number, ..Self::default() }
    }

    /// Stores a validated value.
    pub(super) fn set(&mut self, key: &str, node: &DocumentNode) {
        match key {
            "fork.url" => self.url = node.text().map(Secret::from),
            "fork.blockNumber" => self.block_number = node.u64(),
            "fork.requestsPerSecond" => self.requests_per_second = node.u64(),
            "fork.maxRequests" => self.max_requests = node.u64(),
            "fork.timeout" => self.timeout = node.u64(),
            _ => {}
        }
    }

    pub(super) fn over(self, weaker: &Self) -> Self {
        Self {
            url: self.url.or_else(|| weaker.url.clone()),
            block_number: self.block_number.or(weaker.block_number),
            requests_per_second: self.requests_per_second.or(weaker.requests_per_second),
            max_requests: self.max_requests.or(weaker.max_requests),
            timeout: self.timeout.or(weaker.timeout),
        }
    }

    /// The fork that tests start on, given the `url` and `block` from their own tool's configuration.
    pub(super) fn target(&self, url: Option<&Secret>, block: Option<u64>) -> Option<ForkTarget> {
        Some(ForkTarget { url: self.url.as_ref().or(url)?.clone(), block: self.block_number.or(block) })
    }

    pub(super) fn limits(&self) -> Limits {
        let or_default =
            |value: Option<u64>, key| value.or_else(|| Setting::own(key)?.default_value().as_u64()).unwrap_or(1);
        Limits {
            per_second: or_default(self.requests_per_second, "fork.requestsPerSecond"),
            per_second_on_loopback: self.requests_per_second.unwrap_or(u64::MAX),
            max_requests: or_default(self.max_requests, "fork.maxRequests"),
            timeout: Duration::from_secs(or_default(self.timeout, "fork.timeout")),
        }
    }
}

/// The fork settings of another tool.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ForkConfig {
    pub(super) url: Option<Secret>,
    pub(super) block: Option<u64>,
    pub(super) endpoints: BTreeMap<String, Endpoint>,
    /// The configured chain id. It also applies on forks.
    pub(super) chain_id: Option<u64>,
}

impl ForkConfig {
    pub(super) fn read(url: Option<&DocumentNode>, block: Option<&DocumentNode>) -> Self {
        let url = url.and_then(DocumentNode::text).filter(|url| !url.is_empty()).map(Secret::from);
        Self { url, block: block.and_then(DocumentNode::u64), ..Self::default() }
    }

    /// Adds the aliases of a table that are not known yet.
    pub(super) fn add_endpoints(&mut self, table: &DocumentNode) {
        for (alias, node) in table.entries() {
            let url = node.get("endpoint").or(node.get("url")).or_else(|| node.get("endpoints")?.items().first());
            let auth = node.get("auth").and_then(DocumentNode::text).map(Secret::from);
            let url = url.unwrap_or(node).text().unwrap_or_default().into();
            self.endpoints.entry(alias.clone()).or_insert(Endpoint { url, auth });
        }
    }
}
