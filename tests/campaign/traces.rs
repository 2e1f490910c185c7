//! A snapshot test of a finding's trace.

use crate::support::sandbox::Sandbox;
use bellwether_evm::code::Programs;
use bellwether_finding::trace;
use bellwether_world::{
    harness::Harness,
    input::{InstanceId, Sequence, Transaction},
    world::World,
};
use expect_test::expect;
use std::sync::Arc;

const CONTRACTS: &str = "
    interface IHook { function onSent(address from, uint256 amount) external returns (bytes4); }
    contract Token {
        event Sent(address indexed from, address indexed to, uint256 amount);
        error TooMuch(uint256 wanted, uint256 held);
        mapping(address => uint256) public balances;
        constructor() { balances[msg.sender] = 100; }
        function send(address to, uint256 amount) external returns (bool) {
            if (amount > balances[msg.sender]) revert TooMuch(amount, balances[msg.sender]);
            balances[msg.sender] -= amount;
            balances[to] += amount;
            emit Sent(msg.sender, to, amount);
            return true;
        }
    }
    library Half { function half(uint256 amount) external pure returns (uint256) { return amount / 2; } }
    contract Pool {
        Token token; uint128 total; bool open; string note;
        constructor(Token token_) { token = token_; }
        function fund() external payable { total += uint128(msg.value); open = true; }
        function pay(address to, uint256 amount) external {
            try token.send(to, amount) { note = \"paid\"; } catch { note = \"refused\"; }
            total -= uint128(Half.half(amount));
            require(open && total >= 40, \"too little is left\");
        }
    }";

#[test]
fn a_trace_shows_nested_calls_storage_and_logs() {
    let build = Sandbox::single(CONTRACTS).build();
    assert!(build.failed.is_empty(), "{:?}", build.diagnostics);
    let pool = build.find_contract("", "Pool").unwrap();
    let harness = Harness::new(build.clone(), Arc::new(Programs::of(&build)), pool).unwrap();
    let account = |name: &str| {
        let named = ["owner", "alice"].iter().position(|known| *known == name).map(|at| World::senders()[at]);
        let pool = (name == "pool").then(|| World::address(InstanceId::MAIN));
        named.or(pool).or_else(|| harness.calls.named(name).map(World::address))
    };
    let calls = [
        "fund{value: 60}()",
        "alice: pay(alice, 10)",
        "token2.send(pool, 50)",
        "alice: pay(alice, 30)",
        "alice: pay(alice, 20)",
    ];
    let call = |text: &&str| Transaction::from_text(text, &harness.calls, World::owner(), &account).unwrap();
    let sequence = Sequence { setup: harness.setup.clone(), transactions: calls.iter().map(call).collect() };
    expect![[r#"
        1. owner: new Token() → ok  (A.sol:5)
           balances[owner]: 0 → 100  (A.sol:9)
        2. owner: new Token() → ok  (A.sol:5)
           balances[owner]: 0 → 100  (A.sol:9)
        3. owner: new Pool(token2) → ok  (A.sol:19)
           reads token is address(0)
           token: address(0) → token2  (A.sol:21)
        4. owner: fund{value: 60 wei}() → ok  (A.sol:22)
           reads total is 0, open is false
           total: 0 → 60  (A.sol:22)
           open: false → true  (A.sol:22)
        5. alice: pay(alice, 10) → ok  (A.sol:23)
           reads token is token2
           calls token2.send(alice, 10) → revert TooMuch(10, 0)
             reads balances[pool] is 0
           reads note is ""
           note: "" → "refused"  (A.sol:24)
           delegates to Half.half(10) → 5
           reads total is 60, open is true
           total: 60 → 55  (A.sol:25)
        6. owner: token2.send(pool, 50) → ok  (A.sol:10)
           reads balances[owner] is 100
           balances[owner]: 100 → 50  (A.sol:12)
           reads balances[pool] is 0
           balances[pool]: 0 → 50  (A.sol:13)
           emits Sent(from: owner, to: pool, amount: 50)
        7. alice: pay(alice, 30) → ok  (A.sol:23)
           reads token is token2
           calls token2.send(alice, 30) → true
             reads balances[pool] is 50
             balances[pool]: 50 → 20  (A.sol:12)
             reads balances[alice] is 0
             balances[alice]: 0 → 30  (A.sol:13)
             emits Sent(from: pool, to: alice, amount: 30)
           reads note is "refused"
           note: "refused" → "paid"  (A.sol:24)
           delegates to Half.half(30) → 15
           reads total is 55, open is true
           total: 55 → 40  (A.sol:25)
        8. alice: pay(alice, 20) → revert "too little is left"  (A.sol:23)
           reads token is token2
           calls token2.send(alice, 20) → true
             reads balances[pool] is 20
             balances[pool]: 20 → 0  (A.sol:12)
             reads balances[alice] is 30
             balances[alice]: 30 → 50  (A.sol:13)
             emits Sent(from: pool, to: alice, amount: 20)
           reads note is "paid"
           note: stays "paid"  (A.sol:24)
           delegates to Half.half(20) → 10
           reads total is 40, open is true
           total: 40 → 30  (A.sol:25)
           decided at A.sol:26: `total >= 40` was false (`30 >= 40`)
    "#]]
    .assert_eq(&trace(&harness, &sequence));
}
