//! `cargo test -p CRATE` and `cargo build` must reuse the dependencies that `cargo test --workspace` built.

use std::{collections::BTreeSet, process::Command};

/// Each package of a build, with its features.
fn packages(selection: &[&str]) -> BTreeSet<String> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["tree", "--locked", "--prefix", "none", "--format", "{p} {f}"]).args(selection);
    let output = cargo.current_dir(env!("CARGO_MANIFEST_DIR")).output().unwrap();
    assert!(output.status.success() && !output.stdout.is_empty(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

#[test]
fn every_build_selects_the_same_features() {
    let all = packages(&["--workspace"]);
    let ours = all.iter().filter_map(|line| line.split(' ').next()).filter(|name| name.starts_with("bellwether"));
    let executable = vec!["--package", "bellwether-server", "--edges", "no-dev"];
    for selection in ours.map(|name| vec!["--package", name]).chain([executable]) {
        let other = &packages(&selection) - &all;
        assert!(other.is_empty(), "{selection:?} builds {other:#?} again: see tools/unified-features");
    }
}
