//! Metadata hashes in bytecode. They cover comments, so they are zeroed: the code keeps the length and layout of the project's
//! own build, and a comment changes no byte. [`Pinned`] hashes are those that the sources depend on, and are kept.

use alloy_primitives::{B256, hex, keccak256};
use std::collections::BTreeSet;

/// The CBOR in front of a hash of 32 bytes.
const MARKERS: [&[u8]; 3] = [b"\x64ipfs\x58\x22\x12\x20", b"\x65bzzr0\x58\x20", b"\x65bzzr1\x58\x20"];

/// The metadata hashes that are not zeroed.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Pinned(BTreeSet<B256>);

/// One piece of code as solc emitted it.
#[derive(Debug)]
pub(super) struct Emitted {
    code_hash: String,
    metadata_hashes: Vec<B256>,
}

impl Emitted {
    pub(super) fn of(code: &[u8]) -> Self {
        Self { code_hash: hex::encode(keccak256(code)), metadata_hashes: hashes(code).map(|(_, hash)| hash).collect() }
    }
}

impl Pinned {
    /// The hashes inside bytecode that a source spells out, and inside code whose own hash a source spells out, as Uniswap's
    /// `pairFor` does.
    pub(super) fn by<'a>(literals: &BTreeSet<&String>, emitted: impl Iterator<Item = &'a Emitted>) -> Self {
        let hashed = emitted.filter(|code| literals.contains(&code.code_hash));
        let mut pinned: BTreeSet<B256> = hashed.flat_map(|code| &code.metadata_hashes).copied().collect();
        for code in literals.iter().filter_map(|literal| hex::decode(literal).ok()) {
            pinned.extend(hashes(&code).map(|(_, hash)| hash));
        }
        Self(pinned)
    }

    pub(super) fn zero_others(&self, code: &mut [u8]) {
        let others: Vec<_> = hashes(code).filter(|(_, hash)| !self.0.contains(hash)).collect();
        for (at, _) in others {
            code[at..at + 32].fill(0);
        }
    }
}

/// The metadata hashes in code, with their offsets.
fn hashes(code: &[u8]) -> impl Iterator<Item = (usize, B256)> {
    let starts =
        MARKERS.into_iter().flat_map(|marker| memchr::memmem::find_iter(code, marker).map(|at| at + marker.len()));
    starts.filter_map(|at| Some((at, B256::from_slice(code.get(at..at + 32)?))))
}
