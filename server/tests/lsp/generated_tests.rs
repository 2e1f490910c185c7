//! A regression test is written at once, and corrected after its check.

use crate::behaviour::action;
use crate::client::{Client, project::Project, uri};
use serde_json::json;
use std::fs;

const TEST: &str = "test/Vault.bellwether.t.sol";

/// Applies the edit of the finding's test as an editor would, then the edit that corrects it. Returns both texts, and the message.
fn written_then_corrected(project: &Project) -> (String, String, String) {
    let (vault, test) = (project.path("src/Vault.sol"), project.path(TEST));
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&vault);
    let finding = client.diagnostics(&vault)[0].clone();
    let params = json!({ "textDocument": { "uri": uri(&vault) }, "range": finding["range"], "context": { "diagnostics": [finding] } });
    let action = client.request("textDocument/codeAction", params)[0].clone();
    project.apply(&client.request("codeAction/resolve", action)["edit"]);
    let written = client.open(&test);
    let message = client.notification("window/showMessage")["message"].to_string();
    project.apply(&client.edit());
    client.shut_down_while_fuzzing();
    (written, fs::read_to_string(test).unwrap(), message)
}

#[test]
fn a_test_that_does_not_compile_is_replaced_by_a_plainer_one() {
    let project = Project::fixture("vault");
    project.write(
        "lib/forge-std/src/Test.sol",
        "pragma solidity ^0.8.0; interface Vm { function prank(address) external; }",
    );
    let (written, corrected, message) = written_then_corrected(&project);
    assert!(written.contains("forge-std") && !corrected.contains("forge-std"), "{written}\n{corrected}");
    assert!(corrected.contains("function test_skim_doesNotPanic()"), "{corrected}");
    assert!(message.contains("a longer version replaces it"), "{message}");
}

#[test]
fn a_test_that_cannot_work_is_removed_and_the_users_text_stays() {
    let (project, own) =
        (Project::fixture("vault"), "pragma solidity ^0.8.0;\ncontract Mine { uint256 x = missing; }\n");
    project.write(TEST, own);
    let (written, corrected, message) = written_then_corrected(&project);
    assert!(written.contains("test_skim_doesNotPanic") && corrected == own, "{written}\n{corrected}");
    assert!(message.contains("is removed again: the test file would not compile"), "{message}");
}

const TILL: &str = "pragma solidity ^0.8.20;
contract Till {
    error Unlucky();
    uint256 public total;
    function put(uint256 n) external { total = n; assert(total != 13); }
}
";

#[test]
fn a_written_test_is_offered_to_be_run_and_finished_after_the_fix() {
    let project = Project::files(&[("src/Till.sol", TILL), ("foundry.toml", "")]);
    let (till, test) = (project.path("src/Till.sol"), project.path("test/Till.bellwether.t.sol"));
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&till);
    let finding = client.diagnostics(&till)[0].clone();
    let write = action(&mut client, &till, &finding["range"], "Generate regression test");
    project.apply(&client.request("codeAction/resolve", write)["edit"]);
    client.open(&test);
    assert!(client.question().contains("fails until the bug is fixed"));

    client.choice = Some("Expect that error");
    let fixed = TILL.replace("total = n;", "if (n == 13) revert Unlucky(); total = n;");
    client.change(&till, json!([{ "text": fixed }]));
    client.save(&till, &fixed);
    assert!(client.question().ends_with("now reverts with Till.Unlucky.selector."));
    project.apply(&client.edit());
    let finished = fs::read_to_string(test).unwrap();
    assert!(finished.contains("vm.expectRevert(Till.Unlucky.selector);"), "{finished}");
    client.shut_down_while_fuzzing();
}
