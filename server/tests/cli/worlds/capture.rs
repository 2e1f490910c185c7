//! `bellwether record` and its quick fix, with the real Hardhat 2 and 3.

#![cfg(unix)]

mod bad_input;
mod hardhat;

use self::hardhat::{Hardhat, outline, stored};
use crate::client::{Client, project::position, uri};
use expect_test::expect;
use serde_json::{Value, json};
use std::fs;

#[test]
#[ignore = "needs Hardhat"]
fn hardhat_2_with_ethers_is_recorded_without_keys_and_without_a_diff_the_second_time() {
    let hardhat = Hardhat::two();
    let text = || fs::read_to_string(hardhat.project.path("bellwether-recordings/npx-hardhat-test.json")).unwrap();
    hardhat.record("npx hardhat test");
    let (recording, first) = (stored(&hardhat.project, "npx-hardhat-test"), text());
    expect![[r#"
        0 travels (fixture): new Codes(), new Bank(uint256) with contracts/Bank.sol:Codes
        1 after 0 travels: visit() reverts, visit() on day 30
        2 after 0 impersonates: balance, rent() by 0x7777 creating 1, storage, fill(), code of contracts/Bank.sol:Box
        3 after 0 signs: balance, rent() by 0xd829, data
        4 after 0 uses a proxy: new bytecode with 96 bytes of arguments, rent()
        5 after 0 uses a deployment proxy: code, new Box() by CREATE2, fill()
    "#]]
    .assert_eq(&outline(&recording));
    assert!(recording.complete && recording.left_out.is_empty(), "{:?}", recording.left_out);
    assert_eq!(Vec::from_iter(recording.signers.values()), [&recording.accounts[0]]);
    assert!(!first.contains("5e5e5e5e") && !first.contains(hardhat.project.root().to_str().unwrap()));
    hardhat.record("npx hardhat test");
    assert_eq!(text(), first);

    let warnings = hardhat.record("node networks.js");
    assert!(warnings.contains("live network are not") && warnings.contains("on a fork are not"), "{warnings}");
    let steps = stored(&hardhat.project, "node-networks-js").segments.into_iter().flat_map(|it| it.steps);
    // Both the node and its client log the local transfer.
    assert_eq!(Vec::from_iter(steps.map(|step| json!(step)["call"]["value"].clone())), ["0x1", "0x1"]);
}

#[test]
#[ignore = "needs Hardhat"]
fn hardhat_3_with_viem_is_recorded_although_the_script_overwrites_node_options() {
    let hardhat = Hardhat::three();
    hardhat.record("npm test");
    expect![[r#"
        0 has a chain of its own: new Box()
        1 travels (fixture): new Codes(), new Bank(uint256) with contracts/Bank.sol:Codes
        2 after 1 travels: visit() on day 30
        3 after 1 impersonates: balance, rent() by 0x7777 creating 1, fill()
    "#]]
    .assert_eq(&outline(&stored(&hardhat.project, "npm-test")));
}

#[test]
#[ignore = "needs Hardhat"]
fn the_quick_fix_opens_a_contract_on_request_and_only_with_trust() {
    let Hardhat { project, .. } = Hardhat::two();
    let bank = project.path("contracts/Bank.sol");
    for trusted in [false, true] {
        let mut options = project.options();
        options["trusted"] = json!(trusted);
        let mut client = Client::start_with(hardhat::without_telemetry).initialized(&project.root(), options);
        let at = position(&client.open(&bank), "Bank");
        client.diagnostics_with(&bank, "the note", |shown| shown.iter().any(|it| it["code"] == "not-fuzzed"));
        let request = json!({ "textDocument": { "uri": uri(&bank) }, "range": { "start": at, "end": at }, "context": { "diagnostics": [] } });
        let actions = client.request("textDocument/codeAction", request);
        let title = "Run `npx hardhat test` and record its deployments";
        let command = json!({ "title": title, "command": "bellwether.record", "arguments": [project.root()] });
        assert_eq!(actions.as_array().unwrap().iter().any(|it| it["command"] == command), trusted, "{actions:#}");
        assert!(!project.path("artifacts").exists(), "Hardhat ran unasked");

        let answer = client.try_request("workspace/executeCommand", command);
        if trusted {
            assert_eq!(answer, Ok(Value::Null));
            assert!(client.notification("window/showMessage").to_string().contains("Recorded bellwether-recordings/"));
            client.diagnostics_with(&bank, "the finding", |shown| shown.iter().any(|it| it["code"] == "assertion"));
        } else {
            assert!(answer.unwrap_err().to_string().contains("not trusted"));
        }
        client.shut_down_while_fuzzing();
    }
}
