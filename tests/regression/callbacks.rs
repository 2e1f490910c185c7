//! Tests for findings that need an attacker's contract.

use crate::{
    batch::Batch,
    oracles::add_case,
    support::recordings,
    workplace::{FOUNDRY, SOLC, Workplace, address, write},
};
use bellwether_finding::Finding;
use serde_json::{Value, json};

#[test]
fn reentrancy_in_a_refund() {
    let sale = |mint: &str| {
        format!(
            "pragma solidity ^0.8.20;
contract Sale {{
    mapping(address => bool) public served;
    mapping(address => uint256) public balanceOf;
    function payBack() private {{
        (bool ok,) = msg.sender.call{{value: msg.value - 100}}(\"\");
        require(ok);
    }}
    function note() private {{ served[msg.sender] = true; balanceOf[msg.sender]++; }}
    function mint() external payable {{
        require(!served[msg.sender] && msg.value >= 100);
        {mint}
    }}
}}
"
        )
    };
    let shop =
        Workplace::of_files([("foundry.toml", "[profile.default]\n"), ("src/Sale.sol", &*sale("payBack(); note();"))]);
    let found = recordings::findings(&shop.build, &shop.project.config, &["Sale"]);
    let found: Vec<Finding> = found.iter().map(|finding| Finding::clone(finding)).collect();
    assert_eq!(
        found.iter().map(|finding| &*finding.what).collect::<Vec<_>>(),
        ["payment can be re-entered for a gain"]
    );
    shop.check(&found, &[SOLC], &[], |root| write(&root.join("src/Sale.sol"), &sale("note(); payBack();")));
}

/// Shares of a reserve whose price can be read during a withdrawal. `leave` is the end of the withdrawal.
fn reserve(leave: &str) -> String {
    format!(
        "contract A {{ mapping(address => uint256) public shares; uint256 public total; uint256 reserve; uint256 private locked = 1;
            modifier once() {{ require(locked == 1); locked = 2; _; locked = 1; }}
            function enter() external payable once {{ shares[msg.sender] += msg.value; total += msg.value; reserve += msg.value; }}
            function pay(uint256 amount) private {{ (bool ok,) = msg.sender.call{{value: amount}}(\"\"); require(ok); }}
            function leave(uint256 amount) external once {{
                require(amount > 0 && amount < total);
                uint256 paid = amount * reserve / total;
                shares[msg.sender] -= amount;
                {leave} }}
            function price() external view returns (uint256) {{ return total == 0 ? 0 : reserve * 100 / total; }}
            function worth(address who) external view returns (uint256) {{ return total == 0 ? 0 : shares[who] * reserve / total; }} }}"
    )
}

#[test]
fn read_only_reentrancy() {
    let told = "call can be re-entered while state is not up to date";
    let (early, late) =
        (reserve("total -= amount; pay(paid); reserve -= paid;"), "total -= amount; reserve -= paid; pay(paid);");
    Batch::check(|batch| {
        add_case(batch, told, &early, &reserve(late));
        let of_account =
            |leave: &str| reserve(leave).replace("function price() external view", "function price() private view");
        add_case(batch, told, &of_account("total -= amount; pay(paid); reserve -= paid;"), &of_account(late));
        // A view function that reverts during the external call is a valid fix too.
        let locked = early.replace("(uint256) { return", "(uint256) { require(locked == 1); return");
        add_case(batch, told, &early, &locked);
    });
}

#[test]
fn reentrancy_with_a_lost_update() {
    let list = |up: &str| {
        format!(
            "contract A {{ uint256 public last; mapping(address => uint256) public visits;
            function visit() external {{ uint256 number = last + 1; {up} visits[msg.sender] += 1; }} }}"
        )
    };
    let ring = "(bool ok,) = msg.sender.call(\"\"); require(ok);";
    let told = "call can be re-entered while state is not up to date";
    Batch::check(|batch| {
        add_case(batch, told, &list(&format!("{ring} last = number;")), &list(&format!("last = number; {ring}")));
    });
}

#[test]
fn callback_return_value() {
    let desk = "interface Rate { function rate() external returns (uint256); }
        contract A { uint256 public trades;
        function trade() external {
            uint256 rate = Rate(msg.sender).rate();
            require(rate > 1000 && rate < 1000000000 && rate * 7 == 5397763);
            assert(rate == 0);
            trades++; } }";
    Batch::check(|batch| {
        add_case(batch, "assertion can fail", desk, &desk.replace("assert(rate == 0);", ""));
    });
}

#[test]
fn hostile_recipients_and_tx_origin_phishing() {
    let contracts = "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

contract Prize {
    uint256 public failed;

    function pay(address payable to) external payable {
        (bool ok,) = to.call{value: msg.value}(\"\");
        if (!ok) failed++;
        assert(failed == 0);
    }
}

contract Race {
    uint256 public left = 1_000_000;

    function run(address to) external {
        uint256 before = gasleft();
        (bool ok,) = to.call{gas: 500_000}(\"\");
        assert(ok || before - gasleft() < 400_000);
    }
}

contract Parcel {
    function get(address to) external {
        (bool ok, bytes memory all) = to.call{gas: 100_000}(\"\");
        assert(!ok || all.length < 10_000);
    }
}

contract Wallet {
    address owner = msg.sender;

    receive() external payable {}

    function pay(address payable to, uint256 amount) external {
        require(tx.origin == owner, \"not the owner\");
        to.transfer(amount);
    }
}
";
    let place = Workplace::of_files([FOUNDRY, ("src/All.sol", contracts)]);
    let call = |contract: &str, function: &str, arguments: Value, callback: Value| {
        json!([
            { "function": "constructor()", "args": [], "sender": address("owner"), "value": "0" },
            { "contract": contract, "function": function, "args": arguments, "sender": address("owner"), "value": "0",
              "reaction": callback },
        ])
    };
    let reacts = |contract: &str, function: &str, action: &str| {
        let callback = json!({ "account": address("alice"), "deed": action });
        place.finding_by(&place.harness("", contract), &call(contract, function, json!([address("alice")]), callback))
    };
    let pay = json!({ "function": "pay(address,uint256)", "args": [address("alice"), "1"], "sender": address("alice"),
        "value": "0" });
    let tricked = json!({ "account": address("alice"), "deed": "call", "call": pay });
    let mut steal = call("Wallet", "pay(address,uint256)", json!([address("alice"), "1"]), tricked);
    steal[1]["address"] = json!(address("alice"));
    let paid = json!({ "function": "receive()", "args": [], "sender": address("owner"), "value": "1" });
    steal.as_array_mut().unwrap().insert(1, paid);
    let findings = [
        reacts("Prize", "pay(address)", "refuse"),
        reacts("Race", "run(address)", "burn-gas"),
        reacts("Parcel", "get(address)", "bomb"),
        place.finding_by(&place.harness("", "Wallet"), &steal),
    ];
    place.check(&findings, &[SOLC], &[], |root| {
        let file = root.join("src/All.sol");
        let text = std::fs::read_to_string(&file).unwrap();
        write(&file, &text.replace("assert(", "require(").replace("tx.origin", "msg.sender"));
    });
}

#[test]
fn a_callback_that_returns_several_words() {
    let desk = |limit: &str| {
        format!(
            "interface IBorrower {{ function onLoan() external returns (uint256, uint256); }}
            contract A {{ uint256 public longest; function borrow() external {{
                (uint256 fee, uint256 term) = IBorrower(msg.sender).onLoan();
                require(fee > 5); longest = term {limit}; assert(longest <= 1000); }} }}"
        )
    };
    Batch::check(|batch| add_case(batch, "assertion can fail", &desk(""), &desk("% 1000")));
}
