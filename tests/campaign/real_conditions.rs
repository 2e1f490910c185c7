//! Conditions that a real chain has and a plain world lacks: crowds, batches, unusual tokens, a gas cap, and the accounts of tests.

use crate::support::{campaign::fuzz_contracts, report::report, sandbox::Sandbox, sequences};
use bellwether_finding::{Finding, Saved};
use bellwether_oracle::proof::Reason;
use bellwether_source::project::{Config, Level};
use bellwether_world::input::{Setup, SetupStep, Transaction};
use std::sync::Arc;

const IERC20: &str = "interface IERC20 {
    function decimals() external view returns (uint8);
    function balanceOf(address) external view returns (uint256);
    function transfer(address, uint256) external returns (bool);
    function transferFrom(address, address, uint256) external returns (bool); }";

const VM: &str = "interface Vm { function prank(address) external; function expectRevert() external;
    function randomUint(uint256, uint256) external returns (uint256); }
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);";

/// A Foundry project of one source file and one test file.
fn project(source: &str, tests: &str) -> Sandbox {
    let head = "pragma solidity ^0.8.28;";
    let tests = format!("//- test/C.t.sol\n{head} import '../src/C.sol'; {VM} {tests}");
    Sandbox::new(&format!("//- foundry.toml\n//- src/C.sol\n{head} {IERC20}\n{source}\n{tests}"))
}

/// The failures of the user's own checks in a contract.
fn failures(mut sandbox: Sandbox, contract: &str, executions: u64) -> Vec<Arc<Finding>> {
    let mut ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, executions, &[contract]);
    ended.findings.retain(|it| ["assertion", "annotation", "property"].contains(&it.violation.oracle));
    ended.findings
}

fn only_failure(source: &str, tests: &str, executions: u64) -> Arc<Finding> {
    let mut found = failures(project(source, tests), "C", executions);
    assert_eq!(found.len(), 1, "{:?}", Vec::from_iter(found.iter().map(|it| &it.message)));
    found.remove(0)
}

fn assert_no_alarm(source: &str, executions: u64) {
    for finding in failures(project(source, ""), "C", executions) {
        assert!(!finding.level.is_serious(), "{}: {}", finding.message, finding.because);
    }
}

#[test]
fn accounts_are_added_while_a_count_rises() {
    for payment in ["", "require(msg.value == 1 ether);", "t.transferFrom(msg.sender, address(this), 5);"] {
        let source = format!(
            "contract C {{ IERC20 t; uint32 size; mapping(address => bool) has; constructor(IERC20 t_) {{ t = t_; }}
            function join() external payable {{ require(!has[msg.sender]); {payment} has[msg.sender] = true; size++; }}
            function draw() external view {{ assert(size % 32 != 19); }} }}"
        );
        let finding = only_failure(&source, "", 12_000);
        assert_eq!(finding.level, Level::Error, "{payment}: {}", finding.because);
    }
}

const TILL: &str = "contract C { bool transient isFree;
    function tryOut() external { isFree = true; /* clear */ }
    function buy(uint8 n) external view { assert(!isFree || n != 7); } }";

#[test]
fn two_calls_share_a_transaction_if_the_first_leaves_a_transient_value() {
    let finding = only_failure(TILL, "", 3_000);
    assert!(finding.message.ends_with("tryOut(), buy(7) in the same transaction"), "{}", finding.message);
    let json = finding.to_json(".");
    assert_eq!(json["format"], 8);
    assert_eq!(Saved::read(&json).unwrap().sequence(&finding.harness.calls).unwrap(), finding.sequence);
    assert_no_alarm(&TILL.replace("/* clear */", "isFree = false;"), 3_000);
}

const DEPOT: &str = "contract C { IERC20 t; mapping(address => uint256) left; constructor(IERC20 t_) { t = t_; }
    function put(uint256 n) external { /* in */ left[msg.sender] += n; }
    /// #succeeds_if left[msg.sender] > 0;
    function take() external { uint256 n = left[msg.sender]; left[msg.sender] = 0; t.transfer(msg.sender, n); } }";

#[test]
fn a_token_returns_nothing_only_where_the_contract_accepts_that() {
    let lenient =
        "(bool ok, bytes memory out) = address(t).call(abi.encodeCall(t.transferFrom, (msg.sender, address(this), n)));
        require(ok && (out.length == 0 || abi.decode(out, (bool))));";
    let finding = only_failure(&DEPOT.replace("/* in */", lenient), "", 12_000);
    assert!(finding.because.contains("such as USDT"), "{}", finding.because);
    assert_eq!(finding.level, Level::Warning);
    assert_no_alarm(&DEPOT.replace("/* in */", "t.transferFrom(msg.sender, address(this), n);"), 12_000);
}

#[test]
fn a_token_has_six_decimals_where_the_code_reads_them() {
    let source = "contract C { IERC20 t; uint256 unit; constructor(IERC20 t_) { t = t_; unit = 10 ** t.decimals(); }
        function put(uint256 n) external { require(n > 0 && t.balanceOf(msg.sender) > 0 && unit >= 1e6);
            t.transferFrom(msg.sender, address(this), n); assert(unit / 1e12 > 0); } }";
    let finding = only_failure(source, "", 12_000);
    assert!(finding.because.contains("such as USDC"), "{}", finding.because);
}

#[test]
fn a_function_that_must_succeed_fits_the_gas_cap() {
    let filling = |parameter: &str, count: &str| {
        format!(
            "contract C {{ uint256[] items;\n/// #succeeds_if true;
            function fill({parameter}) external {{ for (uint256 i; i < {count}; i++) items.push(1); }} }}"
        )
    };
    assert_eq!(only_failure(&filling("", "1400"), "", 50).level, Level::Error);
    assert_no_alarm(&filling("", "500"), 50);
    assert_no_alarm(&filling("uint256 n", "n"), 150);

    let guarded = filling("", "1400").replace("uint256[] items;", "uint256[] items; constructor(string memory code) { require(sha256(bytes(code)) == 0xd0c04f4b1951e4aeaaec8223ed2039e542f3aae805a6fa7f6d794e5afff5d272); }");
    let tests = "contract T { C c; function setUp() public { c = new C(string.concat('ses', 'ame')); } function test_a() public {} }";
    assert_eq!(only_failure(&guarded, tests, 50).level, Level::Error);
}

#[test]
fn an_attacker_can_push_a_function_past_the_gas_cap() {
    let source = "contract C { address[] users; mapping(uint256 => uint256[8]) paid;
        function join() external { users.push(msg.sender); }
        /// #succeeds_if true;
        function pay() external { for (uint256 i; i < users.length; i++) for (uint256 j; j < 8; j++) paid[i][j]++; } }";
    let finding = only_failure(source, "", 4_000);
    assert!(finding.level == Level::Error && finding.sequence.transactions.len() > 50, "{}", finding.message);
}

#[test]
fn a_rule_that_needs_a_wrong_dependency_is_no_alarm() {
    assert_no_alarm(
        "contract Shelf { mapping(address => uint256) public count; function put() external { count[msg.sender]++; } }
        contract C { Shelf shelf; bool ready; uint256 seen;
            function initialize(address shelf_) external { require(!ready); ready = true; shelf = Shelf(shelf_); }
            /// #succeeds_if ready;
            function tally() external { seen = shelf.count(msg.sender); } }",
        4_000,
    );
}

#[test]
fn a_dependency_is_no_less_wrong_after_a_strangers_attempt_to_set_it() {
    let source = "contract Shelf { uint256 public count; function put() external { count++; } }
        contract C { Shelf public shelf; address owner = msg.sender;
            function setShelf(address shelf_) external {
                require(msg.sender == owner && address(shelf) == address(0)); shelf = Shelf(shelf_); }
            /// #succeeds_if address(shelf) != address(0);
            function buy() external { shelf.put(); } }";
    let harness = Arc::new(sequences::harness(&project(source, "").build(), "C"));
    let mut sequence = sequences::parse(&harness, "setShelf(alice); bob: buy()");
    let mut steps = sequence.setup.steps().to_vec();
    let wiring = steps.iter_mut().find(|step| step.call_id() == sequence.transactions[0].call).unwrap();
    *wiring = SetupStep::Call(Transaction { sender: sequence.transactions[1].sender, ..wiring.as_call() });
    sequence.setup = Setup::new(steps).unwrap();
    let found = sequences::triage(&harness, &Config::default(), &sequence);
    let broken = found.iter().find(|it| it.violation.oracle == "annotation").unwrap();
    assert!(broken.proof.assumes(Reason::OtherDeployment), "{:?}", broken.proof.assumptions);
}

#[test]
fn a_token_that_nobody_holds_loses_to_the_built_in_one() {
    let source = "contract Empty { mapping(address => uint256) public balanceOf;
        function decimals() external pure returns (uint8) { return 18; }
        function approve(address, uint256) external pure returns (bool) { return true; }
        function transfer(address to, uint256 n) external returns (bool) { return transferFrom(msg.sender, to, n); }
        function transferFrom(address from, address to, uint256 n) public returns (bool) { balanceOf[from] -= n; balanceOf[to] += n; return true; } }
        contract C { IERC20 t; uint256 calls; constructor(IERC20 t_) { t = t_; }
            function put(uint256 n) external { calls++; t.transferFrom(msg.sender, address(this), n); assert(n == 0); } }";
    assert!(only_failure(source, "", 2_000).proof.assumptions.is_empty());
}

#[test]
fn a_failing_check_leads_to_the_argument_of_the_setup_that_causes_it() {
    let product = "contract C { IERC20 t; uint256 least; constructor(IERC20 t_) { t = t_; }
        function initialize(uint256 perUnit, uint256 units, address a, address b) external {
            require(least == 0 && perUnit > 0 && units > 0 && a == b && a != address(0)); least = perUnit * units; }
        function buy(uint256 n) external { require(n >= least && least > 0); t.transferFrom(msg.sender, address(this), n); assert(false); } }";
    assert_eq!(only_failure(product, "", 3_000).level, Level::Error);
}

const GUARDED: &str = "contract C { mapping(bytes32 => bool) may; uint256 level;
    constructor(address who) { may[keccak256(abi.encode(who, 1))] = true; }
    function set(uint8 n) external { require(may[keccak256(abi.encode(msg.sender, 1))]); level = n; assert(n != 77); } }";

#[test]
fn every_account_of_a_test_sends() {
    let stored = "contract T { address keeper = address(0xBEEF); C c; function setUp() public { c = new C(keeper); } }";
    let pranked = "contract T { C c; function setUp() public { c = new C(address(0xBEEF)); vm.prank(address(0xBEEF)); c.set(1); } }";
    for tests in [stored, pranked] {
        let sealed = GUARDED
            .replace("constructor(address who) {", "constructor(address who) { require(who == address(0xBEEF));");
        assert_eq!(only_failure(&sealed, tests, 6_000).level, Level::Error, "{tests}");
    }
}

#[test]
fn a_finding_names_the_contract_that_the_tests_prank_as() {
    let source =
        GUARDED.replace("constructor(address who) {", "constructor(address who) { require(who.code.length > 0);");
    let tests = "contract Treasury { uint256 n; function touch() external { n++; } }
        contract T { Treasury treasury; C c; function setUp() public { treasury = new Treasury(); c = new C(address(treasury)); }
            function test_set() public { vm.prank(address(treasury)); c.set(1); } }";
    let finding = only_failure(&source, tests, 6_000);
    assert!(finding.because.contains("it needs `treasury` to send a call"), "{}", finding.because);
    assert_eq!(finding.level, Level::Warning);
}

#[test]
fn a_hard_coded_sender_has_ether_unless_the_code_reads_balances() {
    let source = |check: &str| {
        format!(
            "contract C {{ address constant RELAY = 0x4200000000000000000000000000000000000777;
            function pay() external payable {{ require(msg.value > 0); assert({check}); }} }}"
        )
    };
    assert!(!only_failure(&source("msg.sender != RELAY"), "", 3_000).sequence.transactions[0].value.is_zero());
    // Anyone can force ether on it, but it starts without any.
    for finding in failures(project(&source("RELAY.balance == 0"), ""), "C", 3_000) {
        assert!(finding.message.contains("forceEther"), "{}", finding.message);
    }
}

/// An ERC-4626 vault whose keeper can invest assets and set some aside. `CASH` is what `maxWithdraw` counts on.
const LOCKER: &str = "contract C { address immutable keeper = msg.sender; IERC20 public immutable asset;
    uint256 public totalSupply; uint256 invested; uint256 aside;
    mapping(address => uint256) public balanceOf; mapping(address => mapping(address => uint256)) public allowance;
    constructor(IERC20 asset_) { asset = asset_; }
    function invest(uint256 n) external { require(msg.sender == keeper && n <= liquid()); invested += n; }
    function setAside() external { require(invested > 0 && liquid() > 1); aside += liquid() / 2; }
    function liquid() internal view returns (uint256) { return totalSupply - invested - aside; }
    function maxWithdraw(address who) public view returns (uint256) { return CASH < balanceOf[who] ? CASH : balanceOf[who]; }
    function maxRedeem(address who) external view returns (uint256) { return maxWithdraw(who); }
    function deposit(uint256 n, address to) public returns (uint256) { asset.transferFrom(msg.sender, address(this), n);
        balanceOf[to] += n; totalSupply += n; return n; }
    function withdraw(uint256 n, address to, address who) public returns (uint256) { require(who == msg.sender && n <= liquid());
        balanceOf[who] -= n; totalSupply -= n; asset.transfer(to, n); return n; }
    function mint(uint256 n, address to) external returns (uint256) { return deposit(n, to); }
    function redeem(uint256 n, address to, address who) external returns (uint256) { return withdraw(n, to, who); }
    function totalAssets() external view returns (uint256) { return totalSupply; }";

#[test]
fn a_standard_is_checked_in_the_states_that_own_functions_make_together() {
    let identities =
        ["convertToShares", "convertToAssets", "previewDeposit", "previewMint", "previewWithdraw", "previewRedeem"]
            .map(|name| format!("function {name}(uint256 n) external pure returns (uint256) {{ return n; }}"));
    let limits = ["maxDeposit", "maxMint"]
        .map(|name| format!("function {name}(address) external pure returns (uint256) {{ return 2 ** 90; }}"));
    let rejects_maximum = |cash: &str| {
        let mut sandbox =
            project(&format!("{} {} {} }}", LOCKER.replace("CASH", cash), identities.concat(), limits.concat()), "");
        let ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, 12_000, &["C"]);
        ended.findings.iter().any(|finding| finding.message.contains("rejects the amount of `max"))
    };
    assert!(rejects_maximum("(totalSupply - invested)"));
    assert!(!rejects_maximum("liquid()"));
}

#[test]
fn a_changed_call_is_signed_with_the_key_of_a_test() {
    let source = "contract C { address immutable notary; constructor(address notary_) { notary = notary_; }
        function stamp(uint256 pages, bytes calldata proof) external view {
            (bytes32 r, bytes32 s) = abi.decode(proof, (bytes32, bytes32));
            require(ecrecover(keccak256(abi.encode(pages)), uint8(proof[64]), r, s) == notary);
            assert(pages < 100 || notary != 0x2B5AD5c4795c026514f8317c7a215E218DcCD6cF); } }";
    let tests = "interface Keys { function addr(uint256) external returns (address);
            function sign(uint256, bytes32) external returns (uint8, bytes32, bytes32); }
        contract T { C c; function setUp() public { c = new C(Keys(address(vm)).addr(2)); }
            function test_stamp() public { (uint8 v, bytes32 r, bytes32 s) = Keys(address(vm)).sign(2, keccak256(abi.encode(3)));
                c.stamp(3, abi.encodePacked(r, s, v)); } }";
    let finding = only_failure(source, tests, 5_000);
    assert!(finding.message.contains("<signed by the test's key>"), "{}", finding.message);
    assert_eq!(finding.to_json(".")["format"], 9);
}

#[test]
fn random_values_are_inputs_of_handlers_and_symbolic_tests() {
    let source = "contract C { uint256 public at; function turn(uint256 to) external { at = to; } }";
    let tests = "contract Handler { C public c = new C(); function turn() external { c.turn(vm.randomUint(0, 1e9)); } }
        contract T { Handler handler; function setUp() public { handler = new Handler(); }
            function targetContracts() public view returns (address[] memory all) { all = new address[](1); all[0] = address(handler); }
            function invariant_avoids() public view { require(handler.c().at() != 123456); }
            function check_avoids() public { assert(vm.randomUint(0, 1e9) != 654321); } }";
    assert_eq!(failures(project(source, tests), "T", 30_000).len(), 2);
}

#[test]
fn a_random_value_is_found_although_another_test_has_covered_its_branch() {
    let source = "contract C { uint256 public at; function turn(uint256 to) external { at = to == 57 ? 570 : to; } }";
    let tests = "contract T { C c; function setUp() public { c = new C(); }
        function test_turn() public { c.turn(57); }
        function check_small() public { c.turn(vm.randomUint(0, 99)); assert(c.at() < 100); } }";
    let mut sandbox = project(source, tests);
    let build = sandbox.build();
    let config = sandbox.project().config;
    for seed in 1..=6 {
        assert_eq!(fuzz_contracts(&build, &config, seed, 1_000, &["T"]).findings.len(), 1, "seed {seed}");
    }
}

#[test]
fn an_upgrade_to_a_mock_that_a_test_creates_is_no_alarm() {
    let source = "bytes32 constant SLOT = 0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc;
        contract Proxy { constructor(address to) { assembly { sstore(SLOT, to) } }
            fallback() external { assembly { calldatacopy(0, 0, calldatasize())
                let ok := delegatecall(gas(), sload(SLOT), 0, calldatasize(), 0, 0) returndatacopy(0, 0, returndatasize())
                if iszero(ok) { revert(0, returndatasize()) } return(0, returndatasize()) } } }
        abstract contract Upgradeable { function authorize() internal virtual;
            function upgradeToAndCall(address to, bytes calldata data) external { authorize(); assembly { sstore(SLOT, to) }
                if (data.length > 0) { (bool ok,) = to.delegatecall(data); require(ok); } } }
        contract C is Upgradeable { address immutable owner = msg.sender;
            function authorize() internal view override { require(msg.sender == owner); } }";
    let tests = "contract Open is Upgradeable { function authorize() internal override {} }
        contract T { C c; function setUp() public { c = C(address(new Proxy(address(new C())))); }
            function test_upgrade() public { c.upgradeToAndCall(address(new Open()), ''); } }";
    let mut sandbox = project(source, tests);
    let found = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, 10_000, &["C"]).findings;
    assert!(found.iter().any(|it| it.because.contains("an upgrade to a contract of the tests")));
    for finding in found {
        assert!(!finding.level.is_serious(), "{}: {}", finding.message, finding.because);
    }
}

#[test]
fn a_test_that_expects_an_internal_revert_has_no_result_without_a_version_of_forge() {
    let tests = "contract T { function setUp() public {} function test_own() public { vm.expectRevert(); revert(); } }";
    let found = failures(project("", tests), "T", 10);
    std::assert_matches!(&found[..], [only] if only.because.contains("allow_internal_expect_revert"));
}

#[test]
fn a_function_that_needs_a_role_gets_that_advice() {
    let source = "contract C { uint256 n; address boss = address(uint160(uint256(keccak256(abi.encode(block.number)))));
        function set() external { require(msg.sender == boss); n++; } function get() external view returns (uint256) { return n; } }";
    let text = report(&mut project(source, ""), vec!["C".to_owned()], 1_500).to_string();
    assert!(text.contains("only an account with a role can call it") && !text.contains("run longer"), "{text}");
}

#[test]
fn production_code_gets_its_minimum_before_fuzz_tests_get_more() {
    let functions =
        String::from_iter((0..5).map(|n| format!("function f{n}(uint256 x) external {{ if (x % 7 == {n}) n = x; }}")));
    let source = format!("contract C {{ uint256 n; {functions} }} contract Heir is C {{}}");
    let suites = (0..8).map(|n| {
        format!("contract T{n} {{ function setUp() public {{}} function test_any(uint256 x) public pure {{ x; }} }}")
    });
    let report = report(&mut project(&source, &String::from_iter(suites)), Vec::new(), 3_000);
    let contracts = report["contracts"].as_array().unwrap();
    for name in ["C", "Heir"] {
        let executions = contracts.iter().find(|it| it["name"] == name).unwrap()["executions"].as_u64().unwrap();
        assert!(executions >= 900, "{name}: {executions}");
    }
}

#[test]
fn the_mock_of_an_abstract_contract_is_fuzzed_in_the_world_of_its_test() {
    let source = "abstract contract Base { uint256 entries; function enter() external { entries++; } }";
    let tests = "contract C is Base { function count() external view returns (uint256) { return entries; } }
        contract T { C c; function setUp() public { c = new C(); } function test_enter() public { c.enter(); } }";
    let mut sandbox = project(source, tests);
    let ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, 100, &[]);
    let mock = ended.progress.iter().find(|it| it.harness.compiled().name == "C").unwrap();
    assert_eq!(mock.suite.as_deref(), Some("T"));
}
