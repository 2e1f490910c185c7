//! Thefts and stuck deposits that no rule describes, and the ordinary losses that resemble them.

use crate::{
    given,
    support::{
        campaign::{first_finding, fuzz_build},
        sandbox::Sandbox,
    },
};
use bellwether_finding::Finding;
use bellwether_source::{compile::Build, project::Config};
use bellwether_world::input::{EnvStep, Transaction};
use std::sync::Arc;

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
