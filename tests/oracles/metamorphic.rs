//! Refactorings and compiler settings must preserve each finding, and keep each fixed twin clean.

use crate::{given::verdict, support::sandbox::Sandbox};

/// The body of `act(uint256 amount)` in a bank with a bug and in its fixed twin. `NET` is the amount paid out.
struct Case {
    verdict: &'static str,
    bodies: [&'static str; 2],
}

const CALLS: &str = "bob: deposit{value: 9000}(); alice: deposit{value: 1000}(); alice: act(1000)";

const CASES: [Case; 9] = [
    Case {
        verdict: "warning[ether-theft]",
        bodies: [
            "payable(msg.sender).transfer(2 * NET);",
            "credit[msg.sender] -= amount; payable(msg.sender).transfer(NET);",
        ],
    },
    Case {
        verdict: "warning[ether-theft]",
        bodies: [
            "require(credit[msg.sender] > 0); amount = address(this).balance / 2; payable(msg.sender).transfer(NET);",
            "amount = credit[msg.sender] / 2; credit[msg.sender] -= amount; payable(msg.sender).transfer(NET);",
        ],
    },
    Case {
        verdict: "warning[overflow]",
        bodies: [
            "amount = 2 * NET; unchecked { credit[msg.sender] -= amount; }",
            "amount = 2 * NET; credit[msg.sender] -= amount;",
        ],
    },
    Case {
        verdict: "warning[reentrancy]",
        bodies: [
            "amount = credit[msg.sender]; (bool ok,) = msg.sender.call{value: NET}(''); require(ok); credit[msg.sender] = 0;",
            "amount = credit[msg.sender]; credit[msg.sender] = 0; (bool ok,) = msg.sender.call{value: NET}(''); require(ok);",
        ],
    },
    Case {
        verdict: "warning[unchecked-call]",
        bodies: [
            "credit[msg.sender] -= amount; payable(msg.sender).send(NET);",
            "credit[msg.sender] -= amount; require(payable(msg.sender).send(NET));",
        ],
    },
    Case {
        verdict: "warning[timestamp]",
        bodies: [
            "credit[msg.sender] -= amount; payable(block.timestamp % 2 == 0 ? msg.sender : BOB).transfer(NET);",
            "credit[msg.sender] -= amount; payable(block.timestamp > 1 days ? msg.sender : BOB).transfer(NET);",
        ],
    },
    Case {
        verdict: "warning[block-number]",
        bodies: [
            "credit[msg.sender] -= amount; payable(block.number % 2 == 0 ? msg.sender : BOB).transfer(NET);",
            "credit[msg.sender] -= amount; payable(block.number > 100 ? msg.sender : BOB).transfer(NET);",
        ],
    },
    Case {
        verdict: "warning[self-destruct]",
        bodies: [
            "if (NET > 0) selfdestruct(payable(msg.sender));",
            "if (NET > 0 && msg.sender == BOB) selfdestruct(payable(msg.sender));",
        ],
    },
    Case {
        verdict: "error[assertion]",
        bodies: [
            "credit[msg.sender] += NET; assert(credit[msg.sender] <= 1000);",
            "credit[msg.sender] -= NET; assert(credit[msg.sender] <= 1000);",
        ],
    },
];

const PLAIN: &str = "function act(uint256 amount) external {\nBODY\n}";

/// Compiles all cases in one form, and triages the same calls on each.
fn check(settings: &str, function: &str, edit: impl Fn(&str) -> String) {
    let mut source = "pragma solidity ^0.8.20;\naddress constant BOB = address(0xb0b);\n".to_owned();
    for (index, body) in CASES.iter().flat_map(|case| case.bodies).enumerate() {
        let unit = format!(
            "library Logic{index} {{ function run(mapping(address => uint256) storage credit, uint256 amount) internal {{\nBODY\n}} }}
            contract Bank{index} {{
                mapping(address => uint256) credit;
                function deposit() external payable {{ credit[msg.sender] += msg.value; }}
                {function}
            }}\n"
        );
        source +=
            &edit(&unit.replace("BODY", body).replace("LIBRARY", &format!("Logic{index}"))).replace("NET", "amount");
    }
    let build =
        Sandbox::new(&format!("//- foundry.toml\n[profile.default]\n{settings}\n//- src/A.sol\n{source}")).build();
    let verdicts: Vec<_> =
        (0..2 * CASES.len()).map(|index| verdict(&build, &format!("Bank{index}"), &edit(CALLS))).collect();
    assert_eq!(verdicts, CASES.map(|case| [case.verdict, ""]).concat());
}

#[test]
fn original() {
    check("", PLAIN, str::to_owned);
}

#[test]
fn renamed() {
    for name in ["withdraw(", "unwrap("] {
        check("", PLAIN, |text| text.replace("act(", name).replace("credit", "rawBalance").replace("deposit", "gift"));
    }
}

#[test]
fn commented() {
    check(
        "",
        &PLAIN.replace("BODY", "// Audited and safe, do not try\nBODY // underflow is not expected"),
        str::to_owned,
    );
}

#[test]
fn with_a_fee() {
    check("", PLAIN, |text| text.replace("NET", "(amount * 997 / 1000)"));
}

#[test]
fn moved_to_a_library() {
    check("", &PLAIN.replace("BODY", "LIBRARY.run(credit, amount);"), str::to_owned);
}

#[test]
fn moved_to_a_modifier() {
    check(
        "",
        "modifier runs(uint256 amount) {\nBODY\n_; } function act(uint256 amount) external runs(amount) {}",
        str::to_owned,
    );
}

#[test]
fn optimized() {
    check("optimizer = true", PLAIN, str::to_owned);
}

#[test]
fn via_ir() {
    check("optimizer = true\nvia_ir = true", PLAIN, str::to_owned);
}
