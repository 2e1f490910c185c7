//! The hint about a rule that every function but one keeps.

use crate::support::{running::Running, sandbox::Sandbox};

const BANK: &str = "contract Bank {
    struct Position { uint64 since; uint128 held; }
    mapping(address => Position) positions; uint64 epoch; uint128 booked;
    function put() external payable { require(msg.value < 1e24); positions[msg.sender].held += uint128(msg.value); booked += uint128(msg.value); }
    function take(uint128 n) external { positions[msg.sender].held -= n; booked -= n; payable(msg.sender).transfer(n); }
    function give(address to, uint128 n) external { positions[msg.sender].held -= n; positions[to].held += n; }
    function quit() external { uint128 n = positions[msg.sender].held; booked -= n; delete positions[msg.sender]; payable(msg.sender).transfer(n); }
}";

fn hints(source: &str) -> Vec<String> {
    let running =
        Running::until_plateau(5_000, 1, &mut Sandbox::single(&format!("pragma solidity ^0.8.20;\n{source}")));
    running.campaign.hints().into_iter().map(|it| it.message).collect()
}

#[test]
fn the_one_function_that_breaks_a_sum_gets_a_hint() {
    let found = hints(&BANK.replace("held; booked -= n;", "held;"));
    let start = "`sum(positions.held) == booked` is kept by `put`, `take`, and only `quit` breaks it: put";
    std::assert_matches!(&found[..], [only] if only.starts_with(start));
}

#[test]
fn the_one_function_that_breaks_solvency_gets_a_hint() {
    let found =
        hints(&BANK.replace("payable(msg.sender).transfer(n); }\n}", "payable(msg.sender).transfer(n + n / 2); }\n}"));
    let is_it = |it: &str| it.starts_with("`address(this).balance >= ") && it.contains("only `quit`");
    std::assert_matches!(&found[..], [only] if is_it(only));
}

#[test]
fn no_hint_unless_exactly_one_function_breaks_the_rule() {
    assert_eq!(hints(BANK), [""; 0]);
    assert_eq!(hints(&BANK.replace("booked -= n;", "")), [""; 0]);
}

#[test]
fn a_checkpoint_of_an_index_is_not_summed() {
    let source = "contract Rewards {
        uint256 storedIndex; mapping(address => uint256) paidIndex;
        function open(uint64 n) external { require(storedIndex == 0); storedIndex = n; paidIndex[msg.sender] = n; }
        function accrue(uint64 n) external { storedIndex += n; }
    }";
    assert_eq!(hints(source), [""; 0]);
}

#[test]
fn a_comment_silences_the_hint() {
    let ignored = BANK.replace("function quit", "// bellwether-ignore hint: it counts all deposits\nfunction quit");
    assert_eq!(hints(&ignored.replace("held; booked -= n;", "held;")), [""; 0]);
}
