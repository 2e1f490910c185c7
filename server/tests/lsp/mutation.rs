//! Mutation testing in an editor.

use crate::client::{
    Client,
    project::{Project, place},
    uri,
};
use serde_json::{Value, json};
use std::path::Path;

const SOURCE: &str = "pragma solidity ^0.8.20;
contract Fees {
    uint256 public fee;
    function setFee(uint256 to) external {
        require(to != 77, 'unlucky');
        fee = to;
    }
}
";
const TEST: &str = "pragma solidity ^0.8.20;
import '../src/Fees.sol';
contract FeesTest {
    Fees fees;
    function setUp() public { fees = new Fees(); }
    function test_setFee() public { fees.setFee(5); require(fees.fee() == 5); }
}
";

fn project() -> Project {
    Project::files(&[("src/Fees.sol", SOURCE), ("test/Fees.t.sol", TEST), ("foundry.toml", "")])
}

fn actions(client: &mut Client, file: &Path, line: u32, kind: &str) -> Value {
    let at = json!({ "line": line, "character": 0 });
    let context = json!({ "diagnostics": [], "only": [kind] });
    let params =
        json!({ "textDocument": { "uri": uri(file) }, "range": { "start": at, "end": at }, "context": context });
    client.request("textDocument/codeAction", params)
}

fn is_hint(diagnostic: &Value) -> bool {
    diagnostic["code"] == "mutant" && diagnostic["severity"] == 4
}

#[test]
fn an_action_shows_gaps_and_a_score_until_the_code_changes_and_a_fix_writes_the_test() {
    let project = project();
    let (mut client, file) = (Client::open_folder(&project.root(), project.options()), project.path("src/Fees.sol"));
    client.open(&file);
    client.status("quiet");
    assert!(!actions(&mut client, &file, 2, "source").to_string().contains("bellwether.mutate"));
    let check = actions(&mut client, &file, 3, "source")[0].clone();
    assert_eq!(check["title"], "Show what the tests of setFee miss");
    client.request("workspace/executeCommand", check["command"].clone());
    assert_eq!(
        client.notification("window/showMessage")["message"],
        "Bellwether: in setFee, tests catch 2 of 4 changes."
    );

    let hints = client.diagnostics_with(&file, "two hints", |shown| shown.len() == 2 && shown.iter().all(is_hint));
    assert_eq!(
        hints[0]["message"],
        "If you delete require(to != 77, 'unlucky');, the tests that ran still pass, but setFee then succeeds where it now reverts with \"unlucky\""
    );
    let hover = client.request("textDocument/hover", place(&file, &hints[0]["range"]["start"]));
    assert!(hover["contents"]["value"].as_str().unwrap().contains("setFee(77)"), "{hover}");
    let lenses = client.request("textDocument/codeLens", json!({ "textDocument": { "uri": uri(&file) } }));
    assert!(lenses.to_string().contains("\"tests catch 2 of 4 changes\""), "{lenses}");

    let fix = actions(&mut client, &file, 4, "quickfix")[0].clone();
    client.request("workspace/executeCommand", fix["command"].clone());
    let edit = client.edit().to_string();
    assert!(edit.contains(r#".expectRevert(\"unlucky\");"#) && edit.contains("setFee(77);"), "{edit}");
    assert_eq!(client.document()["uri"], uri(&project.path("test/Fees.t.sol")));

    // The test for one gap leaves the other.
    let (tests, closed) = (project.path("test/Fees.t.sol"), "function test_next() public { new Fees().setFee(78); }");
    client.open(&tests);
    client.save(&tests, &format!("{TEST}\ncontract MoreTest {{ {closed} }}"));
    let hints = client.diagnostics_with(&file, "fewer hints", |shown| shown.len() < 2);
    assert!(hints.len() == 1 && hints[0]["message"].to_string().contains("delete"), "{hints:?}");

    // An edit elsewhere leaves it in the list.
    let mut save = |text: String| {
        client.change(&file, json!([{ "text": text }]));
        client.save(&file, &text);
        client.status_with(|status| status["contracts"] == text.matches("contract ").count(), "the build");
        client.request("bellwether/overview", json!({})).to_string()
    };
    let overview = save(format!("{SOURCE}\n// An edit.\ncontract Other {{ function f() external {{}} }}"));
    assert!(overview.contains("1 surviving mutant") && overview.contains("If you delete require"), "{overview}");
    let overview = save(SOURCE.replace("require(to != 77, 'unlucky');", ""));
    assert!(!overview.contains("surviving mutant"), "{overview}");
    for command in [fix["command"].clone(), json!({ "command": "bellwether.mutate", "arguments": [1] })] {
        assert_eq!(client.try_request("workspace/executeCommand", command).unwrap_err()["code"], -32602);
    }
    client.shut_down_while_fuzzing();
}

#[test]
fn a_setting_checks_edited_functions_once_fuzzing_is_idle() {
    let project = project();
    let (mut options, file) = (project.options(), project.path("src/Fees.sol"));
    (options["diff.enabled"], options["mutateWhenIdle"]) = (json!(true), json!(true));
    let mut client = Client::open_folder(&project.root(), options);
    client.open(&file);
    client.status("quiet");
    let edited = SOURCE.replace("77", "78");
    client.change(&file, json!([{ "text": edited }]));
    client.save(&file, &edited);
    client.diagnostics_with(&file, "a hint", |shown| {
        shown.iter().any(|it| is_hint(it) && it["message"].to_string().contains("78"))
    });
    client.shut_down_while_fuzzing();
}
