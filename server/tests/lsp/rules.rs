//! The rules of the last commit in an editor.

use crate::{
    behaviour::{action, git},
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
    let mut client = Client::open_folder(&project.root(), options);
    let file = project.path("Bank.sol");
    client.open(&file);

    let is_warning = |diagnostic: &Value| diagnostic["message"] == MESSAGE && diagnostic["severity"] == 2;
    let shown = client.diagnostics_with(&file, "the broken rule", |shown| shown.iter().any(is_warning));
    let range = &shown.iter().find(|diagnostic| is_warning(diagnostic)).unwrap()["range"];
    assert_eq!(range["start"]["line"], 7);
    let hover = client.request("textDocument/hover", place(&file, &range["start"])).to_string();
    assert!(hover.contains("take(") && hover.contains("sum(held) = "), "{hover}");

    poll_until("the lens of the broken rule", || {
        let lenses = client.request("textDocument/codeLens", json!({ "textDocument": { "uri": uri(&file) } }));
        let titles = Vec::from_iter(lenses.as_array().unwrap().iter().map(|lens| lens["command"]["title"].to_string()));
        let marked = Vec::from_iter(titles.iter().filter(|title| title.contains('✗')));
        matches!(&marked[..], [contract, function] if contract.contains("1 finding") && function.contains("breaks a rule of the base"))
    });

    let params = json!({ "textDocument": { "uri": uri(&file) }, "range": range, "context": { "diagnostics": [] } });
    let actions = client.request("textDocument/codeAction", params);
    let action = |title: &str| actions.as_array().unwrap().iter().find(|action| action["title"] == title).unwrap();
    client.request("workspace/executeCommand", action("Write a test for the rule")["command"].clone());
    assert!(client.edit().to_string().contains("test_take_keepsRule"));
    client.document();
    let change = action("Write a test for the rule")["command"]["arguments"][0].clone();
    let resolved =
        client.request("codeAction/resolve", json!({ "title": "", "kind": "quickfix", "data": { "change": change } }));
    assert!(resolved["edit"].to_string().contains("test_take_keepsRule"), "{resolved}");
    project.apply(&action("Keep the rule as an annotation")["edit"]);
    assert!(fs::read_to_string(&file).unwrap().contains("#invariant sum(held) == total;\ncontract Bank"));
    client.shut_down_while_fuzzing();
}

#[test]
fn each_broken_rule_of_a_function_has_its_own_warning_and_acceptance() {
    let source =
        SOURCE.replace("uint total;", "uint total; bool paused; address owner = msg.sender; function pause(bool on) external { require(msg.sender == owner); paused = on; }");
    let source = source.replace("held[msg.sender] -= amount;", "require(!paused); held[msg.sender] -= amount;");
    let project = Project::files(&[("Bank.sol", &source), ("bellwether.toml", "")]);
    ["init", "add .", "commit -m first"].into_iter().for_each(|words| git(&project, words));
    project.write(
        "Bank.sol",
        &source.replace("require(!paused); ", "").replace("total -= amount;", "total -= amount / 2;"),
    );
    let mut options = project.options();
    options["diff.enabled"] = json!(true);
    let mut client = Client::open_folder(&project.root(), options);
    let file = project.path("Bank.sol");
    client.open(&file);
    let is_lock = |shown: &Value| shown["severity"] == 2 && shown["message"].to_string().contains("while paused");
    let has_both = |shown: &[Value]| shown.iter().any(is_lock) && shown.iter().any(|it| it["message"] == MESSAGE);
    let shown = client.diagnostics_with(&file, "two warnings", has_both);

    let accept = action(
        &mut client,
        &file,
        &shown.iter().find(|it| is_lock(it)).unwrap()["range"],
        "Accept this change (sum-held-total)…",
    );
    client.request("workspace/executeCommand", accept["command"].clone());
    project.apply(&client.edit());
    client.document();
    let accepted = fs::read_to_string(&file).unwrap().replace("<why this is intended>", "half stays booked");
    client.change(&file, json!([{ "text": accepted }]));
    client.save(&file, &accepted);
    client.diagnostics_with(&file, "the other warning, a line lower", |now| {
        let warnings = Vec::from_iter(now.iter().filter(|it| it["severity"] == 2));
        matches!(warnings[..], [only] if is_lock(only) && only["range"]["start"]["line"] == 7)
    });
    let hover = json!({ "line": 7, "character": 10 });
    poll_until("the accepted change in the hover", || {
        let hover = client.request("textDocument/hover", place(&file, &hover)).to_string();
        hover.contains("ignored: half stays booked") && hover.contains("`paused`")
    });
    let params = json!({ "textDocument": { "uri": uri(&file) }, "range": { "start": hover, "end": hover }, "context": { "diagnostics": [] } });
    let actions = client.request("textDocument/codeAction", params).to_string();
    assert!(actions.contains("lock-paused") && !actions.contains("sum-held-total"), "{actions}");
    client.shut_down_while_fuzzing();
}

#[test]
#[ignore = "a long search"]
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

#[test]
fn no_test_is_offered_for_a_rule_about_the_order_of_updates() {
    let source = "pragma solidity ^0.8.20;
contract Pool {
    uint index;
    mapping(address => uint) points;
    mapping(address => uint) debt;
    function rebook() internal { debt[msg.sender] = points[msg.sender] * index; }
    function put(uint64 amount) external { points[msg.sender] += amount; rebook(); }
    function take(uint64 amount) external { points[msg.sender] -= amount; rebook(); }
}";
    let project = Project::files(&[("Pool.sol", source), ("bellwether.toml", "")]);
    ["init", "add .", "commit -m first"].into_iter().for_each(|words| git(&project, words));
    let reordered = "rebook(); points[msg.sender] -= amount;";
    project.write("Pool.sol", &source.replace("points[msg.sender] -= amount; rebook();", reordered));
    let mut options = project.options();
    options["diff.enabled"] = json!(true);
    let mut client = Client::open_folder(&project.root(), options);
    let file = project.path("Pool.sol");
    client.open(&file);

    let is_warning = |diagnostic: &Value| diagnostic["message"].to_string().contains("after each change of");
    let shown = client.diagnostics_with(&file, "the broken rule", |shown| shown.iter().any(is_warning));
    let range = &shown.iter().find(|diagnostic| is_warning(diagnostic)).unwrap()["range"];
    let params = json!({ "textDocument": { "uri": uri(&file) }, "range": range, "context": { "diagnostics": [] } });
    let actions = client.request("textDocument/codeAction", params).to_string();
    // The function's facts may have arrived, and they have tests of their own.
    assert!(actions.contains("Accept this change") && !actions.contains("Write a test for the rule"), "{actions}");
    client.shut_down_while_fuzzing();
}

#[test]
fn an_edit_is_not_blamed_for_an_old_failure_that_is_found_after_it() {
    assert_only_the_breaking_edit_is_marked("optimizer = false");
}

/// `raiseRight` returns through a block of `raiseLeft`.
#[test]
fn an_edit_is_not_blamed_for_a_block_that_the_optimizer_shares() {
    assert_only_the_breaking_edit_is_marked("optimizer = true");
}

fn assert_only_the_breaking_edit_is_marked(setting: &str) {
    let source = "pragma solidity ^0.8.20;
contract Counts {
    uint left; uint right;
    function raiseLeft() external { left += 2; }
    function raiseRight() external { right += 2; }
    function wasBroken() external view { assert(left == 0); }
    function isBrokenNow() external view { assert(right % 2 == 0); }
}";
    let project =
        Project::files(&[("src/Counts.sol", source), ("foundry.toml", &format!("[profile.default]\n{setting}"))]);
    let mut options = project.options();
    options["diff.enabled"] = json!(true);
    options["run"] = json!("manual");
    options["calmByDefault"] = json!(true);
    let mut client = Client::open_folder(&project.root(), options);
    let file = project.path("src/Counts.sol");
    client.open(&file);
    client.status("paused");
    let edited = source.replace("+= 2", "+= 1");
    client.change(&file, json!([{ "text": edited }]));
    client.save(&file, &edited);
    client.next_build();
    client.request("workspace/executeCommand", json!({ "command": "bellwether.resume" }));

    client.diagnostics_with(&file, "two errors, and a mark on `raiseRight` alone", |shown| {
        let marks = shown.iter().filter(|it| it["message"].to_string().contains("since this edit"));
        let lines = Vec::from_iter(marks.map(|mark| &mark["range"]["start"]["line"]));
        shown.iter().filter(|it| it["severity"] == 1).count() == 2 && lines == [4]
    });
    client.shut_down_while_fuzzing();
}
