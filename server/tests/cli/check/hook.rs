//! `--hook` answers the events of a coding agent.

use super::{GUARD, Repository, assert_says, check, command, gauge};
use serde_json::{Value, json};
use std::{
    io::Write,
    path::Path,
    process::{Output, Stdio},
};

fn send(event: &str) -> Output {
    let elsewhere = tempfile::tempdir().unwrap();
    let mut hook = command(elsewhere.path(), "--hook");
    let mut child = hook.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(event.as_bytes()).unwrap();
    child.wait_with_output().unwrap()
}

fn answer(name: &str, folder: &Path) -> Value {
    let output = send(&json!({ "hook_event_name": name, "cwd": folder, "session_id": "one" }).to_string());
    assert!(output.status.success(), "{output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

fn context(answer: &Value) -> &str {
    answer["hookSpecificOutput"]["additionalContext"].as_str().unwrap()
}

#[test]
fn changed_behaviour_is_told_once_on_a_pass() {
    let repository = gauge();
    let folder = repository.0.path("test");
    assert_eq!(answer("PostToolUse", &folder), json!({}));
    repository.edit("src/Gauge.sol", "level = by;", "level = by / 2;");
    let told = answer("PostToolUse", &folder);
    assert!(context(&told).contains("changed: src/Gauge.sol:5"), "{told}");
    assert_eq!(told["hookSpecificOutput"]["hookEventName"], "PostToolUse");
    repository.write("README.md", "A gauge.");
    assert_eq!(answer("Stop", &folder), json!({}));
}

#[test]
fn a_failure_informs_after_a_tool_and_blocks_one_stop() {
    let repository = gauge();
    let root = repository.0.root();
    repository.edit("src/Gauge.sol", GUARD, "");
    let told = answer("PostToolBatch", &root);
    assert!(context(&told).contains("check failed") && told.get("decision").is_none(), "{told}");
    assert_eq!(answer("Stop", &root)["decision"], "block");
    let again = answer("Stop", &root);
    assert!(again.get("decision").is_none() && again["systemMessage"].is_string(), "{again}");
    repository.write("foundry.toml", "[");
    assert!(answer("Stop", &root)["reason"].as_str().unwrap().contains("foundry.toml"));
}

#[test]
fn a_malformed_event_is_an_error_that_does_not_block() {
    for (event, cause) in [
        ("", "standard input"),
        (r#"{ "hook_event_name": "Stop" }"#, "`cwd`"),
        (r#"{ "hook_event_name": "PreToolUse", "cwd": "." }"#, "`PostToolBatch`"),
        (r#"{ "hook_event_name": "Stop", "cwd": "nowhere" }"#, "is no folder"),
    ] {
        let output = send(event);
        assert_says((output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap()), 1, &[cause]);
    }
}

#[test]
fn the_examples_of_the_skill_hold_and_catch_a_mistake() {
    let skill = include_str!("../../../../editors/skills/bellwether/SKILL.md");
    let block = |language: &str| skill.split("```").find_map(|block| block.strip_prefix(language)).unwrap();
    let repository = Repository::of(&[("bellwether.toml", block("toml"))]);
    repository.write("src/Vault.sol", block("solidity"));
    let (code, text) = check(&repository, "--strict");
    assert!(code == 0 && !text.contains("warning"), "{text}");
    repository.edit("src/Vault.sol", "total -= amount;", "");
    assert_says(check(&repository, ""), 1, &["sum(balances) == total"]);
}
