//! Helpers shared by the integration tests.

#![allow(dead_code, reason = "each test uses a part")]

pub mod cache;
pub mod campaign;
pub mod compilers;
pub mod counterexamples;
pub mod edit;
pub mod exploits;
pub mod files;
pub mod forge;
pub mod given;
pub mod links;
pub mod npm;
pub mod poll;
pub mod recordings;
pub mod redact;
pub mod report;
pub mod running;
pub mod sandbox;
pub mod search;
pub mod search_path;
pub mod sequences;
pub mod shared_solc;
pub mod solidity_tests;
pub mod token;
pub mod told;
pub mod tools;

use std::path::{Path, PathBuf};

/// The executable's allocator. The search allocates much, and the system's is slower.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// `fixtures/NAME`.
pub fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures").join(name)
}

/// Every project in `fixtures/`.
pub fn projects() -> Vec<PathBuf> {
    let mut roots: Vec<_> = std::fs::read_dir(fixture(""))
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.is_dir())
        .collect();
    roots.sort();
    assert!(!roots.is_empty());
    roots
}

/// Makes two tests of each `fn NAME(via_ir: bool)`: `NAME::legacy`, and the ignored `NAME::via_ir`.
#[macro_export]
macro_rules! test_both_pipelines {
    ($($name:ident),+ $(,)?) => {$(
        mod $name {
            #[test]
            fn legacy() {
                super::$name(false);
            }

            #[test]
            #[ignore = "compiles via-IR, which takes long with solc from npm"]
            fn via_ir() {
                super::$name(true);
            }
        }
    )+};
}

/// The lines of `foundry.toml` for a pipeline, without and with the optimizer.
pub fn pipeline_settings(via_ir: bool) -> [String; 2] {
    [false, true].map(|optimizer| format!("optimizer = {optimizer}\nvia_ir = {via_ir}"))
}
