//! The facts of a function in the editor.

use crate::{
    behaviour::{action, git},
    client::{
        Client,
        poll::{poll, poll_until},
        project::{Project, place, position},
        uri,
    },
};
use serde_json::{Value, json};
use std::{fs, path::Path};

const DUES: &str = "pragma solidity ^0.8.20;
contract Dues {
    address owner = msg.sender;
    uint256 rate;
    function setRate(uint256 next) external {
        require(msg.sender == owner);
        rate = next + 1;
    }
}
";

fn hints(client: &mut Client, file: &Path) -> String {
    let range = json!({ "start": { "line": 0, "character": 0 }, "end": { "line": 99, "character": 0 } });
    client
        .request("textDocument/inlayHint", json!({ "textDocument": { "uri": uri(file) }, "range": range }))
        .to_string()
}

#[test]
fn a_fact_is_shown_on_hover_and_kept_as_an_annotation_that_the_search_attacks() {
    let source = DUES.replace("msg.sender == owner", "msg.sender == owner || next == 77");
    let project = Project::files(&[("src/Dues.sol", &source)]);
    let (mut client, file) = (Client::open_folder(&project.root(), project.options()), project.path("src/Dues.sol"));
    client.open(&file);
    client.status("quiet");
    let at = position(&source, "setRate");
    let hover =
        poll("the facts", || Some(client.request("textDocument/hover", place(&file, &at))).filter(|it| !it.is_null()));
    assert!(hover.to_string().contains("succeeds for owner; reverts for"), "{hover}");

    let range = json!({ "start": at, "end": at });
    let only_source = json!({ "diagnostics": [], "only": ["source"] });
    let params = json!({ "textDocument": { "uri": uri(&file) }, "range": range, "context": only_source });
    let offered = client.request("textDocument/codeAction", params);
    let pin = offered.as_array().unwrap().iter().find(|it| it["title"] == "Write a test for the fact “sets”").unwrap();
    client.request("workspace/executeCommand", pin["command"].clone());
    let test = client.edit().to_string();
    assert!(test.contains("dues.setRate("), "{test}");
    assert_eq!(client.document()["uri"], uri(&project.path("test/Dues.bellwether.t.sol")));

    let keep = action(&mut client, &file, &range, "Keep as an annotation: #reverts_if msg.sender != owner;");
    client.request("workspace/executeCommand", keep["command"].clone());
    project.apply(&client.edit());
    let kept = fs::read_to_string(&file).unwrap();
    assert!(kept.contains("    /// #reverts_if msg.sender != owner;\n    function setRate"), "{kept}");
    client.change(&file, json!([{ "text": kept }]));
    client.save(&file, &kept);
    let is_broken =
        |shown: &Value| shown["code"] == "annotation" && shown["message"].to_string().contains("setRate(77)");
    client.diagnostics_with(&file, "the broken annotation", |shown| shown.iter().any(is_broken));
    client.shut_down_while_fuzzing();
}

#[test]
fn an_edited_function_shows_its_changed_facts_and_a_new_file_its_own() {
    let project = Project::files(&[("Dues.sol", DUES), ("bellwether.toml", "")]);
    ["init", "add .", "commit -m first"].into_iter().for_each(|words| git(&project, words));
    project.write("Dues.sol", &DUES.replace("next + 1", "next + 2"));
    project.write("Tolls.sol", &DUES.replace("Dues", "Tolls"));
    let mut options = project.options();
    options["diff.enabled"] = json!(true);
    let mut client = Client::open_folder(&project.root(), options);
    let [edited, new] = ["Dues.sol", "Tolls.sol"].map(|name| project.path(name));
    client.open(&edited);
    client.open(&new);

    const CHANGED: &str = "sets: rate = 102 (was: rate = 101)";
    poll_until("the changed facts", || hints(&mut client, &edited).contains(CHANGED));
    client.diagnostics_with(&edited, "the hint", |shown| {
        shown.iter().any(|it| it["message"].to_string().contains(CHANGED))
    });
    poll_until("the new facts", || hints(&mut client, &new).contains("sets: rate = 101 · who: succeeds for owner"));
    client.shut_down_while_fuzzing();
}
