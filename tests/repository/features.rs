//! `cargo test -p CRATE` and `cargo build` must reuse the dependencies that `cargo test --workspace` built.

use crate::files::files;
use std::{collections::BTreeSet, fs, path::Path, process::Command};

/// Each package of a build, with its features.
fn packages(selection: &[&str]) -> BTreeSet<String> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["tree", "--locked", "--prefix", "none", "--format", "{p} {f}"]).args(selection);
    // Without a target, the tree merges a package's two builds, for build scripts and for the program, in either order.
    cargo.args(["--target", "host-tuple"]);
    let output = cargo.current_dir(env!("CARGO_MANIFEST_DIR")).output().unwrap();
    assert!(output.status.success() && !output.stdout.is_empty(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

#[test]
#[ignore = "runs cargo for each package"]
fn every_build_selects_the_same_features() {
    let all = packages(&["--workspace"]);
    let ours = all.iter().filter_map(|line| line.split(' ').next()).filter(|name| name.starts_with("bellwether"));
    let executable = vec!["--package", "bellwether-server", "--edges", "no-dev"];
    for selection in ours.map(|name| vec!["--package", name]).chain([executable]) {
        let other = &packages(&selection) - &all;
        assert!(other.is_empty(), "{selection:?} builds {other:#?} again: see tools/unified-features");
    }
}

#[test]
fn the_executable_is_built_without_the_facade() {
    let executable = packages(&["--package", "bellwether-server"]);
    assert!(executable.iter().any(|package| package.starts_with("bellwether-fuzzer ")));
    assert!(!executable.iter().any(|package| package.starts_with("bellwether ")));
}

#[test]
fn the_unit_tests_of_each_crate_have_one_target() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let read = |file: &Path| fs::read_to_string(file).unwrap();
    let targets = read(&root.join("tools/unit-tests/Cargo.toml"));
    for entry in fs::read_dir(root.join("crates")).unwrap() {
        let folder = entry.unwrap().path();
        if files(&folder.join("src")).iter().any(|file| read(file).contains("#[test]")) {
            let has_own_target = !read(&folder.join("Cargo.toml")).contains("\ntest = false");
            let is_listed = targets.contains(&format!("crates/{}/src/lib.rs", folder.file_name().unwrap().display()));
            assert_ne!(has_own_target, is_listed, "{}: see tools/unit-tests", folder.display());
        }
    }
}
