//! A finding does not depend on how its code is spelled, and what cannot be known is reported.

use crate::{
    inheritance::{alarms, fuzz, project},
    support::report::report,
};

#[test]
fn a_slot_constant_is_followed_under_any_name() {
    let slots = "uint256 constant FLAG = 0; library Slots { uint256 constant FLAG = 0; }";
    for (import, slot) in [
        ("import {FLAG as MARK} from './Slots.sol';", "MARK"),
        ("import {Slots as Places} from './Slots.sol';", "Places.FLAG"),
        ("import './Slots.sol' as File;", "File.Slots.FLAG"),
    ] {
        let safe = format!(
            "{import} contract Safe {{ address public keeper = msg.sender;
                function lock() external {{ uint256 slot = {slot}; assembly {{ sstore(slot, 1) }} }} }}"
        );
        assert_eq!(
            alarms(&fuzz(&[("src/Slots.sol", slots), ("src/Safe.sol", &safe)], 1_000)),
            ["error slot-collision"],
            "{slot}"
        );
    }
}

#[test]
fn a_proxy_may_delegate_in_a_library() {
    let code = "library Relay { function to(address code) internal { (bool ok,) = code.delegatecall(msg.data); require(ok); } }
        contract Shell { address code; fallback() external { Relay.to(code); } }
        contract Plain { uint256 delegatecall; fallback() external { delegatecall++; } }";
    let build = project("^0.8.20", &[("src/A.sol", code)]).build();
    let forwards = |name| bellwether_evm::code::forwards_calls(&build, build.find_contract("src/A.sol", name).unwrap());
    assert_eq!(["Shell", "Plain"].map(forwards), [true, false]);
}

#[test]
fn an_old_librarys_check_without_a_result_is_an_assertion() {
    let code = "library Check { function atMost(uint a, uint b) internal pure { assert(a <= b); } }
        contract Seats { uint taken; function reserve() public { taken++; } function audit() public view { Check.atMost(taken, 1); } }";
    let report = report(&mut project("^0.4.24", &[("src/A.sol", code)]), Vec::new(), 2_000);
    assert_eq!(alarms(&report), ["error assertion"]);
    assert!(report["findings"][0]["message"].as_str().unwrap().starts_with("assertion can fail"), "{report:#}");
}

#[test]
fn a_guard_that_always_holds_may_be_split_over_functions() {
    for guard in ["minus(balances[msg.sender], amount) >= 0", "atLeast(balances[msg.sender] - amount, 0)"] {
        let code = format!(
            "contract Club {{ mapping(address => uint) balances; bool public joined;
                function minus(uint a, uint b) internal pure returns (uint) {{ return a - b; }}
                function atLeast(uint a, uint b) internal pure returns (bool) {{ return a >= b; }}
                function join(uint amount) public {{ require({guard}); joined = true; }} }}"
        );
        let report = report(&mut project("^0.4.24", &[("src/A.sol", &code)]), Vec::new(), 1_000);
        assert_eq!(report["findings"][0]["oracle"], "overflow", "{guard}");
    }
}

#[test]
fn a_contract_without_a_syntax_tree_is_not_fully_checked() {
    let code = "contract A { uint x; function set(uint a) { x = a; } }";
    let unchecked =
        |solc| report(&mut project(solc, &[("src/A.sol", code)]), Vec::new(), 300)["not_checked"].to_string();
    assert!(unchecked("0.4.11").contains("solc 0.4.11 gives no syntax tree"));
    assert!(!unchecked("^0.4.24").contains("syntax tree"));
}
