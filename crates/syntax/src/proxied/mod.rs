//! Finds the contracts that scripts and tests put behind a proxy. Scripts are not compiled and may be JavaScript, so
//! this follows tokens, from a contract's creation or name through variables and helpers to the proxy. An expression
//! that is not understood holds no contract.

mod brackets;
mod flow;
mod scopes;
#[cfg(test)]
mod tests;
mod value;

use super::tokens::tokens;
use std::collections::{BTreeMap, BTreeSet};

/// Without a compiled proxy, some file must have one of these for a contract to be behind a proxy.
const HINTS: [&str; 5] = ["Proxy", "Beacon", "upgrade", "ERC1967", "delegatecall"];

/// Whether a file of a dependency may have a function that deploys a proxy.
pub fn may_deploy_proxy(text: &str) -> bool {
    let created = text.split("new ").skip(1).chain(text.split("type(").skip(1));
    let mut names = created.filter_map(|rest| rest.split(|it: char| !it.is_alphanumeric()).next());
    names.any(|name| HINTS.iter().any(|hint| name.ends_with(hint)))
}

/// The file and name of each contract behind a proxy. `files` are texts by their path from the root, and include those
/// that declare the contracts. `proxies` has the type and name of each constructor parameter of the compiled proxies.
pub fn proxied_contracts<'a>(
    files: &BTreeMap<&'a str, &'a str>,
    proxies: &BTreeMap<&str, Vec<(&str, &str)>>,
) -> BTreeSet<(&'a str, String)> {
    if proxies.is_empty() && !files.values().any(|text| HINTS.iter().any(|hint| text.contains(hint))) {
        return BTreeSet::new();
    }
    let paths = Vec::from_iter(files.keys().copied());
    let tokens = Vec::from_iter(files.values().map(|text| tokens(text)));
    let scopes = scopes::Scopes::of(&paths, &tokens, proxies);
    let found = flow::proxied(&scopes).into_iter().map(|id| &scopes.list[id]);
    found.filter_map(|scope| Some((paths[scope.file?], scope.name.to_owned()))).collect()
}
