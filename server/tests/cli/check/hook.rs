//! `--hook` answers the events of a coding agent.

use super::{GUARD, Repository, assert_says, check, command, gauge};
use serde_json::{Value, json};
use std::{
    io::Write,
    path::Path,
    process::{Command, Output, Stdio},
};

fn send(event: &str) -> Output {
    send_with(event, |_| ())
}

fn send_with(event: &str, adjust: impl FnOnce(&mut Command)) -> Output {
    let elsewhere = tempfile::tempdir().unwrap();
    let mut hook = command(elsewhere.path(), "--hook");
    adjust(hook.env_remove("CLAUDE_PROJECT_DIR"));
    let mut child = hook.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(event.as_bytes()).unwrap();
    child.wait_with_output().unwrap()
}

fn answer(name: &str, folder: &Path) -> Value {
    answer_with(name, folder, json!({}), |_| ())
}

/// The answer to an event with more `fields`, from an adjusted command.
fn answer_with(name: &str, folder: &Path, fields: Value, adjust: impl FnOnce(&mut Command)) -> Value {
    let mut event = json!({ "hook_event_name": name, "cwd": folder, "session_id": "one" });
    event.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    let output = send_with(&event.to_string(), adjust);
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

#[track_caller]
fn assert_blocks(answer: &Value, words: &str) {
    assert!(answer["decision"] == "block" && answer["reason"].as_str().unwrap().contains(words), "{answer}");
}

#[test]
fn a_pass_with_a_panic_is_checked_again() {
    let repository = gauge();
    let root = repository.0.root();
    repository.edit("src/Gauge.sol", GUARD, "");
    std::fs::remove_dir_all(repository.0.path("test")).unwrap();
    let told =
        answer_with("PostToolBatch", &root, json!({}), |hook| _ = hook.env("BELLWETHER_PANIC", "Planning:Gauge"));
    assert!(context(&told).contains("not checked: src/Gauge.sol:Gauge"), "{told}");
    assert_blocks(&answer("Stop", &root), "raise(");
}

#[test]
fn a_pass_that_a_time_limit_has_ended_is_checked_again() {
    let repository = Repository::of(&[("foundry.toml", "[fuzz]\nruns = 4000000000")]);
    let root = repository.0.root();
    repository.write("test/Slow.t.sol", "contract SlowTest { function testFuzz_any(uint) public {} }");
    for session in ["one", "other"] {
        // Only a check that runs has this panic.
        let injected = if session == "other" { "Reporting:SlowTest" } else { "" };
        let adjust = |hook: &mut Command| _ = hook.arg("--seconds=1").env("BELLWETHER_PANIC", injected);
        let told = answer_with("PostToolBatch", &root, json!({ "session_id": session }), adjust);
        let text = context(&told);
        assert!(text.contains("the limit of 1 s") && text.contains("panicked") == (session == "other"), "{text}");
    }
}

#[cfg(unix)]
#[test]
fn a_crash_of_solc_is_no_verdict_and_blocks_only_once() {
    use std::os::unix::fs::PermissionsExt;
    let (version, package) = crate::client::project::newest_compiler();
    let repository = gauge();
    let (root, solc) = (repository.0.root(), repository.0.cache().join("crashing-solc"));
    let script = format!(
        "#!/bin/sh\nif [ \"$1\" = --version ]; then echo 'Version: {version}'; exit; fi\n\
         [ -e \"$0.well\" ] || kill -9 $$\nexec node '{}' '{}' --standard-json\n",
        package.ancestors().nth(3).unwrap().join("solc_worker.js").display(),
        package.display()
    );
    std::fs::write(&solc, script).unwrap();
    std::fs::set_permissions(&solc, std::fs::Permissions::from_mode(0o755)).unwrap();
    let stop = || answer_with("Stop", &root, json!({}), |hook| _ = hook.arg("--solc").arg(&solc));

    repository.edit("src/Gauge.sol", GUARD, "");
    assert_blocks(&stop(), "killed by signal 9");
    assert!(stop()["systemMessage"].is_string());
    std::fs::write(solc.with_extension("well"), "").unwrap();
    assert_blocks(&stop(), "raise(");
}

#[test]
fn the_project_is_found_from_a_submodule_but_not_from_a_worktree() {
    let repository = gauge();
    repository.write("lib/helper/foundry.toml", "");
    repository.write("lib/helper/src/Helper.sol", "library Helper {}");
    repository.git("init --quiet lib/helper");
    repository.commit("lib/helper");
    repository.git("worktree add --quiet .claude/task");
    repository.commit("");
    repository.edit("src/Gauge.sol", GUARD, "");

    let helper = repository.0.path("lib/helper");
    assert_blocks(&answer("Stop", &helper.join("src")), "raise(");
    assert_eq!(answer("Stop", &repository.0.path(".claude/task")), json!({}));
    let started_there = answer_with("Stop", &helper, json!({}), |hook| _ = hook.env("CLAUDE_PROJECT_DIR", &helper));
    assert_eq!(started_there, json!({}));
}

#[test]
fn the_verdict_comes_first_and_a_long_text_is_cut() {
    let repository = gauge();
    // A finding quotes its line.
    repository.edit("src/Gauge.sol", GUARD, &format!("/* {} */", "long ".repeat(2_500)));
    assert!(check(&repository, "").1.len() > 10_000);
    let answer = answer("Stop", &repository.0.root());
    let text = answer["reason"].as_str().unwrap();
    assert!(text.starts_with("bellwether check failed: 1 new finding since HEAD"), "{text}");
    assert!(text.chars().count() <= 10_000, "{text}");
    assert!(text.lines().last().unwrap().contains("run `bellwether check --workers=1 --seed=1` in "), "{text}");
}

#[test]
fn a_planning_or_paused_session_is_not_sent_back_for_the_edit_of_another() {
    let repository = gauge();
    let answer = |name, fields| answer_with(name, &repository.0.root(), fields, |_| ());
    let tasks = json!([{ "id": "helper", "type": "subagent", "status": "running", "description": "Edit" }]);
    repository.edit("src/Gauge.sol", GUARD, "");
    answer("PostToolBatch", json!({ "agent_id": "helper", "tool_calls": [{ "tool_name": "Edit" }] }));
    for fields in [json!({ "permission_mode": "plan" }), json!({ "background_tasks": tasks })] {
        let stopped = answer("Stop", fields);
        assert_eq!(Vec::from_iter(stopped.as_object().unwrap().keys()), ["systemMessage"]);
    }
    // The author is not excused by a node that runs in the background.
    let node = json!([{ "id": "node", "type": "shell", "status": "running", "description": "anvil" }]);
    assert_blocks(&answer("SubagentStop", json!({ "agent_id": "helper", "background_tasks": node })), "raise(");
    assert_blocks(&answer("Stop", json!({ "permission_mode": "default", "background_tasks": [] })), "raise(");
}

/// A file in place of a folder makes it unwritable even for root.
#[cfg(target_os = "linux")]
#[test]
fn an_unwritable_cache_is_named_and_lets_no_broken_edit_pass() {
    let repository = gauge();
    let (root, home) = (repository.0.root(), tempfile::tempdir().unwrap());
    let cache = home.path().join("bellwether");
    std::fs::create_dir(&cache).unwrap();
    std::os::unix::fs::symlink(repository.0.cache().join("solc"), cache.join("solc")).unwrap();
    std::fs::write(cache.join("projects"), "").unwrap();
    let stop = |fields| answer_with("Stop", &root, fields, |hook| _ = hook.env("XDG_CACHE_HOME", home.path()));
    let check = || {
        let output = command(&root, "").env("XDG_CACHE_HOME", home.path()).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };

    repository.edit("src/Gauge.sol", GUARD, "");
    let blocked = stop(json!({}));
    for words in ["raise(", "cannot be written", "make it writable"] {
        assert_blocks(&blocked, words);
    }
    let again = stop(json!({ "stop_hook_active": true }));
    assert!(again.get("decision").is_none() && again["systemMessage"].as_str().unwrap().contains("check failed"));
    assert_says(check(), 1, &["raise(", "cannot be written", "make it writable"]);

    // The cache cannot take a compiler either, so the base does not compile any better.
    repository.git("checkout --quiet src");
    repository.write("foundry.toml", "[profile.default]\noptimizer = true");
    std::fs::remove_file(cache.join("solc")).unwrap();
    std::fs::write(cache.join("solc"), "").unwrap();
    assert_says(check(), 2, &["the cache cannot take a compiler; make it writable"]);
}
