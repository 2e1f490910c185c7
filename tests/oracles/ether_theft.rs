//! Theft of ether, and intended payouts.

use crate::given;
use crate::support::{sandbox::Sandbox, told};
use expect_test::{Expect, expect};

/// Compares the level, oracle, line, message and explanation of each finding.
fn check(contract: &str, expected: Expect) {
    check_file(&format!("pragma solidity ^0.8.0;\n{contract}"), expected);
}

fn check_file(source: &str, expected: Expect) {
    let mut sandbox = Sandbox::new("");
    sandbox.write("src/A.sol", source);
    expected.assert_eq(&told::findings(&mut sandbox));
}

#[test]
fn an_open_sweep_is_theft() {
    given::check(
        "deposit{value: 1}(); alice: sweep()",
        "contract A { function deposit() external payable {}
            function sweep() external { payable(msg.sender).transfer(address(this).balance); } }",
        expect![[r#"
            warning[ether-theft] 3: anyone can take ether: deposit{value: 1 wei}(), sweep()
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and takes more when others deposit more.
        "#]],
    );
}

#[test]
fn a_theft_that_needs_a_wait_is_a_warning() {
    let build = Sandbox::single(
        "contract A { uint256 end = block.timestamp + 1 days;
            function deposit() external payable {}
            function settle() external {
                require(block.timestamp > end);
                payable(msg.sender).transfer(address(this).balance); } }",
    )
    .build();
    let findings = given::findings_after(&build, "A", "deposit{value: 1}(); alice: settle()", |mut call| {
        call.env.seconds = 100_000;
        call
    });
    let text = told::text(&findings);
    assert!(text.contains("warning[ether-theft]"), "{text}");
}

#[test]
fn an_unclaimed_owner_role_is_a_warning() {
    given::check(
        "receive{value: 1}(); alice: claim(); alice: take()",
        "contract Once { address owner;
            receive() external payable {}
            function claim() external { require(owner == address(0), \"too late\"); owner = msg.sender; }
            function take() external {
                require(msg.sender == owner, \"not the owner\");
                payable(msg.sender).transfer(address(this).balance); } }",
        expect![[r#"
            warning[ether-theft] 7: anyone can take ether: receive{value: 1 wei}(), claim(), take()
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. The first unprivileged account to call can do this, and takes more when others deposit more.
        "#]],
    );
}

#[test]
fn an_open_withdrawal_is_theft() {
    given::check(
        "deposit{value: 1}(); alice: take(1)",
        "contract A { function deposit() external payable {}
            function take(uint256 amount) external { payable(msg.sender).transfer(amount); } }",
        expect![[r#"
            warning[ether-theft] 3: anyone can take ether: deposit{value: 1 wei}(), take(1)
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and chooses the amount.
        "#]],
    );
}

#[test]
fn a_sweep_after_an_open_initializer_is_theft() {
    check(
        "contract A { address owner; constructor() payable { owner = msg.sender; }
            receive() external payable {}
            function init() external { owner = msg.sender; }
            function sweep() external { require(msg.sender == owner); payable(msg.sender).transfer(address(this).balance); } }",
        expect![[r#"
            warning[ether-theft] 5: anyone can take ether: init(), sweep()
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and takes more when others deposit more. It needs this setup, which is not the default one.
        "#]],
    );
}

#[test]
fn intended_payouts_are_no_theft() {
    check(
        "contract Faucet { mapping(address => bool) got;
            receive() external payable {}
            function claim() external { require(!got[msg.sender]); got[msg.sender] = true; payable(msg.sender).transfer(1 ether); } }
        contract Bank { mapping(address => uint256) balances;
            function depositFor(address to) external payable { balances[to] += msg.value; }
            function withdraw(uint256 amount) external { balances[msg.sender] -= amount; payable(msg.sender).transfer(amount); } }
        contract Owned { address owner = msg.sender;
            receive() external payable {}
            function sweep() external { require(msg.sender == owner); payable(msg.sender).transfer(address(this).balance); } }
        contract Bounty { receive() external payable {}
            function solve(uint256 a, uint256 b) external { require(a > 1 && b > 1 && a * b == 8051); payable(msg.sender).transfer(address(this).balance); } }",
        expect![""],
    );
}

#[test]
fn claiming_anothers_credit_is_theft() {
    given::check(
        "assign{value: 1}(owner); alice: claimFor(owner)",
        "contract A { mapping(address => uint256) public due;
            function assign(address heir) external payable { due[heir] += msg.value; }
            function claimFor(address heir) external {
                uint256 amount = due[heir];
                require(amount > 0 && heir != msg.sender);
                due[heir] = 0;
                payable(msg.sender).transfer(amount); } }",
        expect![[r#"
            warning[ether-theft] 8: anyone can take ether: assign{value: 1 wei}(owner), claimFor(owner)
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and takes more when others deposit more.
        "#]],
    );
}

#[test]
fn paying_a_credit_to_its_holder_is_no_theft() {
    check(
        "contract A { mapping(address => uint256) public due;
            function assign(address heir) external payable { due[heir] += msg.value; }
            function claimFor(address heir) external {
                uint256 amount = due[heir];
                require(amount > 0);
                due[heir] = 0;
                payable(heir).transfer(amount); } }",
        expect![[""]],
    );
}

#[test]
fn an_amount_chosen_in_an_earlier_call_is_theft() {
    given::check(
        "receive{value: 1}(); alice: submit(alice, 1); alice: confirm(); alice: execute()",
        "contract A { address to; uint256 value; uint256 votes;
            receive() external payable {}
            function submit(address to_, uint256 value_) external { (to, value, votes) = (to_, value_, 0); }
            function confirm() external { votes++; }
            function execute() external { require(votes > 0); votes = 0; payable(to).transfer(value); } }",
        expect![[r#"
            warning[ether-theft] 6: anyone can take ether: receive{value: 1 wei}(), submit(alice, 1), confirm(), execute()
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and chooses the amount.
        "#]],
    );
}

#[test]
fn collecting_others_deposits_is_theft() {
    given::check(
        "receive{value: 1e15}(); alice: init(); alice: collect()",
        "contract A { address owner; uint256 collected;
            function init() external { owner = msg.sender; }
            receive() external payable { require(msg.value >= 0.001 ether); collected += msg.value; }
            function collect() external {
                require(msg.sender == owner && collected > 0);
                uint256 amount = collected;
                collected = 0;
                payable(owner).transfer(amount); } }",
        expect![[r#"
            warning[ether-theft] 9: anyone can take ether: receive{value: 0.001 ether}(), init(), collect()
              The net gain of alice is 0.001 ether; without the attacker's calls, it is 0. Any unprivileged account can do this, and takes more when others deposit more.
        "#]],
    );
}

/// Numbered bookings. `kept` is the data location of the booking that `cancel` closes.
fn homes(kept: &str) -> String {
    format!(
        "contract A {{ struct Booking {{ address guest; uint256 deposit; bool open; }} Booking[] bookings;
            function book() external payable {{
                require(msg.value > 0);
                bookings.push(Booking(msg.sender, msg.value, true)); }}
            function cancel(uint256 id) external {{
                Booking {kept} booking = bookings[id];
                require(booking.guest == msg.sender && booking.open);
                booking.open = false;
                payable(msg.sender).transfer(booking.deposit); }} }}"
    )
}

/// The theft needs two bookings, and the id of the attacker's own.
fn check_homes(kept: &str, expected: Expect) {
    let mut sandbox = Sandbox::new("");
    sandbox.write("src/A.sol", &format!("pragma solidity ^0.8.0;\n{}", homes(kept)));
    expected.assert_eq(&told::findings(&mut sandbox));
}

#[test]
fn closing_a_memory_copy_allows_theft() {
    check_homes(
        "memory",
        expect![[r#"
            information[compiler-check] 7: index can be out of bounds: cancel(0)
              The same call also fails right after setup, so no earlier call caused the failure.
            warning[ether-theft] 10: anyone can take ether: book{value: 1 wei}(), book{value: 1 wei}(), cancel(0), cancel(0)
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and is paid again each time it repeats the call.
        "#]],
    );
}

#[test]
fn closing_in_storage_prevents_theft() {
    check_homes(
        "storage",
        expect![[r#"
        information[compiler-check] 7: index can be out of bounds: cancel(0)
          The same call also fails right after setup, so no earlier call caused the failure.
    "#]],
    );
}

#[test]
fn a_fixed_gift_is_no_theft() {
    check(
        "contract A { mapping(address => bool) had;
            receive() external payable {}
            function take() external {
                require(!had[msg.sender]);
                had[msg.sender] = true;
                payable(msg.sender).transfer(1 gwei); } }",
        expect![[""]],
    );
}

#[test]
fn crediting_msg_value_twice_is_theft() {
    given::check(
        "pay{value: 1}(); alice: payTwice{value: 1}(); alice: take()",
        "contract A { mapping(address => uint256) public due;
            function pay() public payable { due[msg.sender] += msg.value; }
            function payTwice() external payable { pay(); pay(); }
            function take() external {
                uint256 amount = due[msg.sender];
                due[msg.sender] = 0;
                payable(msg.sender).transfer(amount); } }",
        expect![[r#"
            warning[ether-theft] 8: anyone can take ether: pay{value: 1 wei}(), payTwice{value: 1 wei}(), take()
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and chooses its profit, without risk or delay.
        "#]],
    );
}

#[test]
fn refunding_a_truncated_price_is_theft() {
    check(
        "contract A { mapping(address => uint256) public passes;
            function buy(uint256 quantity) external payable {
                require(quantity > 0 && msg.value == 1 gwei * uint32(quantity));
                passes[msg.sender] += quantity; }
            function refund(uint256 quantity) external {
                require(quantity > 0);
                passes[msg.sender] -= quantity;
                payable(msg.sender).transfer(quantity * 1 gwei); } }",
        expect![[r#"
            warning[overflow] 4: conversion can lose digits: buy{value: 1 gwei}(1095216660481)
              1095216660481 does not fit in uint32, and is truncated to 1. With the result capped at 4294967295, the call reverts: only the wrong result lets it through. Every user can do it.
            warning[ether-theft] 9: anyone can take ether: buy{value: 1 gwei}(1), buy{value: 1 gwei}(599749766697577013575681), refund(2)
              The net gain of alice is 1 gwei; without the attacker's calls, it is 0. Any unprivileged account can do this, and chooses its profit, without risk or delay.
        "#]],
    );
}

#[test]
fn a_third_party_taking_an_escrow_is_theft() {
    given::check(
        "fund{value: 1}(bob); bob: dispute(1); alice: award(1, 1)",
        "contract A { struct Deal { address buyer; address seller; uint256 amount; bool open; }
            mapping(uint256 => Deal) public deals; uint256 public count;
            function fund(address seller) external payable {
                require(msg.value > 0 && seller != msg.sender);
                deals[++count] = Deal(msg.sender, seller, msg.value, false); }
            function dispute(uint256 id) external {
                require(msg.sender == deals[id].seller);
                deals[id].open = true; }
            function award(uint256 id, uint256 amount) external {
                require(deals[id].open);
                deals[id].amount -= amount;
                payable(msg.sender).transfer(amount); } }",
        expect![[r#"
            warning[ether-theft] 13: anyone can take ether: fund{value: 1 wei}(bob), dispute(1), award(1, 1)
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and chooses the amount.
        "#]],
    );
}

#[test]
fn credit_granted_by_the_owner_is_no_theft() {
    check(
        "contract A { address owner = msg.sender; mapping(address => uint256) public due;
            function deposit() external payable {}
            function owe(address to, uint256 amount) external { require(msg.sender == owner); due[to] += amount; }
            function take(address to, uint256 amount) external {
                require(msg.sender == to);
                due[to] -= amount;
                payable(to).transfer(amount); } }",
        expect![""],
    );
}

#[test]
fn a_repeatable_refund_is_theft() {
    given::check(
        "deposit{value: 1}(); alice: deposit{value: 1}(); alice: refund(); alice: refund()",
        "contract A { mapping(address => uint256) balances;
            function deposit() external payable { balances[msg.sender] += msg.value; }
            function withdraw(uint256 amount) external {
                require(amount <= balances[msg.sender]);
                balances[msg.sender] -= amount;
                payable(msg.sender).transfer(amount); }
            function refund() external { payable(msg.sender).transfer(balances[msg.sender]); } }",
        expect![[r#"
            warning[ether-theft] 8: anyone can take ether: deposit{value: 1 wei}(), deposit{value: 1 wei}(), refund(), refund()
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and chooses its profit, without risk or delay.
        "#]],
    );
}

#[test]
fn share_inflation_is_reported_as_profit() {
    check(
        "contract A { mapping(address => uint256) public shares; uint256 public supply;
            receive() external payable {}
            function invest() external payable {
                uint256 before = address(this).balance - msg.value;
                uint256 bought = supply == 0 ? msg.value : msg.value * supply / before;
                shares[msg.sender] += bought;
                supply += bought; }
            function divest() external {
                uint256 sold = shares[msg.sender];
                require(sold > 0);
                uint256 amount = address(this).balance * sold / supply;
                shares[msg.sender] = 0;
                supply -= sold;
                payable(msg.sender).transfer(amount); } }",
        expect![[r#"
            warning[profit] 4: the first depositor can inflate the share price: invest{value: 1 wei}(), receive{value: 2 wei}(), invest{value: 5 wei}(), divest()
              alice gains 1 wei at the expense of owner, and loses nothing else. Add virtual shares, or count deposits instead of reading the balance.
        "#]],
    );
}

#[test]
fn a_donation_that_moves_no_price_is_no_inflation() {
    let found = crate::exploits::reported(
        "contract A { mapping(address => uint256) deposits; mapping(address => uint256) debts;
            receive() external payable {}
            function deposit() external payable { deposits[msg.sender] += msg.value; }
            function borrow(uint256 amount) external { debts[msg.sender] += amount; payable(msg.sender).transfer(amount); } }",
        "alice: deposit{value: 100}(); alice: receive{value: 100}(); bob: deposit{value: 100}(); alice: borrow(300)",
    );
    assert!(!found.contains("inflate"), "{found}");
}

#[test]
fn an_attackers_exit_is_repaired() {
    let mut sandbox = Sandbox::single(
        "contract A { mapping(address => uint256) public shares; uint256 public supply;
            receive() external payable {}
            function invest() external payable {
                uint256 bought = supply == 0 ? msg.value : msg.value * supply / (address(this).balance - msg.value);
                shares[msg.sender] += bought;
                supply += bought; }
            function divest(uint256 quote) external {
                uint256 sold = shares[msg.sender];
                require(sold > 0 && quote == 3 * supply + 77);
                uint256 amount = address(this).balance * sold / supply;
                shares[msg.sender] = 0;
                supply -= sold;
                payable(msg.sender).transfer(amount); } }",
    );
    let found = told::findings(&mut sandbox);
    assert!(found.contains("the first depositor can inflate the share price"), "{found}");
}

#[test]
fn sale_proceeds_are_no_theft() {
    check(
        "contract A { struct Lot { address seller; uint256 price; } Lot[] lots; mapping(address => uint256) due; mapping(uint256 => address) public holder;
            function list(uint256 price) external { lots.push(Lot(msg.sender, price)); }
            function buy(uint256 id) external payable {
                require(msg.sender != lots[id].seller && msg.value == lots[id].price && holder[id] == address(0));
                holder[id] = msg.sender;
                due[lots[id].seller] += msg.value; }
            function take() external {
                uint256 amount = due[msg.sender];
                due[msg.sender] = 0;
                payable(msg.sender).transfer(amount); } }",
        expect![[r#"
            information[compiler-check] 5: index can be out of bounds: buy(0)
              The same call also fails right after setup, so no earlier call caused the failure.
        "#]],
    );
}

#[test]
fn withdrawing_ones_deposit_is_no_theft() {
    check(
        "contract A { mapping(address => uint256) public due;
            function pay() public payable { due[msg.sender] += msg.value; }
            function take(uint256 amount) external {
                due[msg.sender] -= amount;
                payable(msg.sender).transfer(amount); } }",
        expect![[""]],
    );
}

#[test]
fn tx_origin_phishing_is_reported() {
    check(
        "contract Wallet { address owner = msg.sender;
            receive() external payable {}
            function pay(address payable to, uint256 amount) external {
                require(tx.origin == owner, \"not the owner\");
                to.transfer(amount); } }
        contract Bank { mapping(address => uint256) balances;
            function deposit() external payable { balances[msg.sender] += msg.value; }
            function close() external {
                uint256 amount = balances[tx.origin];
                balances[tx.origin] = 0;
                payable(msg.sender).transfer(amount); } }",
        expect![[r#"
            warning[ether-theft] 6: anyone whose contract is called can take ether in the name of the caller: receive{value: 1 wei}(), a call of alice (alice reenters with pay(alice, 1))
              If owner calls an attacker's contract, that contract can make this call and receive 1 wei. With another `tx.origin` it receives nothing. Check `msg.sender` instead.
            warning[ether-theft] 12: anyone whose contract is called can take ether in the name of the caller: deposit{value: 1 wei}(), a call of alice (alice reenters with close())
              If owner calls an attacker's contract, that contract can make this call and receive 1 wei. With another `tx.origin` it receives nothing. Check `msg.sender` instead.
        "#]],
    );
}

#[test]
fn front_running_a_secret_is_reported() {
    check(
        "contract Quiz { bytes32 hash; bool solved;
            constructor(bytes32 answer) payable { hash = answer; }
            receive() external payable {}
            function solve(string calldata word) external {
                require(!solved && keccak256(bytes(word)) == hash, \"wrong\");
                solved = true;
                payable(msg.sender).transfer(1 ether); } }",
        expect![[r#"
            warning[ether-theft] 8: anyone who sees this call before it is mined can make it first, and take the ether: receive{value: 1 ether}(), solve("19")
              Only the hash of the argument was public until alice sent it. An attacker who front-runs the call receives 1 ether, and alice then receives nothing. It needs this setup, which is not the default one.
        "#]],
    );
}

#[test]
fn a_secret_that_is_useless_to_others_is_no_front_running() {
    check(
        "contract Bound { bytes32 hash;
            receive() external payable {}
            function ask(bytes32 answer) external { require(hash == 0); hash = answer; }
            function solve(uint256 word) external {
                require(keccak256(abi.encode(word, msg.sender)) == hash, \"wrong\");
                hash = 0;
                payable(msg.sender).transfer(1 ether); } }
        contract Lock { bytes32 hash; address payable receiver;
            receive() external payable {}
            function lock(bytes32 secret, address payable to) external { require(hash == 0); hash = secret; receiver = to; }
            function open(uint256 secret) external {
                require(keccak256(abi.encode(secret)) == hash, \"wrong\");
                hash = 0;
                receiver.transfer(1 ether); } }
        contract Each { bytes32 hash = keccak256(\"please\"); mapping(address => bool) served;
            receive() external payable {}
            function ask(string calldata word) external {
                require(keccak256(bytes(word)) == hash && !served[msg.sender], \"no\");
                served[msg.sender] = true;
                payable(msg.sender).transfer(1 ether); } }
        contract Code { uint256 code = 123456;
            receive() external payable {}
            function open(uint256 word) external {
                require(word == code, \"wrong\");
                code = uint256(blockhash(block.number - 1));
                payable(msg.sender).transfer(1 ether); } }",
        expect![[r#"
            information[block-number] 26: block value is a predictable source of randomness: receive{value: 1 ether}(), open(123456)
              Over the next blocks, the result of the same call rises and falls. Anyone can predict it, so it must not serve as a secret or a random number. Reported as information: the number may only be an id or a count.
        "#]],
    );
}

#[test]
fn harmless_uses_of_tx_origin_are_no_finding() {
    check(
        "contract Owned { address owner = msg.sender;
            receive() external payable {}
            function pay(address payable to, uint256 amount) external {
                require(msg.sender == owner && tx.origin == msg.sender, \"not the owner\");
                to.transfer(amount); } }
        contract Refund { event Paid(address by);
            receive() external payable {}
            function back() external payable { emit Paid(tx.origin); payable(tx.origin).transfer(msg.value); }
            function gift() external { require(tx.origin != address(0)); payable(msg.sender).transfer(1 wei); } }",
        expect![""],
    );
}

/// WETH9 and a variant. Users withdraw at any time, but never more than their balance, which is updated before the
/// call.
#[test]
fn wrapped_ether_is_no_theft() {
    let head = "mapping(address => uint256) public balanceOf; mapping(address => mapping(address => uint256)) public allowance;
            event Transfer(address indexed from, address indexed to, uint256 amount);
            function totalSupply() external view returns (uint256) { return address(this).balance; }
            function approve(address to, uint256 amount) external returns (bool) { allowance[msg.sender][to] = amount; return true; }
            function transfer(address to, uint256 amount) external returns (bool) { return transferFrom(msg.sender, to, amount); }
            function transferFrom(address from, address to, uint256 amount) public returns (bool) {
                if (from != msg.sender && allowance[from][msg.sender] != type(uint256).max) allowance[from][msg.sender] -= amount;
                balanceOf[from] -= amount; balanceOf[to] += amount; emit Transfer(from, to, amount); return true; }";
    check(
        &format!(
            "contract Plain {{ {head}
            receive() external payable {{ deposit(); }}
            function deposit() public payable {{ balanceOf[msg.sender] += msg.value; }}
            function withdraw(uint256 amount) external {{ balanceOf[msg.sender] -= amount; payable(msg.sender).transfer(amount); }} }}
         contract Called {{ {head}
            fallback() external payable {{ balanceOf[msg.sender] += msg.value; emit Transfer(address(0), msg.sender, msg.value); }}
            function depositTo(address to) external payable {{ balanceOf[to] += msg.value; emit Transfer(address(0), to, msg.value); }}
            function withdrawTo(address to, uint256 amount) public {{
                balanceOf[msg.sender] -= amount;
                emit Transfer(msg.sender, address(0), amount);
                (bool ok,) = to.call{{value: amount}}(\"\");
                require(ok, \"refused\"); }}
            function withdrawFrom(address from, address to, uint256 amount) external {{
                if (from != msg.sender) allowance[from][msg.sender] -= amount;
                balanceOf[from] -= amount;
                emit Transfer(from, address(0), amount);
                (bool ok,) = to.call{{value: amount}}(\"\");
                require(ok, \"refused\"); }} }}"
        ),
        expect![[""]],
    );
}

#[test]
fn a_gift_during_a_callback_is_no_theft() {
    check(
        "contract Units { address immutable gate = msg.sender; mapping(address => uint256) public balanceOf;
            function mint(address to, uint256 amount) external { require(msg.sender == gate); balanceOf[to] += amount; }
            function burn(address from, uint256 amount) external { require(msg.sender == gate); balanceOf[from] -= amount; }
            function transfer(address to, uint256 amount) external { balanceOf[msg.sender] -= amount; balanceOf[to] += amount; } }
         contract Gate { Units public immutable units = new Units();
            function pass() external payable { require(msg.value > 0); units.mint(msg.sender, msg.value); }
            function redeem(uint256 amount) external {
                units.burn(msg.sender, amount);
                (bool ok,) = msg.sender.call{value: amount}(\"\");
                require(ok); } }",
        expect![[""]],
    );
}

/// A sale that charges `pays` for a purchase and refunds `back` per item.
fn sale(pays: &str, back: &str) -> String {
    format!(
        "contract Sale {{ uint256 constant PRICE = 0.01 ether; mapping(address => uint256) public has;
            function buy(uint256 count) external payable {{
                require(count > 0 && count < 4); require(msg.value == {pays}); has[msg.sender] += count; }}
            function refund() external {{ has[msg.sender] -= 1; payable(msg.sender).transfer({back}); }} }}"
    )
}

#[test]
fn refunding_more_items_than_were_paid_for_is_theft() {
    check(
        &sale("PRICE", "PRICE"),
        expect![[r#"
            warning[ether-theft] 5: anyone can take ether: buy{value: 0.01 ether}(1), buy{value: 0.01 ether}(2), refund(), refund()
              The net gain of alice is 0.01 ether; without the attacker's calls, it is 0. Any unprivileged account can do this, and profits again each time it repeats its calls.
        "#]],
    );
    check(&sale("PRICE * count", "PRICE"), expect![[""]]);
    check(&sale("PRICE", "PRICE / 3"), expect![[""]]);
}
