//! Theft of tokens, and intended payouts.

use crate::support::{recordings, sandbox::Sandbox, token::TOKEN, told};
use bellwether_source::project::Config;
use expect_test::{Expect, expect};

/// Compares the findings in a contract that uses `Token`.
fn check(contract: &str, expected: Expect) {
    expected.assert_eq(&told::findings(&mut Sandbox::single(&format!("{TOKEN}{contract}"))));
}

#[test]
fn a_sweep_that_anyone_may_make_is_a_theft() {
    check(
        "contract Vault {
            Token public immutable token; mapping(address => uint256) public deposits;
            constructor(Token coin) { token = coin; }
            function deposit(uint256 amount) external { token.transferFrom(msg.sender, address(this), amount); deposits[msg.sender] += amount; }
            function sweep(uint256 amount) external { token.transfer(msg.sender, amount); } }",
        expect![[r#"
            warning[ether-theft] 19: anyone can take tokens: deposit(1), sweep(1)
              The net gain of alice is 1 of `token`; without the attacker's calls, it is 0. Any unprivileged account can do this, and chooses the amount.
        "#]],
    );
}

#[test]
fn taking_others_deposits_is_theft() {
    check(
        "contract Vault {
            Token public immutable token; mapping(address => uint256) public deposits;
            constructor(Token coin) { token = coin; }
            function deposit(uint256 amount) external { token.transferFrom(msg.sender, address(this), amount); deposits[msg.sender] += amount; }
            function close() external { token.transfer(msg.sender, token.balanceOf(address(this))); } }",
        expect![[r#"
            warning[ether-theft] 19: anyone can take tokens: deposit(1), close()
              The net gain of alice is 1 of `token`; without the attacker's calls, it is 0. Any unprivileged account can do this, and takes more when others deposit more.
        "#]],
    );
}

#[test]
fn skimming_a_payout_that_a_user_sent_to_the_contract_is_no_theft() {
    check(
        "contract Vault {
            Token public immutable token; mapping(address => uint256) public deposits; uint256 total;
            constructor(Token coin) { token = coin; }
            function deposit(uint256 amount) external { token.transferFrom(msg.sender, address(this), amount); deposits[msg.sender] += amount; total += amount; }
            function withdraw(uint256 amount, address to) external { deposits[msg.sender] -= amount; total -= amount; token.transfer(to, amount); }
            function skim() external { token.transfer(msg.sender, token.balanceOf(address(this)) - total); } }",
        expect![[""]],
    );
}

#[test]
fn spending_anothers_approval_is_theft() {
    check(
        "contract Payer {
            Token public immutable token; uint256 public paid;
            constructor(Token coin) { token = coin; }
            function pay(address from, address to, uint256 amount) external { token.transferFrom(from, to, amount); paid += amount; } }",
        expect![[r#"
            warning[ether-theft] 18: anyone can take tokens: pay(owner, alice, 1)
              The net gain of alice is 1 of `token`; without the attacker's calls, it is 0. Any unprivileged account can do this, and takes what belongs to another account.
        "#]],
    );
}

#[test]
fn a_transfer_without_an_allowance_is_theft() {
    expect![[r#"
        warning[frozen-ether] 3: ether is frozen: buy{value: 1 wei}()
          Anyone can deposit ether, but no reachable code can send it: there is no call or creation with value, no `delegatecall` and no `selfdestruct`.
        warning[ether-theft] 8: anyone can take tokens: buy{value: 1 wei}(), transferFrom(owner, alice, 1)
          The net gain of alice is 1 of `loose`; without the attacker's calls, it is 0. Any unprivileged account can do this, and chooses the amount.
    "#]].assert_eq(&told::findings(&mut Sandbox::single(
        "contract Loose {
            event Transfer(address indexed from, address indexed to, uint256 amount);
            mapping(address => uint256) public balanceOf;
            function buy() external payable { balanceOf[msg.sender] += msg.value; emit Transfer(address(0), msg.sender, msg.value); }
            function transferFrom(address from, address to, uint256 amount) external {
                balanceOf[from] -= amount; balanceOf[to] += amount; emit Transfer(from, to, amount); } }",
    )));
}

/// The findings in a contract whose callers can move an account's credit to themselves if `condition` holds.
fn findings_in_dues(condition: &str) -> String {
    let dues = format!(
        "contract Dues {{
            Token public immutable token; mapping(address => uint256) public due;
            constructor() {{ token = new Token(); }}
            function open(uint256 amount) external {{ token.transferFrom(msg.sender, address(this), amount); due[msg.sender] += amount; }}
            function divide(address from, uint256 part) external {{ require({condition}part <= due[from]); due[from] -= part; due[msg.sender] += part; }}
            function take() external {{ uint256 amount = due[msg.sender]; due[msg.sender] = 0; token.transfer(msg.sender, amount); }} }}"
    );
    told::findings(&mut Sandbox::single(&format!("{TOKEN}{dues}")))
}

/// The contract creates the token itself, and the amount is chosen by an earlier call than the last.
#[test]
fn taking_anothers_credit_is_theft() {
    expect![[r#"
        warning[ether-theft] 20: anyone can take tokens: token.approve(dues, 1), token.mint(owner, 1), open(1), divide(owner, 1), take()
          The net gain of alice is 1 of the token; without the attacker's calls, it is 0. Any unprivileged account can do this, and chooses the amount.
    "#]].assert_eq(&findings_in_dues(""));
}

#[test]
fn moving_ones_own_credit_is_no_theft() {
    expect![[""]].assert_eq(&findings_in_dues("msg.sender == from && "));
}

#[test]
fn intended_payouts_are_no_theft() {
    check(
        "// Everybody gets their own back.
         contract Vault {
            Token public immutable token; mapping(address => uint256) public deposits;
            constructor(Token coin) { token = coin; }
            function deposit(uint256 amount) external { token.transferFrom(msg.sender, address(this), amount); deposits[msg.sender] += amount; }
            function withdraw(uint256 amount) external { deposits[msg.sender] -= amount; token.transfer(msg.sender, amount); } }
         // What was sent by mistake may be fetched by anybody.
         contract Router {
            Token public immutable token; uint256 public fetched;
            constructor(Token coin) { token = coin; }
            function fetch() external { uint256 amount = token.balanceOf(address(this)); fetched += amount; token.transfer(msg.sender, amount); } }
         // The same of a contract that another one makes.
         contract Maker { Router public router; function make(Token coin) external { router = new Router(coin); } }
         // Two tokens are exchanged.
         contract Exchange {
            Token public immutable one; Token public immutable other;
            constructor(Token a, Token b) { one = a; other = b; }
            function fill(uint256 amount) external { one.transferFrom(msg.sender, address(this), amount); other.transferFrom(msg.sender, address(this), amount); }
            function trade(uint256 amount) external { require(one != other); one.transferFrom(msg.sender, address(this), amount); other.transfer(msg.sender, amount); } }
         // Everybody gets the same gift once.
         contract Gift {
            Token public immutable token; mapping(address => bool) public has;
            constructor(Token coin) { token = coin; }
            function fill(uint256 amount) external { token.transferFrom(msg.sender, address(this), amount); }
            function claim() external { require(!has[msg.sender]); has[msg.sender] = true; token.transfer(msg.sender, 5); } }
         // The owner of the tokens says who gets them.
         contract Escrow {
            Token public immutable token; mapping(address => uint256) public due;
            constructor(Token coin) { token = coin; }
            function open(address to, uint256 amount) external { token.transferFrom(msg.sender, address(this), amount); due[to] += amount; }
            function take() external { uint256 amount = due[msg.sender]; due[msg.sender] = 0; token.transfer(msg.sender, amount); } }
         // What is for sale is paid for with ether.
         contract Shop {
            Token public immutable token; mapping(uint256 => uint256) public price; mapping(uint256 => uint256) public amount; mapping(uint256 => address) public seller;
            constructor(Token coin) { token = coin; }
            function offer(uint256 id, uint256 number, uint256 wanted) external { require(seller[id] == address(0));
                seller[id] = msg.sender; price[id] = wanted; amount[id] = number; token.transferFrom(msg.sender, address(this), number); }
            function buy(uint256 id) external payable { require(msg.value == price[id] && seller[id] != address(0));
                uint256 number = amount[id]; amount[id] = 0; (bool paid,) = seller[id].call{value: msg.value}(\"\"); require(paid); token.transfer(msg.sender, number); } }
         // What is borrowed is owed.
         contract Market {
            Token public immutable token; mapping(address => uint256) public debts;
            constructor(Token coin) { token = coin; }
            function supply(uint256 amount) external { token.transferFrom(msg.sender, address(this), amount); }
            function borrow(uint256 amount) external { debts[msg.sender] += amount; token.transfer(msg.sender, amount); }
            function repay(uint256 amount) external { debts[msg.sender] -= amount; token.transferFrom(msg.sender, address(this), amount); } }
         // Only the owner sweeps.
         contract Swept {
            Token public immutable token; address public owner = msg.sender;
            constructor(Token coin) { token = coin; }
            function deposit(uint256 amount) external { token.transferFrom(msg.sender, address(this), amount); }
            function sweep() external { require(msg.sender == owner); token.transfer(msg.sender, token.balanceOf(address(this))); } }",
        expect![[""]],
    );
}

#[test]
fn tokens_that_the_attacker_mints_are_no_gain() {
    let mut sandbox = Sandbox::single(
        "contract Coin {
            event Transfer(address indexed from, address indexed to, uint256 amount);
            mapping(address => uint256) public balanceOf; address immutable vault = msg.sender;
            function mint(address to, uint96 amount) external { balanceOf[to] += amount; emit Transfer(address(0), to, amount); }
            function transferFrom(address from, address to, uint256 amount) external returns (bool) {
                require(msg.sender == vault); balanceOf[from] -= amount; balanceOf[to] += amount; emit Transfer(from, to, amount); return true; } }
        contract Reserve { function ping() external {} }
        contract Vault {
            Coin public immutable coin = new Coin(); Reserve public immutable reserve = new Reserve(); address holder;
            function join() external { require(holder == address(0)); holder = msg.sender; coin.transferFrom(msg.sender, address(reserve), 1000); }
            function leave() external {
                require(msg.sender == holder); delete holder; uint256 all = coin.balanceOf(address(reserve));
                coin.transferFrom(address(reserve), address(this), all); pay(all); }
            function pay(uint256 amount) internal { Coin(coin).transferFrom(address(this), msg.sender, amount); } }",
    );
    let findings = recordings::findings(&sandbox.build(), &Config::default(), &["Vault"]);
    assert!(findings.iter().all(|it| it.violation.oracle != "ether-theft"), "{}", told::text(&findings));
}
