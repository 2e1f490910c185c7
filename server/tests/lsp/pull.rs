//! Diagnostics for clients that ask for them.

use crate::client::{
    Client,
    project::{Project, replacement},
    uri, vscode,
};
use serde_json::{Value, json};
use std::path::Path;

const SOURCE: &str = "pragma solidity ^0.8.20;
contract Dial {
    uint first;
    function turn(uint8 to) external pure { assert(to != 7); }
    uint last;
}
";

fn pulled(client: &mut Client, file: &Path) -> Vec<Value> {
    let report = client.request("textDocument/diagnostic", json!({ "textDocument": { "uri": uri(file) } }));
    report["items"].as_array().unwrap().iter().map(|item| item["code"].clone()).collect()
}

#[test]
fn only_a_client_that_is_no_editor_is_told_to_pull() {
    let mut editor = vscode();
    editor["textDocument"]["diagnostic"] = json!({});
    for (capabilities, is_told) in [(json!({ "textDocument": { "diagnostic": {} } }), true), (editor, false)] {
        let mut client = Client::start();
        let answer = client.initialize(capabilities, None, json!({}));
        assert_eq!(answer["capabilities"].get("diagnosticProvider").is_some(), is_told);
        client.notify("initialized", json!({}));
        client.shut_down();
    }
}

#[test]
fn a_finding_stays_while_the_whole_text_is_replaced_and_goes_with_its_fix() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Dial.sol", SOURCE)]);
    let file = project.path("src/Dial.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&file);
    client.diagnostics_with(&file, "the finding", |shown| !shown.is_empty());
    assert_eq!(pulled(&mut client, &file), ["assertion"]);

    let renamed = SOURCE.replace("first", "one").replace("last", "other");
    client.change(&file, json!([{ "text": renamed }]));
    assert_eq!(pulled(&mut client, &file), ["assertion"]);

    let (change, fixed) = replacement(&renamed, "to != 7", "to < 256");
    client.change(&file, change);
    client.save(&file, &fixed);
    client.diagnostics_with(&file, "no finding", <[Value]>::is_empty);
    assert_eq!(pulled(&mut client, &file), [""; 0]);
    client.shut_down_while_fuzzing();
}

#[test]
fn a_client_that_pulls_is_told_to_pull_again_for_a_finding() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Dial.sol", SOURCE)]);
    let file = project.path("src/Dial.sol");
    let capabilities =
        json!({ "textDocument": { "diagnostic": {} }, "workspace": { "diagnostics": { "refreshSupport": true } } });
    let mut client = Client::start();
    client.initialize(capabilities, Some(&project.root()), project.options());
    client.notify("initialized", json!({}));
    client.open(&file);
    client.wait_for_request("workspace/diagnostic/refresh");
    assert_eq!(pulled(&mut client, &file), ["assertion"]);
    client.shut_down_while_fuzzing();
}
