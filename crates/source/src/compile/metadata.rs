//! Metadata hashes in bytecode. They cover comments, so they are zeroed: the code keeps the length and layout of the project's
//! own build, and a comment changes no byte. [`Pinned`] hashes are those that the sources depend on, and are kept.
//!
//! Only a hash in a complete CBOR trailer counts. solc splits a literal into `PUSH32` chunks, so instructions can follow the first
//! bytes of a trailer that was pasted into a source; a complete trailer is longer than any chunk.

use alloy_primitives::{B256, hex, keccak256};
use std::collections::BTreeSet;

/// The CBOR in front of a hash of 32 bytes.
const MARKERS: [&[u8]; 3] = [b"\x64ipfs\x58\x22\x12\x20", b"\x65bzzr0\x58\x20", b"\x65bzzr1\x58\x20"];

/// The CBOR entries that may follow the hash, in solc's order.
const EXPERIMENTAL: &[u8] = b"\x6cexperimental\xf5";
const SOLC: &[u8] = b"\x64solc";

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
    /// Pins the metadata hashes of bytecode that a source hard-codes, either in full or by its code hash, as Uniswap's
    /// `pairFor` does.
    pub(super) fn by<'a>(literals: &BTreeSet<&String>, emitted: impl Iterator<Item = &'a Emitted>) -> Self {
        let hashed = emitted.filter(|code| literals.contains(&code.code_hash));
        let mut pinned: BTreeSet<B256> = hashed.flat_map(|code| &code.metadata_hashes).copied().collect();
        for code in literals.iter().filter_map(|literal| hex::decode(literal).ok()) {
            pinned.extend(candidates(&code).map(|(.., hash)| hash));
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
    candidates(code).filter(|(marker, at, _)| is_trailer(code, *marker, at + 32)).map(|(_, at, hash)| (at, hash))
}

/// The offset of each marker, and the offset and value of the 32 bytes after it.
fn candidates(code: &[u8]) -> impl Iterator<Item = (usize, usize, B256)> {
    let found = |marker: &'static [u8]| memchr::memmem::find_iter(code, marker).map(|at| (at, at + marker.len()));
    let starts = MARKERS.into_iter().flat_map(found);
    starts.filter_map(|(marker, at)| Some((marker, at, B256::from_slice(code.get(at..at + 32)?))))
}

/// Whether the entry from `start` to `end` is the first of a CBOR map that is followed by its own length.
fn is_trailer(code: &[u8], start: usize, end: usize) -> bool {
    let (mut rest, mut entries) = (&code[end..], 1);
    if let Some(after) = rest.strip_prefix(EXPERIMENTAL) {
        (rest, entries) = (after, entries + 1);
    }
    if let Some(after) = rest.strip_prefix(SOLC).and_then(skip_version) {
        (rest, entries) = (after, entries + 1);
    }
    let Some((map, length)) = start.checked_sub(1).zip(rest.first_chunk()) else { return false };
    code[map] == 0xa0 + entries && usize::from(u16::from_be_bytes(*length)) == code.len() - rest.len() - map
}

/// Skips a compiler version: three bytes for a release, or a string for a prerelease.
fn skip_version(cbor: &[u8]) -> Option<&[u8]> {
    match *cbor {
        [0x43, ref rest @ ..] => rest.get(3..),
        [head @ 0x60..0x78, ref rest @ ..] => rest.get(usize::from(head - 0x60)..),
        [0x78, length, ref rest @ ..] => rest.get(usize::from(length)..),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Each layout that solc has emitted since 0.4.7.
    fn trailers(hash: [u8; 32]) -> Vec<Vec<u8>> {
        let release = [SOLC, b"\x43\x00\x08\x1a"].concat();
        let nightly = [SOLC, b"\x78\x18", b"0.8.31-nightly.2025.6.11"].concat();
        let tails: [&[&[u8]]; 5] = [&[], &[EXPERIMENTAL], &[&release], &[EXPERIMENTAL, &release], &[&nightly]];
        let trailer = |marker: &[u8], tail: &[&[u8]]| {
            let map = [&[0xa1 + tail.len() as u8], marker, &hash, &tail.concat()].concat();
            [&map[..], &(map.len() as u16).to_be_bytes()].concat()
        };
        MARKERS.iter().flat_map(|marker| tails.map(|tail| trailer(marker, tail))).collect()
    }

    fn zeroed(pinned: &Pinned, code: &[u8]) -> Vec<u8> {
        let mut code = code.to_vec();
        pinned.zero_others(&mut code);
        code
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn only_the_hash_of_a_trailer_is_zeroed(before: Vec<u8>, hash: [u8; 32], after: Vec<u8>) {
            for (trailer, blank) in trailers(hash).iter().zip(trailers([0; 32])) {
                let code = [&before[..], trailer, &after].concat();
                prop_assert_eq!(zeroed(&Pinned::default(), &code), [&before[..], &blank, &after].concat());
                let pinned = Pinned::by(&BTreeSet::from([&hex::encode(trailer)]), std::iter::empty());
                prop_assert_eq!(zeroed(&pinned, &code), code);
            }
        }

        #[test]
        fn a_pushed_or_truncated_trailer_is_kept(before: Vec<u8>, hash: [u8; 32], cut in 0..43_usize) {
            for trailer in trailers(hash) {
                let literal = [&before[..], &trailer].concat();
                // PUSH32 chunk, DUP3, MSTORE
                let pushed: Vec<u8> = literal.chunks(32).flat_map(|chunk| [&[0x7f], chunk, &[0x82, 0x52]].concat()).collect();
                prop_assert_eq!(zeroed(&Pinned::default(), &pushed), pushed);
                prop_assert_eq!(zeroed(&Pinned::default(), &trailer[..cut]), &trailer[..cut]);
            }
        }
    }
}
