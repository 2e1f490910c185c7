//! A finding in the editor: its diagnostic, hover and regression test.

use crate::client::{
    Client,
    project::{FIX, Project, place, position, replacement},
    uri,
};
#[cfg(unix)]
use crate::support::forge;
use expect_test::expect;
use serde_json::{Value, json};

/// Asserts that the real forge passes so many tests of the project, and fails so many.
#[cfg(unix)]
fn check_forge(project: &Project, passed: usize, failed: usize) {
    let outcome = forge::forge_test(&project.root(), &["0.8.37"], &[]);
    assert_eq!((outcome.passed.len(), outcome.failed.len()), (passed, failed), "{}", outcome.output);
}

/// forge runs only on Unix.
#[cfg(not(unix))]
fn check_forge(_: &Project, _: usize, _: usize) {}

#[test]
fn a_finding_is_shown_tested_and_cleared_by_its_fix() {
    let project = Project::broken_vault();
    let vault = project.path("src/Vault.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    let text = client.open(&vault);

    // The finding is on the annotated line, with its call sequence.
    let found = client.diagnostics(&vault);
    let finding = &found[0];
    expect![[r#"
        [
          {
            "range": "77:8-77:66",
            "severity": 1,
            "code": "assertion",
            "codeDescription": {
              "href": "file://$CACHE/docs/oracles/assertion.md"
            },
            "source": "bellwether",
            "message": "assertion can fail: deposit{value: 1 ether}() → requestWithdrawal(1e18) → skim()",
            "relatedInformation": [
              {
                "location": {
                  "uri": "file://$ROOT/src/Vault.sol",
                  "range": "6:0-6:16"
                },
                "message": "1. owner: new Vault(owner) → ok"
              },
              {
                "location": {
                  "uri": "file://$ROOT/src/Vault.sol",
                  "range": "38:4-38:41"
                },
                "message": "2. alice: deposit{value: 1 ether}() → ok"
              },
              {
                "location": {
                  "uri": "file://$ROOT/src/Vault.sol",
                  "range": "48:4-48:82"
                },
                "message": "3. alice: requestWithdrawal(1e18) → ok"
              },
              {
                "location": {
                  "uri": "file://$ROOT/src/Vault.sol",
                  "range": "73:4-73:56"
                },
                "message": "4. bob: skim() → panic 0x01: assertion failed"
              }
            ],
            "data": "9277804e2726d70f"
          }
        ]
    "#]]
    .assert_eq(&project.text_of(&json!(found)));
    assert_eq!(finding["range"]["start"], position(&text, "assert(address(this)"));

    // Only the finding has a hover.
    let hover = client.request("textDocument/hover", place(&vault, &position(&text, "assert(address(this)")));
    assert_eq!(hover["contents"]["kind"], "markdown");
    expect![[r#"
        **assertion can fail** · `Vault` · assertion

        `0 >= 9.95e17`: `address(this).balance` is 0, `totalShares + totalQueued` is 9.95e17  
        `totalQueued` became 9.95e17 at [src/Vault.sol:58](<file://$ROOT/src/Vault.sol#L58>), in `requestWithdrawal(1e18)`  
        `totalShares` became 0 at [src/Vault.sol:56](<file://$ROOT/src/Vault.sol#L56>), in `requestWithdrawal(1e18)`

        - alice: [`deposit{value: 1 ether}()`](<file://$ROOT/src/Vault.sol#L39>)
        - alice: [`requestWithdrawal(1e18)`](<file://$ROOT/src/Vault.sol#L49>)
        - bob: [`skim()`](<file://$ROOT/src/Vault.sol#L74>) → panic 0x01: assertion failed

        *Found after … with seed 1.*
    "#]]
    .assert_eq(&project.text_of(&hover["contents"]["value"]));
    assert_eq!(client.request("textDocument/hover", place(&vault, &position(&text, "contract Vault"))), Value::Null);

    // The client writes the regression test.
    let params = json!({ "textDocument": { "uri": uri(&vault) }, "range": finding["range"], "context": { "diagnostics": [finding] } });
    let actions = client.request("textDocument/codeAction", params.clone());
    assert!(actions[0]["edit"].is_null(), "the edit comes when the action is chosen");
    let action = &client.request("codeAction/resolve", actions[0].clone());
    assert_eq!((&action["title"], &action["kind"]), (&json!("Generate regression test"), &json!("quickfix")));
    assert_eq!(action["diagnostics"], json!([finding]));
    assert_eq!(action["edit"]["documentChanges"][0]["kind"], "create");
    assert_eq!(action["command"]["command"], "bellwether.showRegressionTest");
    project.apply(&action["edit"]);
    let test = std::fs::read_to_string(project.path("test/Vault.bellwether.t.sol")).unwrap();
    expect![[r#"
        // SPDX-License-Identifier: UNLICENSED
        pragma solidity ^0.8.20;

        import {Vault} from "../src/Vault.sol";

        contract VaultRegressionTest {
            Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
            address constant owner = 0x000000000000000000000000000000000000F00D;
            address constant alice = 0x00000000000000000000000000000000000A11cE;
            address constant bob = 0x0000000000000000000000000000000000000B0b;
            Vault vault;

            function setUp() public {
                vm.startPrank(owner);
                vault = new Vault(owner);
                vm.stopPrank();
            }

            /// Bellwether finding 9277804e2726d70f: assertion can fail, src/Vault.sol:78.
            function test_skim_doesNotPanic() public {
                vm.deal(alice, 1 ether);
                vm.prank(alice);
                vault.deposit{value: 1 ether}();
                vm.prank(alice);
                vault.requestWithdrawal(1e18);

                vm.prank(bob);
                vault.skim();
            }
        }

        interface Vm {
            function deal(address account, uint256 balance) external;
            function prank(address sender) external;
            function prank(address sender, address origin) external;
            function startPrank(address sender) external;
            function startPrank(address sender, address origin) external;
            function stopPrank() external;
        }
    "#]]
    .assert_eq(&test);
    check_forge(&project, 0, 1);
    let again = client.request("textDocument/codeAction", params);
    assert!(again[0]["disabled"]["reason"].is_string() && again[0]["edit"].is_null(), "{again}");

    // Saving the fix clears the finding.
    let (change, fixed) = replacement(&text, FIX.0, FIX.1);
    client.change(&vault, change);
    client.save(&vault, &fixed);
    assert_eq!(client.diagnostics(&vault), [] as [Value; 0]);
    check_forge(&project, 1, 0);

    client.shut_down();
}

#[test]
fn a_test_file_that_cannot_be_read_is_never_written_over() {
    let project = Project::fixture("vault");
    let vault = project.path("src/Vault.sol");
    std::fs::create_dir_all(project.path("test")).unwrap();
    std::fs::write(project.path("test/Vault.bellwether.t.sol"), b"// caf\xe9\ncontract Mine {}\n").unwrap();
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&vault);
    let finding = client.diagnostics(&vault)[0].clone();
    let params = json!({ "textDocument": { "uri": uri(&vault) }, "range": finding["range"], "context": { "diagnostics": [finding] } });
    let actions = client.request("textDocument/codeAction", params);
    let reason =
        "test/Vault.bellwether.t.sol is not UTF-8 (line 1), so no test can be added to it; fix it, or move it away";
    assert_eq!((&actions[0]["disabled"]["reason"], &actions[0]["edit"]), (&json!(reason), &Value::Null));
    client.shut_down_while_fuzzing();
}

#[test]
fn a_hover_does_not_repeat_its_diagnostic() {
    let project = Project::broken_vault();
    let vault = project.path("src/Vault.sol");
    let mut options = project.options();
    options["diagnosticsInHover"] = json!(true);
    let mut client = Client::open_folder(&project.root(), options);
    let found = client.diagnostics(&vault);
    assert_eq!(found[0]["message"], "assertion can fail: deposit{value: 1 ether}() → requestWithdrawal(1e18) → skim()");
    let hover = client.request("textDocument/hover", place(&vault, &found[0]["range"]["start"]));
    expect![[r#"
        `0 >= 9.95e17`: `address(this).balance` is 0, `totalShares + totalQueued` is 9.95e17  
        `totalQueued` became 9.95e17 at [src/Vault.sol:58](<file://$ROOT/src/Vault.sol#L58>), in `requestWithdrawal(1e18)`  
        `totalShares` became 0 at [src/Vault.sol:56](<file://$ROOT/src/Vault.sol#L56>), in `requestWithdrawal(1e18)`

        - alice: [`deposit{value: 1 ether}()`](<file://$ROOT/src/Vault.sol#L39>)
        - alice: [`requestWithdrawal(1e18)`](<file://$ROOT/src/Vault.sol#L49>)
        - bob: [`skim()`](<file://$ROOT/src/Vault.sol#L74>) → panic 0x01: assertion failed

        *Found after … with seed 1.*
    "#]]
    .assert_eq(&project.text_of(&hover["contents"]["value"]));
    client.shut_down();
}

#[test]
fn an_inherited_finding_is_shown_once_for_the_base() {
    let base = "pragma solidity ^0.8.20; contract Base { function f(uint256 x) external pure { assert(x != 5); } }";
    // The derived contracts' file sorts first.
    let children = "pragma solidity ^0.8.20; import \"./Base.sol\"; contract A is Base {} contract B is Base { uint256 public b; }";
    let project = Project::files(&[("foundry.toml", ""), ("src/Base.sol", base), ("src/A.sol", children)]);
    let file = project.path("src/Base.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.diagnostics_with(&file, "a story of Base itself", |shown| {
        assert_eq!(shown.len(), 1, "{shown:#?}");
        shown[0]["relatedInformation"][0]["message"].as_str().unwrap().contains("new Base(")
    });
    client.status_with(|status| status["contracts"] == 3 && status["findings"] == 1, "one finding of three contracts");
    let hover = client.request("textDocument/hover", place(&file, &position(base, "assert(")));
    assert_eq!(hover["contents"]["value"].as_str().unwrap().matches("**assertion can fail**").count(), 1, "{hover}");
    client.shut_down();
}
