//! Upgrades that lose a value, a function pointer or the means to upgrade again.

#![cfg(unix)]

use crate::upgrades::{Upgraded, told, vault};

fn upgrade(before: &str, after: &str) -> String {
    told(&Upgraded::start(&vault(before)).to(&vault(after)))
}

const OWNED: &str = "address _owner = msg.sender; function owner() external view returns (address) { return _owner; }";
const OWNED_IN_NAMESPACE: &str = "struct Kept { address owner; } constructor() { kept().owner = msg.sender; }
    function kept() private pure returns (Kept storage $) { assembly { $.slot := 0x1234567890 } }
    function owner() external view returns (address) { return kept().owner; }";

#[test]
fn a_getter_that_loses_its_value_is_named() {
    let lost = "`owner()` no longer returns what `_owner` stored";
    let told = upgrade(OWNED, OWNED_IN_NAMESPACE);
    assert!(told.starts_with("error") && told.contains(lost), "{told}");
    assert!(told.contains("`owner()` returns 0, although `_owner` holds owner"), "{told}");
    for migration in [
        "function migrate(address to) external { kept().owner = to; }",
        "modifier reinitializer(uint8) { _; } function migrate(uint256 key) external reinitializer(2) { require(key == 77); kept().owner = msg.sender; }",
    ] {
        let told = upgrade(OWNED, &format!("{OWNED_IN_NAMESPACE} {migration}"));
        assert!(told.starts_with("warning") && told.contains("`migrate` may move the value"), "{told}");
    }
}

#[test]
fn all_losses_are_one_finding_that_leads_with_an_address() {
    let before = format!("uint256 _fee = 3; function fee() external view returns (uint256) {{ return _fee; }} {OWNED}");
    let after = OWNED_IN_NAMESPACE.replace("address owner;", "address owner; uint256 fee;")
        + "function fee() external view returns (uint256) { return kept().fee; }";
    let told = upgrade(&before, &after);
    assert_eq!(told.lines().count(), 2, "{told}");
    assert!(told.starts_with("error 5: `owner()`") && told.contains("Also lost: `fee()`."), "{told}");
}

#[test]
fn a_stored_function_is_reported_if_its_code_moves() {
    let toll = "function(uint256) internal pure returns (uint256) rule = tenth;
        function price() external view returns (uint256) { return rule(500); }
        function tenth(uint256 amount) private pure returns (uint256) { return amount / 10; }";
    let moved = format!("{toll} function version() external pure returns (string memory) {{ return '2'; }}");
    let told = upgrade(toll, &moved);
    assert!(told.starts_with("error") && told.contains("`price()` fails, while it returns 50"), "{told}");
    assert_eq!(upgrade(toll, &format!("{toll} // a comment")), "");
    assert_eq!(upgrade(toll, &format!("/// @custom:oz-upgrades-unsafe-allow internal-function-storage\n{moved}")), "");
}

#[test]
fn a_version_without_the_upgrade_function_is_reported() {
    let (old, new) =
        ("function upgradeTo(address) external {}", "function upgradeToAndCall(address, bytes calldata) external {}");
    assert!(upgrade(old, "").starts_with("warning 5: no upgrade can follow the one to Vault"));
    assert_eq!(upgrade(old, new), "");
    let last =
        vault("").replace("oz-upgrades", "oz-upgrades\n/// @custom:oz-upgrades-unsafe-allow missing-public-upgradeto");
    assert_eq!(told(&Upgraded::start(&vault(old)).to(&last)), "");
}
