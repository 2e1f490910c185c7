//! Each test gets the verdict of the tool that it was written for. The sources give it in a comment: `//= failed`.

use crate::support::{
    report::{report, tests},
    running::Running,
    sandbox::Sandbox,
};
use bellwether_finding::Saved;
use bellwether_world::world::World;
use serde_json::Value;

const FOUNDRY: &str = "//- foundry.toml\n[profile.default]\n";

/// Runs `test/A.sol` beside other `files`, and compares all verdicts with its comments. Function names are unique in a source.
fn check(source: &str, files: &str, executions: u64) -> Value {
    check_with("", source, files, executions)
}

/// The same with more lines in `foundry.toml`.
fn check_with(settings: &str, source: &str, files: &str, executions: u64) -> Value {
    let report = report(
        &mut Sandbox::new(&format!("{FOUNDRY}{settings}//- test/A.sol\n{source}\n{files}")),
        Vec::new(),
        executions,
    );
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
    check_with("[fuzz]\nruns = 16\n", include_str!("verdicts/Tests.sol"), "", 2_000);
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
    let finding = Running::until_idle(1, &mut sandbox).campaign.findings().remove(0);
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
fn an_echidna_harness_can_be_its_own_deployer() {
    let source = "pragma solidity ^0.8.20;
        contract Harness { address deployer = msg.sender;
            function wasDeployedByItself() external view { assert(deployer == address(0x777) && deployer == address(this)); } //= passed
        }";
    check(source, "//- echidna.yaml\ntestMode: assertion\ndeployer: '0x777'\ncontractAddr: '0x777'\n", 1_000);
}

#[test]
fn in_assertion_mode_each_use_of_a_helper_is_a_finding() {
    let report = check(include_str!("verdicts/Assertions.sol"), "//- echidna.yaml\ntestMode: assertion\n", 1_000);
    assert_eq!(errors(&report), [9, 12, 14]);
}

#[test]
fn in_assertion_mode_a_failure_in_a_helper_leaves_it_a_goal_for_other_functions() {
    let source = "pragma solidity ^0.8.20;
        contract Harness { uint last;
            function t(bool holds) internal pure { if (!holds) { assert(false); } }
            function easy(uint8 x) external { last = x; t(x < 100); } //= failed
            function product(uint64 x) external { last = x; t(uint(x) * 7 + 1 != 7_000_000_000_000_078); } //= failed
            function quotient(uint x) external view { t(x / 11 != 123_456_789_123_456); } //= failed
            function sound(uint8 x) external { last = x; t(last < 256); } //= passed
        }";
    check(source, "//- echidna.yaml\ntestMode: assertion\n", 10_000);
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
        interface Vm { function prankHere(address) external; function prank(address) external; function parseBytes(string calldata) external returns (bytes memory);
            function parseBytes32(string calldata) external returns (bytes32); }
        contract Harness { Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
            function sender() external returns (address) { vm.prankHere(address(7)); return msg.sender; } //= passed
            function pranks() external { address own = msg.sender; assert(this.sender() == address(7) && msg.sender == own); } //= passed
            function who(bytes32) external returns (address) { return msg.sender; } //= passed
            function hashes() external { vm.prank(address(77)); assert(this.who(sha256('a')) == address(77)); } //= passed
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

/// The verdict on the test of this name.
fn verdict<'a>(report: &'a Value, name: &str) -> &'a Value {
    tests(report).map(|(_, test)| test).find(|test| test["name"] == name).unwrap()
}

#[test]
fn only_an_assertion_fails_a_symbolic_test() {
    check(include_str!("verdicts/Symbolic.sol"), "", 6_000);
}

#[test]
fn the_values_of_svm_are_inputs() {
    let report = check(include_str!("verdicts/Svm.sol"), "", 12_000);
    for (name, why) in [("check_unknownName", "`Lantern` is unknown"), ("check_storage", "run this test with Halmos")] {
        let reason = verdict(&report, name)["reason"].as_str().unwrap();
        assert!(reason.contains(why), "{reason}");
    }
    let calls = report["findings"].as_array().unwrap().iter().flat_map(|it| it["sequence"].as_array().unwrap());
    let words: Vec<_> = calls.filter_map(|call| call["reaction"]["words"].as_array()).flatten().collect();
    for value in ["123456789", "987654321", "333334"] {
        assert!(words.iter().any(|word| *word == value), "{value} in {words:?}");
    }
}

#[test]
fn before_0_8_a_compiler_check_does_not_fail_a_symbolic_test() {
    let source = "pragma solidity ^0.6.0;\ncontract Old {
        function check_divides(uint a, uint b) public pure { assert(a / b <= a); } //= passed
        function check_small(uint a) public pure { assert(a < 9); } } //= failed";
    check(source, "", 300);
}

#[test]
fn a_check_that_another_heir_calls_is_a_helper() {
    let source = "pragma solidity ^0.8.20;
        abstract contract Base { function check_small(uint256 n) public pure { assert(n < 9); } }
        contract Calling is Base { function test_two() external pure { check_small(2); } } //= passed
        contract Silent is Base { function test_nothing() external {} } //= passed";
    check(source, "", 400);
}

#[test]
fn with_symbolic_enabled_every_check_is_a_test() {
    let source = "pragma solidity ^0.8.20;\ncontract A { function setUp() external {}
        function checkSmall(uint256 n) external pure { assert(n < 9); } } //= failed";
    check_with("[symbolic]\nenabled = true\n", source, "", 200);
}

#[test]
fn a_failed_handler_assertion_is_one_finding_and_the_invariants_keep_their_verdicts() {
    let report = check_with("assertions_revert = false\n", include_str!("verdicts/Handlers.sol"), "", 3_000);
    assert_eq!(errors(&report), [9, 10, 19]);
}

#[test]
fn an_event_before_assert_false_is_one_assertion() {
    let source = "pragma solidity ^0.8.20;\ncontract A { event AssertionFailed(string why);
        function poke(uint8 n) external { if (n == 3) { //= failed
            emit AssertionFailed('three');
            assert(false); } } }";
    assert_eq!(errors(&check(source, "//- echidna.yaml\ntestMode: assertion\n", 500)), [5]);
}

#[test]
fn fixtures_feed_fuzz_tests_and_handlers() {
    let source = "pragma solidity ^0.8.20;
        function key(uint256 n) pure returns (uint256) { return uint256(keccak256(abi.encode(n))); }
        contract Lock { bool public isOpen; function turn(uint256 ticket) external { isOpen = key(ticket) == key(key(2)); } }
        contract A { Lock lock; uint256[] public fixtureTicket = [key(1), key(2)]; bool[] public fixtureOther = [true];
            function setUp() external { lock = new Lock(); }
            function fixtureCode() external pure returns (uint256[40] memory all) { for (uint256 i; i < 40; i++) all[i] = key(i); }
            function test_lastCode(uint8, uint256 code) external pure { require(key(code) != key(key(39))); } //= failed
            /// forge-config: default.fuzz.runs = 8
            function test_otherType(uint256 other) external {} //= passed
            function invariant_shut() external view { require(!lock.isOpen()); } } //= failed";
    check(source, "", 1_000);
}

const TURNSTILE: &str = "pragma solidity ^0.8.24;
    contract Gate { function pass() external returns (bool was) { assembly { was := tload(0) tstore(0, 1) } } }
    contract A { Gate gate = new Gate();
        function test_apart() external { gate.pass(); require(!gate.pass()); } //= APART
        function test_together() external { gate.pass(); require(gate.pass()); } //= TOGETHER
        function test_never() external { gate.pass(); revert(); } } //= failed";

#[test]
fn isolation_follows_the_forge_version() {
    let passes_without =
        "It passes with `isolate = false`; isolation is on by default in forge 1.8.0, which .foundryrc";
    for (settings, pin, [apart, together], hint) in [
        ("", "1.8.0", ["passed", "failed"], Some(passes_without)),
        ("", "1.7.1", ["failed", "passed"], Some("It passes with `isolate = true`; isolation is off")),
        ("", "stable", ["not-run", "passed"], Some("Reported as information: it fails before forge 1.8")),
        ("isolate = false\n", "1.8.0", ["failed", "passed"], None),
    ] {
        let source = TURNSTILE.replace("APART", apart).replace("TOGETHER", together);
        let settings = format!("evm_version = 'cancun'\n{settings}");
        let report = check_with(&settings, &source, &format!("//- .foundryrc\n{pin}\n"), 100);
        let findings = report["findings"].as_array().unwrap().iter().map(Value::to_string);
        let hinted: Vec<String> = findings.filter(|finding| finding.contains("isolate")).collect();
        assert_eq!(hinted.len(), usize::from(hint.is_some()), "{hinted:?}");
        assert!(hint.is_none_or(|hint| hinted[0].contains(hint)), "{hinted:?}");
        assert_eq!(errors(&report).len(), if pin == "stable" { 1 } else { 2 });
    }
}

#[test]
fn every_test_that_isolation_breaks_gets_a_remark() {
    let source = "pragma solidity ^0.8.24;
        interface Vm { function getNonce(address) external view returns (uint64); }
        contract Gate { uint256 n = 1;
            function pass() external returns (bool was) { assembly { was := tload(0) tstore(0, 1) } }
            function read() external returns (uint256) { return n; } }
        contract A { Gate gate = new Gate(); Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
            function test_transient() external { gate.pass(); require(gate.pass()); } //= passed
            function test_gas() external { gate.read(); uint256 g = gasleft(); gate.read(); require(g - gasleft() < 2000); } //= passed
            function test_stipend() external { gate.read(); gate.read{gas: 1500}(); } //= passed
            function test_nonce() external { uint64 n = vm.getNonce(address(this)); gate.read(); require(vm.getNonce(address(this)) == n); } //= passed
            function test_plain() external { gate.read(); gate.read(); } } //= passed";
    let report = check_with("evm_version = 'cancun'\n", source, "", 100).to_string();
    assert_eq!(report.matches("passes without isolation").count(), 4, "{report}");
}

#[test]
fn without_a_pinned_forge_a_setup_that_needs_isolation_gets_it() {
    let source = TURNSTILE.replace("APART", "passed").replace("TOGETHER", "failed");
    let set_up = "new Gate(); function setUp() external { gate.pass(); require(!gate.pass()); }";
    check_with("evm_version = 'cancun'\n", &source.replace("new Gate();", set_up), "", 100);
}

#[test]
fn a_harness_that_inherits_set_up_is_a_harness() {
    let source = "pragma solidity ^0.8.20;\nabstract contract Fixture { function setUp() public {} }
        contract NAME is Fixture { uint256 visits; constructor() { visits = 1; } function visit() external { visits++; }
            function invariant_few() external view returns (bool) { return visits < 4; } } //= failed";
    let medusa = r#"//- medusa.json
        { "fuzzing": { "targetContracts": ["Driver"],
          "testing": { "assertionTesting": { "enabled": false }, "propertyTesting": { "testPrefixes": ["invariant_"] } } } }"#;
    for (name, files) in [
        ("Driver", medusa),
        ("Driver", "//- test/Driver.echidna.yaml\nprefix: invariant_\n"),
        ("CryticTester", "//- echidna.yaml\nprefix: invariant_\n"),
    ] {
        check(&source.replace("NAME", name), files, 500);
    }
    let forge = source.replace("NAME", "CryticToFoundry").replace("//= failed", "//= not-run");
    check(&forge, "//- echidna.yaml\nprefix: invariant_\n", 100);
}

#[test]
fn a_contract_that_a_harness_creates_is_an_argument_but_is_not_called() {
    let source = "pragma solidity ^0.8.20;
        contract Nest { bool public isRobbed; function rob() external { isRobbed = true; } }
        contract Coop { bool counted; bool robbed; function build() external { new Nest(); }
            function count(Nest nest) external { robbed = nest.isRobbed(); counted = true; }
            function echidna_uncounted() external view returns (bool) { return !counted; } //= failed
            function echidna_safe() external view returns (bool) { return !robbed; } } //= passed";
    check(source, "", 2_000);
}

#[test]
fn delays_add_up_over_reverted_calls() {
    let source = "pragma solidity ^0.8.20;\ncontract Latch { uint256 shut = block.timestamp; bool isOpen;
        function lift() external { require(block.timestamp >= shut + 450); isOpen = true; }
        function echidna_shut() external view returns (bool) { return !isOpen; } } //= failed";
    let report = check(source, "//- echidna.yaml\nmaxTimeDelay: 100\n", 5_000);
    assert_eq!(errors(&report), [4]);
    check(&source.replace("failed", "not-run"), "//- echidna.yaml\nmaxTimeDelay: 100\nseqLen: 4\n", 2_000);
}

#[test]
fn overflow_mode_needs_no_assertion() {
    let source = "//- src/Sum.sol\npragma solidity ^0.8.20;\ncontract Sum { uint8 total = 250;
        function add(uint8 n) external { total += n; } }\n//- echidna.yaml\ntestMode: overflow\n";
    let report = report(&mut Sandbox::new(&format!("{FOUNDRY}{source}")), Vec::new(), 300);
    assert_eq!((errors(&report), &verdict(&report, "add")["status"]), (vec![3], &"failed".into()));
}

#[test]
fn bases_of_tests_and_harnesses_get_no_session() {
    let source = r#"//- src/All.sol
        pragma solidity ^0.8.20;
        contract Token { function mint() external {} }
        contract EchidnaPart is Token { function poke() external pure { assert(true); } }
        contract CryticTester is EchidnaPart {}
        contract Base { bool public IS_TEST = true; function setUp() external {} }
//- medusa.json
        { "fuzzing": { "targetContracts": ["CryticTester"] } }"#;
    let report = report(&mut Sandbox::new(&format!("{FOUNDRY}{source}")), Vec::new(), 200);
    let mut names =
        Vec::from_iter(report["contracts"].as_array().unwrap().iter().map(|it| it["name"].as_str().unwrap()));
    names.sort_unstable();
    assert_eq!(names, ["CryticTester", "Token"]);
}

#[test]
fn a_configuration_is_recognised_by_its_keys() {
    let source =
        "pragma solidity ^0.8.20;\ncontract Tally { function half(uint x) public pure { assert(x < 9); } } //= failed";
    assert_eq!(errors(&check(source, "//- fuzz.yaml\ntestMode: assertion\ntestLimit: 9\n", 200)), [2]);
    let sandbox = Sandbox::new("//- ci.yaml\nname: ci\ntimeout: 3\nformat: text\n");
    assert!(!bellwether_source::project::Project::is_harness_config(&sandbox.root().join("ci.yaml")));
}
