//! Worlds without tests: built-in mocks, inferred types, ranking, and their stability from build to build.

use crate::support::{campaign::fuzz_contracts, running::Running, sandbox::Sandbox};
use bellwether_evm::{code::Programs, evm::Status};
use bellwether_finding::told_setup_calls;
use bellwether_report::Report;
use bellwether_source::project::Config;
use bellwether_world::{
    harness::Harness,
    input::{InstanceId, Sequence},
    world::{Plans, World},
};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};

const IERC20: &str = "interface IERC20 {
    function decimals() external view returns (uint8);
    function balanceOf(address) external view returns (uint256);
    function transfer(address, uint256) external returns (bool);
    function transferFrom(address, address, uint256) external returns (bool); }";

/// A token that nobody can get.
const EMPTY: &str = "contract Empty { uint8 public decimals; mapping(address => uint256) public balanceOf;
    function approve(address, uint256) external returns (bool) { return true; }
    function transfer(address to, uint256 n) external returns (bool) { return transferFrom(msg.sender, to, n); }
    function transferFrom(address from, address to, uint256 n) public returns (bool) { balanceOf[from] -= n; balanceOf[to] += n; return true; } }";

const VAULT: &str = "contract C { IERC20 t; mapping(address => uint256) owed; constructor(IERC20 t_) { t = t_; }
    function put(uint256 n) external { /*put*/ t.transferFrom(msg.sender, address(this), n); owed[msg.sender] += n; }
    function take(uint256 n) external { owed[msg.sender] -= n; t.transfer(msg.sender, n); } }";

fn planned(plans: &Plans, source: &str) -> Harness {
    let build = Sandbox::single(&format!("{IERC20} {source}")).build();
    let (programs, id) = (Arc::new(Programs::of(&build)), build.find_contract("", "C").unwrap());
    Harness::planned_by(plans, build, programs, id, &Config::default()).unwrap()
}

fn deployment(source: &str) -> String {
    planned(&Plans::default(), source).members()[0].to_string()
}

/// Checks that the source's `assert` fails within a thousand transactions.
fn reaches_assert(source: &str) {
    let build = Sandbox::single(&format!("{IERC20} {source}")).build();
    let ended = fuzz_contracts(&build, &Config::default(), 1, 1_000, &["C"]);
    assert!(ended.findings.iter().any(|it| it.violation.oracle == "assertion"), "{source}: {:?}", ended.errors);
}

#[test]
fn the_shipped_bytecode_is_compiled_from_the_shipped_source() {
    let read = |name| {
        std::fs::read_to_string(format!("{}/crates/world/src/world/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
    };
    let settings = "[profile.default]\nevm_version = \"byzantium\"\noptimizer = true\noptimizer_runs = 200";
    let build =
        Sandbox::new(&format!("//- foundry.toml\n{settings}\n//- src/mocks.sol\n{}", read("mocks.sol"))).build();
    let shipped: Value = serde_json::from_str(&read("mocks.json")).unwrap();
    let mocks: Vec<_> = build.contracts.iter().filter(|contract| contract.is_deployable()).collect();
    assert_eq!(mocks.len(), 12);
    for mock in mocks {
        let (code, length) = mock.runtime.code.split_last_chunk().unwrap();
        let without_metadata = &code[..code.len() - usize::from(u16::from_be_bytes(*length)) - 1];
        let creation = shipped["contracts"][format!("mocks.sol:{}", mock.name)]["bin"].as_str().unwrap();
        assert!(creation.contains(&alloy_primitives::hex::encode(without_metadata)), "{}", mock.name);
    }
}

#[test]
fn parameters_get_the_mock_of_their_standard() {
    for (source, expected) in [
        ("contract C { constructor(IERC20[] memory all) {} }", "[mockToken, mockUsdc]"),
        ("contract C { constructor(IERC20 usdc) {} }", "mockUsdc"),
        ("contract C { constructor(IERC20 t) { require(t.decimals() == 6); } }", "mockUsdc"),
        ("interface IWETH { function deposit() external payable; } contract C { constructor(IWETH w) {} }", "mockWeth"),
        ("interface IBank { function deposit() external payable; } contract C { constructor(IBank b) {} }", "bank"),
        (
            "interface I { function latestAnswer() external view returns (int256); }
          contract C { struct S { IERC20 t; I feed; } constructor(S memory s) {} }",
            "C.S({t: mockToken, feed: mockFeed})",
        ),
    ] {
        assert_eq!(deployment(source), format!("C = C({expected})"), "{source}");
    }
}

#[test]
fn tokens_are_recognised_without_a_cast() {
    for (keep, using, expected) in [
        ("all.push(a);", "IERC20(all[0]).transfer(t, 1);", "mockToken"),
        ("listed[a] = true;", "require(listed[t]); IERC20(t).transfer(msg.sender, 1);", "mockToken"),
        ("one = a;", "Lib.safeTransfer(one, t, 1);", "mockToken"),
        ("one = a;", "one.call(abi.encodeCall(IERC20.transfer, (t, 1)));", "mockToken"),
        ("one = a;", "one.call(abi.encodeWithSelector(0xa9059cbb, t, 1));", "mockToken"),
        ("one = a;", "Lib.safeTransfer(t, one, 1);", "owner"),
        ("listed[a] = true;", "require(listed[t] && listed[msg.sender]); IERC20(t).transfer(t, 1);", "owner"),
    ] {
        let source = format!(
            "library Lib {{ function safeTransfer(address, address, uint256) internal {{}} }}
             contract C {{ address one; address[] all; mapping(address => bool) listed;
               constructor(address a) {{ {keep} }} function f(address t) external {{ {using} }} }}"
        );
        assert_eq!(deployment(&source), format!("C = C({expected})"), "{using}");
    }
}

#[test]
fn the_candidate_in_which_most_succeeds_wins() {
    assert_eq!(deployment(&format!("{EMPTY} {VAULT}")), "C = C(mockToken)");
    let mintable = EMPTY.replacen('{', "{ function mint(address to, uint256 n) external { balanceOf[to] += n; }", 1);
    assert_eq!(deployment(&format!("{mintable} {VAULT}")), "C = C(empty)");
    let gates = "interface I { function ok() external returns (bool); }
        contract Closed { bool public ok; } contract Open { bool public ok = true; }
        contract C { I i; uint256 n; constructor(I i_) { i = i_; } function f() external { require(i.ok()); n++; } }";
    assert_eq!(deployment(gates), "C = C(open)");
}

#[test]
fn the_main_contract_gets_the_role_it_needs_and_no_unbacked_supply() {
    let minting = "{ address boss = msg.sender; function handOver(address to) external { require(msg.sender == boss); boss = to; }
        function mint(address to, uint256 n) external { require(msg.sender == boss); balanceOf[to] += n; }";
    let source = EMPTY.replacen('{', minting, 1)
        + "contract C { Empty t; constructor(Empty t_) { t = t_; } function f(uint256 n) external { t.mint(msg.sender, n); } }";
    let mut calls = told_setup_calls(&planned(&Plans::default(), &source));
    calls.retain(|call| !call.contains("approve"));
    assert_eq!(calls, ["empty.handOver(c)"]);
}

#[test]
fn accounts_hold_approved_collectibles() {
    reaches_assert("interface INft { function ownerOf(uint256) external view returns (address); function transferFrom(address, address, uint256) external; }
         contract C { INft nft; constructor(INft n) { nft = n; } function f(uint256 id) external {
           require(nft.ownerOf(id) == msg.sender); nft.transferFrom(msg.sender, address(this), id); assert(nft.ownerOf(id) == msg.sender); } }");
    reaches_assert("interface I { function safeTransferFrom(address, address, uint256, uint256, bytes memory) external; }
         contract C { I i; bool got; constructor(I i_) { i = i_; }
           function onERC1155Received(address, address, uint256, uint256 n, bytes memory) external returns (bytes4) { got = n > 0; return msg.sig; }
           function f(uint256 id, uint256 n) external { got = false; i.safeTransferFrom(msg.sender, address(this), id, n, ''); assert(!got); } }");
}

#[test]
fn admin_steps_and_transfers_lead_to_the_success_path() {
    reaches_assert("contract C { struct Key { address a; address b; uint256 tier; } address boss = msg.sender;
           mapping(uint256 => bool) tiers; mapping(bytes32 => bool) opened;
           function allow(uint256 tier) external { require(msg.sender == boss && tier > 1e9 && tier < 1e18); tiers[tier] = true; }
           function open(Key memory k) external { require(tiers[k.tier] && k.a != k.b); opened[keccak256(abi.encode(k))] = true; }
           function fill(Key memory k) external { require(opened[keccak256(abi.encode(k))]);
             require(IERC20(k.a).balanceOf(address(this)) * IERC20(k.b).balanceOf(address(this)) > 1e30); assert(boss == address(0)); } }");
}

#[test]
fn a_failing_assert_leaves_the_world_as_it_is() {
    let (plans, source) = (Plans::default(), format!("{EMPTY} {VAULT}"));
    let before = planned(&plans, &source);
    let after = planned(&plans, &source.replace("/*put*/", "assert(n == 0);"));
    assert!(before.setup == after.setup && before.calls.takes_the_same(&after.calls));
}

#[test]
fn a_sequence_stored_before_the_mock_replaced_its_token_still_runs() {
    let harness = planned(&Plans::default(), &format!("{EMPTY} {VAULT}"));
    let (owner, token) = (World::owner(), World::address(InstanceId(1)));
    let stored = json!([
        { "contract": "empty", "function": "constructor()", "args": [], "sender": owner },
        { "function": "constructor(address)", "args": [token], "sender": owner },
        { "function": "put(uint256)", "args": ["0"], "sender": owner },
    ]);
    let (sequence, mut ended) = (Sequence::from_json(&stored, &harness.calls).unwrap(), Vec::new());
    harness.run(&mut harness.executor(), &sequence, |step| ended.push(step.outcome.status == Status::Success));
    assert_eq!(ended, [true; 3]);
}

#[test]
fn a_function_that_never_succeeds_costs_the_check_mark() {
    let mut sandbox = Sandbox::single(
        "contract C { bool open; uint256 n; function f() external { require(open, 'closed'); n++; }
           function permit(bytes32 r, bytes32 s) external { require(open); n++; } }",
    );
    let (running, mut report) = (Running::until_idle(1, &mut sandbox), Report::new(1, 1));
    report.add_campaign(".", &running.campaign, &Config::default().products(), Duration::ZERO, "");
    let text = report.to_text(false);
    assert!(text.starts_with("! ") && text.contains("`f` never succeeded (revert \"closed\"), `permit`"), "{text}");
    assert_eq!(
        report.to_json()["contracts"][0]["never_succeeded"],
        json!([{ "function": "f", "revert": "revert \"closed\"" }, { "function": "permit", "revert": "revert" }])
    );
}

#[test]
fn a_function_that_only_a_test_gets_through_is_covered_but_never_succeeded() {
    // A test that calls as address zero is no world. The other one is, so its call counts like one in `setUp()`.
    let as_zero = "Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).prank(address(0));";
    for (prank, never_succeeded) in [(as_zero, 1), ("", 0)] {
        let mut sandbox = Sandbox::new(&format!("//- foundry.toml\n//- src/C.sol\npragma solidity ^0.8.20;
         contract C {{ uint256 n; function f(bytes32 key) external {{ require(keccak256(abi.encode(key)) == HASH); n++; }}
           bytes32 immutable HASH = keccak256(abi.encode(sha256(abi.encode(address(this))))); }}\n\
         //- test/C.t.sol\npragma solidity ^0.8.20; import '../src/C.sol';
         interface Vm {{ function prank(address) external; }}
         contract CTest {{ bool public IS_TEST = true;
           function test_f() external {{ C c = new C(); bytes32 key = sha256(abi.encode(c)); {prank} c.f(key); }} }}"));
        let survey = Running::until_idle(1, &mut sandbox).campaign.survey();
        let contract = survey.contracts.iter().find(|it| it.harness.compiled().name == "C").unwrap();
        let function = &contract.functions[0];
        assert_eq!((function.branches.covered, function.branches.known), (2, 2));
        assert_eq!(contract.never_succeeded.len(), never_succeeded, "{prank}");
        assert!(!contract.has_passed(function), "{prank}");
    }
}

#[test]
fn a_price_is_lowered_just_far_enough_for_a_liquidation() {
    reaches_assert(
        "interface I { function latestAnswer() external view returns (int256); }
         contract C { I feed; int256 debt; constructor(I feed_) { feed = feed_; }
           function borrow() external { debt = feed.latestAnswer() / 3; }
           function seize() external { int256 price = feed.latestAnswer();
             require(price < debt); require(price > debt * 9 / 10); assert(debt == 0); } }",
    );
}
