//! A cache of KECCAK256 results for each thread. A fuzzer hashes the same mapping keys in call after call, which otherwise takes
//! a fifth of its time.

use alloy_primitives::{B256, keccak256, map::DefaultHashBuilder};
use std::{cell::RefCell, hash::BuildHasher};

/// The longest input that is cached, in bytes: six words cover mapping keys and most ids and EIP-712 structs.
const MAX_INPUT: usize = 192;
/// Cache entries per thread. Heuristic.
const ENTRIES: usize = 2_048;

#[derive(Clone)]
struct Entry {
    hash: B256,
    length: usize,
    input: [u8; MAX_INPUT],
}

/// A direct-mapped cache: a colliding input evicts the entry.
struct HashCache {
    entries: Vec<Entry>,
    hasher: DefaultHashBuilder,
}

impl HashCache {
    fn new(entries: usize) -> Self {
        let empty = Entry { hash: keccak256([]), length: 0, input: [0; MAX_INPUT] };
        Self { entries: vec![empty; entries], hasher: DefaultHashBuilder::default() }
    }

    fn hash(&mut self, input: &[u8]) -> B256 {
        if input.len() > MAX_INPUT {
            return keccak256(input);
        }
        let place = self.hasher.hash_one(input) as usize % self.entries.len();
        let entry = &mut self.entries[place];
        if entry.input[..entry.length] != *input {
            (entry.hash, entry.length) = (keccak256(input), input.len());
            entry.input[..input.len()].copy_from_slice(input);
        }
        entry.hash
    }
}

pub(super) fn hash(input: &[u8]) -> B256 {
    thread_local! {
        static CACHE: RefCell<HashCache> = RefCell::new(HashCache::new(ENTRIES));
    }
    CACHE.with_borrow_mut(|cache| cache.hash(input))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*};

    proptest! {
        #[test]
        fn hashes_are_correct_despite_evictions(inputs in vec((0..2_u8, 0..MAX_INPUT + 3), 1..40)) {
            let mut cache = HashCache::new(2);
            for (byte, length) in inputs.into_iter().flat_map(|input| [input; 2]) {
                let input = vec![byte; length];
                prop_assert_eq!(cache.hash(&input), keccak256(&input));
            }
        }
    }
}
