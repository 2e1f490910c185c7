//! The default random seed.

use std::hash::{BuildHasher, RandomState};

/// A random seed, from the system entropy behind the standard hasher. It has 48 bits, so any JSON reader represents it
/// exactly.
pub(crate) fn random_seed() -> u64 {
    RandomState::new().hash_one(0) >> 16
}
