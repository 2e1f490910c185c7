//! Failures that come from the fuzzer's world or from the call's own arguments, and not from the contract.

use crate::{
    exploits::reported,
    given,
    support::{sandbox::Sandbox, told},
};
use bellwether::input::{Deed, Reaction, Transaction};

#[test]
fn a_division_by_an_empty_list_only_rejects_the_call() {
    let sale = |divisor: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; contract A {{ uint stock = 2; uint price;
            function close() external {{ stock = 0; price = 5; }}
            function buy(uint[] calldata ids) external {{ require(price > 0 && ids.length <= stock); price = price / {divisor}; }} }}"
        );
        reported(&source, "close(); alice: buy([])")
    };
    assert!(sale("ids.length").starts_with("information[compiler-check]"));
    assert!(sale("stock").starts_with("warning[compiler-check]"));
}

#[test]
fn a_token_is_not_blamed_for_balances_that_a_mock_should_change() {
    let token = |balance: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; contract MockBank {{ uint moves; function move(address, address, uint) external {{ moves++; }} }}
            contract A {{ MockBank bank; mapping(address => uint) held; mapping(address => mapping(address => uint)) public allowance;
                event Transfer(address indexed from, address indexed to, uint n);
                constructor(MockBank it) {{ bank = it; held[msg.sender] = 1e24; }}
                function balanceOf(address it) external view returns (uint) {{ return {balance}; }}
                function transfer(address to, uint n) external returns (bool) {{
                    bank.move(msg.sender, to, n); emit Transfer(msg.sender, to, n); return true; }} }}"
        );
        reported(&source, "transfer(alice, 5000000)")
    };
    assert!(token("it.balance").starts_with("information[token-standard]"));
    assert!(token("held[it]").starts_with("warning[token-standard]"));
}

#[test]
fn a_token_is_not_blamed_for_other_code_at_its_address() {
    // That code returns 1 for every call.
    let source = "pragma solidity ^0.8.0;
        contract A { mapping(address => uint) public balanceOf; mapping(address => mapping(address => uint)) public allowance;
            event Transfer(address indexed from, address indexed to, uint n);
            constructor() { if (msg.sender != address(0)) assembly { mstore(0, 0x60015f5260205ff3) return(24, 8) } }
            function transfer(address to, uint n) external returns (bool) {
                balanceOf[msg.sender] -= n; balanceOf[to] += n; emit Transfer(msg.sender, to, n); return true; } }";
    assert_eq!(reported(source, "transfer(alice, 1)"), "");
}

#[test]
fn any_account_that_makes_up_its_balances_is_a_lying_token() {
    let source = "contract A { mapping(address => uint) seen; mapping(address => uint) fresh;
        function sync(address it, uint) external {
            (, bytes memory said) = it.staticcall(abi.encodeWithSelector(0x70a08231, this)); uint held = abi.decode(said, (uint));
            unchecked { fresh[it] = held - seen[it]; } seen[it] = held; } }";
    let calls = format!("alice: sync({0:#042x}, 2); alice: sync({0:#042x}, 1)", 0x12345);
    let found = told::text(&given::findings_after(&Sandbox::single(source).build(), "A", &calls, |call| {
        let (account, answer) = (call.arguments[0].as_address().unwrap(), call.arguments[1].as_uint().map(|it| it.0));
        Transaction { reaction: Some(Box::new(Reaction { account, deed: Deed::Answer, answer })), ..call }
    }));
    assert!(found.starts_with("information[overflow]") && found.contains("misreports its balances"), "{found}");
}

#[test]
fn ether_that_was_sent_past_the_proxy_is_information() {
    let source = "pragma solidity ^0.8.0; contract A { bool ready = true; address admin; receive() external payable {}
        function initialize() external { require(!ready); (ready, admin) = (true, msg.sender); }
        function sweep() external { require(admin == address(0) || admin == msg.sender); payable(msg.sender).transfer(address(this).balance); } }";
    let found = reported(source, "a2.receive{value: 90000}(); alice: a2.sweep()");
    assert!(found.starts_with("information[ether-theft]"), "{found}");
}
