//! Tests and mutants that must not count.

use super::{BANK, BANK_TESTS, mutate, outcomes, project, report};
use expect_test::expect;

#[test]
fn failing_and_fragile_tests_and_broken_mutants_are_named_and_kill_nothing() {
    let source = "pragma solidity ^0.8.20;
contract Bank {
    uint256 public total;
    uint8 constant MOST = 255;
    function count(uint256 n) external pure returns (uint256 i) {
        while (i < n) {
            unchecked { i++; }
        }
    }
    function add(uint256 n) external {
        total += n;
    }
    function narrow() external pure returns (uint8) {
        return 255;
    }
    function clear() external {
        delete total;
    }
}
";
    let tests = "Bank bank = new Bank();
    function test_count() public view { require(bank.count(2) == 2); }
    function test_red() public { bank.add(1); require(bank.total() == 2); }
    function test_gas() public {
        uint256 before = gasleft();
        bank.add(0);
        require(before - gasleft() < 50_000);
    }
    function test_costly() public {
        uint256 before = gasleft();
        bank.add(1);
        require(before - gasleft() > 20_000);
    }
    function test_size() public { bank.clear(); require(address(bank).code.length < 700); }";
    expect![[r#"
        11 delete `total += n;` => survived
        17 delete `delete total;` => left-out
        4 replace `255` with `256` => does-not-compile
        6 replace `i < n` with `i <= n` => killed: BankTest.test_count fails
        7 delete `i++;` => loops
        11 replace `total += n` with `total -= n` => survived
        14 replace `255` with `256` => does-not-compile
        BankTest.test_costly is left out: it depends on gas; move its other assertions to a test of their own
        BankTest.test_gas runs with a constant `gasleft()`, so that gas alone kills no mutant
        BankTest.test_red is left out: it fails before any mutation; fix it
        BankTest.test_size is left out: it fails if code only grows, so it depends on gas or on the size or hash of code
    "#]]
    .assert_eq(&outcomes(&report(&project(source, tests), &["--executions=0"])));
}

#[test]
fn a_run_without_a_score_exits_with_2_and_a_remedy() {
    let fails = |repository, options: &[&str], words: &str| {
        let (code, out, err) = mutate(repository, options);
        assert!(code == 2 && format!("{out}{err}").contains(words) && !out.contains("0 of 0"), "{code}: {out}{err}");
    };
    let repository = &project(BANK, BANK_TESTS);
    fails(repository, &["--min-score=101"], "from 0 to 100");
    fails(repository, &["--since=HEAD~9"], "git fetch --unshallow");
    fails(repository, &["--mutant=abc"], "there is no mutant abc");
    fails(repository, &["--write-tests", "--executions=0"], "give --executions above 0");
    fails(repository, &["test/Bank.t.sol"], "give a file with production code");
    super::write_tests(repository, "function setUp() public pure { revert(); } function test_any() public {}");
    fails(repository, &[], "BankTest is left out");
    std::fs::remove_file(repository.path("p/test/Bank.t.sol")).unwrap();
    fails(repository, &[], "no Solidity tests");
    repository.write("p/src/Bank.sol", "pragma solidity ^0.8.20; contract {");
    fails(repository, &[], "the project does not compile: src/Bank.sol");
}
