//! The tests of storage collisions that no getter shows after a call.

use crate::{
    batch::Batch,
    support::recordings,
    workplace::{FOUNDRY, Workplace},
};
use expect_test::expect;
use std::collections::BTreeSet;

/// Checks that the test of a source's first finding is red, and green after each of these replacements. Returns its function.
fn check(oracle: &str, source: &str, fixes: &[(&str, &str)]) -> String {
    let mut function = String::new();
    // These tests may load an artifact by its name, which is ambiguous in a batch of several.
    for fix in fixes {
        function = Batch::check(|batch| add_case(batch, oracle, source, *fix));
    }
    function
}

fn add_case(batch: &mut Batch, oracle: &str, source: &str, (bug, fix): (&str, &str)) -> String {
    let source = format!("pragma solidity ^0.8.20;\n{source}");
    let place = Workplace::of_files([FOUNDRY, ("src/A.sol", &source)]);
    let found = recordings::findings(&place.build, &place.project.config, &[]);
    assert_eq!(BTreeSet::from_iter(found.iter().map(|finding| finding.violation.oracle)), [oracle].into());
    batch.add(&place, &found[0], source.replace(bug, fix));
    let file = place.project.root.join(format!("test/{}.bellwether.t.sol", found[0].contract));
    let text = std::fs::read_to_string(file).unwrap();
    text[text.find("function test").unwrap()..].split("\n    }").next().unwrap().to_owned()
}

#[test]
fn moving_either_variable_fixes_a_slot_collision() {
    let source =
        "contract A { uint8 private mode; address private keeper = msg.sender; uint256 private constant FLAG = 0;
        function stop() external { assembly { sstore(FLAG, 0) } } }";
    let fixes = [("FLAG = 0", "FLAG = 7"), ("uint8 private mode", "uint256 private flag; uint8 private mode")];
    expect![[r#"
        function test_stop_noSlotCollision() public {
                // The slot of `keeper` of A.
                bytes32 slot = bytes32(uint256(0));
                uint256 valueBefore = uint160(uint256(vm.load(address(a), slot)) >> 8);
                a.stop();

                if (valueBefore != 0) {
                    require(
                        uint160(uint256(vm.load(address(a), slot)) >> 8) == valueBefore,
                        "`keeper` of A is written as slot `FLAG`"
                    );
                }"#]]
    .assert_eq(&check("slot-collision", source, &fixes));
}

#[test]
fn a_collision_in_the_constructor() {
    let source = "contract A { uint256 private limit = 5; uint256 private constant FLAG = 0;
        constructor() { assembly { sstore(FLAG, 1) } } function ping() external {} }";
    check("slot-collision", source, &[("FLAG = 0", "FLAG = 7")]);
}

#[test]
fn a_variable_that_a_proxy_never_uses() {
    let source = "contract CounterLogic { uint256 public count; function up() external { count += 1; } }
        contract CounterProxy { uint256 private reserve; address private immutable code;
            constructor(address to) { code = to; }
            fallback() external { (bool ok,) = code.delegatecall(msg.data); require(ok); } }";
    let text =
        check("layout-collision", source, &[("uint256 public count", "uint256 private reserve; uint256 public count")]);
    assert!(text.contains("// Update it if your fix moves that variable."), "{text}");
}

/// A proxy whose own code reads its variable.
const PROXY: &str = "contract CounterProxy { uint256 public reserve = 5; address private immutable code;
    constructor(address to) { code = to; }
    fallback() external { (bool ok,) = code.delegatecall(msg.data); require(ok); } }";

#[test]
fn a_collision_that_only_the_layouts_show_is_fixed_in_either_contract() {
    let source = format!("contract CounterLogic {{ uint256 public count; function ping() external {{}} }} {PROXY}");
    let fixes = [
        ("uint256 public count", "uint256 private reserve; uint256 public count"),
        ("public reserve", "public constant reserve"),
    ];
    let text = check("layout-collision", &source, &fixes);
    assert!(text.contains("_accesses(\"src/A.sol:CounterProxy\"") && text.contains("counterLogic.count"), "{text}");
}

#[test]
fn a_collision_in_transient_storage() {
    let cases = [
        // The call also sets the variable, which leaves bits for the marker.
        ("address", "held = msg.sender; assembly { tstore(LOCK, 1) tstore(LOCK, 0) }"),
        ("uint256", "assembly { if tload(LOCK) { revert(0, 0) } tstore(LOCK, 1) tstore(LOCK, 0) }"),
        // The call uses the overwritten value.
        ("uint256", "held = 9; assembly { tstore(LOCK, 1) } total = held + 1;"),
        // The call sets the variable, and never reads it.
        ("uint256", "held = 9; assembly { tstore(LOCK, 1) }"),
        (
            "uint256",
            "assembly { if tload(LOCK) { revert(0, 0) } tstore(LOCK, 1) } held = 9; held = 0; assembly { tstore(LOCK, 0) }",
        ),
    ];
    Batch::check(|batch| {
        for (variable, body) in cases {
            let source = format!(
            "contract A {{ uint256 private constant LOCK = 0; uint256 public total; {variable} private transient held;
                function enter() external {{ {body} }} }}"
        );
            add_case(batch, "slot-collision", &source, ("LOCK = 0", "LOCK = 7"));
        }
    });
}
