//! The behaviour diff in an editor.

use crate::{
    client::{
        Client,
        poll::poll_until,
        position::Encoding,
        project::{Project, place},
        uri,
    },
    lenses::lenses,
};
use serde_json::{Value, json};
use std::{fs, path::Path, process::Command};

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

/// The code action with this title.
pub(crate) fn action(client: &mut Client, file: &Path, range: &Value, title: &str) -> Value {
    let params = json!({ "textDocument": { "uri": uri(file) }, "range": range, "context": { "diagnostics": [] } });
    let actions = client.request("textDocument/codeAction", params);
    let found = actions.as_array().unwrap().iter().find(|action| action["title"] == title);
    found.unwrap_or_else(|| panic!("{title}: {actions}")).clone()
}

#[test]
fn without_git_a_change_since_opening_is_shown_and_pinned() {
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
    for (action, written) in [(0, "expectRevert("), (1, "succeeds"), (2, "behaviour setFee/access-opened: <why")] {
        client.request("workspace/executeCommand", actions[action]["command"].clone());
        assert!(client.edit().to_string().contains(written), "{written}");
        client.document();
    }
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
fn an_acceptance_lapses_with_the_commit_and_a_quick_fix_deletes_it() {
    let project = with_uncommitted_edit();
    let (mut client, file) = (open(&project), project.path("Fees.sol"));
    let range = client.diagnostics_with(&file, "a warning", is_warning)[0]["range"].clone();
    let accept = action(&mut client, &file, &range, "Accept this change…");
    client.request("workspace/executeCommand", accept["command"].clone());
    project.apply(&client.edit());
    let text = fs::read_to_string(&file).unwrap();
    let selected = Encoding::Utf16.text_of(&text, &client.document()["selection"]);
    assert_eq!(selected, "<why this is intended>");
    let accepted = text.replace(selected, "anyone may set it");
    client.change(&file, json!([{ "text": accepted }]));
    client.save(&file, &accepted);
    poll_until("the lens of the accepted change", || lenses(&mut client, &file).concat().contains("change accepted"));

    git(&project, "commit -am second");
    let message = "HEAD already has this acceptance, so it covers nothing; delete it";
    let shown = client.diagnostics_with(&file, "a hint", |shown| matches!(shown, [one] if one["message"] == message));
    project.apply(&action(&mut client, &file, &shown[0]["range"], "Delete this acceptance")["edit"]);
    assert_eq!(fs::read_to_string(&file).unwrap(), SOURCE.replace(GUARD, ""));
    client.shut_down_while_fuzzing();
}

#[test]
fn accepting_all_edits_clears_hints_alone_until_they_change_or_it_is_undone() {
    let rate = |value: &str| {
        format!(
            "pragma solidity ^0.8.20;\ncontract Rate {{ function get() external pure returns (uint) {{ return {value}; }} }}"
        )
    };
    let project = Project::files(&[("Fees.sol", SOURCE), ("Rate.sol", &rate("1")), ("bellwether.toml", "")]);
    ["init", "add .", "commit -m first"].into_iter().for_each(|words| git(&project, words));
    project.write("Fees.sol", &SOURCE.replace(GUARD, ""));
    project.write("Rate.sol", &rate("2"));
    let [fees, file] = ["Fees.sol", "Rate.sol"].map(|name| project.path(name));
    let is_hint = |shown: &[Value]| matches!(shown, [one] if one["severity"] == 4 && one["code"] == "behaviour");
    let is_accepted = |client: &mut Client| lenses(client, &file).concat().contains("change accepted");

    let mut client = open(&project);
    client.open(&file);
    let range = client.diagnostics_with(&file, "a hint", is_hint)[0]["range"].clone();
    let accept = action(&mut client, &file, &range, "Accept the hints of all edits");
    client.request("workspace/executeCommand", accept["command"].clone());
    poll_until("the accepted hint", || is_accepted(&mut client));
    client.shut_down_while_fuzzing();

    let mut client = open(&project);
    client.open(&file);
    client.diagnostics_with(&fees, "the warning in the other file", is_warning);
    poll_until("the accepted hint after a restart", || is_accepted(&mut client));
    client.change(&file, json!([{ "text": rate("3") }]));
    client.save(&file, &rate("3"));
    client.diagnostics_with(&file, "the hint of a later edit", is_hint);
    client.change(&file, json!([{ "text": rate("2") }]));
    client.save(&file, &rate("2"));
    poll_until("the accepted code again", || is_accepted(&mut client));
    client.request("workspace/executeCommand", json!({ "command": "bellwether.undoAcceptance", "arguments": [] }));
    client.diagnostics_with(&file, "the first hint", |shown| {
        is_hint(shown) && shown[0]["message"] == "behaviour changed: returns: 2 (was: 1)"
    });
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
        lenses.to_string().contains("not compared: Fees.sol does not compile in the base")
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
    let lenses = lenses(&mut client, &file).join("\n");
    assert!(lenses.contains("behaviour changed") && !lenses.contains("not compared"), "{lenses}");
    client.shut_down_while_fuzzing();
}
