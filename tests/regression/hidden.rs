//! The tests of bugs that neither a getter nor the end of a call shows.

use crate::{
    support::recordings,
    workplace::{FOUNDRY, SOLC, Workplace, write},
};
use bellwether_finding::Finding;
use bellwether_testgen::{RegressionError, Subject, TestFiles, regression_path};

/// Checks that the test of an oracle's first finding in a contract is red, and green after a replacement.
fn check((oracle, contract): (&str, &str), source: &str, (bug, fix): (&str, &str), solc: &[&str]) {
    let place = Workplace::of_files([FOUNDRY, ("src/A.sol", source)]);
    let found = recordings::findings(&place.build, &place.project.config, &[contract]);
    let finding =
        found.iter().find(|it| it.violation.oracle == oracle).unwrap_or_else(|| panic!("no finding: {source}"));
    place
        .check(&[Finding::clone(finding)], solc, &[], |root| write(&root.join("src/A.sol"), &source.replace(bug, fix)));
}

#[test]
fn a_panic_that_a_caller_hides() {
    let library = "pragma solidity ^0.8.20;
        library Checks { function check(uint256 number) external pure { assert(number != 7); } }
        contract A { uint256 public refused;
            function run(uint256 number) external {
                (bool success,) = address(Checks).delegatecall(abi.encodeWithSelector(Checks.check.selector, number));
                if (!success) refused += 1; } }";
    // The inner call succeeds when it is made alone.
    let own = "pragma solidity ^0.8.20;
        contract A { bool busy;
            function step() external view { assert(!busy); }
            function run() external { busy = true; try this.step() {} catch {} busy = false; } }";
    for source in [library, own] {
        check(("assertion", "A"), source, ("assert(", "require("), &[SOLC]);
    }
}

#[test]
fn a_failure_that_burns_only_the_gas_of_an_inner_call() {
    let source = "pragma solidity ^0.4.24;
        contract A { bool busy;
            function step() external view { assert(!busy); }
            function run() external { busy = true; address(this).call.gas(50000)(this.step.selector); busy = false; } }";
    check(("assertion", "A"), source, ("assert(", "require("), &["0.4.26", SOLC]);
}

#[test]
fn locked_ether_with_a_payout_that_no_call_reaches() {
    let source = "pragma solidity ^0.8.20;
        contract A { bool constant OPEN = false; uint256 public count; address owner = msg.sender;
            function pay() external payable { require(msg.value > 9); count++; }
            function take(uint256 amount) external { if (OPEN && msg.sender == owner) payable(owner).transfer(amount); } }";
    check(("frozen-ether", "A"), source, ("OPEN = false", "OPEN = true"), &[SOLC]);
}

#[test]
fn a_random_number_without_a_payout() {
    for body in ["face = roll;", "return roll;"] {
        let source = format!(
            "pragma solidity ^0.8.20;
            contract A {{ uint256 public face; uint256 seed = 1;
                function cast() external returns (uint256) {{
                    uint256 roll = uint256(keccak256(abi.encode(block.number, seed++))) % 100; {body} }} }}"
        );
        check(("block-number", "A"), &source, ("block.number, ", ""), &[SOLC]);
    }
}

#[test]
fn an_overflow_that_is_only_passed_on() {
    let source = "pragma solidity ^0.8.20;
        interface Ledger { function credit(address to, uint256 amount) external; }
        contract A { Ledger immutable ledger; constructor(Ledger ledger_) { ledger = ledger_; }
            function buy(uint64 count) external { unchecked { ledger.credit(msg.sender, count * 1000); } } }";
    check(("overflow", "A"), source, ("count * 1000", "uint256(count) * 1000"), &[SOLC]);
}

#[test]
fn a_reentrant_gain_in_a_contract_that_the_call_creates() {
    let source = "pragma solidity ^0.8.20;
        contract Ticket { uint256 public number; constructor(uint256 next) { number = next; } }
        contract A { mapping(address => bool) has; uint256 public sold;
            function claim() external { require(!has[msg.sender]);
                (bool ok,) = msg.sender.call(\"\"); require(ok); has[msg.sender] = true; new Ticket(++sold); } }";
    check(
        ("reentrancy", "A"),
        source,
        ("require(!has[msg.sender]);", "require(!has[msg.sender]); has[msg.sender] = true;"),
        &[SOLC],
    );
}

#[test]
fn an_uninitialized_pointer_over_a_private_variable() {
    let source = "pragma solidity ^0.4.24;
        contract A { struct Entry { uint256 size; } uint256 private limit = 5;
            function sign() public { Entry entry; entry.size = 9; } }";
    check(("uninitialized-storage", "A"), source, ("Entry entry", "Entry memory entry"), &["0.4.26", SOLC]);
}

#[test]
fn a_library_for_a_compiler_that_tests_cannot_use() {
    let source = "pragma solidity ^0.4.24;
        library Fees { function cut(uint256 amount) internal pure returns (uint256) { assert(amount != 77); return amount; } }";
    check(("assertion", "FeesWrapper"), source, ("assert(", "require("), &["0.4.26", SOLC]);

    let place = Workplace::of_files([FOUNDRY, ("src/A.sol", source), ("test/README", "")]);
    let finding = place.first_found("FeesWrapper", |it| it.violation.oracle == "assertion").unwrap();
    let (path, outside) = (regression_path(&finding, &place.project), tempfile::tempdir().unwrap());
    let wrapper = path.with_file_name("FeesWrapper.bellwether.wrapper.sol");
    let refusal = || {
        let files = TestFiles::read(&path, &place.project, |it| Ok::<_, ()>(std::fs::read_to_string(it).ok()));
        files.unwrap().drafts(&Subject::plain(&finding), &place.project).unwrap_err()
    };
    write(&wrapper, "// The user's text.");
    std::assert_matches!(refusal(), RegressionError::Existing { path, .. } if path == wrapper);
    std::fs::remove_file(&wrapper).unwrap();
    std::os::unix::fs::symlink(outside.path().join("A.sol"), &wrapper).unwrap();
    assert_eq!(refusal(), RegressionError::Outside { path: wrapper.clone() });
}
