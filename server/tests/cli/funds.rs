//! What the report says about funds that are hard to follow.

use crate::{client::project::Project, support::executable};

/// The exit code and the text of a run on a contract `Pool`, next to other contracts.
fn fuzz(others: &str, members: &str, executions: &str) -> (i32, String) {
    let source = format!("pragma solidity ^0.8.24; {others} contract Pool {{ {members} }}");
    let project = Project::files(&[("foundry.toml", ""), ("src/Pool.sol", &source)]);
    let arguments = ["fuzz", "--contract=Pool", "--workers=1", "--seed=1", "--executions", executions];
    let output = executable().args(arguments).current_dir(project.root()).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

const NOT_FOLLOWED: &str = "the funds were not followed after";

#[test]
fn an_exit_through_another_chain_is_not_followed() {
    let members = |exit: &str| {
        format!(
            "mapping(address => uint) saved; event Sent(address to, uint n);
            function put() external payable {{ saved[msg.sender] += msg.value; }}
            function leave(uint n) external {{ saved[msg.sender] -= n; {exit} }}"
        )
    };
    let (code, text) = fuzz("", &members("emit Sent(msg.sender, n);"), "10000");
    assert!(code == 0 && text.contains(&format!("{NOT_FOLLOWED} `put`")), "{text}");
    let (code, text) = fuzz("", &members("payable(msg.sender).transfer(n);"), "10000");
    assert!(code == 0 && !text.contains(NOT_FOLLOWED), "{text}");
}

#[test]
fn an_exit_through_an_operator_is_not_followed() {
    let members = "address operator = msg.sender; mapping(address => uint) saved;
        function put() external payable { saved[msg.sender] += msg.value; }
        function release(address to, uint n) external { require(msg.sender == operator); saved[to] -= n; payable(to).transfer(n); }";
    let (code, text) = fuzz("", members, "10000");
    assert!(code == 0 && text.contains(&format!("{NOT_FOLLOWED} `put`")), "{text}");
}

#[test]
fn a_thousand_positions_of_one_holder_are_no_stuck_deposit() {
    let members = "mapping(address => mapping(uint => uint)) parts; mapping(address => uint) left; mapping(address => uint) size;
        function put() external payable { require(left[msg.sender] == 0); (left[msg.sender], size[msg.sender]) = (1000, msg.value / 1000); }
        function skip(address who) external { require(who == msg.sender); parts[who][left[who]] = 1; }
        function take() external { left[msg.sender] -= 1; payable(msg.sender).transfer(size[msg.sender]); }";
    let (code, text) = fuzz("", members, "5000");
    assert!(code == 0 && text.contains(NOT_FOLLOWED), "{text}");
}

/// A token whose `move` debits `n` and credits `CREDIT`, and whose balances are worth `WORTH` of what is stored.
const TOKEN: &str = "contract Coin { mapping(address => uint) held; uint immutable born = block.timestamp;
    mapping(address => mapping(address => uint)) public allowance; event Transfer(address indexed, address indexed, uint);
    constructor() { held[msg.sender] = 1e27; }
    function rate() private view returns (uint) { return WORTH; }
    function balanceOf(address who) external view returns (uint) { return held[who] * rate() / 1e9; }
    function approve(address to, uint n) external returns (bool) { allowance[msg.sender][to] = n; return true; }
    function transfer(address to, uint n) external returns (bool) { move(msg.sender, to, n); return true; }
    function transferFrom(address from, address to, uint n) external returns (bool) {
        allowance[from][msg.sender] -= n; move(from, to, n); return true; }
    function move(address from, address to, uint amount) private {
        uint n = amount * 1e9 / rate(); held[from] -= n; held[to] += CREDIT; emit Transfer(from, to, amount); } }";

#[test]
fn a_pool_that_measures_a_fee_taking_or_rebasing_token_is_clean() {
    let members = "Coin coin; mapping(address => uint) shares; uint supply; constructor(Coin it) { coin = it; }
        function put(uint96 n) external { uint had = coin.balanceOf(address(this)); coin.transferFrom(msg.sender, address(this), n);
            uint minted = (coin.balanceOf(address(this)) - had) * (supply + 1e6) / (had + 1); require(minted > 1e6);
            shares[msg.sender] += minted; supply += minted; }
        function take(uint n) external { shares[msg.sender] -= n; uint due = n * coin.balanceOf(address(this)) / (supply + 1e6);
            supply -= n; coin.transfer(msg.sender, due); }";
    for (credit, worth) in [("n - n / 10", "1e9"), ("n", "1e9 + (block.timestamp - born)")] {
        let (code, text) = fuzz(&TOKEN.replace("CREDIT", credit).replace("WORTH", worth), members, "5000");
        assert!(code == 0 && !text.contains("[profit]") && !text.contains("[blocked-exit]"), "{text}");
    }
}
