//! Each test gets the verdict of the tool that it was written for. The sources give it in a comment: `//= failed`.

use crate::support::{
    report::{report, tests},
    running::Running,
    sandbox::Sandbox,
};
use bellwether::{finding::Saved, world::World};
use serde_json::Value;

const FOUNDRY: &str = "//- foundry.toml\n[profile.default]\n";

/// Runs `test/A.sol` beside other `files`, and compares all verdicts with its comments. Function names are unique in a source.
fn check(source: &str, files: &str, executions: u64) -> Value {
    let report =
        report(&mut Sandbox::new(&format!("{FOUNDRY}//- test/A.sol\n{source}\n{files}")), Vec::new(), executions);
    let marked = source
        .lines()
        .filter_map(|line| Some((line.split_once("function ")?.1.split_once('(')?.0, line.split_once("//= ")?.1)));
    let mut expected: Vec<_> = marked.collect();
    let mut found: Vec<_> = tests(&report)
        .map(|(_, test)| (test["name"].as_str().unwrap().rsplit('.').next().unwrap(), test["status"].as_str().unwrap()))
        .collect();
    for list in [&mut expected, &mut found] {
        list.sort_unstable();
        list.dedup();
    }
    assert_eq!(found, expected, "{:#?}", tests(&report).map(|(_, test)| test.to_string()).collect::<Vec<_>>());
    report
}

/// The lines of the errors.
fn errors(report: &Value) -> Vec<u64> {
    let errors = report["findings"].as_array().unwrap().iter().filter(|finding| finding["severity"] == "error");
    errors.map(|finding| finding["line"].as_u64().unwrap()).collect()
}

#[test]
fn forge_tests() {
    check(include_str!("verdicts/Tests.sol"), "", 2_000);
}

#[test]
fn forge_invariants() {
    check(include_str!("verdicts/Invariants.sol"), "", 12_000);
}

#[test]
fn tests_of_one_name_stay_apart_and_a_run_of_unit_tests_ends() {
    let source = "pragma solidity ^0.8.20;
        contract Other { function test_it() external pure { revert(); } } //= failed
        abstract contract Root { function test_it() external virtual {} }
        abstract contract Base is Root { function test_it() external pure override { revert(); } }
        contract First is Base {}
        contract Second is Base {}";
    let report = check(source, "", 1_000);
    assert_eq!((errors(&report), &report["tests"]["failed"]), (vec![2, 4], &3.into()));
}

#[test]
fn a_returned_comparison_is_solved() {
    let source = "pragma solidity ^0.8.20;\ncontract Dial { uint256 x; function turn(uint64 to) external { x = 3 * uint256(to) + 11; }
        function echidna_misses() external view returns (bool) { return x != 370370378; } } //= failed";
    check(source, "", 3_000);
}

#[test]
fn a_sequence_of_an_inferred_world_is_converted_to_the_tools_accounts() {
    let source = "contract Latch { address owner = msg.sender; bool isOpen; function lift() external { isOpen = msg.sender == owner; }
        function echidna_shut() external view returns (bool) { return !isOpen; } }";
    let mut sandbox = Sandbox::single(source);
    let finding = Running::at_rest(1, &mut sandbox).campaign.findings().remove(0);
    let (now, earlier) = (finding.to_json(".").to_string(), format!("{:#x}", World::owner()));
    let stored = now.replace("0x0000000000000000000000000000000000030000", &earlier);
    assert_ne!(stored, now);
    let saved = Saved::read(&serde_json::from_str(&stored).unwrap()).unwrap();
    assert_eq!(saved.sequence(&finding.harness.calls).unwrap(), finding.sequence);
}

#[test]
fn echidna_defaults() {
    check(include_str!("verdicts/EchidnaDefaults.sol"), "", 1_000);
}

#[test]
fn the_nearest_echidna_configuration_applies() {
    let files = "//- echidna.yaml\nprefix: invariant_\n//- test/echidna.yaml\nprefix: invariant_\nbalanceContract: 1000\nseqLen: 3\n\
        maxValue: 20000000000000000000\ncontractAddr: '0x777'\ndeployContracts: [['0x4242', Rate]]\nfilterFunctions: ['Driver.blow()']\n\
        deployBytecodes: [['0x4343', '60016000f3']]\n";
    check(include_str!("verdicts/EchidnaConfigured.sol"), files, 5_000);
}

#[test]
fn in_assertion_mode_each_use_of_a_helper_is_a_finding() {
    let report = check(include_str!("verdicts/Assertions.sol"), "//- echidna.yaml\ntestMode: assertion\n", 1_000);
    assert_eq!(errors(&report), [9, 12, 14]);
}

#[test]
fn in_assertion_mode_an_assert_before_0_8_is_an_error() {
    let source =
        "pragma solidity ^0.6.0;\ncontract Old { function half(uint x) public pure { assert(x < 9); } } //= failed";
    assert_eq!(errors(&check(source, "//- echidna.yaml\ntestMode: assertion\n", 200)), [2]);
}

#[test]
fn medusa_deploys_its_targets_in_order_with_their_arguments() {
    let files = r#"//- medusa.json
        { "fuzzing": { "targetContracts": ["Cap", "Driver"], "targetContractsBalances": ["0", "1e18"],
          "constructorArgs": { "Cap": { "_limit": { "most": "0x64", "tag": "0x0102" } }, "Driver": { "cap_": "DeployedContract:Cap" } },
          "testing": { "assertionTesting": { "panicCodeConfig": { "failOnDivideByZero": true } } } } }"#;
    check(include_str!("verdicts/Medusa.sol"), files, 2_000);
}

#[test]
fn medusas_own_cheatcodes_work_in_its_harnesses() {
    let source = "pragma solidity ^0.8.20;
        interface Vm { function prankHere(address) external; function parseBytes(string calldata) external returns (bytes memory);
            function parseBytes32(string calldata) external returns (bytes32); }
        contract Harness { Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
            function sender() external returns (address) { vm.prankHere(address(7)); return msg.sender; } //= passed
            function pranks() external { address own = msg.sender; assert(this.sender() == address(7) && msg.sender == own); } //= passed
            function parses() external { assert(vm.parseBytes('0xa').length == 3 && vm.parseBytes32('ab') == 'ab'); } //= passed
        }";
    check(source, "//- medusa.json\n{ \"fuzzing\": { \"targetContracts\": [\"Harness\"] } }", 200);
}

#[test]
fn an_allow_list_that_matches_nothing_is_an_error() {
    let source = "pragma solidity ^0.8.20;\ncontract Fuse { function tick(uint256) external {}
        function echidna_holds() external pure returns (bool) { return true; } } //= not-run";
    let report = check(source, "//- echidna.yaml\nfilterBlacklist: false\nfilterFunctions: ['Fuse.tick(uint)']\n", 100);
    assert!(
        report["errors"][0]["message"].as_str().unwrap().contains("echidna.yaml: the allow-list matches no function")
    );
}

#[test]
fn a_parameter_gets_the_contract_that_its_file_imports() {
    let feed = |folder, n| {
        format!(
            "//- src/{folder}/Feed.sol\npragma solidity ^0.8.20;\ncontract Feed {{ uint256 public decimals = {n}; }}\n"
        )
    };
    let desk = "//- src/Desk.sol\npragma solidity ^0.8.20;\nimport './b/Feed.sol';\ncontract Desk { Feed feed;
        constructor(Feed feed_) { feed = feed_; } function sync() external view { assert(feed.decimals() == 18); } }";
    let mut sandbox = Sandbox::new(&[FOUNDRY, &feed("a", 6), &feed("b", 18), desk].concat());
    let report = report(&mut sandbox, vec!["Desk".to_owned()], 300);
    assert_eq!((errors(&report), &report["executions"]), (vec![], &300.into()));
}
