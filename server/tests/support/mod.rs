//! Helpers shared with the tests of the engine.

#![allow(dead_code, unreachable_pub, reason = "each test executable uses a part")]

#[path = "../../../tests/support/cache.rs"]
pub mod cache;
#[path = "../../../tests/support/debian.rs"]
pub mod debian;
#[path = "../../../tests/support/files.rs"]
pub mod files;
#[path = "../../../tests/support/forge.rs"]
pub mod forge;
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

/// Asserts that a JSON report is of a run that fuzzed a contract without an internal error. Only then does the absence
/// of a finding mean anything.
#[track_caller]
pub fn assert_fuzzed(report: &serde_json::Value) {
    let is_fuzzed = report["contracts"].as_array().unwrap().iter().any(|contract| contract["state"] == "fuzzed");
    assert!(is_fuzzed && report["executions"].as_u64() > Some(0), "nothing was fuzzed: {report:#}");
    assert!(!report["errors"].to_string().contains("internal error"), "{report:#}");
}

/// The executable under test. It reuses solc's outputs from earlier runs.
pub fn executable() -> std::process::Command {
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_bellwether"));
    command.env("BELLWETHER_SOLC_OUTPUTS", cache::solc_outputs());
    command
}
