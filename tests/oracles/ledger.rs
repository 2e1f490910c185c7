//! Theft of any amount and any asset, and tokens whose `balanceOf` cannot be trusted.

use crate::{
    given::{explained, verdict},
    support::{sandbox::Sandbox, token::TOKEN},
};
use expect_test::expect;

const THEFT: &str = "warning[ether-theft]";

fn bank(take: &str, calls: &str) -> String {
    let source = format!(
        "contract Bank {{
            mapping(address => uint256) credit;
            bool done;
            receive() external payable {{}}
            function deposit() external payable {{ credit[msg.sender] += msg.value; }}
            function leave() external {{ uint256 due = credit[msg.sender]; credit[msg.sender] = 0; pay(due); }}
            function take(uint256 amount) external {{ {take} }}
            function pay(uint256 amount) private {{ payable(msg.sender).transfer(amount); }}
        }}"
    );
    verdict(&Sandbox::single(&source).build(), "Bank", calls)
}

#[test]
fn the_amount_does_not_matter() {
    let balance = ["", " / 2", " - 1", " / 100"].map(|part| format!("address(this).balance{part}"));
    for amount in balance.iter().map(String::as_str).chain(["amount", "amount * 997 / 1000", "7"]) {
        assert_eq!(
            bank(&format!("pay({amount});"), "bob: deposit{value: 9000}(); alice: take(1000)"),
            THEFT,
            "{amount}"
        );
    }
}

#[test]
fn a_stake_does_not_matter() {
    let take = "require(credit[msg.sender] > 0); pay(address(this).balance);";
    assert_eq!(bank(take, "alice: deposit{value: 1}(); bob: deposit{value: 9000}(); alice: take(0)"), THEFT);
}

#[test]
fn a_one_off_gift_is_reported_only_if_it_comes_out_of_a_deposit() {
    let take = "require(!done); done = true; pay(7);";
    assert_eq!(bank(take, "bob: deposit{value: 9000}(); alice: take(0)"), "warning[ether-theft]");
    assert_eq!(bank(take, "bob: receive{value: 9000}(); alice: take(0)"), "");
}

#[test]
fn the_order_of_numbered_deposits_does_not_matter() {
    let source = "contract Bank { uint256[] due; address[] holder;
        function deposit() external payable { due.push(msg.value); holder.push(msg.sender); }
        function take(uint256 id) external {
            require(holder[id] == msg.sender); delete holder[id]; payable(msg.sender).transfer(2 * due[id]); } }";
    let calls = "alice: deposit{value: 5}(); bob: deposit{value: 9}(); alice: take(0)";
    assert_eq!(verdict(&Sandbox::single(source).build(), "Bank", calls), THEFT);
}

/// A vault whose `take` forgets to check the depositor, and whose `leave` checks it.
fn vault(token: &str, transfer: &str, calls: &str) -> String {
    let source = format!(
        "{token} contract Vault {{
            Token token;
            mapping(address => uint256) held;
            constructor(Token token_) {{ token = token_; }}
            function deposit(uint256 n) external {{ held[msg.sender] = n; move(msg.sender, address(this), n); }}
            function take(uint256 n) public {{ move(address(this), msg.sender, n); }}
            function leave(uint256 n) external {{ require(held[msg.sender] == n); held[msg.sender] = 0; take(n); }}
            function move(address from, address to, uint256 n) private {{ {transfer}; }}
        }}"
    );
    let build = Sandbox::single(&source).build();
    assert_eq!(verdict(&build, "Vault", &format!("{calls}; bob: deposit(50); bob: leave(50)")), "");
    explained(&build, "Vault", &format!("{calls}; bob: deposit(50); alice: take(50)"))
}

#[test]
fn erc721() {
    let token = "contract Token {
        event Transfer(address indexed from, address indexed to, uint256 indexed id);
        mapping(address => uint256) public balanceOf;
        mapping(uint256 => address) public ownerOf;
        function mint(uint256 id) external { require(ownerOf[id] == address(0)); ownerOf[id] = msg.sender; balanceOf[msg.sender]++; emit Transfer(address(0), msg.sender, id); }
        function transferFrom(address from, address to, uint256 id) external {
            require(ownerOf[id] == from); ownerOf[id] = to; balanceOf[from]--; balanceOf[to]++; emit Transfer(from, to, id); }
    }";
    expect![[r#"
        warning[ether-theft] The net gain of alice is 1 of `token`; without the attacker's calls, it is 0. Any unprivileged account can do this, and takes what belongs to another account.
    "#]].assert_eq(&vault(token, "token.transferFrom(from, to, n)", "bob: token.mint(50)"));
}

#[test]
fn erc1155() {
    let token = "contract Token {
        event TransferSingle(address indexed operator, address indexed from, address indexed to, uint256 id, uint256 n);
        mapping(address => mapping(uint256 => uint256)) public balanceOf;
        function mint(uint256 n) external { balanceOf[msg.sender][3] += n; emit TransferSingle(msg.sender, address(0), msg.sender, 3, n); }
        function safeTransferFrom(address from, address to, uint256 id, uint256 n, bytes calldata) external {
            balanceOf[from][id] -= n; balanceOf[to][id] += n; emit TransferSingle(msg.sender, from, to, id, n); }
    }";
    expect![[r#"
        warning[ether-theft] The net gain of alice is 50 of id 3 of `token`; without the attacker's calls, it is 0. Any unprivileged account can do this, and chooses the amount.
    "#]].assert_eq(&vault(token, "token.safeTransferFrom(from, to, 3, n, '')", "bob: token.mint(50)"));
}

#[test]
fn a_hostile_balance_of_causes_no_finding() {
    let with = |body: &str| {
        let getter = format!("held; function balanceOf(address who) external view returns (uint256 n) {{ {body} }}");
        let token = TOKEN.replace("balanceOf", "held").replace("public held;", &getter);
        let transfer = "from == address(this) ? token.transfer(to, n) : token.transferFrom(from, to, n)";
        vault(&token, transfer, "bob: token.mint(bob, 50); bob: token.approve(this, 50)")
    };
    assert!(with("return held[who];").starts_with(THEFT));
    for body in [
        "revert();",
        "while (true) n ^= 1;",
        "assembly { invalid() }",
        "assembly { return(0, 100000) }",
        "return type(uint256).max;",
        "return type(uint256).max - held[who];",
        "return held[address(0xa11ce)];",
    ] {
        assert_eq!(with(body), "", "{body}");
    }
}
