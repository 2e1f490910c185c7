//! Thefts and stuck deposits that no rule describes, and the ordinary losses that resemble them.

use crate::{
    given,
    support::{
        campaign::{first_finding, fuzz_build},
        sandbox::Sandbox,
        search::assert_rate,
    },
};
use bellwether_finding::Finding;
use bellwether_source::{
    compile::Build,
    project::{Config, Level},
};
use bellwether_world::{
    input::{Callback, CallbackAction, EnvStep, Transaction},
    world::ACTORS,
};
use std::{cell::Cell, sync::Arc};

const ETHER: &str = "1000000000000000000";

/// Staking with a cooldown. `ABORT` ends the function that takes a cooling amount back.
const COOLDOWN: &str = "mapping(address => uint) staked; mapping(address => uint) cooling; mapping(address => uint) readyAt;
    function stake() external payable { staked[msg.sender] += msg.value; }
    function cool(uint n) external { staked[msg.sender] -= n; cooling[msg.sender] += n; readyAt[msg.sender] = block.timestamp + 7 days; }
    function abort() external { staked[msg.sender] += cooling[msg.sender]; ABORT }
    function leave() external { require(block.timestamp >= readyAt[msg.sender]);
        uint due = cooling[msg.sender]; cooling[msg.sender] = 0; payable(msg.sender).transfer(due); }";

fn build(members: &str) -> Arc<Build> {
    Sandbox::new(&format!("//- src/A.sol\npragma solidity ^0.8.0; contract A {{ {members} }}")).build()
}

fn headlines(found: &[Arc<Finding>]) -> Vec<String> {
    found.iter().map(|it| format!("{}[{}] {}", it.level, it.violation.oracle, it.what)).collect()
}

/// The headlines at the last call. `ALL` stands for one ether.
fn verdicts(members: &str, calls: &str) -> Vec<String> {
    headlines(&given::findings(&build(members), "A", &calls.replace("ALL", ETHER)))
}

#[test]
fn the_search_finds_a_theft_that_needs_a_wait() {
    let build = build(&COOLDOWN.replace("ABORT", ""));
    let is_theft = |it: &Finding| it.violation.oracle == "profit";
    let theft = first_finding(&build, &Config::default(), "A", is_theft).unwrap();
    assert_eq!(theft.what, "an attacker takes other users' funds");
    assert!(theft.because.contains("alice −"), "{}", theft.because);
    assert_eq!(theft.span.text(&build.source(theft.place().source).text), "function abort");
}

#[test]
fn a_victim_does_not_cash_out_through_the_bug() {
    let streams = "struct S { address from; address to; uint paid; uint drawn; uint start; uint end; } S[] s;
        function create(address to, uint32 time) external payable {
            require(time > 0); s.push(S(msg.sender, to, msg.value, 0, block.timestamp, block.timestamp + time)); }
        function due(S storage it) internal view returns (uint) {
            return block.timestamp >= it.end ? it.paid : it.paid * (block.timestamp - it.start) / (it.end - it.start); }
        function draw(uint id) external { require(msg.sender == s[id].to);
            uint n = due(s[id]) - s[id].drawn; s[id].drawn += n; payable(msg.sender).transfer(n); }
        function extend(uint id, uint32 by) external { require(msg.sender == s[id].from); s[id].end += by; }
        function cancel(uint id) external { require(msg.sender == s[id].from);
            uint n = s[id].paid - due(s[id]); s[id].paid -= n; s[id].end = block.timestamp; payable(msg.sender).transfer(n); }";
    let build = build(streams);
    let theft = first_finding(&build, &Config::default(), "A", |it| it.violation.oracle == "profit").unwrap();
    assert_eq!(theft.span.text(&build.source(theft.place().source).text), "function extend");
    assert!(theft.because.contains("only because of the write to `s[1].end`"), "{}", theft.because);
}

#[test]
fn the_correct_twin_of_a_theft_is_clean() {
    let build = build(&COOLDOWN.replace("ABORT", "cooling[msg.sender] = 0;"));
    let found = fuzz_build(&build, &Config::default(), 1, 5_000).findings;
    assert!(
        found.iter().all(|it| !matches!(it.violation.oracle, "profit" | "blocked-exit")),
        "{:?}",
        headlines(&found)
    );
}

#[test]
fn an_owner_may_pause_an_exit_but_not_make_it_panic() {
    let members = |effect: &str| {
        format!(
            "address admin = msg.sender; mapping(address => uint) bond; uint active; bool isPaused;
            function post() external payable {{ bond[msg.sender] += msg.value; active += msg.value; }}
            function close() external {{ require(msg.sender == admin); {effect} }}
            function exit() external {{ require(!isPaused);
                uint due = bond[msg.sender]; bond[msg.sender] = 0; active -= due; payable(msg.sender).transfer(due); }}"
        )
    };
    let calls = "alice: post{value: ALL}(); close(); alice: exit()";
    assert_eq!(verdicts(&members("active = 0;"), calls), ["warning[blocked-exit] a deposit cannot be withdrawn"]);
    assert_eq!(verdicts(&members("isPaused = true;"), calls), [""; 0]);
}

#[test]
fn a_deposit_is_not_stuck_if_other_calls_pay_it() {
    let members = "address admin = msg.sender; mapping(address => uint) bond; uint active;
        function post() external payable { bond[msg.sender] += msg.value; active += msg.value; }
        function close() external { require(msg.sender == admin); active = 0; }
        function reopen() external { require(msg.sender == admin); active = address(this).balance; }
        function exit() external { uint due = bond[msg.sender]; bond[msg.sender] = 0; active -= due; payable(msg.sender).transfer(due); }";
    let found = verdicts(members, "alice: post{value: ALL}(); close(); alice: exit()");
    assert!(found.iter().all(|it| !it.contains("blocked-exit")), "{found:?}");
}

#[test]
fn a_gift_is_no_theft() {
    let members = "mapping(address => uint) saved;
        function put() external payable { saved[msg.sender] += msg.value; }
        function give(address to, uint n) external { saved[msg.sender] -= n; saved[to] += n; }
        function take(uint n) external { saved[msg.sender] -= n; payable(msg.sender).transfer(n); }";
    assert_eq!(verdicts(members, "alice: put{value: ALL}(); alice: give(bob, ALL); bob: take(ALL)"), [""; 0]);
}

#[test]
fn a_charge_that_the_balance_has_shown_may_be_booked_later() {
    let token = |shown: &str| {
        build(&format!(
            "mapping(address => uint) booked; uint since = block.timestamp; uint public totalSupply = 1e24;
            mapping(address => mapping(address => uint)) public allowance;
            event Transfer(address indexed from, address indexed to, uint n);
            constructor() {{ booked[msg.sender] = 1e24; }}
            function balanceOf(address who) public view returns (uint) {{ return booked[who] == 0 ? 0 : booked[who] - {shown}; }}
            function transfer(address to, uint n) external returns (bool) {{
                booked[msg.sender] -= n; booked[to] += n; emit Transfer(msg.sender, to, n); return true; }}
            function settle() external {{ uint due = block.timestamp - since; since = block.timestamp;
                booked[msg.sender] -= {shown} + due * CHARGED; totalSupply -= due; emit Transfer(msg.sender, address(0), due); }}"
        )
        .replace("CHARGED", if shown == "0" { "0" } else { "1" }))
    };
    let after_a_day = |call| Transaction { env: EnvStep::of_seconds(86_400), ..call };
    let found = |shown| headlines(&given::findings_after(&token(shown), "A", "settle()", after_a_day));
    assert_eq!(found("(block.timestamp - since)"), [""; 0]);
    assert!(found("0").iter().any(|it| it.starts_with("warning[token-standard]")), "{:?}", found("0"));
}

/// The functions of a bank that pays out whole balances.
const BANK: &str = "address admin = msg.sender; mapping(address => uint) saved;
    function put() external payable { saved[msg.sender] += msg.value; }
    function take() external { uint due = saved[msg.sender]; saved[msg.sender] = 0; payable(msg.sender).transfer(due); }";

/// The first finding of a search that has this title.
#[track_caller]
fn searched(members: &str, title: &str) -> Arc<Finding> {
    let found = first_finding(&build(members), &Config::default(), "A", |it| it.what == title);
    found.unwrap_or_else(|| panic!("no finding says: {title}"))
}

#[test]
fn the_search_splits_an_exit_in_halves() {
    let members = "mapping(address => uint) saved; function put() external payable { saved[msg.sender] += msg.value; }
        function take(uint n) external { require(n <= saved[msg.sender]); saved[msg.sender] = 0; payable(msg.sender).transfer(n); }";
    let found = searched(members, "two halves pay less than the whole");
    assert!(found.because.contains("After cashing out: alice −"), "{}", found.because);
}

#[test]
fn a_half_that_has_to_wait_for_the_next_block_is_not_lost() {
    let members = "mapping(address => uint) saved; mapping(address => uint) last;
        function put() external payable { saved[msg.sender] += msg.value; }
        function take(uint n) external {
            require(last[msg.sender] != block.number); last[msg.sender] = block.number;
            saved[msg.sender] -= n; payable(msg.sender).transfer(n); }";
    let half = "alice: take(500000000000000000)";
    let calls = format!("alice: put{{value: {ETHER}}}(); {half}; {half}");
    // This wait uses up that of the cash-out.
    let is_first = Cell::new(true);
    let found = given::findings_after(&build(members), "A", &calls, |call| {
        let waits = call.value.is_zero() && is_first.replace(false);
        if waits { Transaction { env: EnvStep::of_seconds(3_650 * EnvStep::DAY), ..call } } else { call }
    });
    assert_eq!(headlines(&found), [""; 0]);
}

#[test]
fn a_fee_for_each_call_is_no_lost_half() {
    let members = "mapping(address => uint) saved;
        function put() external payable { saved[msg.sender] += msg.value - 0.4 ether; }
        function take(uint n) external { saved[msg.sender] -= n; payable(msg.sender).transfer(n - 0.25 ether); }
        function quit() external { uint n = saved[msg.sender]; saved[msg.sender] = 0; payable(msg.sender).transfer(n); }";
    let (half, part) = ("alice: put{value: 500000000000000000}()", "alice: take(300000000000000000)");
    assert_eq!(verdicts(members, &format!("{half}; {half}; alice: quit()")), [""; 0]);
    assert_eq!(verdicts(members, &format!("alice: put{{value: ALL}}(); {part}; {part}")), [""; 0]);
}

#[test]
fn a_setter_must_settle_what_has_accrued() {
    let members = |settles: &str| {
        format!(
            "address admin = msg.sender; mapping(address => uint) saved; uint rate; uint since; uint index; uint end;
            function open() external payable {{ require(msg.sender == admin && end == 0); end = block.timestamp + 2 days; }}
            function tune(uint n) external {{ require(msg.sender == admin); {settles} (rate, since) = (n, clock()); }}
            function clock() private view returns (uint) {{ return block.timestamp < end ? block.timestamp : end; }}
            function put() external payable {{ saved[msg.sender] += msg.value; }}
            function take() external {{ uint n = saved[msg.sender]; saved[msg.sender] = 0;
                payable(msg.sender).transfer(n + n * (index + rate * (clock() - since)) / 1e9); }}"
        )
    };
    let found = |settles| {
        let calls =
            format!("open{{value: {ETHER}}}(); tune(5000); alice: put{{value: {ETHER}}}(); tune(5000); alice: take()");
        let count = Cell::new(0);
        let with_waits = |call| {
            let wait = if count.replace(count.get() + 1) < 3 { 0 } else { EnvStep::DAY };
            Transaction { env: EnvStep::of_seconds(wait), ..call }
        };
        headlines(&given::findings_after(&build(&members(settles)), "A", &calls, with_waits))
    };
    assert_eq!(found(""), ["warning[blocked-exit] repeating a setting lowers a payout"]);
    assert_eq!(found("index += rate * (clock() - since);"), [""; 0]);
}

#[test]
fn a_holder_may_opt_in_to_a_loss() {
    let members = format!(
        "{BANK} mapping(address => bool) isWaived; function waive() external {{ isWaived[msg.sender] = true; }}
        function erase(address who) external {{ require(isWaived[who]); saved[who] = 0; }}"
    );
    assert_eq!(
        verdicts(&members, "alice: put{value: ALL}(); alice: waive(); bob: erase(alice); alice: take()"),
        [""; 0]
    );
}

#[test]
fn an_exit_may_need_the_owners_switch_and_a_hashed_id() {
    let members = "address admin = msg.sender; bool isOver; mapping(bytes32 => uint) staked; mapping(bytes32 => address) staker;
        event Staked(bytes32 indexed id);
        function stake(bytes32 salt) external payable { require(!isOver); bytes32 id = keccak256(abi.encode(msg.sender, salt));
            staked[id] += msg.value; staker[id] = msg.sender; emit Staked(id); }
        function end() external { require(msg.sender == admin); isOver = true; }
        function leave(bytes32 id, uint n) external { require(isOver && staker[id] == msg.sender && n <= staked[id]);
            if (n == staked[id]) delete staked[id];
            payable(msg.sender).transfer(n); }";
    let config = Config { oracles: [("ether-theft".to_owned(), Level::Off)].into(), ..Config::default() };
    let build = build(members);
    let thefts = assert_rate(2, 4, |seed| {
        fuzz_build(&build, &config, seed, 5_000).findings.into_iter().find(|it| it.violation.oracle == "profit")
    });
    assert!(thefts.iter().all(|theft| theft.message.contains("end()")), "{:?}", headlines(&thefts));
}

#[test]
fn a_callback_that_gets_another_id_gains_nothing() {
    let members = "uint last; mapping(uint => address) holder;
        function register(address[] calldata hooks) external {
            for (uint i; i < hooks.length; i++) { holder[++last] = msg.sender; (bool ok,) = hooks[i].call('hook'); require(ok); } }";
    let callback = Callback::new(ACTORS[1].address, CallbackAction::Repeat);
    let reentered = |call| Transaction { callback: Some(Box::new(callback.clone())), ..call };
    let found = given::findings_after(&build(members), "A", "register([alice, alice])", reentered);
    assert!(found.iter().all(|it| !it.level.is_serious()), "{:?}", headlines(&found));
}

#[test]
fn a_call_that_credits_nobody_is_no_transfer_to_oneself() {
    let members = format!(
        "{BANK} mapping(address => uint) pledged;
        function pledge(address to, uint n) external {{ saved[msg.sender] -= n; pledged[to] += n; }}"
    );
    assert_eq!(verdicts(&members, "alice: put{value: ALL}(); alice: pledge(alice, ALL); alice: take()"), [""; 0]);
}
