//! [`Mappings`] recovers the keys of Solidity mappings from the hashes that contracts compute.

use alloy_primitives::{Address, U256, keccak256};
use std::collections::{BTreeMap, BTreeSet};

/// The most hashes recorded.
const MAX_HASHES: usize = 1 << 16;

type Slot = (Address, U256);

#[derive(Debug, Clone, Default, PartialEq)]
pub(in crate::evm) struct Mappings {
    /// The preimage of each hashed slot: the key and the mapping's slot.
    preimages: BTreeMap<Slot, [U256; 2]>,
    written: BTreeSet<Slot>,
    entries: BTreeMap<Slot, Vec<U256>>,
}

impl Mappings {
    /// Records that an account hashed these 64 bytes.
    pub(in crate::evm) fn hashed(&mut self, account: Address, bytes: &[u8]) {
        if !self.is_full() {
            self.preimages
                .insert((account, keccak256(bytes).into()), [&bytes[..32], &bytes[32..]].map(U256::from_be_slice));
        }
    }

    /// Records a written slot as an entry of its mapping, and each nested mapping as an entry of its parent.
    pub(in crate::evm) fn wrote(&mut self, account: Address, mut slot: U256) {
        while let Some([_, parent]) = self.key_and_parent(account, slot)
            && self.written.insert((account, slot))
        {
            self.entries.entry((account, parent)).or_default().push(slot);
            slot = parent;
        }
    }

    pub(in crate::evm) fn key_and_parent(&self, account: Address, slot: U256) -> Option<[U256; 2]> {
        self.preimages.get(&(account, slot)).copied()
    }

    /// The slots of a mapping's entries, in the order of their first writes.
    pub(in crate::evm) fn entries(&self, account: Address, mapping: U256) -> &[U256] {
        self.entries.get(&(account, mapping)).map_or(&[], Vec::as_slice)
    }

    pub(in crate::evm) fn is_full(&self) -> bool {
        self.preimages.len() >= MAX_HASHES
    }

    pub(super) fn bytes(&self) -> usize {
        (self.preimages.len() + self.written.len()) * 128
    }
}
