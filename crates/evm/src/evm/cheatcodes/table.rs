//! The table of all cheatcodes: the families in documentation order, and an index by selector.

use super::{
    accounts, assert, assert_near, block,
    cheatcode::{CheatFamily, Cheatcode},
    contracts, curves, delegation, eip712, env, expect_call, expect_emit, expect_revert, files, fork, gas, json, keys,
    mapping, mock, prank, random, record, safe_memory, secp256k1, snapshots, state_diff, structs, text, unsupported,
    versions,
};
use alloy_primitives::{keccak256, map::HashMap};
use std::sync::LazyLock;

/// All families of cheatcodes.
pub const FAMILIES: &[CheatFamily] = &[
    prank::FAMILY,
    block::FAMILY,
    accounts::FAMILY,
    expect_revert::FAMILY,
    expect_emit::FAMILY,
    expect_call::FAMILY,
    mock::FAMILY,
    safe_memory::FAMILY,
    record::FAMILY,
    state_diff::FAMILY,
    mapping::FAMILY,
    snapshots::FAMILY,
    assert::EQUALITY,
    assert::ORDER,
    assert_near::FAMILY,
    keys::FAMILY,
    curves::FAMILY,
    secp256k1::FAMILY,
    eip712::FAMILY,
    delegation::FAMILY,
    contracts::FAMILY,
    text::FAMILY,
    json::JSON,
    json::TOML,
    json::SERIALIZE,
    random::FAMILY,
    env::FAMILY,
    files::FAMILY,
    gas::FAMILY,
    versions::FAMILY,
    fork::FORKS,
    fork::NODES,
    unsupported::FILES,
    unsupported::STORAGE_HOOKS,
    unsupported::TEMPO,
];

/// Each cheatcode by its selector.
static BY_SELECTOR: LazyLock<HashMap<[u8; 4], &'static Cheatcode>> =
    LazyLock::new(|| all().map(|cheatcode| (cheatcode.selector(), cheatcode)).collect());

/// All cheatcodes, family by family.
pub fn all() -> impl Iterator<Item = &'static Cheatcode> {
    FAMILIES.iter().flat_map(|family| family.cheatcodes)
}

/// The cheatcode with this selector.
pub(super) fn find(selector: [u8; 4]) -> Option<&'static Cheatcode> {
    BY_SELECTOR.get(&selector).copied()
}

/// The name of the cheatcode that calldata calls.
pub fn name_of(calldata: &[u8]) -> Option<&'static str> {
    find(*calldata.first_chunk()?).map(Cheatcode::name)
}

/// The name of the cheatcode that calldata calls, if its arguments or its result may hold an API key.
pub fn with_secrets(calldata: &[u8]) -> Option<&'static str> {
    let name = name_of(calldata)?;
    let prefixes = ["createFork", "createSelectFork", "envOr", "envString", "getChain", "resolveEnv", "rpc"];
    (name != "getChainId" && prefixes.iter().any(|prefix| name.starts_with(prefix))).then_some(name)
}

impl Cheatcode {
    /// The cheatcode's function selector.
    pub fn selector(&self) -> [u8; 4] {
        let [first, second, third, fourth, ..] = keccak256(structs::expanded(self.signature)).0;
        [first, second, third, fourth]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selectors_are_unique() {
        let mut known: HashMap<[u8; 4], &str> = HashMap::default();
        for cheatcode in all() {
            if let Some(other) = known.insert(cheatcode.selector(), cheatcode.signature) {
                panic!("{} and {other}", cheatcode.signature);
            }
        }
        assert_eq!(find([0xca, 0x66, 0x9f, 0xa7]).map(|prank| prank.signature), Some("prank(address)"));
    }
}
