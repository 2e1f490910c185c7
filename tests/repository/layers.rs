//! Checks that the modules of each crate form layers, and that files have no import cycles. Cargo orders the crates. Imports
//! are read from the source text, without compiling it.

#[path = "../../server/tests/imports/mod.rs"]
mod imports;

use crate::files::files;
use imports::Imports;
use std::{collections::BTreeSet, path::Path};

/// The modules of each crate that has several layers, lowest first. A module may import only from itself and from earlier ones.
const LAYERS: [(&str, &[&str]); 7] = [
    ("crates/fork", &["budget", "panics", "fork"]),
    ("crates/source", &["names", "secrets", "writes", "project", "spec", "compile"]),
    ("crates/evm", &["code", "evm"]),
    ("crates/analysis", &["solve", "lookahead"]),
    ("crates/world", &["recording", "input", "world", "harness"]),
    ("crates/oracle", &["experiment", "proof", "attack", "funds", "judge", "oracle"]),
    ("crates/search", &["tuning", "corpus", "search"]),
];

fn imports(folder: &Path) -> Imports {
    Imports::of_crates(&[folder.join("src")])
}

#[test]
fn modules_import_only_from_lower_layers() {
    for (folder, layers) in LAYERS {
        let imports = imports(&Path::new(env!("CARGO_MANIFEST_DIR")).join(folder));
        let layer = |module: &String| {
            layers.iter().position(|layer| layer == module).unwrap_or_else(|| panic!("{module} is in no layer"))
        };
        let upward = imports.iter().filter(|import| match (import.from.first(), import.to.first()) {
            (Some(from), Some(to)) => layer(from) < layer(to),
            // The root imports nothing, and nothing imports from it.
            (None, _) | (_, None) => true,
        });
        let upward = Vec::from_iter(upward.map(ToString::to_string));
        assert!(upward.is_empty(), "imports from a higher layer in {folder}:\n{}", upward.join("\n"));
        let modules = imports.iter().flat_map(|import| [import.from[0].as_str(), import.to[0].as_str()]);
        assert_eq!(BTreeSet::from_iter(modules), BTreeSet::from_iter(layers.iter().copied()), "each layer was read");
    }
}

#[test]
fn files_of_one_module_do_not_import_each_other_in_a_cycle() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let crates = std::fs::read_dir(root.join("crates")).unwrap().map(|entry| entry.unwrap().path());
    let cycles = Vec::from_iter(crates.flat_map(|folder| imports(&folder).cycles()));
    assert!(cycles.is_empty(), "imports in a cycle:\n{}", cycles.join("\n\n"));
}

/// A larger crate has several jobs, and takes long to build again after each change.
#[test]
fn no_crate_has_more_than_35_000_lines() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let crates = std::fs::read_dir(root.join("crates")).unwrap().map(|entry| entry.unwrap().path());
    for folder in crates.chain([root.to_owned(), root.join("server")]) {
        let sources = files(&folder.join("src")).into_iter().filter(|file| file.extension() == Some("rs".as_ref()));
        let lines: usize = sources.map(|file| std::fs::read_to_string(file).unwrap().lines().count()).sum();
        assert!((1..=35_000).contains(&lines), "{} has {lines} lines", folder.display());
    }
}
