//! Incompatible storage layout changes, against the last commit or the first build, in the editor and on the command
//! line.

#![cfg(unix)]

use crate::client::{
    Client,
    project::{Project, replacement},
    uri,
};
use serde_json::{Value, json};
use std::{
    path::Path,
    process::{Command, Output},
};

const BEFORE: &str = "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

/// @custom:oz-upgrades
contract Vault {
    address public owner;
    bool public paused;
}
";

/// The same with a variable in front.
fn after() -> String {
    BEFORE.replace("    address public owner", "    uint256 public fee;\n    address public owner")
}

fn git(folder: &Path, arguments: &[&str]) {
    let identity = ["-c", "user.name=somebody", "-c", "user.email=somebody@example.org", "-c", "commit.gpgsign=false"];
    let done = Command::new("git").args(identity).args(arguments).current_dir(folder).output().unwrap();
    assert!(done.status.success(), "{arguments:?}: {done:?}");
}

fn commit(folder: &Path) {
    git(folder, &["init", "--quiet"]);
    git(folder, &["add", "."]);
    git(folder, &["commit", "--quiet", "--message", "a vault"]);
}

/// Severity, line and message of each.
fn summary(diagnostics: &[Value]) -> Vec<String> {
    let tell = |it: &Value| {
        format!("{} {} {}", it["severity"], it["range"]["start"]["line"], it["message"].as_str().unwrap_or_default())
    };
    diagnostics.iter().map(tell).collect()
}

const FOUND: &str = "1 5 the upgrade changes the storage layout: `fee` now reads what `owner` wrote: fee()";

#[test]
fn without_git_a_save_is_compared_with_the_first_build() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Vault.sol", BEFORE)]);
    let vault = project.path("src/Vault.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&vault);
    client.status_with(|status| status["contracts"] == 1, "the first build");
    let edit = |client: &mut Client, text: &str, from: &str, to: &str| {
        let (change, saved) = replacement(text, from, to);
        client.change(&vault, change);
        client.save(&vault, &saved);
    };
    let (owner, fee) = ("    address public owner", "    uint256 public fee;\n    address public owner");
    edit(&mut client, BEFORE, owner, fee);
    let found = client.diagnostics_with(&vault, "the changed layout", |shown| !shown.is_empty());
    assert_eq!(summary(&found), [FOUND]);
    edit(&mut client, &after(), fee, owner);
    client.diagnostics_with(&vault, "nothing once the layout is as it was", <[Value]>::is_empty);
    client.shut_down();
}

#[test]
fn earlier_edits_are_compared_with_the_last_commit() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Vault.sol", BEFORE)]);
    commit(&project.root());
    let vault = project.path("src/Vault.sol");
    std::fs::write(&vault, after()).unwrap();
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&vault);
    let found = client.diagnostics_with(&vault, "the changed layout", |shown| !shown.is_empty());
    assert_eq!(summary(&found), [FOUND]);
    // A commit becomes the new baseline.
    git(&project.root(), &["commit", "--quiet", "--all", "--message", "another vault"]);
    client.save(&vault, &format!("{}// the same\n", after()));
    client.diagnostics_with(&vault, "nothing once it is committed", <[Value]>::is_empty);
    client.shut_down();
}

#[test]
fn a_quick_fix_says_that_nothing_is_deployed() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Vault.sol", BEFORE)]);
    commit(&project.root());
    let vault = project.path("src/Vault.sol");
    std::fs::write(&vault, after()).unwrap();
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&vault);
    let found = client.diagnostics_with(&vault, "the changed layout", |shown| !shown.is_empty());
    let context = json!({ "diagnostics": [], "only": ["quickfix"] });
    let params = json!({ "textDocument": { "uri": uri(&vault) }, "range": found[0]["range"], "context": context });
    let actions = client.request("textDocument/codeAction", params);
    assert_eq!([&actions[0]["title"], &actions[1]["title"]], ["Move fee to the end", "Nothing is deployed yet"]);
    project.apply(&actions[1]["edit"]);
    let settings = project.path("bellwether.toml");
    client.notify("workspace/didChangeWatchedFiles", json!({ "changes": [{ "uri": uri(&settings), "type": 1 }] }));
    client.diagnostics_with(&vault, "nothing once no version is deployed", <[Value]>::is_empty);
    client.shut_down();
}

#[test]
fn a_move_that_would_not_restore_the_layout_is_not_offered() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Vault.sol", BEFORE)]);
    commit(&project.root());
    let vault = project.path("src/Vault.sol");
    std::fs::write(&vault, after().replace("address public owner", "uint256 public owner")).unwrap();
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&vault);
    let found = client.diagnostics_with(&vault, "the changed layout", |shown| !shown.is_empty());
    for diagnostic in &found {
        let context = json!({ "diagnostics": [], "only": ["quickfix"] });
        let params =
            json!({ "textDocument": { "uri": uri(&vault) }, "range": diagnostic["range"], "context": context });
        let actions = client.request("textDocument/codeAction", params).to_string();
        assert!(actions.contains("Nothing is deployed yet") && !actions.contains("to the end"), "{actions}");
    }
    client.shut_down_while_fuzzing();
}

#[test]
fn a_base_that_does_not_compile_keeps_the_finding() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Vault.sol", BEFORE)]);
    commit(&project.root());
    git(&project.root(), &["branch", "good"]);
    let vault = project.path("src/Vault.sol");
    std::fs::write(&vault, BEFORE.replace("bool", "Unknown")).unwrap();
    commit(&project.root());
    git(&project.root(), &["branch", "broken"]);
    git(&project.root(), &["symbolic-ref", "HEAD", "refs/heads/good"]);
    std::fs::write(&vault, after()).unwrap();
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&vault);
    client.diagnostics_with(&vault, "the changed layout", |shown| summary(shown) == [FOUND]);
    git(&project.root(), &["symbolic-ref", "HEAD", "refs/heads/broken"]);
    client.save(&vault, &format!("{}// the same\n", after()));
    client.diagnostics_with(&vault, "the finding and the note", |shown| {
        let shown = summary(shown).concat();
        shown.contains("1 5 the upgrade changes the storage layout: `fee` now reads")
            && shown.contains("src/Vault.sol does not compile in the last commit")
    });
    client.shut_down();
}

/// The text of the hover at the start of a diagnostic.
fn hover(client: &mut Client, file: &Path, diagnostic: &Value) -> String {
    let place = json!({ "textDocument": { "uri": uri(file) }, "position": diagnostic["range"]["start"] });
    client.request("textDocument/hover", place)["contents"]["value"].as_str().unwrap().to_owned()
}

#[test]
fn a_quick_fix_moves_an_inserted_variable_to_the_end() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Vault.sol", BEFORE)]);
    commit(&project.root());
    let vault = project.path("src/Vault.sol");
    std::fs::write(&vault, after()).unwrap();
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&vault);
    let found = client.diagnostics_with(&vault, "the changed layout", |shown| !shown.is_empty());
    let params =
        json!({ "textDocument": { "uri": uri(&vault) }, "range": found[0]["range"], "context": { "diagnostics": [] } });
    project.apply(&client.request("textDocument/codeAction", params)[0]["edit"]);
    let moved = std::fs::read_to_string(&vault).unwrap();
    client.change(&vault, json!([{ "text": moved }]));
    client.save(&vault, &moved);
    client.diagnostics_with(&vault, "nothing after the move", <[Value]>::is_empty);
    assert_eq!(moved.replace("    uint256 public fee;\n", ""), BEFORE);
    client.shut_down_while_fuzzing();
}

#[test]
fn the_hover_shows_both_layouts() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Vault.sol", BEFORE)]);
    commit(&project.root());
    let vault = project.path("src/Vault.sol");
    std::fs::write(&vault, after()).unwrap();
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&vault);
    let found =
        client.diagnostics_with(&vault, "the changed layout", |shown| summary(shown).contains(&FOUND.to_owned()));
    let hover = hover(&mut client, &vault, &found[0]);
    let table = Vec::from_iter(hover.lines().filter(|line| line.starts_with('|')));
    expect_test::expect![[r#"
        | Slot | In the last commit | Now |
        |---|---|---|
        | 0 | `address owner, bool paused` | `uint256 fee` |
        | 1 |  | `address owner, bool paused` |"#]]
    .assert_eq(&table.join("\n"));
    client.shut_down();
}

#[test]
fn a_save_is_fuzzed_as_an_upgrade_until_a_migration_sets_the_new_variable() {
    let old = "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

/// @custom:oz-upgrades
contract Vault {
    uint256 version;
    uint256 pumped;
    function initialize() external { require(version == 0); version = 1; }
    function pump() external { pumped += 5; assert(pumped > 0); }
}
";
    let project = Project::files(&[("foundry.toml", ""), ("src/Vault.sol", old)]);
    commit(&project.root());
    let vault = project.path("src/Vault.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&vault);
    client.status_with(|status| status["contracts"] == 1, "the first build");
    let edit = |client: &mut Client, text: &str, from: &str, to: &str| {
        let (change, saved) = replacement(text, from, to);
        client.change(&vault, change);
        client.save(&vault, &saved);
        saved
    };
    let (by_five, by_step) = (
        "}\n    function pump() external { pumped += 5;",
        "step = 5; }\n    uint256 step;\n    function pump() external { pumped += step;",
    );
    let broken = edit(&mut client, old, by_five, by_step);
    let needs_upgrade = |shown: &[Value]| summary(shown).iter().filter(|it| it.contains("after an upgrade")).count();
    let found = client.diagnostics_with(&vault, "both findings", |shown| needs_upgrade(shown) == 2);
    let error = found.iter().find(|diagnostic| diagnostic["severity"] == 1).unwrap();
    assert!(hover(&mut client, &vault, error).contains("If nothing is deployed yet, set `upgrade.from"));

    let migration = "uint256 step; function initializeV2() external { require(version == 1); version = 2; step = 5; }";
    edit(&mut client, &broken, "uint256 step;", migration);
    client.diagnostics_with(&vault, "no finding of the upgrade", |shown| needs_upgrade(shown) == 0);
    client.shut_down();
}

#[test]
fn a_quick_fix_corrects_the_constant_of_a_namespace() {
    let source = "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;
contract Vault {
    /// @custom:storage-location erc7201:example.main
    struct Main { uint256 total; }
    bytes32 constant SLOT = keccak256('example.main');
    function total() external view returns (uint256) { Main storage $; bytes32 slot = SLOT; assembly { $.slot := slot } return $.total; }
}
";
    let project = Project::files(&[("foundry.toml", ""), ("src/Vault.sol", source)]);
    let vault = project.path("src/Vault.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&vault);
    let found = client.diagnostics_with(&vault, "the wrong constant", |shown| !shown.is_empty());
    assert_eq!(summary(&found), ["2 5 `Vault.Main` is not at the slot of `erc7201:example.main`"]);
    let request =
        json!({ "textDocument": { "uri": uri(&vault) }, "range": found[0]["range"], "context": { "diagnostics": [] } });
    let edit = &client.request("textDocument/codeAction", request)[0]["edit"]["documentChanges"][0]["edits"][0];
    assert_eq!(edit["newText"], "0x183a6125c38840424c4a85fa12bab2ab606c4b6d0e7cc73c0c06ba5300eab500");
    assert_eq!([&edit["range"]["start"]["character"], &edit["range"]["end"]["character"]], [28, 53]);
    client.shut_down();
}

fn bellwether(folder: &Path, arguments: &[&str]) -> Output {
    crate::support::executable().args(arguments).current_dir(folder).output().unwrap()
}

#[test]
fn the_command_line_compares_with_the_last_commit() {
    let folder = tempfile::tempdir().unwrap();
    let vault = folder.path().join("Vault.sol");
    std::fs::write(&vault, BEFORE).unwrap();
    commit(folder.path());
    let fuzz = ["fuzz", ".", "--executions", "100", "--workers", "1", "--seed", "1", "--findings", "found"];
    assert_eq!(bellwether(folder.path(), &fuzz).status.code(), Some(0));
    std::fs::write(&vault, after()).unwrap();
    let output = bellwether(folder.path(), &fuzz);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(
        text.contains(
            "error[layout-change]: the upgrade changes the storage layout: `fee` now reads what `owner` wrote"
        ),
        "{text}"
    );
    assert!(text.contains("Run on what the last commit stored, `fee()` returns"), "{text}");
    let found = std::fs::read_dir(folder.path().join("found")).unwrap().next().unwrap().unwrap().path();
    let replay = || bellwether(folder.path(), &["replay", found.to_str().unwrap()]);
    assert_eq!(replay().status.code(), Some(0));
    std::fs::write(&vault, BEFORE).unwrap();
    assert_eq!(replay().status.code(), Some(1));
}
