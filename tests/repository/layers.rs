//! Checks that the engine's modules form layers and that their files have no import cycles. Imports are read from the
//! source text, without compiling it.

#[path = "../../server/tests/imports/mod.rs"]
mod imports;

use imports::Imports;
use std::{collections::BTreeSet, path::Path};

/// The engine's modules, lowest layer first. A module may import only from itself and from earlier modules.
const LAYERS: [&str; 31] = [
    "budget",
    "fork",
    "names",
    "syntax",
    "project",
    "spec",
    "compile",
    "code",
    "evm",
    "recording",
    "input",
    "world",
    "harness",
    "solve",
    "lookahead",
    "repair",
    "experiment",
    "witness",
    "attack",
    "judge",
    "oracle",
    "finding",
    "tuning",
    "corpus",
    "search",
    "diff",
    "fuzz",
    "mutate",
    "suggest",
    "recorder",
    "report",
];

fn imports() -> Imports {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    // Each crate imports the modules of lower crates at its root, so all crates can be analysed as a single crate.
    let crates = std::fs::read_dir(root.join("crates")).unwrap().map(|entry| entry.unwrap().path());
    let folders = Vec::from_iter(crates.chain([root.to_owned()]).map(|folder| folder.join("src")));
    // Re-exports and aliases cross layers. The `deprecated` lint keeps the engine from using the aliases.
    Imports::of_crates(&folders).without("api").without("compat")
}

fn layer(module: &str) -> usize {
    LAYERS.iter().position(|layer| *layer == module).unwrap_or_else(|| panic!("{module} is in no layer"))
}

#[test]
fn modules_import_only_from_lower_layers() {
    let imports = imports();
    let upward: Vec<String> = imports
        .iter()
        .filter(|import| match (import.from.first(), import.to.first()) {
            (Some(from), Some(to)) => layer(from) < layer(to),
            // The root imports nothing, and nothing imports from it.
            (None, _) | (_, None) => true,
        })
        .map(ToString::to_string)
        .collect();
    assert!(upward.is_empty(), "imports from the same or a higher layer:\n{}", upward.join("\n"));
    let modules = imports.iter().flat_map(|import| [import.from[0].as_str(), import.to[0].as_str()]);
    let modules: BTreeSet<&str> = modules.collect();
    assert_eq!(modules, BTreeSet::from(LAYERS), "each layer was read");
}

#[test]
fn files_of_one_module_do_not_import_each_other_in_a_cycle() {
    let cycles = imports().cycles();
    assert!(cycles.is_empty(), "imports in a cycle:\n{}", cycles.join("\n\n"));
}
