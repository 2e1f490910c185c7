//! [`Keys`] are the identifiers that a transaction produces and later calls may pass back: returned ids, and hashes
//! used as mapping keys.

use alloy_primitives::{B256, U256};
use bellwether_evm::evm::Preimage;
use std::collections::BTreeSet;

/// The maximum number of keys per transaction. Heuristic.
const MAX_WORDS: usize = 8;
/// The number of distinct argument words in one hash that make it a composite key.
const MIN_COMPOSITE_WORDS: usize = 2;

/// The identifiers that a transaction produced.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Keys {
    /// Returned words, and hashes used as mapping keys.
    pub words: Box<[U256]>,
    /// Whether the transaction hashed several arguments together, as for an order or a proposal identified by its
    /// fields.
    pub hashes_arguments: bool,
}

impl Keys {
    /// Derives the keys from a transaction's argument words and hash preimages.
    pub fn new(arguments: &[U256], preimages: &[Preimage]) -> Self {
        let hashes: BTreeSet<B256> = preimages.iter().map(|preimage| preimage.hash).collect();
        // A mapping's slot is the hash of a key and a slot.
        let keyed_by = |preimage: &Preimage| {
            let key = preimage.bytes.get(..32).filter(|_| preimage.bytes.len() == 64)?;
            hashes.contains(key).then(|| U256::from_be_slice(key))
        };
        let mut seen = BTreeSet::new();
        let words = preimages.iter().filter_map(keyed_by).filter(|word| seen.insert(*word)).take(MAX_WORDS).collect();
        let of_arguments: BTreeSet<U256> = arguments.iter().copied().filter(|word| !word.is_zero()).collect();
        let hashes_several = |preimage: &Preimage| {
            let hashed = bellwether_evm::abi_words(&preimage.bytes);
            let hashed: BTreeSet<U256> = hashed.filter(|word| of_arguments.contains(word)).collect();
            hashed.len() >= MIN_COMPOSITE_WORDS
        };
        Self { words, hashes_arguments: preimages.iter().any(hashes_several) }
    }

    /// Adds the words that the transaction returned.
    #[must_use]
    pub fn with_returned(self, returned: impl IntoIterator<Item = U256>) -> Self {
        Self { words: self.words.into_iter().chain(returned).take(MAX_WORDS).collect(), ..self }
    }

    /// The heap size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        size_of_val(&*self.words) as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloy_primitives::keccak256;

    fn hashed(words: &[U256]) -> Preimage {
        let bytes: Vec<u8> = words.iter().flat_map(|word| word.to_be_bytes::<32>()).collect();
        Preimage { hash: keccak256(&bytes), bytes }
    }

    #[test]
    fn hashed_order_is_a_composite_key() {
        let [maker, price, slot] = [7_u64, 900, 3].map(U256::from);
        let order = hashed(&[maker, price]);
        let id = U256::from_be_bytes(order.hash.0);
        let keys = Keys::new(&[maker, price], &[order, hashed(&[id, slot])]);
        assert_eq!(keys, Keys { words: [id].into(), hashes_arguments: true });
    }

    #[test]
    fn plain_mapping_access_yields_no_key() {
        let [holder, amount, slot] = [7_u64, 900, 3].map(U256::from);
        let keys = Keys::new(&[holder, amount], &[hashed(&[holder, slot])]);
        assert_eq!(keys.with_returned([U256::ONE]), Keys { words: [U256::ONE].into(), hashes_arguments: false });
    }

    #[test]
    fn inner_slot_of_a_nested_mapping_is_not_a_key() {
        let [owner, spender, slot] = [7_u64, 8, 3].map(U256::from);
        let inner = hashed(&[owner, slot]);
        let outer = hashed(&[spender, U256::from_be_bytes(inner.hash.0)]);
        assert_eq!(Keys::new(&[spender], &[inner, outer]), Keys::default());
    }
}
