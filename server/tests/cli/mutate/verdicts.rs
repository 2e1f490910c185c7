//! Outcomes, stored results, and the tests that close gaps.

use super::{BANK, BANK_TESTS, mutants, mutate, outcomes, project, report, write_tests};
use crate::{client::project::newest_compiler, support::forge::forge_test};
use expect_test::expect;

#[test]
fn each_mutant_is_killed_or_searched_and_the_sources_stay() {
    let repository = project(BANK, BANK_TESTS);
    expect![[r#"
        6 delete `require(msg.sender == owner, "owner");` => gap
        6 replace `msg.sender` with `tx.origin` => killed: BankTest.setUp fails
        7 delete `onlyOwner` => gap
        8 delete `limit = next;` => killed: BankTest.test_deposit fails
        11 delete `require(amount <= limit, "limit");` => gap
        12 delete `balances[msg.sender] += amount;` => killed: BankTest.test_deposit fails
        15 delete `delete balances[msg.sender];` => not-covered
        6 replace `msg.sender == owner` with `msg.sender != owner` => killed: BankTest.setUp fails
        11 replace `amount <= limit` with `amount < limit` => gap
        12 replace `balances[msg.sender] += amount` with `balances[msg.sender] -= amount` => killed: BankTest.test_deposit fails
        18 replace `a > b` with `a >= b` => no-difference
    "#]].assert_eq(&outcomes(&report(&repository, &["--executions=2000"])));
    assert_eq!(repository.git(&["status", "--porcelain"]), "");
}

#[test]
fn every_operator_compiles_in_a_schema() {
    let source = "pragma solidity ^0.8.20;
interface Token { function transfer(address, uint256) external; }
contract Bank {
    bytes32 constant TYPEHASH = keccak256(\"Pay\");
    uint256 constant FEE = 3;
    uint256 immutable start;
    mapping(address => uint256) owed;
    mapping(address => uint256) nonces;
    event Paid(address from, address to);
    error Late();
    constructor() { start = block.timestamp + 1 days; }
    function pay(Token token, address to, uint256 amount) external returns (bytes32) {
        if (block.timestamp < start || to == address(this)) revert Late(); // é
        owed[to] -= amount;
        token.transfer(to, /* all */ mulUp(amount,
            FEE));
        if (amount == 7) emit Paid(msg.sender, to); else amount++;
        return keccak256(abi.encode(TYPEHASH, nonces[to]++));
    }
    function mulUp(uint256 a, uint256 b) internal pure returns (uint256) { return a / b; }
    function mulDown(uint256 a, uint256) internal pure returns (uint256) { return a; }
}
";
    let repository = project(source, "function test_deploys() public { new Bank(); }");
    expect![[r#"
        13 replace `block.timestamp < start || to == address(this)` with `false` => not-covered
        13 replace `block.timestamp < start || to == address(this)` with `block.timestamp < start && to == address(this)` => not-covered
        14 delete `owed[to] -= amount;` => not-covered
        14 replace `owed[to] -= amount` with `owed[to] -= (amount) / 2` => not-covered
        14 replace `owed[to]` with `owed[msg.sender]` => not-covered
        14 move `owed[to] -= amount;` after the external call => not-covered
        15 replace `mulUp` with `mulDown` => not-covered
        18 replace `TYPEHASH, nonces[to]++` with `TYPEHASH` => not-covered
        18 replace `nonces[to]++` with `nonces[to]` => not-covered
        18 replace `nonces[to]` with `nonces[msg.sender]` => not-covered
        20 replace `a / b` with `(a + b - 1) / b` => not-covered
        5 replace `3` with `4` => survived
        11 replace `block.timestamp + 1 days` with `block.timestamp - 1 days` => killed: BankTest.test_deploys fails
        11 replace `1 days` with `2 days` => survived
        13 replace `block.timestamp < start` with `block.timestamp <= start` => not-covered
        13 replace `to == address(this)` with `to != address(this)` => not-covered
        14 replace `owed[to] -= amount` with `owed[to] += amount` => not-covered
        15 delete `token.transfer(to, mulUp(amount, FEE));` => not-covered
        17 replace `amount == 7` with `amount != 7` => not-covered
        17 replace `amount == 7` with `false` => not-covered
        17 replace `amount == 7` with `true` => not-covered
        17 replace `7` with `8` => not-covered
        17 delete `emit Paid(msg.sender, to);` => not-covered
        17 replace `msg.sender, to` with `to, msg.sender` => not-covered
        17 delete `amount++;` => not-covered
        20 replace `a / b` with `a * b` => not-covered
        src/Bank.sol: no mutant applies to `mulDown`, which the score leaves out
    "#]].assert_eq(&outcomes(&report(&repository, &["--executions=0"])));
}

#[test]
fn invariants_and_annotations_kill() {
    let source = "pragma solidity ^0.8.20;
contract Bank {
    uint256 public left;
    uint256 public right;
    function add(uint8 amount) external {
        left += amount;
        right += amount;
    }
    /// #if_succeeds $result >= a;
    function plus(uint8 a, uint256 b) external pure returns (uint256) {
        return a + uint8(b);
    }
    /// #if_succeeds $result == a * 2;
    function twice(uint64 a) external pure returns (uint256) {
        return uint256(a) * 2;
    }
}
";
    let tests = "Bank bank;
    function setUp() public { bank = new Bank(); }
    function invariant_equal() public view { require(bank.left() == bank.right()); }";
    expect![[r#"
        6 delete `left += amount;` => killed: BankTest.invariant_equal fails
        7 delete `right += amount;` => killed: BankTest.invariant_equal fails
        6 replace `left += amount` with `left -= amount` => survived
        7 replace `right += amount` with `right -= amount` => survived
        11 replace `a + uint8(b)` with `a - uint8(b)` => killed: the annotation at src/Bank.sol:9 fails
        15 replace `uint256(a) * 2` with `uint256(a) / 2` => killed: the annotation at src/Bank.sol:13 fails
        15 replace `2` with `3` => killed: the annotation at src/Bank.sol:13 fails
    "#]]
    .assert_eq(&outcomes(&report(&project(source, tests), &["--executions=0"])));
}

#[test]
fn results_are_kept_until_their_code_or_tests_change() {
    let repository = project(BANK, BANK_TESTS);
    let summary = |options: &[&str]| {
        let (code, text, _) = mutate(&repository, &[&["--executions=0"], options].concat());
        format!("{code} {}\n", text.lines().last().unwrap())
    };
    let mut runs = summary(&[]) + &summary(&[]) + &summary(&["--fresh"]);
    // Another file's test may kill a survivor, but cannot undo a kill.
    let other = "pragma solidity ^0.8.20; import \"../src/Bank.sol\";
        contract OtherTest { function test_limit() public { Bank bank = new Bank(); bank.deposit(0); } }";
    repository.write("p/test/Other.t.sol", other);
    runs += &summary(&[]);
    write_tests(&repository, &BANK_TESTS.replace("== 3", "<= 3"));
    runs += &summary(&[]);
    expect![[r#"
        0 Tests catch 5 of 11 changes (45%, seed 1). Missed: 1 not-covered, 5 survived.
        0 Tests catch 5 of 11 changes (45%, seed 1). Missed: 1 not-covered, 5 survived. Reused 11 results of earlier runs.
        0 Tests catch 5 of 11 changes (45%, seed 1). Missed: 1 not-covered, 5 survived.
        0 Tests catch 6 of 11 changes (54%, seed 1). Missed: 1 not-covered, 4 survived. Reused 5 results of earlier runs.
        0 Tests catch 5 of 11 changes (45%, seed 1). Missed: 1 not-covered, 5 survived. Reused 1 result of earlier runs.
    "#]].assert_eq(&runs);
}

#[test]
fn since_selects_changed_lines_and_a_comment_suppresses_them() {
    let repository = project(BANK, BANK_TESTS);
    let options = ["--since=HEAD", "--executions=0", "--min-score=100"];
    let (code, text, _) = mutate(&repository, &options);
    assert_eq!((code, text.as_str()), (0, "There is no code to mutate, so there is no score.\n"));

    repository.write("p/src/Bank.sol", &BANK.replace("\"limit\"", "\"too much\""));
    let report = report(&repository, &options);
    assert!(
        mutants(&report).count() > 0 && mutants(&report).all(|it| it["location"]["start"]["line"] == 11),
        "{report}"
    );
    assert_eq!(mutate(&repository, &options).0, 1);

    repository.write(
        "p/src/Bank.sol",
        &BANK.replace("\"limit\");", "\"limit\"); // bellwether-ignore mutant: tested elsewhere"),
    );
    let (code, text, _) = mutate(&repository, &options);
    assert!(code == 0 && text.contains("Not scored: 2 ignored"), "{code}: {text}");
}

#[test]
fn written_tests_pass_under_forge_and_fail_with_their_mutants() {
    let repository = project(BANK, BANK_TESTS);
    let written = report(&repository, &["--executions=2000", "--write-tests"]);
    let (version, _) = newest_compiler();
    let forge = || forge_test(&repository.path("p"), &[version.split('+').next().unwrap()], &[]);
    let green = forge();
    assert!(green.failed.is_empty() && green.passed.len() > 2, "{}", green.output);
    let text = std::fs::read_to_string(repository.path("p/test/BankInBankTest.bellwether.t.sol")).unwrap();
    assert!(!text.contains("vm.load") && text.contains("Confirm that it is intended"), "{text}");

    for (change, old) in
        [("delete `onlyOwner`", "external onlyOwner"), ("delete `delete balances", "delete balances[msg.sender];")]
    {
        let mutant = mutants(&written).find(|it| it["description"].as_str().unwrap().starts_with(change)).unwrap();
        let (_, test) =
            mutant["statusReason"].as_str().unwrap().split_once("new test: ").unwrap_or_else(|| panic!("{mutant}"));
        repository
            .write("p/src/Bank.sol", &BANK.replace(old, if old.starts_with("external") { "external" } else { "" }));
        let red = forge();
        assert!(red.failed.iter().any(|(name, _)| name.ends_with(test)), "{test}: {}", red.output);
    }
    repository.write("p/src/Bank.sol", BANK);
    let after = report(&repository, &["--executions=0"]);
    let survivors = Vec::from_iter(mutants(&after).filter(|it| it["status"] != "Killed").map(|it| &it["description"]));
    assert_eq!(survivors, ["replace `a > b` with `a >= b`"]);
}

#[test]
fn events_and_constructor_checks_get_plain_tests_in_place() {
    let source = "pragma solidity ^0.8.20;
contract Bank {
    event Paid(address indexed to, uint64 amount, string note);
    constructor(uint256 fee) { require(fee < 9000, \"fee\"); }
    function pay(uint64 amount) external { emit Paid(msg.sender, amount, \"a\"); }
}";
    let repository = project(
        source,
        "Bank bank;\n    function setUp() public { bank = new Bank(1); }\n    function test_pay() public { bank.pay(1); }",
    );
    let written = report(&repository, &["--executions=2000", "--write-tests", "--in-place"]);
    let read = |name: &str| std::fs::read_to_string(repository.path(&format!("p/test/{name}.t.sol"))).unwrap();
    let (own, added) = (read("Bank"), read("Bank.bellwether"));
    assert!(own.contains("emit PaidEvent.Paid(alice, 100, \"a\");"), "{own}");
    assert!(added.contains("new Bank({fee: 9000});") && !added.contains("warp") && !added.contains("prank"), "{added}");
    let (version, _) = newest_compiler();
    let forge = || forge_test(&repository.path("p"), &[version.split('+').next().unwrap()], &[]);
    assert!(forge().failed.is_empty(), "{written}");
    repository.write(
        "p/src/Bank.sol",
        &source.replace("fee < 9000", "fee <= 9000").replace("emit Paid", "if (false) emit Paid"),
    );
    let red = forge();
    assert!(
        ["test_constructor_", "test_pay_emits"].iter().all(|name| red.failed.iter().any(|it| it.0.contains(name))),
        "{}",
        red.output
    );
}

#[test]
fn a_fuzz_test_also_gets_the_addresses_of_its_contracts() {
    let source = "pragma solidity ^0.8.20;
contract Bank {
    function sizeOf(address account) external view returns (uint256 size) { size = account.code.length; }
}";
    let tests = "Bank bank;
    function setUp() public { bank = new Bank(); }
    function testFuzz_size(address a) public view { require(a != address(this)); require(a != address(bank) || bank.sizeOf(a) > 0); }";
    let outcomes = outcomes(&report(&project(source, tests), &["--executions=0"]));
    assert_eq!(outcomes, "3 delete `size = account.code.length;` => killed: BankTest.testFuzz_size fails\n");
}

#[test]
fn only_tests_that_may_reach_a_survivor_run_all_their_inputs() {
    let tests = "Bank bank;
    function setUp() public { bank = new Bank(); bank.setLimit(10); bank.deposit(3); }
    function isRare(uint256 x) internal pure returns (bool) { return uint256(keccak256(abi.encode(x))) % 499 == 0; }
    function empty() internal { (bool done,) = address(bank).call(abi.encodeWithSignature(\"reset()\")); require(done); }
    function testFuzz_reset(uint256 x) public { if (isRare(x)) { empty(); require(bank.balances(address(this)) == 0); } }
    function testFuzz_other(uint256 x) public pure { require(!isRare(x)); }";
    let repository = project(BANK, tests);
    repository.write("p/foundry.toml", "[profile.default]\n[fuzz]\nruns = 5000\n");
    repository.commit();
    repository
        .write("p/src/Bank.sol", &BANK.replace("delete balances[msg.sender];", "delete balances[msg.sender];  // all"));
    let outcomes = outcomes(&report(&repository, &["--since=HEAD"]));
    assert!(outcomes.contains("BankTest.testFuzz_reset"), "{outcomes}");
    // With all its inputs, it would be left out as failing.
    assert!(!outcomes.contains("testFuzz_other"), "{outcomes}");
}
