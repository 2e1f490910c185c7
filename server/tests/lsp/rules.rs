//! The rules of the last commit in an editor.

use crate::{
    behaviour::git,
    client::{
        Client,
        poll::poll_until,
        project::{Project, place},
        uri,
    },
};
use bellwether_source::compile::project_folder;
use serde_json::{Value, json};
use std::{fs, thread, time::Duration};

const SOURCE: &str = "pragma solidity ^0.8.20;
contract Bank {
    mapping(address => uint) held;
    uint total;
    function put() external payable { held[msg.sender] += msg.value; total += msg.value; }
    function take(uint amount) external {
        held[msg.sender] -= amount;
        total -= amount;
        payable(msg.sender).transfer(amount);
    }
}
";
const MESSAGE: &str = "take breaks sum(held) == total, which held at HEAD";

#[test]
fn a_broken_rule_is_a_warning_at_the_edit_and_can_be_kept_as_an_annotation() {
    let project = Project::files(&[("Bank.sol", SOURCE), ("bellwether.toml", "")]);
    ["init", "add .", "commit -m first"].into_iter().for_each(|words| git(&project, words));
    project.write("Bank.sol", &SOURCE.replace("total -= amount;", "total -= amount / 2;"));
    let mut options = project.options();
    options["diff.enabled"] = json!(true);
    let (mut client, file) = (Client::open_folder(&project.root(), options), project.path("Bank.sol"));
    client.open(&file);

    let is_warning = |diagnostic: &Value| diagnostic["message"] == MESSAGE && diagnostic["severity"] == 2;
    let shown = client.diagnostics_with(&file, "the broken rule", |shown| shown.iter().any(is_warning));
    let range = &shown.iter().find(|diagnostic| is_warning(diagnostic)).unwrap()["range"];
    assert_eq!(range["start"]["line"], 7);
    let hover = client.request("textDocument/hover", place(&file, &range["start"])).to_string();
    assert!(hover.contains("take(") && hover.contains("sum(held) = "), "{hover}");

    poll_until("the lens of the broken rule", || {
        let lenses = client.request("textDocument/codeLens", json!({ "textDocument": { "uri": uri(&file) } }));
        lenses.to_string().matches("✗ breaks a rule of the baseline").count() == 2
    });

    let params = json!({ "textDocument": { "uri": uri(&file) }, "range": range, "context": { "diagnostics": [] } });
    let actions = client.request("textDocument/codeAction", params);
    let action = |title: &str| actions.as_array().unwrap().iter().find(|action| action["title"] == title).unwrap();
    client.request("workspace/executeCommand", action("Write a test for the rule")["command"].clone());
    assert!(client.edit().to_string().contains("test_take_keepsRule"));
    client.document();
    project.apply(&action("Keep the rule as an annotation")["edit"]);
    assert!(fs::read_to_string(&file).unwrap().contains("#invariant sum(held) == total;\ncontract Bank"));
    client.shut_down_while_fuzzing();
}

#[test]
fn the_rules_of_an_edited_contract_are_learned_while_the_user_keeps_saving() {
    let project = Project::files(&[("Bank.sol", SOURCE), ("bellwether.toml", "")]);
    ["init", "add .", "commit -m first"].into_iter().for_each(|words| git(&project, words));
    let edited = |divisor: u32| SOURCE.replace("total -= amount;", &format!("total -= amount / {divisor};"));
    let mut options = project.options();
    options["diff.enabled"] = json!(true);
    let mut client = Client::start_with_plateau(100_000_000).initialized(&project.root(), options);
    let file = project.path("Bank.sol");
    client.open(&file);
    client.status("fuzzing");

    let rules = project_folder(&project.cache(), &project.root()).join("rules");
    let mut divisor = 2;
    poll_until("the rules in the cache", || {
        divisor += 1;
        client.change(&file, json!([{ "text": edited(divisor) }]));
        client.save(&file, &edited(divisor));
        thread::sleep(Duration::from_millis(500));
        rules.exists()
    });
    client.diagnostics_with(&file, "the broken rule", |shown| shown.iter().any(|it| it["message"] == MESSAGE));
    client.shut_down_while_fuzzing();
}
