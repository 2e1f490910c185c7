//! Findings under a project's own tests: the production `assert` is reported, and its regression test inherits the test contract.

use crate::{
    support::{campaign::fuzz_with_errors, forge::forge_test},
    workplace::{FOUNDRY, SOLC, Workplace, write},
};
use bellwether_finding::{Finding, shrink};
use bellwether_testgen::{RegressionError, host_path, regression_test};
use bellwether_world::{harness::Harness, input::Sequence};
use expect_test::expect;
use serde_json::json;
use std::sync::Arc;

const SOURCE: &str = r#"pragma solidity ^0.8.20;
contract Ledger {
    uint256 public total;
    function add(uint256 amount) external { require(amount <= 5); total += amount; }
}
contract Safe {
    error TooMuch(address who, uint256 amount);
    Ledger public ledger = new Ledger();
    address keeper;
    constructor(string memory key, address keeper_) {
        require(sha256(bytes(key)) == 0x2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae);
        keeper = keeper_;
    }
    modifier kept() { require(msg.sender == keeper); _; }
    function unit(uint256 a) external view kept { assert(a != 1); }
    function fuzz(uint256 b) external pure { assert(b != 2); }
    function masked(uint256 c) external view { assert(c != 3); revert TooMuch(msg.sender, c); }
    function handled(uint256 d) external pure { assert(d != 4); }
    function opened(uint256 e) external pure { assert(e != 5); }
    function expected(uint256 f) external pure { assert (f != 6); }
    function audit() external view kept { assert(ledger.total() != 5); }
}
"#;

const TESTS: &str = r#"pragma solidity ^0.8.20;
import "../src/Safe.sol";
interface Cheats {
    function assume(bool) external;
    function expectRevert() external;
    function expectPartialRevert(bytes4) external;
    function startBroadcast() external;
    function stopBroadcast() external;
    function startPrank(address) external;
}
abstract contract Base {
    Cheats constant vm = Cheats(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    address private hidden = address(0xbeef0001);
    address keeper = address(0xbeef0001);
    Safe safe;
    function setUp() public virtual {
        vm.startBroadcast();
        safe = new Safe("foo", keeper);
        vm.stopBroadcast();
    }
}
contract Pranked is Base {
    function setUp() public override { super.setUp(); vm.startPrank(keeper); }
    function test_unit() public view { safe.unit(1); }
}
"#;

const MORE_TESTS: &str = r#"
contract Plain is Base {
    function test_fuzz(uint256 b) external { safe.fuzz(b); }
    function test_masked() public { vm.expectPartialRevert(Safe.TooMuch.selector); safe.masked(3); }
    function test_expected() public { vm.expectRevert(); safe.expected(6); }
    function test_own() public pure { assert(false); }
    function test_error() public view { safe.masked(9); }
    function test_address() public view { require(address(safe) == 0x34A1D3fff3958843C43aD80F30b94c510645C316); }
}
contract Handler {
    Safe safe;
    uint256 calls;
    constructor(Safe safe_) { safe = safe_; }
    function poke() external { safe.handled(++calls); }
}
contract Invariants is Base {
    Handler handler;
    function setUp() public override { super.setUp(); handler = new Handler(safe); }
    function targetContracts() public view returns (address[] memory all) { all = new address[](1); all[0] = address(handler); }
    function invariant_nothing() public {}
}
contract Unopened is Base {
    function setUp() public override { super.setUp(); safe.opened(5); }
    function test_never() public {}
}
"#;

/// Writes the tests. Under forge each must fail, and pass once the assertions are gone.
fn red_then_green(place: &Workplace, findings: &[Finding]) {
    findings.iter().for_each(|finding| drop(place.add(finding)));
    check_written(place, findings);
}

fn check_written(place: &Workplace, findings: &[Finding]) {
    let run = || forge_test(&place.project.root, &[SOLC], &["--match-test", "_doesNotPanic"]);
    let red = run();
    assert_eq!((red.failed.len(), red.passed.len()), (findings.len(), 0), "{}", red.output);
    assert!(red.failed.iter().all(|(_, reason)| reason.contains("assertion")), "{}", red.output);
    write(&place.project.root.join("src/Safe.sol"), &SOURCE.replace("assert(", "assert(true || "));
    let green = run();
    assert_eq!((green.failed.len(), green.passed.len()), (0, findings.len()), "{}", green.output);
}

#[test]
fn production_asserts_that_fail_under_tests() {
    let place =
        Workplace::of_files([FOUNDRY, ("src/Safe.sol", SOURCE), ("test/Safe.t.sol", &[TESTS, MORE_TESTS].concat())]);
    let ended = fuzz_with_errors(
        &place.build,
        &place.project.config,
        1,
        1_000,
        &["Pranked", "Plain", "Invariants", "Unopened"],
    );
    let mut found: Vec<Finding> = ended.findings.iter().map(|finding| Finding::clone(finding)).collect();
    found.sort_by_key(|finding| (finding.file.clone(), finding.span));
    let told =
        |it: &Finding| format!("{} {}:{}\n{}", it.violation.oracle, it.file, it.lines.line, it.summary().to_text());
    expect![[r#"
        assertion src/Safe.sol:15
          1. forge: Pranked.setUp() → ok
          2. forge: test_unit() → panic 0x01: assertion failed, when Pranked.hidden calls safe.unit(1)
        assertion src/Safe.sol:16
          1. forge: Plain.setUp() → ok
          2. forge: test_fuzz(2) → panic 0x01: assertion failed, when Plain calls safe.fuzz(2)
        assertion src/Safe.sol:17
          1. forge: Plain.setUp() → ok
          2. forge: test_masked() → panic 0x01: assertion failed, when Plain calls safe.masked(3); the test expects another error
        assertion src/Safe.sol:18
          1. forge: Invariants.setUp() → ok
          2. bob: handler.poke() × 3 → ok
               handler: calls: 0 → 3
          3. bob: handler.poke() → panic 0x01: assertion failed, when handler calls safe.handled(4)
               before the revert, handler: calls: 3 → 4
        assertion src/Safe.sol:19
          1. forge: Unopened.setUp() → panic 0x01: assertion failed
        property test/Safe.t.sol:24
          1. forge: Pranked.setUp() → ok
          2. forge: test_unit() → panic 0x01: assertion failed, when Pranked.hidden calls safe.unit(1)
        property test/Safe.t.sol:28
          1. forge: Plain.setUp() → ok
          2. forge: test_fuzz(2) → panic 0x01: assertion failed, when Plain calls safe.fuzz(2)
        property test/Safe.t.sol:29
          1. forge: Plain.setUp() → ok
          2. forge: test_masked() → panic 0x01: assertion failed, when Plain calls safe.masked(3); the test expects another error
        property test/Safe.t.sol:31
          1. forge: Plain.setUp() → ok
          2. forge: test_own() → panic 0x01: assertion failed
        property test/Safe.t.sol:32
          1. forge: Plain.setUp() → ok
          2. forge: test_error() → revert TooMuch(Plain, 9), when Plain calls safe.masked(9)
        Unopened: setUp() fails: panic 0x01, at src/Safe.sol:19"#]].assert_eq(&(found.iter().map(told).collect::<String>() + &ended.errors.join("\n")));

    found.retain(|finding| finding.violation.oracle == "assertion");
    let needs_none = |finding: &mut Finding| {
        matches!(regression_test(finding, &place.project, None), Err(RegressionError::AlreadyFails { .. }))
    };
    assert_eq!(Vec::from_iter(found.extract_if(.., needs_none).map(|finding| finding.lines.line)), [15, 17]);
    red_then_green(&place, &found);
    // It passed above, too: a broadcast deploys at the same address in both EVMs.
    let address =
        forge_test(&place.project.root, &[SOLC], &["--match-test", "test_address", "--match-contract", "^Plain$"]);
    assert_eq!(address.passed, ["Plain::test_address"], "{}", address.output);
}

#[test]
fn direct_calls_end_an_open_prank_and_name_contracts_by_expression() {
    let place = Workplace::of_files([FOUNDRY, ("src/Safe.sol", SOURCE), ("test/Safe.t.sol", TESTS)]);
    let finding = place.first_found("Safe", |it| it.harness.suite().is_some() && it.message.ends_with("audit()"));
    red_then_green(&place, &[finding.unwrap()]);
    let text = std::fs::read_to_string(place.project.root.join("test/SafeInPranked.bellwether.t.sol")).unwrap();
    for part in
        ["cheatcodes.stopPrank();", "cheatcodes.prank(keeper);", "safe.audit();", "Ledger ledger = safe.ledger();"]
    {
        assert!(text.contains(part), "{part}\n{text}");
    }
}

#[test]
fn a_sequence_may_begin_with_a_test_that_leaves_a_prank_open() {
    let seeded =
        "contract Seeded is Base { function test_fill() public { vm.startPrank(address(7)); safe.ledger().add(5); } }";
    let place =
        Workplace::of_files([FOUNDRY, ("src/Safe.sol", SOURCE), ("test/Safe.t.sol", &[TESTS, seeded].concat())]);
    let harness = Arc::new(
        Harness::made_in(&place.harness("", "Seeded"), place.build.find_contract("", "Safe").unwrap()).unwrap(),
    );
    let mut sequence = Sequence { setup: harness.setup.clone(), transactions: Vec::new() }.to_json(&harness.calls);
    let call = |contract: &str, function: &str, sender: &str| json!({ "contract": contract, "function": function, "args": [], "sender": sender, "value": "0", "delay_seconds": 0, "delay_blocks": 0 });
    let calls = [
        call("Seeded", "test_fill()", sequence[1]["sender"].as_str().unwrap()),
        call("safe", "audit()", "0x00000000000000000000000000000000beef0001"),
    ];
    sequence.as_array_mut().unwrap().extend(calls);
    let finding = place.finding_by(&harness, &sequence);
    let shrunk = shrink(&harness, &finding.sequence, |candidate| candidate.transactions.len() == 2);
    assert_eq!(shrunk.transactions[0].sender, finding.sequence.transactions[0].sender);
    red_then_green(&place, &[finding]);
    let text = std::fs::read_to_string(place.project.root.join("test/SafeInSeeded.bellwether.t.sol")).unwrap();
    assert!(text.contains("test_fill();\n\n        cheatcodes.stopPrank();"), "{text}");
}

#[test]
fn a_test_joins_the_contract_of_its_world_and_leaves_the_rest_of_the_file() {
    let place = Workplace::of_files([FOUNDRY, ("src/Safe.sol", SOURCE), ("test/Safe.t.sol", TESTS)]);
    let finding =
        place.first_found("Safe", |it| it.harness.suite().is_some() && it.message.ends_with("audit()")).unwrap();
    let path = host_path(&finding, &place.project).unwrap();
    assert_eq!(place.add_to(&path, &finding).0, "Pranked::test_audit_doesNotPanic");
    let text = std::fs::read_to_string(&path).unwrap();
    let mut lines = text.lines();
    assert!(TESTS.lines().all(|line| lines.any(|it| it == line)), "{text}");
    assert_eq!(std::fs::read_dir(path.parent().unwrap()).unwrap().count(), 1, "no other file is written");
    check_written(&place, &[finding]);
}
