//! Production code changes files and sends edits only through the gate in `bellwether_source::writes`, which masks secrets and
//! notices concurrent saves. `server/tests/cli/secrets/writers.rs` runs each command and code action that uses it.

use crate::files::files;
use regex::Regex;
use std::{collections::BTreeSet, fs, path::Path};

/// The production files that match a pattern outside of their tests.
fn users_of(pattern: &str) -> BTreeSet<String> {
    let (root, pattern) = (Path::new(env!("CARGO_MANIFEST_DIR")), Regex::new(pattern).unwrap());
    let test_module = Regex::new(r"#\[cfg\(.*test.*\)\]\nmod \w+ \{").unwrap();
    let mut users = BTreeSet::new();
    for file in ["crates", "server/src", "src"].iter().flat_map(|folder| files(&root.join(folder))) {
        let name = file.strip_prefix(root).unwrap().to_str().unwrap().replace('\\', "/");
        let is_test = name.ends_with("tests.rs") || name.contains("/tests/") || name.ends_with("project/tree.rs");
        if name.ends_with(".rs") && name.contains("src/") && !is_test && !name.starts_with("crates/source/src/writes/")
        {
            let text = fs::read_to_string(&file).unwrap();
            if pattern.is_match(test_module.split(&text).next().unwrap()) {
                users.insert(name);
            }
        }
    }
    users
}

#[track_caller]
fn assert_only(pattern: &str, allowed: &[&str]) {
    assert_eq!(users_of(pattern), allowed.iter().map(|name| (*name).to_owned()).collect(), "{pattern}");
}

#[test]
fn no_result_is_written_past_the_gate() {
    assert_only(
        r"fs::(write|copy)\(|File::(create|options)|OpenOptions|\.persist(_noclobber)?\(",
        &[
            // A node's answers.
            "crates/fork/src/fork/records.rs",
            // They set the time of a file's last use.
            "crates/search/src/corpus/store/folder.rs",
            "crates/source/src/compile/cache.rs",
            // Downloaded compilers.
            "crates/source/src/compile/fetch.rs",
            "crates/source/src/compile/native.rs",
            // Copies and scripts in a temporary folder.
            "server/src/baseline/settings.rs",
            "server/src/baseline/snapshot.rs",
            "server/src/corpus/minimise.rs",
            "server/src/record/preload.rs",
        ],
    );
}

#[test]
fn only_sources_and_compiled_code_are_stored_without_a_mask() {
    assert_only(
        r"write_source_cache\(",
        &[
            "crates/source/src/compile/cache.rs",
            "crates/source/src/compile/output_store.rs",
            "crates/source/src/compile/toolchain.rs",
            "server/src/lsp/project/accepted.rs",
        ],
    );
}

#[test]
fn only_a_checked_edit_becomes_a_workspace_edit() {
    assert_only(r"\bWorkspaceEdit\b", &["server/src/lsp/client/edit.rs"]);
}
