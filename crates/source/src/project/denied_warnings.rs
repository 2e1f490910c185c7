//! [`DeniedWarnings`] are the compiler's warnings for which `forge build` fails under Foundry's `deny`.

use super::{document::DocumentNode, foundry_toml::FoundryToml, model::Project, paths::resolve};
use std::path::{Path, PathBuf};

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
/// How many of the first names forge ignores by default, and how many always in tests.
const IGNORED_BY_DEFAULT: usize = 6;
const IGNORED_IN_TESTS: usize = 2;

/// All warnings but these.
#[derive(Clone, Debug)]
pub(super) struct DeniedWarnings {
    ignored_codes: Vec<u64>,
    ignored_paths: Vec<PathBuf>,
    ignored_codes_by_path: Vec<(PathBuf, Vec<u64>)>,
}

impl DeniedWarnings {
    pub(super) fn read(toml: &FoundryToml, root: &Path) -> Option<Self> {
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
        Some(Self {
            ignored_codes,
            ignored_paths: paths.map(|path| resolve(root, path)).collect(),
            ignored_codes_by_path,
        })
    }
}

impl Project {
    /// Whether a warning with this code fails the project's own build.
    #[doc(hidden)]
    pub fn denies_warning(&self, file: &Path, code: u64) -> bool {
        let Some(denied) = &self.denied_warnings else { return false };
        let is_test = self.test_folders.iter().any(|folder| file.starts_with(folder));
        let is_ignored = denied.ignored_codes.contains(&code)
            || is_test && NAMES[..IGNORED_IN_TESTS].iter().any(|(_, ignored)| *ignored == code)
            || denied.ignored_paths.iter().any(|path| file.starts_with(path))
            || denied.ignored_codes_by_path.iter().any(|(path, codes)| file.starts_with(path) && codes.contains(&code));
        !is_ignored
    }
}

fn codes(list: &DocumentNode) -> Vec<u64> {
    let named = |node: &DocumentNode| NAMES.iter().find(|(name, _)| node.text() == Some(name)).map(|(_, code)| *code);
    list.items().iter().filter_map(|node| node.u64().or_else(|| named(node))).collect()
}
