//! Contracts of one name in different files.

use crate::{client::project::Project, support::executable};
use serde_json::Value;

#[test]
fn each_invariant_test_calls_its_own_handler() {
    let suite = |name: &str| {
        format!(
            "pragma solidity ^0.8.20;
            contract Handler {{ bool public broken; function break{name}() external {{ broken = true; }} }}
            contract {name}Test {{
                Handler handler;
                function setUp() public {{ handler = new Handler(); }}
                function invariant_whole() public view {{ require(!handler.broken()); }}
            }}"
        )
    };
    let project = Project::files(&[("foundry.toml", ""), ("test/A.t.sol", &suite("A")), ("test/B.t.sol", &suite("B"))]);
    let arguments = ["fuzz", "--workers=1", "--seed=1", "--executions=4000", "--format=json"];
    let output = executable().args(arguments).current_dir(project.root()).output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["tests"]["failed"], 2, "{report:#}");
}
