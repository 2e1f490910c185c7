//! Calm lenses, the marks at an edit, and the values of a chosen run.

use crate::{
    client::{Client, project::Project, uri},
    hints::rendered_hints,
    lenses::lenses,
};
use expect_test::expect;
use serde_json::{Value, json};

const POOL: &str = "pragma solidity ^0.8.20;
contract Pool {
    uint256 total;
    uint256 count;
    function add(uint8 amount) external {
        require(amount == 7);
        uint256 doubled = uint256(amount) * 2;
        total = doubled;
    }
    function tick() external {
        count = 1;
    }
    function invariant_small() external view {
        assert(total < 20);
    }
}
";

/// A call takes milliseconds, and has only a few basic blocks.
const SLOW: &str = "pragma solidity ^0.8.20;
contract Pool {
    bytes32 digest;
    function mix(uint256 seed) external {
        assembly { mstore(0x80, add(seed, 1)) sstore(digest.slot, keccak256(0x80, 400000)) }
    }
}
";

fn open(project: &Project) -> Client {
    let mut options = project.options();
    options["calmByDefault"] = json!(true);
    options["diff.enabled"] = json!(true);
    let mut client = Client::open_folder(&project.root(), options);
    client.open(&project.path("Pool.sol"));
    client.status("quiet");
    client
}

fn pool() -> Project {
    Project::files(&[("Pool.sol", POOL), ("bellwether.toml", "")])
}

fn save(client: &mut Client, project: &Project, text: &str) {
    client.change(&project.path("Pool.sol"), json!([{ "text": text }]));
    client.save(&project.path("Pool.sol"), text);
}

fn message_at(shown: &[Value], line: u64) -> Option<&str> {
    shown.iter().find(|it| it["range"]["start"]["line"] == line - 1).and_then(|it| it["message"].as_str())
}

#[test]
fn only_the_contract_and_edited_or_failing_functions_have_lenses_and_the_edit_is_marked() {
    let project = pool();
    let (mut client, file) = (open(&project), project.path("Pool.sol"));
    expect![[r#"
        2: 1 assertion held · no check ran on tick
        14: ✓ held … times"#]]
    .assert_eq(&lenses(&mut client, &file).join("\n"));

    save(&mut client, &project, &POOL.replace("* 2", "* 3"));
    let is_mark = |it: &Value| it["range"]["start"]["line"] == 6 && it["relatedInformation"].is_array();
    client.diagnostics_with(&file, "a mark at the edit", |shown| shown.iter().any(is_mark));
    let at_assertion = json!({ "textDocument": { "uri": uri(&file) }, "position": { "line": 13, "character": 15 } });
    let hover = client.request("textDocument/hover", at_assertion)["contents"]["value"].to_string();
    assert!(hover.contains("runs the edit at") && hover.contains("Pool.sol:7"), "{hover}");
    let has_settled = |lens: &String| lens.ends_with("behaviour changed");
    crate::client::poll::poll_until("the verdict on the edit", || lenses(&mut client, &file).iter().any(has_settled));
    expect![[r#"
        2: ✗ 1 finding
        5: no findings · behaviour changed
        13: ✗ 1 finding
        14: ✗ failing"#]]
    .assert_eq(&lenses(&mut client, &file).join("\n"));
    client.shut_down_while_fuzzing();
}

#[test]
fn an_edited_function_that_reverts_after_its_guards_is_underlined_there() {
    let project = pool();
    let (mut client, file) = (open(&project), project.path("Pool.sol"));
    save(&mut client, &project, &POOL.replace("total = doubled;", "total = doubled;\n        count = total - 15;"));
    let is_marked = |shown: &[Value]| message_at(shown, 9).is_some_and(|it| it.contains("never succeeded"));
    let shown = client.diagnostics_with(&file, "the reverting statement", is_marked);
    expect![[r#"
        add has never succeeded: past its guards, it reverts at Pool.sol:9: count = total - 15
        total became 14 at Pool.sol:8, in add(7)"#]]
    .assert_eq(message_at(&shown, 9).unwrap());
    client.shut_down_while_fuzzing();
}

#[test]
fn a_run_through_a_passing_line_shows_its_values_until_it_is_hidden() {
    let project = pool();
    let (mut client, file) = (open(&project), project.path("Pool.sol"));
    client
        .request("workspace/executeCommand", json!({ "command": "bellwether.showRun", "arguments": [uri(&file), 7] }));
    expect![[r#"
        function add(uint8 amount) external { amount = 7
        require(amount == 7); 7 == 7
        uint256 doubled = uint256(amount) * 2; doubled = 14
        total = doubled; total: 0 → 14
    "#]]
    .assert_eq(&rendered_hints(&mut client, &file, POOL));
    client.request("workspace/executeCommand", json!({ "command": "bellwether.hideRun" }));
    assert_eq!(rendered_hints(&mut client, &file, POOL), "");
    client.shut_down_while_fuzzing();
}

#[test]
#[ignore = "a long search"]
fn an_edit_has_its_result_after_its_search_however_slow_its_calls_are() {
    let project = Project::files(&[("Pool.sol", SLOW), ("bellwether.toml", "")]);
    let mut options = project.options();
    options["calmByDefault"] = json!(true);
    let mut client = Client::start_with_plateau(100_000_000).initialized(&project.root(), options);
    let file = project.path("Pool.sol");
    client.open(&file);
    client.status("fuzzing");

    save(&mut client, &project, &SLOW.replace("seed, 1", "seed, 2"));
    crate::client::poll::poll_until("the result of the edit", || {
        lenses(&mut client, &file) == ["2: no findings · no check ran on mix"]
    });
    // The search of an edit would otherwise end after 100,000 transactions.
    let overview = client.request("bellwether/overview", json!({})).to_string();
    let count = overview.split_once(" transactions").unwrap().0.rsplit(' ').next().unwrap();
    assert!(count.replace(',', "").parse::<u64>().unwrap() < 50_000, "{overview}");
    client.shut_down_while_fuzzing();
}

#[test]
fn a_lens_is_not_pending_once_the_time_for_a_save_is_over() {
    let project = Project::files(&[("Pool.sol", SLOW), ("bellwether.toml", "[budget]\nseconds = 2\n")]);
    let mut options = project.options();
    options["calmByDefault"] = json!(true);
    let mut client = Client::start_with_plateau(100_000_000).initialized(&project.root(), options);
    let file = project.path("Pool.sol");
    client.open(&file);
    client.status("quiet");
    crate::client::poll::poll_until("a verdict", || match &lenses(&mut client, &file)[..] {
        [contract, ..] => !contract.contains("pending"),
        [] => false,
    });
    client.shut_down_while_fuzzing();
}
