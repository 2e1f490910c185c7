//! Reads `test.solidity.forking`. Its URLs usually come from `process.env`, whose values the evaluator never sees. So the configuration
//! is evaluated again with `${NAME}` for each, and a fork expands that in a trusted workspace.

use crate::project::{
    document::DocumentNode,
    fork_settings::ForkConfig,
    javascript::{UnknownKey, Variables},
};
use bellwether_fork::fork::Secret;

/// The settings of Solidity tests in a configuration.
pub(super) fn tests_of(document: &DocumentNode) -> Option<&DocumentNode> {
    let tests = document.at("test.solidity")?;
    Some(tests.at("profiles.default").unwrap_or(tests))
}

/// Whether a key belongs to the fork.
pub(super) fn is_fork_key(key: &UnknownKey) -> bool {
    key.key.starts_with("test.solidity") && key.key.split('.').any(|it| it == "forking")
}

/// The fork settings, and those of their keys that stay unknown. `evaluate` gives the configuration and its unknown keys.
pub(super) fn read(evaluate: impl Fn(Variables) -> (DocumentNode, Vec<UnknownKey>)) -> (ForkConfig, Vec<UnknownKey>) {
    let (document, mut unknown) = evaluate(Variables::Named);
    unknown.retain(is_fork_key);
    let Some(mut fork) = config(&document) else { return (ForkConfig::default(), unknown) };
    // A variable that is not set must be reported, and not leave the tests on an empty chain.
    let named = config(&evaluate(Variables::AllNamed).0).unwrap_or_default();
    let replaces = |named: &Secret, own: Option<&Secret>| {
        named.0.contains("${") && own.is_none_or(|own| own.0.is_empty() || own.0.contains("undefined"))
    };
    fork.url = named.url.filter(|url| replaces(url, fork.url.as_ref())).or(fork.url);
    for (alias, endpoint) in named.endpoints {
        if replaces(&endpoint.url, fork.endpoints.get(&alias).map(|endpoint| &endpoint.url)) {
            fork.endpoints.insert(alias, endpoint);
        }
    }
    (fork, unknown)
}

fn config(document: &DocumentNode) -> Option<ForkConfig> {
    let forking = tests_of(document)?.get("forking")?;
    let mut fork = ForkConfig::read(forking.get("url"), forking.get("blockNumber"));
    if let Some(table) = forking.get("rpcEndpoints") {
        fork.add_endpoints(table);
    }
    Some(fork)
}
