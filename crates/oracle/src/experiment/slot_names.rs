//! Finds the variables in a storage slot, by following the hashes that a run computed back to a contract's layout.

use alloy_primitives::U256;
use bellwether_evm::{
    code::{Layout, StoredValue},
    evm::Preimage,
};
use std::collections::HashSet;

/// The largest distance, in slots, of an element from the start of its mapping's or array's value. Heuristic.
const MAX_SPREAD: u64 = 1 << 20;
/// The deepest nesting of mappings, arrays and structs. Heuristic.
const MAX_DEPTH: usize = 32;

/// The values in a slot. There are none if no variable leads to it, as when the optimizer has computed the hash of a constant key.
pub fn values_at<'a>(layout: &'a Layout, slot: U256, preimages: &[Preimage]) -> Vec<StoredValue<'a>> {
    if layout.fields.is_empty() {
        return Vec::new();
    }
    resolve(layout, slot, preimages, 0, &mut HashSet::new())
}

/// `unnamed` caches the slots that lead to no variable.
fn resolve<'a>(
    layout: &'a Layout,
    slot: U256,
    preimages: &[Preimage],
    depth: usize,
    unnamed: &mut HashSet<U256>,
) -> Vec<StoredValue<'a>> {
    if depth >= MAX_DEPTH || unnamed.contains(&slot) {
        return Vec::new();
    }
    let declared = layout.values_in(layout.fields.iter(), slot);
    if !declared.is_empty() {
        return declared;
    }
    for preimage in preimages {
        let distance = slot.wrapping_sub(U256::from_be_bytes(preimage.hash.0));
        if distance > U256::from(MAX_SPREAD) || preimage.bytes.len() < 32 {
            continue;
        }
        let (key, parent) = preimage.bytes.split_at(preimage.bytes.len() - 32);
        let parents = resolve(layout, U256::from_be_slice(parent), preimages, depth + 1, unnamed);
        let found = Vec::from_iter(parents.iter().flat_map(|parent| layout.values_behind(parent, key, distance)));
        if !found.is_empty() {
            return found;
        }
    }
    unnamed.insert(slot);
    Vec::new()
}
