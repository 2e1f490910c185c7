//! The attacker's callback: its arguments, its return value and the checks that it has to pass.

use crate::reentrancy::check;
use expect_test::expect;

/// A contract whose `settle` needs a reentrant call with one exact argument.
fn lender_with_a_code(settle: &str) -> String {
    format!(
        "contract A {{ bool lends;
            function lend() external {{ lends = true; (bool ok,) = msg.sender.call(\"\"); require(ok); lends = false; }}
            function settle(uint256 code) external {{
                require(lends);
                require(code > 1000);
                require(code * 7 == 5397763);
                {settle} }} }}"
    )
}

#[test]
fn the_search_solves_for_callback_arguments() {
    check(
        &lender_with_a_code("assert(code == 0); lends = false;"),
        expect![[r#"
            error[assertion] 8: assertion can fail: lend() (alice reenters with settle(771109))
              These calls make the assertion fail. The same calls are safe without reentrancy: the re-entered function reads stale state.
        "#]],
    );
}

#[test]
fn a_harmless_callback_is_no_finding() {
    check(&lender_with_a_code("assert(code != 0); lends = false;"), expect![[""]]);
}

#[test]
fn the_search_solves_for_a_callbacks_return_value() {
    check(
        "interface Rate { function rate() external returns (uint256); }
         contract A { function trade() external {
                uint256 rate = Rate(msg.sender).rate();
                require(rate > 1000 && rate < 1000000000);
                require(rate * 7 == 5397763);
                assert(rate == 0); } }",
        expect![[r#"
            error[assertion] 7: assertion can fail: trade() (alice accepts the call and returns 771109)
              These calls make the assertion fail.
        "#]],
    );
}

/// A shop that runs `before`, and then expects to have been paid in tokens.
fn shop(before: &str) -> String {
    format!(
        "contract Token {{ mapping(address => uint256) public balanceOf;
            function mint() external payable {{ balanceOf[msg.sender] += msg.value; }}
            function transfer(address to, uint256 amount) external {{ balanceOf[msg.sender] -= amount; balanceOf[to] += amount; }}
            function burn(uint256 amount) external {{ balanceOf[msg.sender] -= amount; payable(msg.sender).transfer(amount); }} }}
        interface Buyer {{ function onBuy(uint256 amount) external; }}
        contract A {{ Token public token; mapping(address => uint256) public bought; bool locked;
            constructor(Token token_) payable {{ token = token_; }}
            function buy(uint256 amount) external {{
                require(!locked && amount > 0);
                locked = true;
                uint256 before = token.balanceOf(address(this));
                {before}
                require(token.balanceOf(address(this)) >= before + amount);
                locked = false; }} }}"
    )
}

#[test]
fn paying_in_a_callback_is_no_finding() {
    check(&shop("Buyer(msg.sender).onBuy(amount); bought[msg.sender] += amount;"), expect![[""]]);
    check(&shop("(bool ok,) = msg.sender.call{value: amount}(\"\"); require(ok);"), expect![[""]]);
}

/// Vouchers that can be redeemed, or transferred with a pin.
fn vouchers(close: &str) -> String {
    format!(
        "contract A {{ mapping(address => uint256) public vouchers; bool locked;
            function deposit() external payable {{ vouchers[msg.sender] += msg.value; }}
            function move(address to, uint256 amount, uint256 pin) external {{
                require(pin % 1000003 == 77777);
                vouchers[msg.sender] -= amount;
                vouchers[to] += amount; }}
            function close() external {{
                require(!locked);
                locked = true;
                {close}
                locked = false; }} }}"
    )
}

#[test]
fn a_callback_reuses_arguments_that_succeeded() {
    let close =
        "(bool ok,) = msg.sender.call{value: vouchers[msg.sender]}(\"\"); require(ok); vouchers[msg.sender] = 0;";
    check(
        &vouchers(close),
        expect![[r#"
        warning[reentrancy] 11: call can be re-entered for a gain: deposit{value: 1 wei}(), deposit{value: 1 wei}(), close() (alice reenters with move(bob, 1, 77777)), close()
          Without reentrancy, the same calls leave the attackers with 1 wei less: the re-entered function reads stale state. Update state before the external call, or add a reentrancy guard.
    "#]],
    );
}

#[test]
fn a_balance_cleared_before_the_payment_is_no_finding() {
    let close = "uint256 amount = vouchers[msg.sender]; vouchers[msg.sender] = 0;
                 (bool ok,) = msg.sender.call{value: amount}(\"\"); require(ok);";
    check(&vouchers(close), expect![[""]]);
}

#[test]
fn a_payout_that_requires_a_hook_is_no_finding() {
    check(
        "interface Receiver { function onPayout(address from) external payable returns (bytes4); }
        contract A { mapping(address => uint256) public credit;
            function depositFor(address to) external payable { require(to != address(0)); credit[to] += msg.value; }
            function payTo(Receiver receiver) external {
                uint256 amount = credit[msg.sender];
                require(amount > 0);
                credit[msg.sender] = 0;
                try receiver.onPayout{value: amount}(msg.sender) returns (bytes4 answer) {
                    require(answer == Receiver.onPayout.selector);
                } catch { credit[msg.sender] += amount; } } }",
        expect![[""]],
    );
}

/// A flash lender that requires the ERC-3156 return value.
fn lender(condition: &str) -> String {
    format!(
        "interface IBorrower {{ function onFlashLoan(address, uint256) external payable returns (bytes32); }}
        contract A {{ mapping(address => uint256) public balances;
            function deposit() external payable {{ balances[msg.sender] += msg.value; }}
            function lend(uint256 amount) external {{
                {condition}
                uint256 before = address(this).balance;
                bytes32 answer = IBorrower(msg.sender).onFlashLoan{{value: amount}}(msg.sender, amount);
                require(answer == keccak256(\"ERC3156FlashBorrower.onFlashLoan\"), \"no borrower\");
                require(address(this).balance >= before, \"not paid back\"); }} }}"
    )
}

#[test]
fn the_attacker_returns_the_erc_3156_value() {
    check(
        &lender(""),
        expect![[r#"
            warning[reentrancy] 8: call of a hook can be re-entered for a gain: deposit{value: 1 wei}(), lend(1) (alice reenters with deposit{value: 1 wei}() and returns 0x4391…8dd9)
              `balances[alice]` ends at 2; without reentrancy, it is 1. No order or subset of the same calls gives the attacker as much: the re-entered function reads stale state.
        "#]],
    );
}

#[test]
fn a_lender_that_rejects_contracts_is_no_finding() {
    check(&lender("require(balances[msg.sender] == 0 && msg.sender.code.length == 0);"), expect![[""]]);
}

#[test]
fn the_attacker_passes_an_erc_165_check() {
    check(
        "interface IERC165 { function supportsInterface(bytes4 id) external view returns (bool); }
        contract A { address public plugin; uint256 public fee;
            function install() external {
                require(IERC165(msg.sender).supportsInterface(0x12345678), \"no plugin\");
                plugin = msg.sender; }
            function ask() external { require(msg.sender == plugin); fee = 100; assert(fee != 100); } }",
        expect![[r#"
            error[assertion] 7: assertion can fail: install() (alice accepts the call and returns 1), ask()
              These calls make the assertion fail.
        "#]],
    );
}
