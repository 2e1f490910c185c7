//! Helpers shared with the tests of the engine.

#![allow(dead_code, unreachable_pub, reason = "each test executable uses a part")]

#[path = "../../../tests/support/cache.rs"]
pub mod cache;
#[path = "../../../tests/support/compilers.rs"]
pub mod compilers;
#[path = "../../../tests/support/debian.rs"]
pub mod debian;
#[path = "../../../tests/support/files.rs"]
pub mod files;
#[path = "../../../tests/support/forge.rs"]
pub mod forge;
pub mod given;
#[path = "../../../tests/support/links.rs"]
pub mod links;
#[cfg(unix)]
#[path = "../../../tests/support/neovim.rs"]
pub mod neovim;
#[path = "../../../tests/support/npm.rs"]
pub mod npm;
#[path = "../../../tests/support/poll.rs"]
pub mod poll;
#[path = "../../../tests/support/pypi.rs"]
pub mod pypi;
#[path = "../../../tests/support/redact.rs"]
pub mod redact;
#[path = "../../../tests/support/search.rs"]
pub mod search;
#[path = "../../../tests/support/search_path.rs"]
pub mod search_path;
#[path = "../../../tests/support/sequences.rs"]
pub mod sequences;
#[path = "../../../tests/support/shared_solc.rs"]
pub mod shared_solc;
#[path = "../../../tests/support/tools.rs"]
pub mod tools;

use std::{collections::BTreeMap, ffi::OsString, process::Command};

/// Transactions without new coverage after which a contract idles; the editor takes a quarter. Heuristic: a
/// fiftieth of the default, which is sized for real projects.
pub const QUIET_AFTER: u64 = 20_000;

/// Asserts that a JSON report is of a run that fuzzed a contract without an internal error. Only then does the absence
/// of a finding mean anything.
#[track_caller]
pub fn assert_fuzzed(report: &serde_json::Value) {
    let is_fuzzed = report["contracts"].as_array().unwrap().iter().any(|contract| contract["state"] == "fuzzed");
    assert!(is_fuzzed && report["executions"].as_u64() > Some(0), "nothing was fuzzed: {report:#}");
    assert!(!report["errors"].to_string().contains("internal error"), "{report:#}");
}

/// The executable under test.
pub fn executable() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_bellwether"));
    command.envs(environment());
    command
}

/// The variables with which the executable reuses loaded compilers and their outputs, and idles early.
pub fn environment() -> BTreeMap<&'static str, OsString> {
    tools::require();
    let mut variables = shared_solc::environment();
    variables.insert("BELLWETHER_SOLC_OUTPUTS", cache::solc_outputs().into());
    variables.insert("BELLWETHER_QUIET_AFTER", QUIET_AFTER.to_string().into());
    variables
}
