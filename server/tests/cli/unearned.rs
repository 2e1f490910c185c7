//! No pass and no ✓ without evidence, and no failure for what Bellwether itself has withheld or chosen.

use crate::{base::Repository, support::executable};
use serde_json::Value;
use std::fs;

const VM: &str =
    "interface Vm { function etch(address, bytes calldata) external; function ffi(string[] calldata) external;
        function envOr(string calldata, uint) external returns (uint); }
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);";
const FEES: &str = "contract Fees { uint public rate;
    function set(uint8 to) external { rate = to; }
    function fee(uint8 amount) external pure returns (uint) { return uint(amount) + 1; } }";

/// The exit code, and both streams.
fn run(repository: &Repository, arguments: &str) -> (i32, String) {
    let mut command = executable();
    command.args(arguments.split(' ')).args(["--workers=1", "--seed=1"]).current_dir(repository.0.root());
    let output = command.output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[track_caller]
fn assert_says((code, text): (i32, String), expected_code: i32, part: &str) {
    assert!(code == expected_code && text.contains(part), "{code}: {text}");
}

fn severities(report: &Value) -> Vec<&str> {
    report["findings"].as_array().unwrap().iter().map(|finding| finding["severity"].as_str().unwrap()).collect()
}

#[test]
fn check_does_not_pass_a_function_whose_only_test_cannot_run() {
    let test = format!(
        "import '../src/Fees.sol'; {VM} contract FeesTest {{ Fees fees = new Fees();
            function test_fee() public {{ vm.ffi(new string[](1)); require(fees.fee(1) == 2); }}
            function test_set() public {{ fees.set(3); require(fees.rate() == 3); }} }}"
    );
    let repository = Repository::of(&[("src/Fees.sol", FEES), ("test/Fees.t.sol", &test)]);
    repository.edit("src/Fees.sol", "rate = to;", "rate = uint16(to);");
    assert_says(run(&repository, "check"), 0, "check passed");

    repository.edit("src/Fees.sol", "+ 1", "+ 2");
    assert_says(run(&repository, "check"), 2, "src/Fees.sol:4: no test of the edited `fee` could run: `test_fee`");
    assert_says(run(&repository, "check --format=json"), 2, "\"passed\": false");
}

#[test]
fn a_test_file_that_does_not_compile_passes_neither_gate() {
    let test =
        "import '../src/Fees.sol'; contract FeesTest { function test_fee() public { new Fees().fee(unknown); } }";
    let repository = Repository::of(&[("src/Fees.sol", FEES), ("test/Fees.t.sol", test)]);
    repository.edit("src/Fees.sol", "+ 1", "+ 2");
    let remedy = "test/Fees.t.sol does not compile; fix it, or leave it out with `exclude`";
    assert_says(run(&repository, "check"), 2, remedy);
    assert_says(run(&repository, "fuzz --executions=200"), 2, remedy);
    assert_says(run(&repository, "fuzz --executions=200 --contract=Fees"), 0, "Fees");
    assert_says(run(&repository, "fuzz --executions=200 --exclude=test/Fees.t.sol"), 0, "Fees");
}

#[test]
fn a_configuration_that_falls_back_to_defaults_is_not_checked() {
    let repository = Repository::of(&[("contracts/Fees.sol", FEES)]);
    fs::remove_file(repository.0.path("foundry.toml")).unwrap();
    for text in [&b"// caf\xe9\nmodule.exports = { solidity: '0.8.37' };"[..], b"module.exports = {"] {
        fs::write(repository.0.path("hardhat.config.js"), text).unwrap();
        assert_says(run(&repository, "fuzz --executions=500 --strict"), 1, "not checked: 1 file");
    }
}

#[test]
fn neither_a_name_nor_the_form_of_its_condition_lowers_an_assertion() {
    let repository = Repository::of(&[
        ("src/Fees.sol", FEES),
        ("src/Stress.sol", "contract StressTest { function push(uint8 x) external pure { assert(x != 7); } }"),
        (
            "src/examples/Own.sol",
            "contract Own { address owner = msg.sender; function f() external view { assert(msg.sender == owner); } }",
        ),
    ]);
    assert_eq!(severities(&repository.run_for("fuzz", 3_000)), ["error", "error"]);
}

#[test]
fn an_invariant_run_calls_etched_code() {
    let test = format!(
        "import '../src/Fees.sol'; {VM} contract FeesTest {{ Fees constant FEES = Fees(address(0xfee5));
            function setUp() public {{ vm.etch(address(FEES), type(Fees).runtimeCode); }}
            function invariant_rate() public view {{ require(FEES.rate() < 5); }} }}"
    );
    let report = Repository::of(&[("src/Fees.sol", FEES), ("test/Fees.t.sol", &test)]).run_for("fuzz", 2_000);
    assert_eq!(report["tests"]["failed"], 1, "{report:#}");
}

#[test]
fn a_check_that_saw_only_empty_lists_or_zero_amounts_has_no_tick() {
    let source = "contract Gifts { uint sent;
        /// #if_succeeds msg.value >= friends.length * 1 ether;
        function give(address[] calldata friends) external payable {
            for (uint i; i < friends.length; i++) { require(keccak256(abi.encode(friends[i])) == 0); sent++; } }
        function take(bool, uint amount) external view { require(amount <= sent); assert(amount < 100); }
        function free(uint8 amount) external pure { assert(uint(amount) < 256); } }";
    let (_, text) = run(&Repository::of(&[("src/Gifts.sol", source)]), "fuzz --executions=2000 -v");
    assert!(
        text.contains("`friends` was empty in each successful call, so the loop at src/Gifts.sol:5 never ran"),
        "{text}"
    );
    assert!(text.contains("`amount` was zero in each successful call"), "{text}");
    let ticks = Vec::from_iter(text.lines().filter(|line| line.contains('✓')));
    assert!(matches!(ticks[..], [only] if only.contains("Gifts.sol:7")), "{text}");
}

#[test]
fn a_finding_belongs_to_the_contract_that_fails() {
    let source = "contract Counter { uint public n; function add(uint8 x) external { n += x; assert(n < 300); } }
        contract Reader { Counter counter; uint seen; constructor(Counter it) { counter = it; }
            function note() external { seen = counter.n(); } }";
    let repository = Repository::of(&[("src/A.sol", source)]);
    assert_says(run(&repository, "fuzz --executions=2000 --contract=Reader"), 1, "○ ./src/A.sol:Reader");
    let suite = "<testsuite name=\"src/A.sol:Counter\" tests=\"1\"";
    assert_says(run(&repository, "fuzz --executions=2000 --contract=Reader --format=junit"), 1, suite);
}

#[test]
fn a_holder_that_refuses_ether_breaks_no_rule_on_withdrawals() {
    let source = "/// #invariant forall (address a in held) $withdrawable(a, take(held[a])) == held[a];
        contract Tin { mapping(address => uint) public held;
            function put() external payable { held[msg.sender] += msg.value; }
            function take(uint amount) external { held[msg.sender] -= amount; payable(msg.sender).transfer(amount); } }";
    let test =
        "import '../src/Tin.sol'; contract TinTest { function test_put() public { new Tin().put{value: 1}(); } }";
    let repository = Repository::of(&[("src/Tin.sol", source), ("test/Tin.t.sol", test)]);
    assert_says(run(&repository, "fuzz --executions=1500"), 0, "1 annotation");

    repository.edit("src/Tin.sol", "transfer(amount)", "transfer(amount / 2)");
    assert_says(run(&repository, "fuzz --executions=1500"), 1, "error[annotation]");
}

#[test]
fn a_test_is_not_run_without_a_variable_that_is_set() {
    let test = format!(
        "{VM} contract EnvTest {{ function test_set() public {{ require(vm.envOr('FEE_OF_TEST', 1) == 5); }}
            function test_unset() public {{ require(vm.envOr('NOT_SET_ANYWHERE', 1) == 1); }} }}"
    );
    let repository = Repository::of(&[(".env", "FEE_OF_TEST=5"), ("test/Env.t.sol", &test)]);
    assert_says(run(&repository, "fuzz --executions=100"), 0, "`FEE_OF_TEST` is read only in a trusted workspace");
    assert_eq!(repository.run_for("fuzz", 100)["tests"]["passed"], 1);
    assert_eq!(repository.run_for("fuzz --trust", 100)["tests"]["passed"], 2);
}
