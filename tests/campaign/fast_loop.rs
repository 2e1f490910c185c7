//! The fast loop finds failures behind long sequences, and gives each check of a harness a bounded share.

use crate::support::{
    report::{report, tests},
    sandbox::Sandbox,
};
use serde_json::Value;

const ASSERTION_MODE: &str = "//- echidna.yaml\ntestMode: assertion\n";

/// The verdicts on a harness.
fn verdicts(config: &str, source: &str, executions: u64) -> Vec<Value> {
    let tree = format!("//- foundry.toml\n{config}//- test/Harness.sol\npragma solidity ^0.8.28;\n{source}");
    let report = report(&mut Sandbox::new(&tree), Vec::new(), executions);
    tests(&report).map(|(_, test)| test.clone()).collect()
}

fn with_status<'a>(verdicts: &'a [Value], status: &str) -> Vec<&'a str> {
    verdicts.iter().filter(|test| test["status"] == status).filter_map(|test| test["name"].as_str()).collect()
}

#[test]
fn an_invariant_breaks_after_a_long_run_of_valid_calls() {
    // The hash hides the distance, so only the length of a walk helps.
    let source = "contract Handler { bytes32 public seal; uint256 steps;
            function climb(uint256) external { seal = keccak256(abi.encode(++steps)); }
            function fall() external { steps = 0; } }
        contract Harness { Handler handler; mapping(bytes32 => bool) isHigh;
            function setUp() public { handler = new Handler(); isHigh[keccak256(abi.encode(40))] = true; }
            function invariant_low() public view { require(!isHigh[handler.seal()]); } }";
    assert_eq!(with_status(&verdicts("", source, 20_000), "failed"), ["invariant_low"]);
}

#[test]
fn hundreds_of_functions_and_a_gas_burner_starve_no_check() {
    let idle = String::from_iter(
        (0..260).map(|index| format!("function idle{index}(uint256 x) external {{ t(x * 0 == 0); }}")),
    );
    let checks =
        String::from_iter((0..40).map(|index| {
            format!("function check{index}(uint8 x) external {{ t(x % 8 != {index} % 8 || count < 2); }}")
        }));
    let source = format!(
        "contract Harness {{ uint256 count; event AssertionFailed(string);
            function t(bool holds) internal {{ if (!holds) {{ emit AssertionFailed('t'); assert(false); }} }}
            function add() external {{ count++; }}
            function burn() external view {{ while (gasleft() > 0) {{}} }}
            {idle} {checks} }}"
    );
    let verdicts = verdicts(ASSERTION_MODE, &source, 40_000);
    let failing = with_status(&verdicts, "failed");
    assert!(failing.len() == 40 && failing.iter().all(|name| name.starts_with("check")), "{failing:?}");
    let runs = |name: &str| verdicts.iter().find(|test| test["name"] == name).unwrap()["runs"].as_u64().unwrap();
    assert!(runs("burn") < runs("idle0"), "{} and {}", runs("burn"), runs("idle0"));
    assert!((0..260).all(|index| runs(&format!("idle{index}")) >= 20));
}

#[test]
fn a_check_that_was_starved_does_not_pass() {
    let quick =
        String::from_iter((0..8).map(|index| format!("function add{index}(uint8 x) external {{ count += x; }}")));
    let source = format!(
        "contract Harness {{ uint256 count; {quick}
            function slow(uint256 x) external pure {{ for (uint256 i; i < 50000; i++) {{ x ^= i; }} assert(x * 0 == 0); }} }}"
    );
    let verdicts = verdicts(ASSERTION_MODE, &source, 16_000);
    assert_eq!(with_status(&verdicts, "passed").len(), 8, "{verdicts:?}");
    let slow = verdicts.iter().find(|test| test["name"] == "slow").unwrap();
    assert!(slow["reason"].as_str().unwrap().contains("far fewer than the other functions"), "{slow}");
}

#[test]
fn fuzz_tests_get_their_runs_and_a_rare_failure_needs_no_new_branch() {
    // Copying a byte of empty return data fails, so the test takes the same branches in both cases.
    let source = "contract Harness {
            function testFuzz_holds(uint256 x) public pure { require(x * 0 == 0); }
            function testFuzz_rare(uint256 x, uint256 y) public pure {
                uint256 hash = uint256(keccak256(abi.encode(x, y)));
                assembly { returndatacopy(0, 0, iszero(mod(hash, 400))) } } }";
    let verdicts = verdicts("[fuzz]\nruns = 3000\n", source, 12_000);
    assert_eq!(with_status(&verdicts, "failed"), ["testFuzz_rare"]);
    assert_eq!(with_status(&verdicts, "passed"), ["testFuzz_holds"]);
    assert!(verdicts[0]["runs"].as_u64().unwrap() >= 3_000, "{verdicts:?}");
}
