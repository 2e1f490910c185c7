//! A [`Role`] is the place of a session among the others of its campaign, which decides its share of the work.

use std::sync::{
    OnceLock,
    atomic::{AtomicBool, AtomicU64, Ordering},
};

#[derive(Debug, Default)]
pub struct Role {
    is_support: AtomicBool,
    has_other_world: AtomicBool,
    tests_per_product: AtomicU64,
    subclass: OnceLock<String>,
}

impl Role {
    /// Whether its contract is support code: a test, mock or example.
    pub fn is_support(&self) -> bool {
        self.is_support.load(Ordering::Relaxed)
    }

    /// Waiting tasks keep their rank.
    pub(super) fn set_support(&self, is_support: bool) {
        self.is_support.store(is_support, Ordering::Relaxed);
    }

    /// Whether the contract is also fuzzed in a world of the project's own. A failed deployment here is then not reported.
    pub fn has_other_world(&self) -> bool {
        self.has_other_world.load(Ordering::Relaxed)
    }

    pub fn set_has_other_world(&self) {
        self.has_other_world.store(true, Ordering::Relaxed);
    }

    /// For a test contract, the number of test contracts per production contract, so that both groups get as many turns.
    pub(crate) fn tests_per_product(&self) -> u64 {
        self.tests_per_product.load(Ordering::Relaxed).max(1)
    }

    pub(super) fn set_tests_per_product(&self, ratio: u64) {
        self.tests_per_product.store(ratio, Ordering::Relaxed);
    }

    /// The name of the test code that inherits the contract and is fuzzed in its place.
    pub(super) fn subclass(&self) -> Option<&str> {
        self.subclass.get().map(String::as_str)
    }

    pub fn set_subclass(&self, name: String) {
        self.subclass.get_or_init(|| name);
    }
}
