//! Storage collisions between a proxy and its implementation, and near misses: shared declarations and ERC-1967 slots.

use crate::support::{sandbox::Sandbox, told};
use expect_test::{Expect, expect};

/// A contract that can be initialized behind a proxy only, with these variables in front of its own.
fn logic(head: &str, variables: &str) -> String {
    format!(
        "pragma solidity ^0.8.0;\nimport \"./Proxy.sol\";\ncontract Logic {head} {{
    {variables}
    address public owner;
    uint256 public total;
    bool public initialized;
    constructor() {{ initialized = true; }}
    modifier initializer() {{ require(!initialized); initialized = true; _; }}
    function initialize(address owner_) external initializer {{ owner = owner_; }}
    function add(uint256 amount) external {{ require(initialized); total += amount % 1000; }}
}}\n"
    )
}

/// A proxy with these variables, whose constructor runs `load`.
fn proxy(head: &str, variables: &str, load: &str) -> String {
    format!(
        "pragma solidity ^0.8.0;\n{head} {{
    {variables}
    bytes32 private constant SLOT = 0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc;
    constructor(address logic) {{ {load} }}
    function _logic() private view returns (address logic) {{ assembly {{ logic := sload(SLOT) }} }}
    fallback() external payable {{
        address to = _logic();
        assembly {{
            calldatacopy(0, 0, calldatasize())
            let ok := delegatecall(gas(), to, 0, calldatasize(), 0, 0)
            returndatacopy(0, 0, returndatasize())
            switch ok case 0 {{ revert(0, returndatasize()) }} default {{ return(0, returndatasize()) }}
        }}
    }}
}}\n"
    )
}

const STORE: &str = "assembly { sstore(SLOT, logic) }";

fn check(proxy: &str, logic: &str, expected: Expect) {
    let mut sandbox = Sandbox::new("");
    sandbox.write("src/Proxy.sol", proxy);
    sandbox.write("src/Logic.sol", logic);
    expected.assert_eq(&told::findings(&mut sandbox));
}

#[test]
fn a_proxys_own_variables_collide() {
    check(
        &proxy("contract Proxy", "uint256 public delay = 1 days; uint256 public calls = 7;", STORE),
        &logic("", ""),
        expect![[r#"
            error[layout-collision] 3: `delay` of Proxy is written as `owner` of Logic: initialize(owner)
              Code run by DELEGATECALL stores a different variable in the same slot, so each overwrites the other. Move the proxy's variables to ERC-1967 slots, or declare them first in both contracts.
            error[layout-collision] 3: `calls` of Proxy is written as `total` of Logic: add(1)
              Code run by DELEGATECALL stores a different variable in the same slot, so each overwrites the other. Move the proxy's variables to ERC-1967 slots, or declare them first in both contracts.
        "#]],
    );
}

#[test]
fn shared_variables_do_not_collide() {
    check(
        &proxy("contract Storage { uint256 public delay = 1 days; }\ncontract Proxy is Storage", "", STORE),
        &logic("is Storage", ""),
        expect![[r#"
            warning[proxy-state] 2: `delay` is not set behind a proxy: delay()
              Its initial value is stored in the implementation, and not in the proxy. So `delay()` returns 0; with the variable set, it returns 86400. Set it in an initializer, or make it `constant` or `immutable`.
        "#]],
    );
    check(
        &proxy("contract Proxy", "uint256 public delay = 1 days;", STORE),
        &logic("", "uint256 public delay;"),
        expect![""],
    );
}

#[test]
fn erc_1967_slots_do_not_collide() {
    check(&proxy("contract Proxy", "", STORE), &logic("", ""), expect![""]);
}

/// Compares the findings in one file that has both the proxy and its implementation.
fn check_one(source: &str, expected: Expect) {
    let mut sandbox = Sandbox::new("");
    sandbox.write("src/A.sol", &format!("pragma solidity ^0.8.0;\n{source}"));
    expected.assert_eq(&told::findings(&mut sandbox));
}

/// A fallback that delegates every call to `target`.
const PASSES_ON: &str = "fallback() external {
        address code = target;
        assembly {
            calldatacopy(0, 0, calldatasize())
            let ok := delegatecall(gas(), code, 0, calldatasize(), 0, 0)
            returndatacopy(0, 0, returndatasize())
            switch ok case 0 { revert(0, returndatasize()) } default { return(0, returndatasize()) }
        }
    }";

#[test]
fn a_collision_within_one_file_is_reported() {
    check_one(
        &format!(
            "contract CounterLogic {{ uint256 public count; function bump() external {{ count++; }} }}
             contract CounterProxy {{
                address public target;
                constructor(address logic) {{ target = logic; }}
                {PASSES_ON} }}"
        ),
        expect![[r#"
            error[layout-collision] 4: `target` of CounterProxy is written as `count` of CounterLogic: bump()
              Code run by DELEGATECALL stores a different variable in the same slot, so each overwrites the other. Move the proxy's variables to ERC-1967 slots, or declare them first in both contracts.
        "#]],
    );
}

#[test]
fn a_reserved_slot_does_not_collide() {
    check_one(
        &format!(
            "contract CounterLogic {{ address target; uint256 public count; function bump() external {{ count++; }} }}
             contract CounterProxy {{
                address public target;
                constructor(address logic) {{ target = logic; }}
                {PASSES_ON} }}"
        ),
        expect![[""]],
    );
}

/// A proxy that creates its implementation, which counts in its first slot.
fn making_its_own(variables: &str) -> String {
    format!(
        "contract CounterLogic {{ uint256 public count; function bump() external {{ count++; }} }}
         contract CounterProxy {{
            {variables}
            constructor() {{ target = address(new CounterLogic()); }}
            {PASSES_ON} }}"
    )
}

#[test]
fn a_created_implementation_is_checked() {
    check_one(
        &making_its_own("address public target;"),
        expect![[r#"
        error[layout-collision] 4: `target` of CounterProxy is written as `count` of CounterLogic: bump()
          Code run by DELEGATECALL stores a different variable in the same slot, so each overwrites the other. Move the proxy's variables to ERC-1967 slots, or declare them first in both contracts.
    "#]],
    );
    check_one(&making_its_own("uint256 private count; address public target;"), expect![[""]]);
}

#[test]
fn a_delegatecall_library_is_checked() {
    check_one(
        "contract Zone { uint256 public time; function store(uint256 to) external { time = to; } }
         contract Clock { address public zone; uint256 public time;
            constructor(address library_) { zone = library_; }
            function set(uint256 to) external {
                (bool ok,) = zone.delegatecall(abi.encodeWithSignature(\"store(uint256)\", to));
                require(ok); } }",
        expect![[r#"
            error[layout-collision] 3: `zone` of Clock is written as `time` of Zone: set(0)
              Code run by DELEGATECALL stores a different variable in the same slot, so each overwrites the other. Move the proxy's variables to ERC-1967 slots, or declare them first in both contracts.
            warning[delegatecall] 6: delegatecall can run anyone's code: set(512), set(0)
              The target is address(0x200); with another argument, it is 0xb16b…2895. Any unprivileged account can choose the target of the `delegatecall`. The target's code can overwrite all storage and take the ether.
        "#]],
    );
}

#[test]
fn a_created_delegatecall_library_is_checked() {
    for (own, expected) in [
        (
            "address public zone; uint256 public time;",
            expect![[r#"
            error[layout-collision] 3: `zone` of Clock is written as `time` of Zone: set()
              Code run by DELEGATECALL stores a different variable in the same slot, so each overwrites the other. Move the proxy's variables to ERC-1967 slots, or declare them first in both contracts.
        "#]],
        ),
        ("uint256 public time; address public zone;", expect![[""]]),
    ] {
        check_one(
            &format!(
                "contract Zone {{ uint256 public time; function store(uint256 to) external {{ time = to; }} }}
         contract Clock {{ {own}
            constructor() {{ zone = address(new Zone()); }}
            function set() external {{
                (bool ok,) = zone.delegatecall(abi.encodeWithSignature(\"store(uint256)\", block.timestamp));
                require(ok); }} }}"
            ),
            expected,
        );
    }
}

#[test]
fn unrelated_contracts_do_not_collide() {
    check_one(
        &format!(
            "contract Token {{ uint256 public count; function bump() external {{ count++; }} }}
             contract Names {{ uint256 public names; function add() external {{ names++; }} }}
             contract AccountProxy {{
                address public target;
                constructor(address logic) {{ target = logic; }}
                {PASSES_ON} }}"
        ),
        expect![[""]],
    );
}

/// A proxy with this variable in front of its target, and an implementation with a mapping there.
fn check_mapping(variable: &str, expected: Expect) {
    check_one(
        &format!(
            "contract MintLogic {{ mapping(address => uint256) public balances;
                function mint(uint256 amount) external {{ balances[msg.sender] += amount % 1000; }} }}
             contract MintProxy {{
                {variable};
                address public target;
                constructor(address logic) {{ target = logic; }}
                {PASSES_ON} }}"
        ),
        expected,
    );
}

#[test]
fn different_mappings_in_one_slot_collide() {
    check_mapping(
        "mapping(address => bool) public admins",
        expect![[r#"
            error[layout-collision] 5: `admins` of MintProxy is written as `balances` of MintLogic: mint(1)
              Code run by DELEGATECALL stores a different variable in the same slot, so each overwrites the other. Move the proxy's variables to ERC-1967 slots, or declare them first in both contracts.
        "#]],
    );
}

#[test]
fn a_shared_mapping_does_not_collide() {
    check_mapping("mapping(address => uint256) public balances", expect![[""]]);
}

#[test]
fn a_mapping_does_not_overwrite_a_value_in_its_slot() {
    check_mapping("uint256 public delay", expect![[""]]);
}
