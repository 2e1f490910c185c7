//! The level of each kind of evidence, and what lowers it, each beside the near miss that keeps its level.

use crate::{
    given::{explained, findings, findings_after, verdict},
    support::{sandbox::Sandbox, sequences, told},
};
use bellwether_source::project::{Config, Level};
use bellwether_world::input::{Callback, CallbackAction, Transaction};
use std::sync::Arc;

/// Asserts that the calls on contract `A` give one finding, which begins and ends like this.
#[track_caller]
fn check(source: &str, calls: &str, verdict: &str, reason: &str) {
    let text = explained(&Sandbox::single(source).build(), "A", calls);
    assert!(text.lines().count() == 1 && text.starts_with(verdict) && text.trim_end().ends_with(reason), "{text}");
}

/// The findings of some calls on contract `A` under these settings, each as level and oracle.
fn levels(source: &str, calls: &str, config: &Config) -> String {
    let harness = Arc::new(sequences::harness(&Sandbox::single(source).build(), "A"));
    let found = sequences::triage(&harness, config, &sequences::parse(&harness, calls));
    found.iter().map(|it| format!("{}[{}]", it.level, it.violation.oracle)).collect()
}

#[test]
fn a_pattern_is_information_unless_its_level_is_configured_or_an_edit_is_checked() {
    let source = "contract A { uint256 n; function sub(uint256 x) external { unchecked { n -= x; } }
        function relay(address to) external payable { to.call{value: msg.value}(''); } }";
    for (calls, oracle) in [("alice: sub(1)", "overflow"), ("alice: relay{value: 1}(bob)", "unchecked-call")] {
        assert_eq!(levels(source, calls, &Config::default()), format!("information[{oracle}]"));
        assert_eq!(levels(source, calls, &told::with_patterns()), format!("warning[{oracle}]"));
        for level in [Level::Error, Level::Warning, Level::Information] {
            let config = Config { oracles: [(oracle.to_owned(), level)].into(), ..told::with_patterns() };
            assert_eq!(levels(source, calls, &config), format!("{level}[{oracle}]"));
        }
    }
}

#[test]
fn an_overflow_that_creates_tokens_is_harm() {
    let source = "contract A { mapping(address => uint) public balanceOf; uint moved;
        function give(address to, uint n) external { unchecked { balanceOf[msg.sender] -= n; } balanceOf[to] += n; }
        function count(uint n) external { unchecked { moved -= n; } } }";
    assert_eq!(levels(source, "alice: give(bob, 5)", &Config::default()), "warning[overflow]");
    assert_eq!(levels(source, "alice: count(5)", &Config::default()), "information[overflow]");
}

#[test]
fn a_broken_convention_of_a_token_is_a_pattern_and_hides_no_harm() {
    let token = |body: &str| {
        format!(
            "contract A {{ mapping(address => uint) public balanceOf; mapping(address => mapping(address => uint)) public allowance;
            event Transfer(address indexed from, address indexed to, uint n);
            constructor() {{ balanceOf[msg.sender] = 1e20; }}
            function transfer(address to, uint n) external returns (bool) {{ {body} return true; }} }}"
        )
    };
    let silent = token("balanceOf[msg.sender] -= n; balanceOf[to] += n;");
    assert_eq!(levels(&silent, "transfer(bob, 5)", &Config::default()), "information[token-standard]");
    let doubling = token("uint had = balanceOf[to]; balanceOf[msg.sender] -= n; balanceOf[to] = had + n;");
    assert_eq!(levels(&doubling, "transfer(bob, 5)", &Config::default()), "warning[token-standard]");
}

#[test]
fn a_new_owner_is_harm_if_the_caller_chooses_it_and_it_guards_something() {
    let guarded = "uint fee; function tune(uint n) external { require(msg.sender == owner); fee = n + 1; }";
    for (new_owner, members, level) in [
        ("msg.sender", guarded, "warning"),
        ("address(0)", guarded, "warning"),
        ("msg.sender", "", "information"),
        ("address(this)", "", "information"),
    ] {
        let source = format!(
            "contract A {{ address public owner = msg.sender; {members} function set() external {{ owner = {new_owner}; }} }}"
        );
        assert_eq!(levels(&source, "alice: set()", &Config::default()), format!("{level}[access-control]"), "{source}");
    }
}

#[test]
fn an_overflow_of_the_owner_is_information() {
    let source = "contract A { address owner = msg.sender; uint8 supply = 200;
        function mint(uint8 n) external { require(msg.sender == owner); unchecked { supply += n; } } }";
    check(source, "mint(100)", "information[overflow]", "only a privileged account can trigger it.");
}

#[test]
fn an_overflow_that_the_owner_must_sign_is_information() {
    let findings = |signer: &str| {
        told::findings(&mut Sandbox::single(&format!(
            "contract A {{ address owner = msg.sender; uint8 supply = 200;
            function mint(uint8 n, uint8 v, bytes32 r, bytes32 s) external {{
                require(ecrecover(keccak256(abi.encode(this, n, supply)), v, r, s) {signer}); unchecked {{ supply += n; }} }} }}"
        )))
    };
    assert!(findings("== owner").contains("information[overflow]"));
    assert!(findings("!= address(0)").contains("warning[overflow]"));
}

#[test]
fn an_assert_about_the_sender_is_an_error_even_if_that_sender_has_no_ether() {
    let source = "contract A { receive() external payable { assert(msg.sender == address(0xbeef)); } }";
    check(source, "alice: receive{value: 1}()", "error[assertion]", "These calls make the assertion fail.");
}

#[test]
fn an_old_assert_that_guards_input_is_information_outside_a_harness() {
    let body = "{ uint total; function guard(uint n) public { assert(n < 10); total += n; }
        function add(uint n) public { total += n; assert(total < 10); }
        uint calls; function late(uint n) public { calls++; assert(n <= total); total -= n; }
        function reset(uint n) public { assert(n == 0 || total == 0); total = n; } }";
    let build =
        Sandbox::new(&format!("//- A.sol\npragma solidity ^0.4.24; contract A {body} contract MyFuzz {body}")).build();
    assert_eq!(verdict(&build, "A", "guard(10)"), "information[assertion]");
    assert_eq!(verdict(&build, "A", "late(7)"), "information[assertion]");
    assert_eq!(verdict(&build, "A", "reset(7); reset(7)"), "information[assertion]");
    assert_eq!(verdict(&build, "A", "add(10)"), "error[assertion]");
    assert_eq!(verdict(&build, "MyFuzz", "guard(10)"), "error[assertion]");
}

#[test]
fn an_assert_in_a_test_helper_is_information() {
    let body = "{ uint n; function run(uint x) external { n = x; assert(x == 0); } }";
    let mut sandbox = Sandbox::single("contract A {}");
    sandbox
        .write("mocks/B.sol", &format!("pragma solidity ^0.8.20;\ncontract Emitter {body}\ncontract PoolFuzz {body}"));
    let text = told::findings(&mut sandbox);
    assert!(text.contains("information[assertion] 2:") && text.contains("error[assertion] 3:"), "{text}");
}

#[test]
fn a_division_by_zero_is_information_while_the_pool_is_empty() {
    let source = "contract A { uint256 supply; uint256 opened;
        function open(uint256 key) external { require(key == 81723); opened = key; }
        function join() external payable { supply += msg.value; }
        function leave() external { supply = 0; }
        function price() external view returns (uint256) { return opened == 0 ? 0 : 1e18 / supply; }
        function last() external view returns (uint256) { return address(this).balance == 0 ? 0 : 1e18 / supply; } }";
    check(source, "open(81723); price()", "information[compiler-check]", "has never passed.");
    check(source, "join{value: 5}(); leave(); last()", "warning[compiler-check]", "avoid it.");
}

#[test]
fn an_unrealistic_answer_of_a_mock_is_information() {
    let source = "interface IRate { function rate() external view returns (uint256); }
        contract A { IRate source; constructor(IRate source_) { source = source_; }
        function sync() external view { uint256 rate = source.rate(); assert(rate != 7 && rate < 1e60); } }";
    check(source, "rate.rate() returns 1e70; sync()", "information[assertion]", "from a mock to `rate`.");
    check(source, "rate.rate() returns 7; sync()", "error[assertion]", "the assertion fail.");
}

#[test]
fn an_overflow_that_needs_a_stubs_values_is_information() {
    let source = "interface IRate { function rate() external view returns (uint256); function isOpen() external view returns (bool); }
        contract A { IRate source; uint256 supply; constructor(IRate source_) { source = source_; }
        function mint(uint256 n) external { require(n * source.rate() < type(uint256).max); unchecked { supply += n; } }
        function burn(uint256 n) external { source.rate(); unchecked { supply -= n; } } }";
    let most = "115792089237316195423570985008687907853269984665640564039457584007913129639934";
    let calls = format!("rate.rate() returns 1; alice: mint(5); alice: mint({most})");
    check(source, &calls, "information[overflow]", "add the real contract to `[world]`.");
    check(source, "rate.rate() returns 1; alice: burn(5)", "warning[overflow]", "Every user can do it.");
}

#[test]
fn balances_in_the_attackers_own_token_are_no_gain() {
    let is_gain = |entry: &str| {
        let mut sandbox = Sandbox::single(&format!(
            "interface IToken {{ function balanceOf(address) external returns (uint256); function transfer(address, uint256) external; }}
            contract A {{ mapping(address => uint256) paid; mapping(address => mapping(address => uint256)) paidTo;
                function pay(IToken token) external {{
                    uint256 due = 5 - {entry}; require(due > 0); token.transfer(msg.sender, due); {entry} += due; }} }}"
        ));
        told::findings(&mut sandbox).contains("re-entered for a gain")
    };
    assert_eq!(
        ["paid[address(token)]", "paidTo[address(token)][msg.sender]", "paid[msg.sender]"].map(is_gain),
        [false, false, true]
    );
}

#[test]
fn a_proxy_whose_initializer_needs_a_contract_is_information() {
    let mut sandbox = Sandbox::single(
        "contract A { address logic;
        function bind(address to, bytes calldata data) external { require(logic == address(0) && to.code.length > 0);
            logic = to; if (data.length > 0) { (bool ok,) = to.delegatecall(data); require(ok); } }
        fallback() external { (bool ok,) = logic.delegatecall(msg.data); require(ok); } }",
    );
    let text = told::findings(&mut sandbox);
    assert!(text.contains("information[delegatecall]") && !text.contains("error["), "{text}");

    let build = sandbox.build();
    let bob = sequences::parse(&sequences::harness(&build, "A"), "bob: fallback(0x)").transactions[0].sender;
    let as_contract =
        |call| Transaction { callback: Some(Box::new(Callback::new(bob, CallbackAction::Answer))), ..call };
    for calls in ["alice: bind(bob, 0x); alice: fallback(0x)", "alice: bind(bob, 0x); carol: fallback(0x)"] {
        let text = told::text(&findings_after(&build, "A", calls, as_contract));
        assert!(text.starts_with("information[delegatecall]"), "{calls}: {text}");
    }
}

#[test]
fn a_proxy_that_is_open_until_initialized_is_information() {
    let proxy = |guard: &str| {
        format!(
            "contract A {{ address logic;
            function bind(address to) external {{ {guard} logic = to; (bool ok,) = to.delegatecall(''); require(ok); }}
            fallback() external {{ (bool ok,) = logic.delegatecall(msg.data); require(ok); }} }}"
        )
    };
    check(
        &proxy("require(logic == address(0));"),
        "alice: bind(alice)",
        "information[delegatecall]",
        "disable it on an implementation.",
    );
    check(&proxy(""), "alice: bind(alice)", "warning[delegatecall]", "take the ether.");
}

#[test]
fn stored_randomness_is_a_pattern_once_it_decides_a_payout() {
    let source = "contract A { address winner;
        function draw(address one, address other) external payable { winner = block.number % 2 == 0 ? one : other; }
        function pay() external { payable(winner).transfer(1); } }";
    check(source, "draw{value: 1}(alice, bob)", "information[block-number]", "may only be an id or a count.");
    let build = Sandbox::single(source).build();
    let [found] = &findings(&build, "A", "draw{value: 1}(alice, bob); pay()")[..] else { panic!("one finding") };
    let related: Vec<_> =
        found.related().iter().map(|((source, span), _)| span.text(&build.source(*source).text)).collect();
    assert_eq!((found.level.name(), related), ("warning", vec!["block.number"]));
}

#[test]
fn a_reentrant_gain_is_a_warning_only_if_it_can_be_cashed_in() {
    let source = |more: &str| {
        format!("contract A {{ uint count; mapping(address => uint) kept; {more}
            function run() external payable {{ count++; (bool ok,) = msg.sender.call{{value: msg.value}}(''); require(ok); kept[msg.sender] += count; }} }}")
    };
    let cash = "function take() external { uint n = kept[msg.sender]; kept[msg.sender] = 0; payable(msg.sender).transfer(n); }";
    check(&source(""), "alice: run{value: 2}()", "information[reentrancy]", "it may be a debt or a count.");
    check(&source(cash), "alice: run{value: 2}()", "warning[reentrancy]", "");
}

#[test]
fn a_compiler_check_that_has_never_passed_is_a_guard() {
    let source = "contract A { bool isOpen; uint[] list; uint last; function open() external { isOpen = true; }
        function pick(uint at) external { require(isOpen); last = list[at]; } function add() external { list.push(); } }";
    check(source, "open(); pick(0)", "information[compiler-check]", "has never passed.");
    let forwarding = "contract Logic { bool isOpen; uint[] list; uint last; function add() external { list.push(); }
            function pick(uint at) external { require(isOpen); last = list[at]; } }
        contract A { bool isOpen; address immutable logic = address(new Logic()); function open() external { isOpen = true; }
            fallback() external { (bool ok, bytes memory why) = logic.delegatecall(msg.data);
                if (!ok) assembly { revert(add(why, 32), mload(why)) } } }";
    let selector = &alloy_primitives::keccak256("pick(uint256)").to_string()[..10];
    let calls = format!("open(); fallback({selector}{:064x})", 3);
    check(forwarding, &calls, "information[compiler-check]", "has never passed.");
    let source = "interface IFeed { function all() external view returns (uint[] memory); }
        contract A { IFeed feed; bool isOpen; uint last; constructor(IFeed it) { feed = it; } function open() external { isOpen = true; }
            function pick() external { require(isOpen); last = feed.all()[0]; } }";
    check(source, "open(); feed.all() returns []; pick()", "information[compiler-check]", "to `[world]`.");
}

#[test]
fn an_overflow_from_a_token_that_misreports_balances_is_information() {
    let found = told::findings(&mut Sandbox::single(
        "contract A { mapping(address => uint) seen; mapping(address => uint) fresh;
            function sync(address it) external {
                (, bytes memory said) = it.staticcall(abi.encodeWithSelector(0x70a08231, this)); uint held = abi.decode(said, (uint));
                unchecked { fresh[it] = held - seen[it]; } seen[it] = held; } }",
    ));
    assert!(found.starts_with("information[overflow]") && found.contains("misreports its balances"), "{found}");
}
