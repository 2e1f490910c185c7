//! Settings and cheatcodes of tools that are newer than Bellwether.

use crate::client::project::Project;

fn fuzz(files: &[(&str, &str)]) -> (i32, String) {
    let (project, mut command) = (Project::files(files), crate::support::executable());
    command.args(["fuzz", "--trust", "--workers=1", "--seed=1", "--executions=300"]).current_dir(project.root());
    let output = command.output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn solar_is_named_and_solc_takes_its_place() {
    let source = "contract A { uint n; function add() external { assert(++n < 3); } }";
    let (code, text) = fuzz(&[("foundry.toml", "[profile.default]\nsolc = 'solar:0.3.0'"), ("src/A.sol", source)]);
    assert!(
        code == 1 && text.contains("Solar, which is not supported") && text.contains("assertion can fail"),
        "{text}"
    );
}

#[test]
fn the_opcodes_of_amsterdam_run_and_its_limits_are_named() {
    let source = "contract A { uint n; uint slot; function add() external { slot = block.slotnum; assert(++n < 3); } }";
    let settings = "[profile.default]\nevm_version = 'amsterdam'\nexperimental = true";
    let (code, text) = fuzz(&[("foundry.toml", settings), ("src/A.sol", source)]);
    assert!(code == 1 && text.contains("Amsterdam is supported in part"), "{text}");
    assert!(text.contains("assertion can fail: add(), add(), add()"), "{text}");
}

#[test]
fn a_longer_result_of_a_cheatcode_is_no_failure_of_the_test() {
    let test = "
        interface Six { function lastCallGas() external returns (uint64[6] memory); }
        interface Seven { function lastCallGas() external returns (uint64[7] memory); }
        contract GasTest {
            address constant VM = address(uint160(uint256(keccak256('hevm cheat code'))));
            function ping() external {}
            function test_six() public { this.ping(); require(Six(VM).lastCallGas()[1] > 0); }
            function test_seven() public { this.ping(); Seven(VM).lastCallGas(); }
        }";
    let (code, text) = fuzz(&[("foundry.toml", ""), ("test/Gas.t.sol", test)]);
    assert!(code == 0 && text.contains("1 passed, 0 failed, 1 could not run"), "{text}");
    assert!(text.contains("test_seven") && text.contains("vm.lastCallGas is not supported"), "{text}");
}

#[test]
fn a_fuzz_test_that_needs_more_runs_than_the_budget_is_unfinished() {
    let test = "pragma solidity ^0.8.20; contract LongTest { function test_any(uint256 value) public pure {} }";
    let (code, text) = fuzz(&[("foundry.toml", "[fuzz]\nruns = 10000000"), ("test/Long.t.sol", test)]);
    assert!(code == 0 && text.contains("0 passed, 0 failed, 0 could not run, 1 unfinished"), "{text}");
}

#[test]
fn invariants_on_transient_storage_get_a_note_unless_isolation_is_decided() {
    let test = "import '../src/Lock.sol'; contract LockTest { function invariant_it() public { new Lock().lock(); } }";
    for (settings, store, has_note) in
        [("", "tstore", true), ("isolate = false", "tstore", false), ("", "sstore", false)]
    {
        let source = format!("contract Lock {{ function lock() external {{ assembly {{ {store}(0, 1) }} }} }}");
        let settings = format!("[profile.default]\n{settings}");
        let (_, text) = fuzz(&[("foundry.toml", &settings), ("src/Lock.sol", &source), ("test/Lock.t.sol", test)]);
        assert_eq!(text.contains("invariants ran without isolation"), has_note, "{text}");
    }
}

#[test]
fn a_test_that_fails_only_with_isolation_is_named_unless_isolation_is_decided() {
    let test = "
        interface Vm { function warp(uint256 time) external; }
        contract Gate { function pass() external returns (bool was) { assembly { was := tload(0) tstore(0, 1) } } }
        contract GateTest {
            Gate gate = new Gate();
            function setUp() public { Vm(address(uint160(uint256(keccak256('hevm cheat code'))))).warp(77); }
            function test_transient() public { gate.pass(); require(gate.pass()); }
            function test_gas(uint8) public { uint gas = gasleft(); gate.pass(); require(gas - gasleft() < 20_000); }
            function test_either() public { require(!gate.pass() && block.timestamp == 77); }
        }";
    for (settings, named) in [("", &["test_transient", "test_gas"][..]), ("isolate = false", &[])] {
        let settings = format!("[profile.default]\nfuzz.runs = 8\n{settings}");
        let (code, text) = fuzz(&[("foundry.toml", &settings), ("test/Gate.t.sol", test)]);
        let remarks = text.lines().filter(|line| line.contains("passes without isolation"));
        assert_eq!(Vec::from_iter(remarks.filter_map(|line| line.split('`').nth(1))), named, "{text}");
        assert!(code == 0 && text.contains("3 passed"), "{text}");
    }
}
