//! A random number is reported where its block value is read, whatever else the transaction reads.

use crate::client::project::Project;
use serde_json::Value;

/// The lines of the findings, each of which must be a warning of this oracle.
fn warned_lines(oracle: &str, source: &str, test: &str) -> Vec<u64> {
    let [source, test] = [source, test].map(|text| format!("pragma solidity ^0.8.24; {text}"));
    let project = Project::files(&[("foundry.toml", ""), ("src/A.sol", &source), ("test/A.t.sol", &test)]);
    let output = crate::support::executable()
        .args(["fuzz", "--workers=1", "--seed=1", "--executions=1500", "--format=json"])
        .arg(format!("--oracle={oracle}=warning"))
        .current_dir(project.root())
        .output()
        .unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    let findings = report["findings"].as_array().unwrap();
    assert!(findings.iter().all(|it| it["oracle"] == oracle && it["severity"] == "warning"), "{findings:#?}");
    findings.iter().map(|it| it["line"].as_u64().unwrap()).collect()
}

#[test]
fn a_deadline_is_not_blamed_for_a_draw_in_the_same_setup() {
    let source = "contract Sale { uint closes = block.timestamp + 1 days; uint sold; function buy() external { require(block.timestamp < closes); sold++; } }
        contract Wheel { uint at = uint(keccak256(abi.encode(block.timestamp))) % 37; function turn() external { at++; } }";
    let test = "import '../src/A.sol'; contract World { Sale sale; Wheel wheel; uint salt;
        function setUp() public { sale = new Sale(); wheel = new Wheel(); salt = uint(keccak256(abi.encode(block.timestamp))) % 9; } }";
    assert_eq!(warned_lines("timestamp", source, test), [2]);
}

#[test]
fn a_deadline_is_not_blamed_for_a_draw_in_the_same_function() {
    for (oracle, value) in [("timestamp", "block.timestamp"), ("block-number", "block.number")] {
        let source = format!(
            "contract A {{ uint public roll; uint public last; function spin() external {{
                require({value} < 2 ** 60);
                roll = uint(keccak256(abi.encode({value}))) % 37;
                last = {value}; }} }}"
        );
        assert_eq!(warned_lines(oracle, &source, ""), [3]);
    }
}
