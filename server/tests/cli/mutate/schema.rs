//! A mutant has the same outcome in the combined build as in a project that has only that change.

use super::{BANK, mutants, mutate, outcomes, project, report};
use crate::changed::Repository;
use expect_test::expect;
use std::os::unix::fs::PermissionsExt;

const ASSEMBLY: &str = "pragma solidity ^0.8.20;
contract Bank {
    function sum(uint256 n) external returns (uint256 total) {
        assembly {
            function twice(x) -> y { y := shl(1, x) }
            if gt(n, 9) { revert(0, 0) }
            let last := sub(n, 1)
            for { let i } lt(i,
                n) { i := add(i, 1) } {
                if eq(i, last) { total := twice(total) }
                total := add(total, i)
            }
            switch and(n, 1) case 0 { sstore(0x0, total) } default { }
        }
    }
}
";

#[test]
fn assembly_is_mutated_in_every_kind_of_statement() {
    let repository = project(ASSEMBLY, "function test_sum() public { require(new Bank().sum(4) == 9); }");
    expect![[r#"
        6 replace `gt(n, 9)` with `0` => survived
        13 delete `sstore(0x0, total)` => survived
        5 delete `y := shl(1, x)` => killed: BankTest.test_sum fails
        5 replace `shl(1, x)` with `shr(1, x)` => killed: BankTest.test_sum fails
        5 replace `1` with `2` => killed: BankTest.test_sum fails
        6 replace `gt(n, 9)` with `iszero(lt(n, 9))` => survived
        6 replace `9` with `10` => survived
        7 replace `sub(n, 1)` with `add(n, 1)` => killed: BankTest.test_sum fails
        7 replace `1` with `2` => killed: BankTest.test_sum fails
        8 replace `lt(i, n)` with `iszero(gt(i, n))` => killed: BankTest.test_sum fails
        10 replace `eq(i, last)` with `iszero(eq(i, last))` => killed: BankTest.test_sum fails
        10 replace `eq(i, last)` with `0` => killed: BankTest.test_sum fails
        10 replace `eq(i, last)` with `1` => killed: BankTest.test_sum fails
        10 delete `total := twice(total)` => killed: BankTest.test_sum fails
        11 delete `total := add(total, i)` => killed: BankTest.test_sum fails
        11 replace `add(total, i)` with `sub(total, i)` => killed: BankTest.test_sum fails
        13 replace `and(n, 1)` with `or(n, 1)` => survived
        13 replace `1` with `2` => survived
    "#]]
    .assert_eq(&outcomes(&report(&repository, &["--executions=0"])));
}

/// A solc that logs the files with code of each request to `p/log`.
fn logging_solc(repository: &Repository) -> String {
    let (version, package) = crate::client::project::newest_compiler();
    let (worker, log) = (package.ancestors().nth(3).unwrap().join("solc_worker.js"), repository.path("p/log"));
    let list = r#"for (const [file, it] of Object.entries(JSON.parse(fs.readFileSync(0)).settings.outputSelection))
        if (JSON.stringify(it).includes("deployedBytecode")) console.log(file)"#;
    let script = format!(
        "#!/bin/sh\nif [ \"$1\" = --version ]; then echo 'Version: {version}'; exit; fi\ninput=$(cat)\n\
         printf %s \"$input\" | node -e '{list}' >> {log:?}\n\
         printf %s \"$input\" | node {worker:?} {package:?} --standard-json\n"
    );
    repository.write("solc", &script);
    std::fs::set_permissions(repository.path("solc"), PermissionsExt::from_mode(0o755)).unwrap();
    format!("--solc={}", repository.path("solc").display())
}

/// The number of times that a file is compiled in a run without the search.
fn compilations(repository: &Repository, file: &str) -> usize {
    assert_eq!(mutate(repository, &["--executions=0", &logging_solc(repository)]).0, 0);
    std::fs::read_to_string(repository.path("p/log")).unwrap().lines().filter(|line| *line == file).count()
}

#[test]
fn a_test_that_deploys_a_mock_is_compiled_once() {
    let repository = project(BANK, "");
    repository.write("p/test/Mock.sol", "pragma solidity ^0.8.20; contract Mock { uint256 public x; }");
    repository.write(
        "p/test/Bank.t.sol",
        "pragma solidity ^0.8.20; import '../src/Bank.sol'; import './Mock.sol';
        contract BankTest { function test_it() public { require(new Bank().limit() == new Mock().x()); } }",
    );
    assert_eq!(compilations(&repository, "test/Bank.t.sol"), 1);
}

#[test]
fn statements_of_assembly_at_the_stack_limit_share_a_build() {
    let locals = String::from_iter((1..=14).map(|at| format!("let v{at} := calldatasize() ")));
    let source = format!(
        "pragma solidity ^0.8.20; contract Bank {{ struct S {{ uint256 x; }}
        function s() internal pure returns (S storage $) {{ assembly {{ $.slot := add(3, 4) }} }}
        function g() external view returns (uint256) {{ return s().x; }}
        function f() external returns (uint256 r) {{ assembly {{ {locals} sstore(1, r) sstore(2, r) sstore(3, r) }} }} }}"
    );
    let repository = project(&source, "function test_f() public { new Bank().f(); }");
    assert_eq!(compilations(&repository, "src/Bank.sol"), 2);
}

/// Whether `&&` or `||` in place of one operator changes the result for these operands, by Solidity's precedence.
fn changes_result(operands: &[bool], is_and: bool, changed: usize) -> bool {
    let result = |flipped: Option<usize>| {
        let (mut any, mut all) = (false, operands[0]);
        for (at, operand) in operands.iter().enumerate().skip(1) {
            (any, all) = if is_and != (flipped == Some(at)) { (any, all && *operand) } else { (any || all, *operand) };
        }
        any || all
    };
    result(None) != result(Some(changed))
}

#[test]
fn each_operator_of_a_long_chain_is_changed_alone() {
    const LENGTH: usize = 24;
    for (operator, is_and, bits) in [("&&", true, !(1_u32 << 7 | 1 << 15)), ("||", false, 1 << 11)] {
        let operands = Vec::from_iter((0..LENGTH).map(|at| bits >> at & 1 == 1));
        let chain = Vec::from_iter((0..LENGTH).map(|at| format!("isSet(bits, {at:#04x})\n"))).join(operator);
        let source = format!(
            "pragma solidity ^0.8.20; contract Bank {{ function f(uint256 bits) external pure returns (bool) {{ return {chain}; }}
            function isSet(uint256 bits, uint256 at) private pure returns (bool) {{ return bits >> at & 1 == 1; }} }}"
        );
        let test = format!("function test_f() public {{ require(new Bank().f({bits}) == {}); }}", !is_and);
        let report = report(&project(&source, &test), &["--executions=0"]);
        let of_chain = mutants(&report).filter(|mutant| mutant["mutatorName"] == "condition");
        let mut killed =
            Vec::from_iter(of_chain.map(|it| (it["location"]["end"]["line"].as_u64(), it["status"] == "Killed")));
        killed.sort_unstable();
        let expected = Vec::from_iter((1..LENGTH).map(|at| changes_result(&operands, is_and, at)));
        assert_eq!(Vec::from_iter(killed.into_iter().map(|(_, is_killed)| is_killed)), expected, "{operator}");
        assert!(expected.contains(&true) && expected.contains(&false));
    }
}

#[test]
fn a_write_is_moved_after_a_low_level_call() {
    let source = "pragma solidity ^0.8.20;
contract Bank {
    mapping(address => uint256) owed;
    function withdraw() external {
        uint256 amount = owed[msg.sender];
        owed[msg.sender] = 0;
        (bool sent,) = msg.sender.call{value: amount}(\"\");
        require(sent);
    }
}";
    let (_, text, _) = mutate(&project(source, "function test_new() public { new Bank(); }"), &["--executions=0"]);
    assert_eq!(text.matches("[write-after-call]: move `owed[msg.sender] = 0;`").count(), 1, "{text}");
}
