//! Mistakes in namespaces that need no call, and slots that are passed as arguments.

#![cfg(unix)]

use crate::upgrades::{Upgraded, vault};
use bellwether_finding::Finding;
use bellwether_upgrade::LayoutChecks;
use std::sync::Arc;

/// The ERC-7201 slot of `example.main`, from the standard.
const EXAMPLE_SLOT: &str = "0x183a6125c38840424c4a85fa12bab2ab606c4b6d0e7cc73c0c06ba5300eab500";

fn headlines(findings: &[Arc<Finding>]) -> Vec<String> {
    findings
        .iter()
        .map(|finding| format!("{} {}: {}", finding.level.name(), finding.violation.oracle, finding.what))
        .collect()
}

/// The findings of a contract with these members, without any fuzzing.
fn static_findings(members: &str) -> Vec<Arc<Finding>> {
    Upgraded::start(&vault(members)).to(&vault(members))
}

/// A struct with an id, a constant with the slot of `slot_of`, and a getter.
fn namespace(name: &str, id: &str, slot_of: &str) -> String {
    format!(
        "/// @custom:storage-location erc7201:{id}
        struct {name} {{ uint256 total; }}
        bytes32 constant {name}_SLOT = keccak256(abi.encode(uint256(keccak256('{slot_of}')) - 1)) & ~bytes32(uint256(0xff));
        function place{name}() private pure returns ({name} storage $) {{ bytes32 slot = {name}_SLOT; assembly {{ $.slot := slot }} }}
        function get{name}() external view returns (uint256) {{ return place{name}().total; }}\n"
    )
}

#[test]
fn a_copied_id_or_constant_is_reported_without_a_write() {
    let beside_stakes =
        |id, slot_of| static_findings(&(namespace("Stakes", "a", "a") + &namespace("Debts", id, slot_of)));
    assert_eq!(headlines(&beside_stakes("b", "b")), [""; 0]);
    assert_eq!(
        headlines(&beside_stakes("a", "a")),
        ["warning slot-collision: the namespace `erc7201:a` is used twice"]
    );
    let copied = beside_stakes("b", "a");
    assert_eq!(headlines(&copied), ["warning slot-collision: `Vault.Debts` is not at the slot of `erc7201:b`"]);
    assert!(copied[0].because.contains("the slot of `Vault.Stakes`"), "{}", copied[0].because);
}

#[test]
fn the_right_constant_clears_the_finding() {
    let wrong = vault(&namespace("Main", "example.main", "example.mian"));
    let mut upgraded = Upgraded::start(&wrong);
    let (value, literal) = LayoutChecks::right_constant(&upgraded.to(&wrong)[0]).unwrap();
    assert_eq!(literal, EXAMPLE_SLOT);
    let right = format!("{}{literal}{}", &wrong[..value.start as usize], &wrong[value.end as usize..]);
    assert_eq!(headlines(&Upgraded::start(&right).to(&right)), [""; 0]);
}

#[test]
fn a_slot_is_followed_through_arguments_libraries_and_value_types() {
    for pointer in ["Places.at(SLOT)", "Places.at({slot: SLOT})", "SLOT.at()", "Places.typed(SLOT.asPlace())", "near()"]
    {
        let source = |members: &str| {
            let types = format!(
                "type Place is bytes32; struct Main {{ {members} }}
                library Places {{
                    function at(bytes32 slot) internal pure returns (Main storage $) {{ assembly {{ $.slot := slot }} }}
                    function asPlace(bytes32 slot) internal pure returns (Place) {{ return Place.wrap(slot); }}
                    function typed(Place place) internal pure returns (Main storage) {{ return at(Place.unwrap(place)); }}
                }}"
            );
            let contract = format!(
                "using Places for bytes32; bytes32 constant SLOT = keccak256('main');
                function near() private pure returns (Main storage) {{ bytes32 slot = SLOT; return Places.at(slot); }}
                function total() external view returns (uint256) {{ return {pointer}.total; }}"
            );
            vault(&contract) + &types
        };
        let mut upgraded = Upgraded::start(&source("uint256 total;"));
        assert_eq!(headlines(&upgraded.to(&source("uint256 total; uint256 fee;"))), [""; 0], "{pointer}");
        assert_eq!(
            headlines(&upgraded.to(&source("uint256 fee; uint256 total;"))),
            [
                "error layout-change: the upgrade changes the storage layout: `total` does not return what it stored before the upgrade"
            ],
            "{pointer}"
        );
    }
}

#[test]
fn a_slot_that_assembly_derives_from_an_argument_is_unknown() {
    let members = "/// @custom:storage-location erc7201:example.main
        struct Main { uint256 total; }
        function at(bytes32 slot) private pure returns (Main storage $) {
            assembly { mstore(0, sub(slot, 1)) slot := and(keccak256(0, 32), not(0xff)) $.slot := slot }
        }
        function total() external view returns (uint256) { return at(keccak256('example.main')).total; }";
    assert_eq!(headlines(&static_findings(members)), [""; 0]);
}

#[test]
fn a_namespace_of_one_word_may_be_read_through_a_general_struct() {
    let word = format!(
        "struct Word {{ uint256 value; }} bytes32 constant SLOT = {EXAMPLE_SLOT};
        function word(bytes32 slot) private pure returns (Word storage $) {{ assembly {{ $.slot := slot }} }}
        function getMain() external view returns (uint256) {{ return word(SLOT).value; }}"
    );
    let mut upgraded = Upgraded::start(&vault(&namespace("Main", "example.main", "example.main")));
    assert_eq!(headlines(&upgraded.to(&vault(&word))), [""; 0]);
    assert_eq!(
        headlines(&upgraded.to(&vault(&word.replace("eab500", "eab600")))),
        [
            "warning layout-change: the upgrade changes the storage layout: nothing reads the namespace `erc7201:example.main` any more"
        ]
    );
}
