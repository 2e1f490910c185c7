//! Annotations on what spans calls.

use super::{check, check_with};

#[test]
fn payments_add_up_across_calls() {
    let bank = |bonus: &str, verdict: &str| {
        check(&format!(
            "/// #if_succeeds $received(msg.sender) <= $paid(msg.sender); => {verdict}
            contract A {{ mapping(address => uint) held; uint joined;
                /// #if_succeeds $paid(msg.sender) >= held[msg.sender] - joined; => holds
                /// #if_succeeds $paid(msg.sender) == old($paid(msg.sender)) + msg.value; => holds
                function put() external payable {{ held[msg.sender] += msg.value {bonus}; joined++; }}
                /// #if_succeeds $received(msg.sender) == old($received(msg.sender)) + amount; => holds
                function take(uint amount) external {{ held[msg.sender] -= amount; payable(msg.sender).transfer(amount); }} }}"
        ))
    };
    bank("", "holds");
    assert!(bank("+ 1", "broken")[0].contains("`$paid(msg.sender)` is"));
}

#[test]
fn tokens_count_by_their_events() {
    check_with(
        "//- src/Coin.sol\npragma solidity ^0.8.20; contract Coin { mapping(address => uint) public balanceOf;
            event Transfer(address indexed from, address indexed to, uint amount);
            function move(address from, address to, uint amount) external { emit Transfer(from, to, amount); } }\n",
        "pragma solidity ^0.8.20; import './Coin.sol';
        contract A { Coin immutable coin = new Coin(); mapping(address => uint) held;
            /// #if_succeeds $paid(msg.sender, coin) >= held[msg.sender]; => holds
            /// #if_succeeds $paid(msg.sender, coin) >= 2 * held[msg.sender]; => broken
            /// #if_succeeds $paid(msg.sender) == 0 && held[msg.sender] >= amount; => holds
            function put(uint64 amount) external { coin.move(msg.sender, address(this), amount); held[msg.sender] += amount; } }",
    );
}

#[test]
fn a_ghost_variable_remembers_what_the_contract_does_not() {
    let queue = |operator: &str, verdict: &str| {
        check(&format!(
            "/// #ghost mapping(address => uint256) requested;
            /// #ghost uint256 total;
            /// #invariant sum(claimable) == total; => {verdict}
            contract A {{ mapping(address => uint) claimable;
                /// #update requested[msg.sender] := requested[msg.sender] + amount;
                /// #update total := total + amount;
                function request(uint64 amount) external {{ claimable[msg.sender] {operator} amount; }}
                /// #if_succeeds $result == requested[msg.sender]; => {verdict}
                /// #update total := total - requested[msg.sender];
                /// #update requested[msg.sender] := 0;
                function claim() external returns (uint amount) {{ amount = claimable[msg.sender]; delete claimable[msg.sender]; }} }}"
        ))
    };
    queue("+=", "holds");
    queue("=", "broken");
}

#[test]
fn a_pretended_withdrawal_is_undone() {
    let bank = |guard: &str, verdict: &str| {
        check(&format!(
            "/// #invariant forall (address a in held) $withdrawable(a, take(held[a])) == held[a]; => {verdict}
            /// #invariant sum(held) <= address(this).balance && exits == taken; => holds
            /// #ghost uint256 taken;
            contract A {{ mapping(address => uint) held; uint exits;
                function put() external payable {{ held[msg.sender] += msg.value; }}
                /// #update taken := taken + 1;
                function take(uint amount) public {{ {guard} exits++; held[msg.sender] -= amount; payable(msg.sender).transfer(amount); }} }}"
        ))
    };
    bank("", "holds");
    bank("require(exits < 2);", "broken");
}

#[test]
fn mistakes_name_their_remedy() {
    check(
        "/// #ghost string text; => invalid: a ghost variable holds a number
        /// #ghost mapping(address => uint256) seen;
        /// #invariant seen == 0; => invalid: `seen` is a ghost mapping
        /// #invariant $paid() == 0; => invalid: `$paid` takes an account
        /// #invariant $withdrawable(msg.sender) == 0; => invalid: `$withdrawable` takes an account, a call
        contract A { uint count;
            /// #update count := 1; => invalid: `count` is no ghost variable
            function f() external { count++; } }",
    );
}
