//! Reads `deny`, and the keys that exempt warnings from it.

use crate::project::{
    denied_warnings::DeniedWarnings, document::DocumentNode, foundry_toml::FoundryToml, paths::resolve,
};
use std::path::Path;

/// Foundry's names for solc's codes.
const NAMES: [(&str, u64); 19] = [
    ("license", 1878),
    ("code-size", 5574),
    ("init-code-size", 3860),
    ("transient-storage", 2394),
    ("transfer-deprecated", 9207),
    ("natspec-memory-safe-assembly-deprecated", 2424),
    ("constructor-visibility", 2462),
    ("func-mutability", 2018),
    ("missing-receive-ether", 3628),
    ("pragma-solidity", 3420),
    ("same-varname", 8760),
    ("shadowing", 2519),
    ("too-many-warnings", 4591),
    ("unnamed-return", 6321),
    ("unreachable", 5740),
    ("unused-param", 5667),
    ("unused-return", 9302),
    ("unused-var", 2072),
    ("virtual-interfaces", 5815),
];
/// How many of the first names forge ignores by default.
const IGNORED_BY_DEFAULT: usize = 6;

pub(super) fn read(toml: &FoundryToml, root: &Path) -> Option<DeniedWarnings> {
    let denies =
        |node: &DocumentNode| node.boolean() == Some(true) || matches!(node.text(), Some("warnings" | "notes"));
    if !["deny", "deny_warnings"].into_iter().filter_map(|key| toml.get(key)).any(denies) {
        return None;
    }
    let ignored_codes = match toml.get("ignored_error_codes") {
        Some(list) => codes(list),
        None => NAMES[..IGNORED_BY_DEFAULT].iter().map(|(_, code)| *code).collect(),
    };
    let paths = toml.items("ignored_warnings_from").iter().filter_map(DocumentNode::text);
    let mut ignored_codes_by_path = Vec::new();
    for pair in toml.items("ignored_error_codes_from") {
        if let [path, list] = pair.items()
            && let Some(path) = path.text()
        {
            ignored_codes_by_path.push((resolve(root, path), codes(list)));
        }
    }
    Some(DeniedWarnings {
        ignored_codes,
        ignored_paths: paths.map(|path| resolve(root, path)).collect(),
        ignored_codes_by_path,
    })
}

fn codes(list: &DocumentNode) -> Vec<u64> {
    let named = |node: &DocumentNode| NAMES.iter().find(|(name, _)| node.text() == Some(name)).map(|(_, code)| *code);
    list.items().iter().filter_map(|node| node.u64().or_else(|| named(node))).collect()
}
