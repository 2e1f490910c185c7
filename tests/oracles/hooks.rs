//! An empty override is named as the cause only where it is the missing check.

use crate::{given, support::sandbox::Sandbox};

/// The findings of `A`, which leaves empty the `_hook` of a dependency with these members.
fn explained(members: &str, calls: &str) -> String {
    let files = format!(
        "//- foundry.toml\n
//- lib/kit/Kit.sol\npragma solidity ^0.8.0;
abstract contract Kit {{ mapping(address => uint) due; address admin = msg.sender;
    function award(address to, uint n) external payable {{ require(msg.sender == admin); due[to] = n; }}
    {members} }}
//- src/A.sol\npragma solidity ^0.8.0; import '../lib/kit/Kit.sol';
contract A is Kit {{ function _hook() internal override {{}} }}"
    );
    given::explained(&Sandbox::new(&files).build(), "A", &format!("award{{value: 9}}(alice, 3); alice: {calls}"))
}

const SWEEP: &str = "function sweep() external { _hook(); payable(msg.sender).transfer(address(this).balance); }";
const REQUIRED: &str = "function _hook() internal virtual;";

#[test]
fn a_hook_that_is_abstract_or_had_a_check_is_named() {
    for hook in [REQUIRED, "function _hook() internal virtual { require(msg.sender == admin); }"] {
        let text = explained(&format!("{SWEEP} {hook}"), "sweep()");
        assert!(text.contains("`_hook` is empty, so anyone can call `sweep`"), "{text}");
    }
}

#[test]
fn a_hook_that_is_no_missing_check_is_not_named() {
    let claim = "function claim() external { payable(msg.sender).transfer(due[msg.sender]); _hook(); }";
    let looks_up_sender = SWEEP.replace("_hook();", "require(due[msg.sender] != 1); _hook();");
    for (members, call, oracle) in [
        (format!("{claim} {REQUIRED}"), "claim()", "[profit]"),
        (format!("{SWEEP} function _hook() internal virtual {{}}"), "sweep()", "[ether-theft]"),
        (format!("{looks_up_sender} {REQUIRED}"), "sweep()", "[ether-theft]"),
    ] {
        let text = explained(&members, call);
        assert!(text.contains(oracle) && !text.contains("is empty"), "{members}\n{text}");
    }
}

#[test]
fn the_implementation_that_an_upgrade_replaces_is_named_as_such() {
    let source = "//- src/Staking.sol\npragma solidity ^0.8.0;
contract Staking { bool ready; address owner; constructor() { ready = true; }
    function initialize() external { require(!ready); ready = true; owner = msg.sender; }
    function proxiableUUID() external pure returns (bytes32) {}
    function upgradeTo(address next) external {
        assembly { sstore(0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc, next) } } }";
    let found = given::findings(&Sandbox::new(source).build(), "Staking", "alice: upgradeTo(alice)");
    let text = found[0].summary().to_text();
    assert!(text.contains("ERC-1967 implementation: stakingImplementation → alice"), "{text}");
}
