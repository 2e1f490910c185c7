//! The behaviour diff in an editor.

use crate::client::{
    Client,
    project::{Project, place},
    uri,
};
use serde_json::{Value, json};
use std::process::Command;

const SOURCE: &str = "pragma solidity ^0.8.20;
contract Fees {
    address owner = msg.sender;
    uint fee;
    function setFee(uint to) external {
        require(msg.sender == owner, 'not owner');
        fee = to;
    }
}
";
const GUARD: &str = "        require(msg.sender == owner, 'not owner');\n";
const MESSAGE: &str =
    "behaviour changed: setFee now succeeds for anyone; for unprivileged accounts it reverted with \"not owner\"";

fn open(project: &Project) -> Client {
    let mut options = project.options();
    options["diff.enabled"] = json!(true);
    let mut client = Client::open_folder(&project.root(), options);
    client.open(&project.path("Fees.sol"));
    client
}

fn is_warning(shown: &[Value]) -> bool {
    matches!(shown, [one] if one["severity"] == 2 && one["message"] == MESSAGE)
}

#[test]
fn without_git_a_change_since_opening_is_shown_pinned_and_accepted() {
    let project = Project::files(&[("Fees.sol", SOURCE), ("bellwether.toml", "")]);
    let (mut client, file, unguarded) = (open(&project), project.path("Fees.sol"), SOURCE.replace(GUARD, ""));
    client.status_with(|status| status["contracts"] == 1, "the first build");
    client.change(&file, json!([{ "text": unguarded }]));
    client.save(&file, &unguarded);
    let range = client.diagnostics_with(&file, "a warning", is_warning)[0]["range"].clone();
    assert_eq!(range["start"], json!({ "line": 5, "character": 8 }));

    let document = json!({ "uri": uri(&file) });
    let lenses = client.request("textDocument/codeLens", json!({ "textDocument": document }));
    assert_eq!(lenses.as_array().unwrap().last().unwrap()["command"]["title"], MESSAGE, "behind the verdicts");
    let hover = client.request("textDocument/hover", place(&file, &range["start"]));
    assert!(
        hover["contents"]["value"].as_str().unwrap().contains("before: reverts with \"not owner\"\n  after:  succeeds")
    );

    let params = json!({ "textDocument": document, "range": range, "context": { "diagnostics": [] } });
    let actions = client.request("textDocument/codeAction", params);
    for (action, written) in [(0, "expectRevert("), (1, "succeeds"), (3, "bellwether-ignore behaviour:")] {
        client.request("workspace/executeCommand", actions[action]["command"].clone());
        assert!(client.edit().to_string().contains(written), "{written}");
        client.document();
    }
    client.request("workspace/executeCommand", actions[2]["command"].clone());
    client.diagnostics_with(&file, "nothing", <[Value]>::is_empty);
    client.shut_down_while_fuzzing();
}

pub(crate) fn git(project: &Project, words: &str) {
    let words = format!("-c user.name=test -c user.email=test@example.org -c commit.gpgsign=false {words}");
    assert!(Command::new("git").args(words.split(' ')).current_dir(project.root()).output().unwrap().status.success());
}

/// A repository with the guard committed, and removed in the work tree.
fn with_uncommitted_edit() -> Project {
    let project = Project::files(&[("Fees.sol", SOURCE), ("bellwether.toml", "")]);
    ["init", "add .", "commit -m first"].into_iter().for_each(|words| git(&project, words));
    project.write("Fees.sol", &SOURCE.replace(GUARD, ""));
    project
}

#[test]
fn uncommitted_edits_are_compared_with_head_until_they_are_committed() {
    let project = with_uncommitted_edit();
    let (mut client, file) = (open(&project), project.path("Fees.sol"));
    client.diagnostics_with(&file, "a warning", is_warning);
    git(&project, "commit -am second");
    client.diagnostics_with(&file, "nothing", <[Value]>::is_empty);
    client.shut_down_while_fuzzing();
}

#[test]
fn accepted_behaviour_is_the_baseline_after_a_restart_until_it_is_undone() {
    let project = with_uncommitted_edit();
    let (mut client, file) = (open(&project), project.path("Fees.sol"));
    client.diagnostics_with(&file, "a warning", is_warning);
    client.request("workspace/executeCommand", json!({ "command": "bellwether.acceptBehaviour", "arguments": [] }));
    client.diagnostics_with(&file, "nothing", <[Value]>::is_empty);
    client.shut_down_while_fuzzing();

    project.write("Fees.sol", SOURCE);
    let mut client = open(&project);
    let reverts_again = |shown: &[Value]| shown.iter().any(|it| it["message"].to_string().contains("now reverts"));
    client.diagnostics_with(&file, "a difference from the accepted version", reverts_again);
    client.request("workspace/executeCommand", json!({ "command": "bellwether.undoAcceptance", "arguments": [] }));
    client.diagnostics_with(&file, "no difference from the commit", <[Value]>::is_empty);
    client.shut_down_while_fuzzing();
}

#[test]
fn the_status_says_whether_there_is_an_acceptance_to_undo() {
    let project = with_uncommitted_edit();
    let mut client = open(&project);
    let wait_for = |client: &mut Client, is_accepted: bool| {
        client.status_with(|status| status["hasAcceptedBehaviour"] == is_accepted, "the state of the acceptance");
    };
    wait_for(&mut client, false);
    for (command, is_accepted) in [("acceptBehaviour", true), ("undoAcceptance", false), ("acceptBehaviour", true)] {
        client.request("workspace/executeCommand", json!({ "command": format!("bellwether.{command}") }));
        wait_for(&mut client, is_accepted);
    }
    git(&project, "commit -am second");
    wait_for(&mut client, false);
    client.shut_down_while_fuzzing();
}

#[test]
fn a_base_that_does_not_compile_is_named_in_a_lens() {
    let project = Project::files(&[("Fees.sol", &SOURCE.replace("= to;", "= two;")), ("bellwether.toml", "")]);
    ["init", "add .", "commit -m first"].into_iter().for_each(|words| git(&project, words));
    project.write("Fees.sol", SOURCE);
    let (mut client, file) = (open(&project), project.path("Fees.sol"));
    let is_shown = (0..1200).any(|_| {
        std::thread::sleep(std::time::Duration::from_millis(50));
        let lenses = client.request("textDocument/codeLens", json!({ "textDocument": { "uri": uri(&file) } }));
        lenses.to_string().contains("not compared: Fees.sol does not compile in the baseline")
    });
    assert!(is_shown);
    client.shut_down_while_fuzzing();
}

#[test]
fn a_new_function_gets_no_lens_of_the_diff() {
    let project = Project::files(&[("Fees.sol", SOURCE), ("bellwether.toml", "")]);
    ["init", "add .", "commit -m first"].into_iter().for_each(|words| git(&project, words));
    let added = "    function waive() external { fee = 0; }\n    function setFee";
    project.write("Fees.sol", &SOURCE.replace(GUARD, "").replace("    function setFee", added));
    let (mut client, file) = (open(&project), project.path("Fees.sol"));
    client.diagnostics_with(&file, "the changed behaviour", |shown| shown.iter().any(|it| it["code"] == "behaviour"));
    let lenses = crate::lenses::lenses(&mut client, &file).join("\n");
    assert!(lenses.contains("behaviour changed") && !lenses.contains("not compared"), "{lenses}");
    client.shut_down_while_fuzzing();
}
