//! Reentrancy is reported if the attacker gains by it, and not if the same calls in sequence gain as much.

use crate::support::{sandbox::Sandbox, told};
use expect_test::{Expect, expect};

/// Compares the level, oracle, line, message and explanation of each finding.
pub(super) fn check(contract: &str, expected: Expect) {
    check_file(&format!("pragma solidity ^0.8.0;\n{contract}"), expected);
}

fn check_file(source: &str, expected: Expect) {
    let mut sandbox = Sandbox::new("");
    sandbox.write("src/A.sol", source);
    expected.assert_eq(&told::findings(&mut sandbox));
}

#[test]
fn an_update_after_the_payment_is_reported() {
    check(
        "contract A { mapping(address => uint256) public balances;
            function deposit() external payable { balances[msg.sender] += msg.value; }
            function withdraw() external {
                uint256 amount = balances[msg.sender];
                (bool ok,) = msg.sender.call{value: amount}(\"\");
                require(ok);
                balances[msg.sender] = 0; } }",
        expect![[r#"
            warning[reentrancy] 6: call can be re-entered for a gain: deposit{value: 1 wei}(), deposit{value: 1 wei}(), withdraw() (alice reenters with the same call)
              Without reentrancy, the same calls leave the attackers with 1 wei less: the re-entered function reads stale state. Update state before the external call, or add a reentrancy guard.
        "#]],
    );
}

#[test]
fn an_update_after_the_payment_is_reported_before_0_8() {
    check_file(
        "pragma solidity ^0.4.24;
         contract A { mapping(address => uint256) public balances;
            function deposit() public payable { balances[msg.sender] += msg.value; }
            function withdraw(uint256 amount) public {
                require(balances[msg.sender] >= amount);
                require(msg.sender.call.value(amount)());
                balances[msg.sender] -= amount; } }",
        expect![[r#"
            warning[reentrancy] 6: call can be re-entered for a gain: deposit{value: 1 wei}(), deposit{value: 1 wei}(), withdraw(1) (alice reenters with the same call)
              Without reentrancy, the same calls leave the attackers with 1 wei less: the re-entered function reads stale state. Update state before the external call, or add a reentrancy guard.
            warning[overflow] 7: difference can wrap around: deposit{value: 1 wei}(), deposit{value: 1 wei}(), withdraw(1) (alice reenters with the same call)
              0 - 1 is -1, which wraps to 2^256 − 1 in uint256. `balances[alice]` becomes 2^256 − 1; with the result capped at 0, it becomes 0. Every user can do it.
        "#]],
    );
}

#[test]
fn cross_function_reentrancy_is_reported() {
    check(
        "contract A { mapping(address => uint256) public balances;
            function deposit() external payable { balances[msg.sender] += msg.value; }
            function transfer(address to, uint256 amount) external {
                require(balances[msg.sender] >= amount);
                balances[msg.sender] -= amount;
                balances[to] += amount; }
            bool locked;
            function withdraw() external {
                require(!locked);
                locked = true;
                uint256 amount = balances[msg.sender];
                (bool ok,) = msg.sender.call{value: amount}(\"\");
                require(ok);
                balances[msg.sender] = 0;
                locked = false; } }",
        expect![[r#"
            warning[reentrancy] 13: call can be re-entered for a gain: deposit{value: 1 wei}(), deposit{value: 1 wei}(), withdraw() (alice reenters with transfer(bob, 1)), withdraw()
              Without reentrancy, the same calls leave the attackers with 1 wei less: the re-entered function reads stale state. Update state before the external call, or add a reentrancy guard.
        "#]],
    );
}

#[test]
fn a_transfer_beside_the_reentered_call_is_not_reported() {
    check(
        "contract A { mapping(address => uint256) public balances; mapping(address => uint256) public fees;
            function deposit() external payable { require(msg.value > 9); balances[msg.sender] += msg.value / 2; fees[msg.sender] += msg.value / 2; }
            function withdraw() external {
                uint256 amount = balances[msg.sender];
                uint256 fee = fees[msg.sender];
                fees[msg.sender] = 0;
                (bool ok,) = msg.sender.call{value: amount}(\"\");
                require(ok);
                balances[msg.sender] = 0;
                if (fee > 0) payable(msg.sender).transfer(fee); } }",
        expect![[r#"
            warning[reentrancy] 8: call can be re-entered for a gain: deposit{value: 10 wei}(), deposit{value: 10 wei}(), withdraw() (alice reenters with the same call)
              Without reentrancy, the same calls leave the attackers with 5 wei less: the re-entered function reads stale state. Update state before the external call, or add a reentrancy guard.
        "#]],
    );
}

#[test]
fn a_lock_is_no_finding() {
    check(
        "contract A { mapping(address => uint256) public balances; bool locked;
            function deposit() external payable { balances[msg.sender] += msg.value; }
            function withdraw() external {
                require(!locked);
                locked = true;
                uint256 amount = balances[msg.sender];
                (bool ok,) = msg.sender.call{value: amount}(\"\");
                require(ok);
                balances[msg.sender] = 0;
                locked = false; } }",
        expect![[""]],
    );
}

#[test]
fn checks_effects_interactions_is_no_finding() {
    check(
        "contract A { mapping(address => uint256) public balances;
            function deposit() external payable { balances[msg.sender] += msg.value; }
            function withdraw(uint256 amount) external {
                balances[msg.sender] -= amount;
                (bool ok,) = msg.sender.call{value: amount}(\"\");
                require(ok); } }",
        expect![[""]],
    );
}

#[test]
fn the_transfer_stipend_prevents_reentrancy() {
    check(
        "contract A { mapping(address => uint256) public balances;
            function deposit() external payable { balances[msg.sender] += msg.value; }
            function withdraw() external {
                payable(msg.sender).transfer(balances[msg.sender]);
                balances[msg.sender] = 0; } }",
        expect![[""]],
    );
}

/// A vault whose shares are in another contract, and can be transferred during a redemption. `share` is their price.
fn vault(share: &str) -> String {
    format!(
        "contract Shares {{ address vault = msg.sender; mapping(address => uint256) public balanceOf;
            function transfer(address to, uint256 amount) external {{ balanceOf[msg.sender] -= amount; balanceOf[to] += amount; }}
            function mint(address to, uint256 amount) external {{ require(msg.sender == vault); balanceOf[to] += amount; }}
            function burnAll(address from) external {{ require(msg.sender == vault); balanceOf[from] = 0; }} }}
         contract A {{ Shares public shares = new Shares(); bool locked;
            modifier once() {{ require(!locked); locked = true; _; locked = false; }}
            function deposit() external payable once {{ require(msg.value % {share} == 0); shares.mint(msg.sender, msg.value / {share}); }}
            function redeem() external once {{
                uint256 amount = shares.balanceOf(msg.sender) * {share};
                (bool ok,) = msg.sender.call{{value: amount}}(\"\");
                require(ok);
                shares.burnAll(msg.sender); }} }}"
    )
}

#[test]
fn cross_contract_reentrancy_is_reported() {
    check(
        &vault("1 wei"),
        expect![[r#"
            warning[reentrancy] 11: call can be re-entered for a gain: deposit{value: 1 wei}(), deposit{value: 1 wei}(), redeem() (alice reenters with shares.transfer(bob, 1)), redeem()
              Without reentrancy, the same calls leave the attackers with 1 wei less: the re-entered function reads stale state. Update state before the external call, or add a reentrancy guard.
        "#]],
    );
}

/// A share is not one wei, so the amount to transfer must come from the attacker's stored balance.
#[test]
fn a_callback_transfers_the_attackers_stored_balance() {
    check(
        &vault("1 gwei"),
        expect![[r#"
            warning[reentrancy] 11: call can be re-entered for a gain: deposit{value: 1 gwei}(), deposit{value: 1 gwei}(), redeem() (alice reenters with shares.transfer(bob, 1)), redeem()
              Without reentrancy, the same calls leave the attackers with 1 gwei less: the re-entered function reads stale state. Update state before the external call, or add a reentrancy guard.
        "#]],
    );
}

/// Any contract that the owner calls can pass a `tx.origin` check, with or without reentrancy.
#[test]
fn tx_origin_phishing_is_not_reentrancy() {
    check(
        "contract Wallet { address owner = msg.sender;
            receive() external payable {}
            function pay(address payable to, uint256 amount) external {
                require(tx.origin == owner, \"not the owner\");
                (bool ok,) = to.call{value: amount}(\"\");
                require(ok); } }",
        expect![[r#"
            warning[ether-theft] 6: anyone whose contract is called can take ether in the name of the caller: receive{value: 1 wei}(), a call of alice (alice reenters with pay(alice, 1))
              If owner calls an attacker's contract, that contract can make this call and receive 1 wei. With another `tx.origin` it receives nothing. Check `msg.sender` instead.
        "#]],
    );
}

/// An airdrop of one token per account, with a receiver hook.
fn drop(take: &str) -> String {
    format!(
        "interface Receiver {{ function onERC721Received(address by, address from, uint256 id, bytes calldata data) external returns (bytes4); }}
        contract A {{ mapping(uint256 => address) public ownerOf; mapping(address => uint256) public balanceOf; mapping(address => bool) public served;
            uint256 public next; bool locked;
            function hand(address to) internal {{
                ownerOf[next++] = to;
                balanceOf[to]++;
                if (to.code.length > 0)
                    require(Receiver(to).onERC721Received(msg.sender, address(0), next, \"\") == Receiver.onERC721Received.selector); }}
            {take} }}"
    )
}

#[test]
fn a_second_mint_from_a_receiver_hook_is_reported() {
    check(
        &drop(
            "function take() external { require(!served[msg.sender]); hand(msg.sender); served[msg.sender] = true; }",
        ),
        expect![[r#"
            warning[reentrancy] 9: call of a hook can be re-entered for a gain: take() (alice reenters with the same call)
              `balanceOf[alice]` ends at 2; without reentrancy, it is 1. No order or subset of the same calls gives the attacker as much: the re-entered function reads stale state.
        "#]],
    );
}

#[test]
fn a_flag_set_before_the_hook_is_no_finding() {
    check(
        &drop(
            "function take() external { require(!served[msg.sender]); served[msg.sender] = true; hand(msg.sender); }",
        ),
        expect![[""]],
    );
}

#[test]
fn a_hook_behind_a_lock_is_no_finding() {
    check(
        &drop(
            "function take() external { require(!served[msg.sender] && !locked); locked = true;
                 hand(msg.sender); served[msg.sender] = true; locked = false; }",
        ),
        expect![[""]],
    );
}

#[test]
fn an_unlimited_mint_is_no_finding() {
    check(&drop("function take() external { hand(msg.sender); }"), expect![[""]]);
}

/// A sale of one item per account that refunds overpayment.
fn sale(mint: &str) -> String {
    format!(
        "contract A {{ mapping(address => bool) public served; mapping(address => uint256) public balanceOf;
            function pay_back() private {{
                (bool ok,) = msg.sender.call{{value: msg.value - 100}}(\"\");
                require(ok); }}
            function note() private {{ served[msg.sender] = true; balanceOf[msg.sender]++; }}
            function mint() external payable {{ require(!served[msg.sender] && msg.value >= 100); {mint} }} }}"
    )
}

#[test]
fn a_second_purchase_during_a_refund_is_reported() {
    check(
        &sale("pay_back(); note();"),
        expect![[r#"
            warning[reentrancy] 4: payment can be re-entered for a gain: mint{value: 101 wei}() (alice reenters with the same call)
              `balanceOf[alice]` ends at 2; without reentrancy, it is 1. No order or subset of the same calls gives the attacker as much: the re-entered function reads stale state.
        "#]],
    );
}

#[test]
fn a_flag_set_before_the_refund_is_no_finding() {
    check(&sale("note(); pay_back();"), expect![[""]]);
}

/// A contract that counts visits and refunds their value.
fn visits(visit: &str) -> String {
    format!(
        "contract A {{ uint256 public visits;
            function pay_back() private {{
                (bool ok,) = msg.sender.call{{value: msg.value}}(\"\");
                require(ok); }}
            function visit() external payable {{ {visit} }} }}"
    )
}

#[test]
fn a_lost_update_without_profit_is_information() {
    check(
        &visits("uint256 before = visits; pay_back(); visits = before + 1;"),
        expect![[r#"
            information[reentrancy] 4: call can be re-entered while state is not up to date: visit() (alice reenters with the same call)
              The reentrant call leaves `visits` at 1; without reentrancy, the same calls leave it at 2. No profit was found.
        "#]],
    );
}

#[test]
fn an_atomic_increment_is_no_finding() {
    check(&visits("visits++; pay_back();"), expect![[""]]);
    check(&visits("pay_back(); visits++;"), expect![[""]]);
}

/// Shares of a reserve whose price no other contract reads.
fn reserve(leave: &str) -> String {
    format!(
        "contract A {{ mapping(address => uint256) public shares; uint256 public total; uint256 public reserve; uint256 public lock = 1;
            modifier once() {{ require(lock == 1); lock = 2; _; lock = 1; }}
            function enter() external payable once {{
                shares[msg.sender] += msg.value; total += msg.value; reserve += msg.value; }}
            function pay(uint256 amount) private {{
                (bool ok,) = msg.sender.call{{value: amount}}(\"\");
                require(ok); }}
            function leave(uint256 amount) external once {{
                require(amount > 0 && amount < total);
                uint256 paid = amount * reserve / total;
                shares[msg.sender] -= amount;
                {leave} }}
            function price() external view returns (uint256) {{ return total == 0 ? 0 : reserve * 100 / total; }} }}"
    )
}

#[test]
fn read_only_reentrancy_without_a_victim_is_a_warning() {
    check(
        &reserve("total -= amount; pay(paid); reserve -= paid;"),
        expect![[r#"
            warning[reentrancy] 7: call can be re-entered while state is not up to date: enter{value: 2 wei}(), leave(1) (alice reenters with price())
              During the external call, `price` returns 200; it returns 100 before and after it. This is read-only reentrancy: no loss was found here, but another contract could rely on the stale value.
        "#]],
    );
}

#[test]
fn a_lock_that_can_be_read_is_no_finding() {
    check(&reserve("total -= amount; reserve -= paid; pay(paid);"), expect![[""]]);
}

#[test]
fn wrapped_ether_is_no_finding() {
    check(
        "contract A { mapping(address => uint256) public balanceOf; mapping(address => mapping(address => uint256)) public allowance;
            receive() external payable { deposit(); }
            function deposit() public payable { balanceOf[msg.sender] += msg.value; }
            function withdraw(uint256 amount) external {
                balanceOf[msg.sender] -= amount;
                (bool ok,) = msg.sender.call{value: amount}(\"\");
                require(ok); }
            function totalSupply() external view returns (uint256) { return address(this).balance; }
            function approve(address to, uint256 amount) external { allowance[msg.sender][to] = amount; }
            function transferFrom(address from, address to, uint256 amount) external {
                if (from != msg.sender) allowance[from][msg.sender] -= amount;
                balanceOf[from] -= amount;
                balanceOf[to] += amount; } }",
        expect![[""]],
    );
}

#[test]
fn a_pro_rata_withdrawal_is_no_reentrancy() {
    check(
        "contract A { mapping(address => uint256) public shares; uint256 public total;
            receive() external payable {}
            function assets() public view returns (uint256) { return address(this).balance; }
            function deposit() external payable {
                uint256 before = assets() - msg.value;
                uint256 minted = total == 0 || before == 0 ? msg.value : msg.value * total / before;
                require(minted > 0);
                shares[msg.sender] += minted; total += minted; }
            function withdraw(uint256 amount) external {
                require(total > 0);
                uint256 paid = amount * assets() / total;
                shares[msg.sender] -= amount; total -= amount;
                (bool ok,) = msg.sender.call{value: paid}(\"\");
                require(ok); }
            function perShare() external view returns (uint256) { return total == 0 ? 100 : assets() * 100 / total; } }",
        expect![[r#"
            warning[profit] 5: the first depositor can inflate the share price: deposit{value: 1 wei}(), receive{value: 2 wei}(), deposit{value: 5 wei}(), withdraw(1)
              alice gains 1 wei at the expense of owner, and loses nothing else. Add virtual shares, or count deposits instead of reading the balance.
        "#]],
    );
}

/// A bank with flash loans of ether.
fn bank(lend: &str) -> String {
    format!(
        "interface Borrower {{ function onFlashLoan(uint256 amount) external payable; }}
        contract A {{ mapping(address => uint256) public balances; bool locked;
            modifier once() {{ require(!locked); locked = true; _; locked = false; }}
            constructor() payable {{}}
            {lend}
                uint256 before = address(this).balance;
                Borrower(msg.sender).onFlashLoan{{value: amount}}(amount);
                require(address(this).balance >= before); }} }}"
    )
}

#[test]
fn repaying_a_flash_loan_as_a_deposit_is_reported() {
    check(
        &bank(
            "function deposit() external payable { balances[msg.sender] += msg.value; }
            function lend(uint256 amount) external {",
        ),
        expect![[r#"
            warning[reentrancy] 9: call of a hook can be re-entered for a gain: lend(1) (alice reenters with deposit{value: 1 wei}())
              `balances[alice]` ends at 1; without reentrancy, it is 0. No order or subset of the same calls gives the attacker as much: the re-entered function reads stale state. It needs this setup, which is not the default one.
        "#]],
    );
}

#[test]
fn a_guarded_flash_loan_is_no_finding() {
    check(
        &bank(
            "function deposit() external payable once { balances[msg.sender] += msg.value; }
            function repay() external payable {}
            function lend(uint256 amount) external once {",
        ),
        expect![[""]],
    );
}

/// A market whose tokens call a hook on the holder before a transfer.
fn market(supply: &str) -> String {
    format!(
        "interface Holder {{ function tokensToSend(uint256 amount) external; }}
        contract A {{ mapping(address => uint256) public tokens; mapping(address => uint256) public supplied;
            function deposit() external payable {{ tokens[msg.sender] += msg.value; }}
            function withdraw(uint256 amount) external {{
                tokens[msg.sender] -= amount; payable(msg.sender).transfer(amount); }}
            function pull(address from, uint256 amount) private {{
                if (from.code.length > 0) Holder(from).tokensToSend(amount);
                tokens[from] -= amount; }}
            function redeem(uint256 amount) external {{
                supplied[msg.sender] -= amount; tokens[msg.sender] += amount; }}
            function supply(uint256 amount) external {{ {supply} }} }}"
    )
}

#[test]
fn a_balance_cached_across_a_hook_is_reported() {
    check(
        &market(
            "uint256 before = supplied[msg.sender]; pull(msg.sender, amount); supplied[msg.sender] = before + amount;",
        ),
        expect![[r#"
            warning[reentrancy] 8: call of a hook can be re-entered for a gain: deposit{value: 1 wei}(), supply(1), supply(1) (alice reenters with redeem(1))
              `supplied[alice]` ends at 2; without reentrancy, it is 1. No order or subset of the same calls gives the attacker as much: the re-entered function reads stale state.
        "#]],
    );
}

#[test]
fn a_balance_read_after_a_hook_is_no_finding() {
    check(&market("pull(msg.sender, amount); supplied[msg.sender] += amount;"), expect![[""]]);
}

/// A pawnbroker that gives one loan against a pledged bar of gold.
fn pawnbroker(take_back: &str) -> String {
    format!(
        "interface Receiver {{ function onReceived(address from, uint256 id) external; }}
        contract Gold {{ uint256 next; mapping(uint256 => address) public owners;
            function mint() external payable {{ require(msg.value == 1 gwei); owners[next++] = msg.sender; }}
            function melt(uint256 id) external {{
                require(owners[id] == msg.sender); delete owners[id]; payable(msg.sender).transfer(1 gwei); }}
            function give(address to, uint256 id) external {{
                require(owners[id] == msg.sender); owners[id] = to;
                if (to.code.length > 0) Receiver(to).onReceived(msg.sender, id); }} }}
        contract Pawnbroker {{ Gold gold; mapping(uint256 => address) left; mapping(address => uint256) bars;
            mapping(address => uint256) debts;
            constructor(Gold gold_) {{ gold = gold_; }}
            function fund() external payable {{}}
            function onReceived(address from, uint256 id) external {{
                require(msg.sender == address(gold)); left[id] = from; bars[from]++; }}
            function borrow() external {{
                require(bars[msg.sender] > 0 && debts[msg.sender] == 0);
                debts[msg.sender] = 1000; payable(msg.sender).transfer(1000); }}
            function repay() external payable {{ require(msg.value == debts[msg.sender]); debts[msg.sender] = 0; }}
            {take_back} }}"
    )
}

#[test]
fn borrowing_while_collateral_is_withdrawn_is_reported() {
    check(
        &pawnbroker(
            "function take(uint256 id) external {
                require(left[id] == msg.sender && debts[msg.sender] == 0); delete left[id];
                gold.give(msg.sender, id); bars[msg.sender]--; }",
        ),
        expect![[r#"
            warning[reentrancy] 9: call of a hook can be re-entered for a gain: mint{value: 1 gwei}(), give(pawnbroker, 0), pawnbroker.fund{value: 1000 wei}(), pawnbroker.take(0) (alice reenters with pawnbroker.borrow())
              `pawnbroker: debts[alice]` ends at 1000; without reentrancy, it is 0. No order or subset of the same calls gives the attacker as much: the re-entered function reads stale state.
        "#]],
    );
}

#[test]
fn collateral_debited_before_the_hook_is_no_finding() {
    check(
        &pawnbroker(
            "function take(uint256 id) external {
                require(left[id] == msg.sender && debts[msg.sender] == 0); delete left[id];
                bars[msg.sender]--; gold.give(msg.sender, id); }",
        ),
        expect![[""]],
    );
}

#[test]
fn reentrancy_can_break_an_assertion() {
    check(
        "contract A { uint256 open;
            function visit() external payable {
                require(msg.value > 0);
                open++;
                (bool ok,) = msg.sender.call{value: msg.value}(\"\");
                require(ok);
                assert(open == 1);
                open--; } }",
        expect![[r#"
            error[assertion] 8: assertion can fail: visit{value: 1 wei}() (alice reenters with the same call)
              These calls make the assertion fail. The same calls are safe without reentrancy: the re-entered function reads stale state.
        "#]],
    );
}

#[test]
fn read_only_reentrancy_with_a_victim_is_a_gain() {
    check(
        "contract Pool { mapping(address => uint256) public shares; mapping(address => mapping(address => uint256)) public allowance;
            uint256 public total; uint256 public reserve; bool locked;
            modifier once() { require(!locked); locked = true; _; locked = false; }
            function enter() external payable once { shares[msg.sender] += msg.value; total += msg.value; reserve += msg.value; }
            function leave(uint256 amount) external once {
                uint256 paid = amount * reserve / total;
                shares[msg.sender] -= amount;
                total -= amount;
                (bool ok,) = msg.sender.call{value: paid}(\"\");
                require(ok);
                reserve -= paid; }
            function price() external view returns (uint256) { return reserve * 1e18 / total; }
            function approve(address to, uint256 amount) external { allowance[msg.sender][to] = amount; }
            function transferFrom(address from, address to, uint256 amount) external {
                allowance[from][msg.sender] -= amount; shares[from] -= amount; shares[to] += amount; } }
         contract Desk { Pool public immutable pool;
            constructor(Pool pool_) { pool = pool_; }
            receive() external payable {}
            function sell(uint256 amount) external {
                uint256 paid = amount * pool.price() / 1e18;
                pool.transferFrom(msg.sender, address(this), amount);
                payable(msg.sender).transfer(paid); } }",
        expect![[r#"
            information[compiler-check] 7: division by zero: leave(0)
              The same call also fails right after setup, so no earlier call caused the failure.
            warning[reentrancy] 10: call can be re-entered for a gain: pool.enter{value: 2 wei}(), receive{value: 4 wei}(), pool.approve(desk, 2), pool.leave(1) (alice reenters with sell(1))
              Without reentrancy, the same calls leave the attackers with 1 wei less: the re-entered function reads stale state. Update state before the external call, or add a reentrancy guard.
            information[compiler-check] 13: division by zero: price()
              The same call also fails right after setup, so no earlier call caused the failure.
        "#]],
    );
}
