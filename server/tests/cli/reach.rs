//! The fuzzer gets to the code: worlds from tests and from `[world]`, and the coverage of its own calls.

use crate::support::assert_fuzzed;
use crate::support::search::search_until;
use crate::{client::project::Project, report_schema};
use serde_json::{Value, json};

const FOUNDRY: (&str, &str) = ("foundry.toml", "[profile.default]\n");
const PRAGMA: &str = "pragma solidity ^0.8.20;\n";
const VM: &str = "interface Vm {
        function chainId(uint) external; function prank(address) external; function store(address, bytes32, bytes32) external;
        function assertEq(uint, uint) external pure; }
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);";

fn project(source: &str, test: &str) -> Project {
    let project = Project::files(&[FOUNDRY, ("src/A.sol", &format!("{PRAGMA}{source}"))]);
    if !test.is_empty() {
        project.write("test/A.t.sol", &format!("{PRAGMA}import '../src/A.sol'; {VM} {test}"));
    }
    project
}

fn run(project: &Project, arguments: &str) -> String {
    let mut command = crate::support::executable();
    let output = command.args(arguments.split(' ')).current_dir(project.root()).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

fn fuzz(project: &Project, options: &str) -> Value {
    serde_json::from_str(&run(project, &format!("fuzz --workers=1 --seed=1 --format=json {options}"))).unwrap()
}

/// The oracles of the errors and warnings.
fn oracles(report: &Value) -> Vec<&str> {
    assert_fuzzed(report);
    let serious = report["findings"].as_array().unwrap().iter().filter(|it| it["severity"] != "information");
    serious.map(|it| it["oracle"].as_str().unwrap()).collect()
}

/// The report of a search that must end with a finding of this oracle.
#[track_caller]
fn find(project: &Project, oracle: &str) -> Value {
    let is_found = |report: &Value| oracles(report).contains(&oracle);
    let report = search_until(|count| fuzz(project, &format!("--executions={count}")), is_found);
    assert!(is_found(&report), "{report:#}");
    report
}

#[test]
fn a_key_that_the_constructor_hashed_is_an_argument() {
    let source = "contract A { mapping(address => bool) listed;
        constructor() { listed[address(bytes20(keccak256(abi.encode('coin', block.chainid))))] = true; }
        function place(address coin) external view { assert(!listed[coin]); } }";
    assert_eq!(oracles(&fuzz(&project(source, ""), "--executions=300")), ["assertion"]);
}

const RELAY: &str = "contract Relay { uint sent; constructor() { require(block.chainid == 8453); }
    function send(uint8 amount) external { sent += amount; assert(sent < 300); } }";

#[test]
fn a_set_up_without_tests_is_a_world() {
    let test = "contract Base { Relay relay; function setUp() public { vm.chainId(8453); relay = new Relay(); } }";
    let report = fuzz(&project(RELAY, test), "--executions=2000");
    assert_eq!(oracles(&report), ["assertion"]);
    let contracts =
        Vec::from_iter(report["contracts"].as_array().unwrap().iter().map(|it| [&it["name"], &it["suite"]]));
    assert_eq!(contracts, [["Relay", "Base"]]);
}

#[test]
fn a_configured_chain_id_holds_in_the_run_and_in_the_regression_test() {
    let project = project(RELAY, "");
    project.write("bellwether.toml", "[world.Relay]\nchain_id = 8453\n");
    let report = fuzz(&project, "--executions=2000");
    assert_eq!(oracles(&report), ["assertion"]);
    project.write("finding.json", &report["findings"][0].to_string());
    run(&project, "test finding.json --out test/Found.t.sol");
    assert!(std::fs::read_to_string(project.path("test/Found.t.sol")).unwrap().contains("vm.chainId(8453);"));
}

#[test]
fn configured_constructor_values_are_never_varied() {
    let source = "contract A { uint cap; address admin; bool isNamed;
        constructor(uint cap_, address admin_, string memory name) { (cap, admin) = (cap_, admin_); isNamed = bytes(name).length == 3; }
        function check() external view { assert(cap == 5e18 && admin != address(0) && isNamed); }
        function fail(uint8 n) external pure { assert(n != 7); } }";
    let project = project(source, "");
    let found = |values: &str| {
        project.write("bellwether.toml", &format!("[world.A]\nconstructor = {{ {values} }}\n"));
        fuzz(&project, "--executions=5000 --corpus=corpus")
    };
    assert_eq!(oracles(&found("")), ["assertion"; 2]);
    let report = found(r#"cap_ = "5e18", admin_ = "alice", name = "a b""#);
    assert_eq!(oracles(&report), ["assertion"]);
    assert_eq!(report["findings"][0]["sequence"][0]["args"][0], "5000000000000000000");
    for (values, reason) in [("cap = 1", "has no parameter `cap`"), (r#"admin_ = "dave""#, "is named `dave`")] {
        let told = found(values)["contracts"][0]["reason"].to_string();
        assert!(told.contains("bellwether.toml:2") && told.contains(reason), "{told}");
    }
}

#[test]
fn a_configured_call_applies_to_a_stored_corpus() {
    let secret = "0x14d7296949c6b12cbe8de8cad7498bc35c2d92e58e61fbbc43c0a8d55a7bc74f";
    let source = format!(
        "contract Sale {{ bool isOpen; uint sold; uint cap; constructor(uint cap_) {{ cap = cap_; }}
            function open(string calldata word) external {{ require(keccak256(bytes(word)) == {secret}); isOpen = true; }}
            function buy(uint8 count) external {{ require(isOpen && sold < cap); sold += count; assert(sold <= cap); }} }}"
    );
    let project = project(&source, "");
    assert_eq!(oracles(&fuzz(&project, "--executions=3000 --corpus=corpus")), [""; 0]);
    project.write("bellwether.toml", "[world.Sale]\nconstructor.cap_ = 9\ncalls = ['open(\"open sesame 2027\")']\n");
    assert_eq!(oracles(&fuzz(&project, "--executions=3000 --corpus=corpus")), ["assertion"]);
}

#[test]
fn a_proxy_of_a_set_up_is_called_through_its_implementation() {
    let source = "contract Logic { uint cap; constructor() { cap = 1; }
        function start() external { require(cap == 0 && msg.sender.code.length > 0 && block.chainid == 5); cap = 300; }
        function add(uint8 amount) external view { assert(cap != 300 || amount != 77); } }";
    let test = "contract Forward { address immutable to; constructor(address to_) { to = to_; }
            fallback() external { (bool ok, bytes memory out) = to.delegatecall(msg.data);
                assembly { if ok { return(add(out, 32), mload(out)) } revert(add(out, 32), mload(out)) } } }
        contract ATest { function test_nothing() public {}
            function setUp() public { vm.chainId(5); Logic(address(new Forward(address(new Logic())))).start(); } }";
    let report = fuzz(&project(source, test), "--executions=3000 --contract=Logic");
    assert_eq!(oracles(&report), ["assertion"]);
    assert!(report["findings"][0]["message"].as_str().unwrap().contains("ATest.setUp()"), "{report:#}");
}

#[test]
fn a_child_is_created_by_its_factory_despite_many_checks() {
    let source = "contract Child { Factory factory;
            constructor(uint a, uint b, uint c, uint d) { require(a > 1 && a < 1e18); require(b > 1 && b < a); require(c > 1 && c < 1e18); require(d > 1e18);
                factory = Factory(msg.sender); }
            function f(uint8 n) external view { assert(factory.fee() != n); } }
        contract Factory { uint public fee = 7; function make(uint a, uint b, uint c, uint d) external { new Child(a, b, c, d); } }";
    assert_eq!(oracles(&fuzz(&project(source, ""), "--executions=1000 --contract=Child")), ["assertion"]);
}

#[test]
fn tokens_with_a_fee_or_callbacks_are_used_where_they_are_named() {
    let source = "interface IERC20 { function balanceOf(address) external view returns (uint);
            function transfer(address, uint) external returns (bool); function transferFrom(address, address, uint) external returns (bool); }
        contract A { IERC20 token; bool isBusy; mapping(address => uint) owed; constructor(IERC20 token_) { token = token_; }
            function put(uint8 n) external { require(!isBusy); uint before = token.balanceOf(address(this)); isBusy = true;
                token.transferFrom(msg.sender, address(this), n); isBusy = false; owed[msg.sender] += n;
                assert(before + n == token.balanceOf(address(this)) || !isToken()); }
            function isToken() internal view returns (bool) { (bool ok,) = address(token).staticcall(abi.encodeWithSignature('symbol()')); return ok; }
            function touch() external { assert(!isBusy); owed[msg.sender] = 0; } }";
    let project = project(source, "");
    for (mock, lines) in
        [("BuiltinERC20", json!([])), ("BuiltinFeeToken", json!([7])), ("BuiltinCallbackToken", json!([9]))]
    {
        project.write("bellwether.toml", &format!("[world.A]\nparameters.token_ = \"{mock}\"\n"));
        let report = fuzz(&project, "--executions=3000");
        assert_fuzzed(&report);
        let failing = report["findings"].as_array().unwrap().iter().filter(|it| it["oracle"] == "assertion");
        assert_eq!(failing.map(|it| it["line"].clone()).collect::<Value>(), lines, "{mock}: {report:#}");
    }
}

#[test]
fn ether_that_a_router_of_the_tests_held_is_no_theft_from_the_product() {
    let source = "contract Pool { function swap(address to) external payable { payable(to).transfer(msg.value); } }";
    let test = "contract TestRouter { Pool pool; constructor(Pool pool_) { pool = pool_; } function fill() external payable {}
            function take(uint n) external { pool.swap{value: n}(msg.sender); } }
        contract ATest { TestRouter router; function setUp() public { router = new TestRouter(new Pool()); } function test_a() public {} }";
    let report = fuzz(&project(source, test), "--executions=20000 --contract=Pool");
    let thefts = report["findings"].as_array().unwrap().iter().filter(|it| it["oracle"] == "ether-theft");
    assert_eq!(Vec::from_iter(thefts.map(|it| &it["severity"])), ["information"], "{report:#}");
}

#[test]
fn an_invariant_runs_only_after_a_change_of_what_it_read() {
    let source = "contract Tally { uint noise; uint public value = 7; function stir(uint x) external { noise = x; } }";
    let test = |handler: &str| {
        format!(
            "contract Handler {{ Tally tally; constructor(Tally it) {{ tally = it; }} function poke(uint8 n) external {{ {handler} }} }}
            contract ATest {{ Tally tally; Handler handler; function setUp() public {{ tally = new Tally(); handler = new Handler(tally); }}
                function invariant_value() public view {{ vm.assertEq(tally.value(), 7); }} }}"
        )
    };
    let report = fuzz(&project(source, &test("")), "--executions=5000 --contract=ATest");
    assert!(report["contracts"][0]["tests"][0]["runs"].as_u64().unwrap() < 1_000, "{report:#}");
    let stores = test("if (n == 9) vm.store(address(tally), bytes32(uint(1)), 0);");
    assert_eq!(fuzz(&project(source, &stores), "--executions=5000 --contract=ATest")["tests"]["failed"], 1);
}

#[test]
fn an_expensive_fixture_value_is_judged() {
    let test = "contract ATest { uint[] public fixtureN = [uint(0x1234567), 2, 3, 4, 5];
        function testFuzz_it(uint n) public pure {
            if (keccak256(abi.encode(n)) != keccak256(abi.encode(0x1234567))) return;
            assembly { mstore(5000000, 1) } revert(); } }";
    let report = fuzz(&project("contract A {}", test), "--executions=20 --contract=ATest");
    assert_eq!(report["tests"]["failed"], 1, "{report:#}");
}

#[test]
fn the_usual_source_folder_stands_in_for_a_missing_one() {
    let project = project("contract A { function f(uint8 n) external pure { assert(n != 7); } }", "");
    project.write("foundry.toml", "[profile.default]\nsrc = 'contracts'\n");
    assert_eq!(oracles(&fuzz(&project, "--executions=500")), ["assertion"]);
}

#[test]
fn the_fuzzers_coverage_is_apart_from_that_of_the_tests() {
    let source = "contract A { uint n;
        function tested() external { require(msg.sender == address(0));
            n = 1; }
        function untested() external {
            n = 2; } }";
    let test = "contract ATest { A a; function setUp() public { a = new A(); }
        function test_it() public { vm.prank(address(0)); a.tested(); } }";
    let project = project(source, test);
    let report = fuzz(&project, "--executions=3000 --split-coverage --lcov=lcov.info --html=report.html");
    assert_eq!(report_schema::violations(&report), "");
    let reach = &report["reach"];
    assert_eq!(reach["succeed_only_in_tests"], json!([{ "file": "src/A.sol", "line": 3, "name": "A.tested" }]));
    assert_eq!([&reach["lines"]["only_tests"], &reach["lines"]["neither"]], [1, 0]);
    assert!(reach["reverts"].as_u64() > Some(0) && reach["reverts"].as_u64() < reach["calls"].as_u64(), "{reach}");

    let read = |name| std::fs::read_to_string(project.path(name)).unwrap();
    let lcov = read("lcov.info");
    let shown = lcov.lines().filter(|line| ["TN:", "DA:4,", "DA:6,"].iter().any(|start| line.starts_with(start)));
    assert_eq!(Vec::from_iter(shown), ["TN:fuzzer", "DA:4,0", "DA:6,1", "TN:tests", "DA:4,1", "DA:6,0"]);
    assert_eq!(read("report.html").matches("reached only by tests").count(), 2, "the legend and one line");
    let text = run(&project, "fuzz --workers=1 --seed=1 --executions=3000 --split-coverage");
    assert!(text.contains("src/A.sol:3: `A.tested` succeeds only in tests"), "{text}");
}

#[test]
fn a_wallet_is_made_to_call_itself() {
    let source = "contract Wallet { uint nonce; address owner = msg.sender;
        function run(address to, uint value, bytes calldata data, uint gasLimit, uint8 kind) external { require(msg.sender == owner); nonce++;
            if (kind == 0) { (bool ok,) = to.call{value: value, gas: gasLimit == 0 ? gasleft() : gasLimit % 999}(data); emit Ran(ok); } }
        event Ran(bool ok);
        function setLimit(uint8 n) external { require(msg.sender == address(this)); nonce = n; assert(n != 7); } }";
    let report = find(&project(source, ""), "assertion");
    assert_eq!(report["contracts"][0]["never_succeeded"], Value::Null);
}

#[test]
fn a_withdrawal_without_a_debit_is_found_early_on_each_seed() {
    let source = "contract Credits { mapping(address => uint) balances; uint total;
        function deposit() external payable { require(msg.value > 0); balances[msg.sender] += msg.value; total += msg.value; }
        function withdraw(uint n) external { require(balances[msg.sender] >= n); total -= n; payable(msg.sender).transfer(n); } }";
    let project = project(source, "");
    for seed in 1..=5 {
        let text = run(&project, &format!("fuzz --workers=1 --seed={seed} --executions=8000"));
        assert!(text.contains("warning[ether-theft]"), "{seed}: {text}");
    }
}

#[test]
fn a_unit_test_runs_once_beside_a_fuzz_test() {
    let source = "contract A { uint n; function add(uint8 x) external { if (n < 9) n += x; } }";
    let test = "contract ATest { A a; function setUp() public { a = new A(); }
        function test_fixed() public { a.add(1); } function test_fuzzed(uint8 x) public { a.add(x); } }";
    let report = fuzz(&project(source, test), "--contract=ATest --executions=1000");
    let tests = report["contracts"][0]["tests"].as_array().unwrap();
    let runs = |name: &str| tests.iter().find(|it| it["name"] == name).unwrap()["runs"].as_u64().unwrap();
    assert_eq!(runs("test_fixed"), 1);
    assert!(runs("test_fuzzed") > 900, "{tests:?}");
}
