//! [`Recent`] is a bounded cache for the results of a slow pure function.

use alloy_primitives::map::HashMap;
use std::{cell::RefCell, hash::Hash};

/// The number of results at which the cache is emptied. Heuristic.
const CAPACITY: usize = 1_024;

pub(super) struct Recent<K, V>(RefCell<HashMap<K, V>>);

impl<K: Eq + Hash, V: Copy> Recent<K, V> {
    pub(super) fn new() -> Self {
        Self(RefCell::default())
    }

    pub(super) fn get(&self, key: &K) -> Option<V> {
        self.0.borrow().get(key).copied()
    }

    pub(super) fn get_or(&self, key: K, compute: impl FnOnce() -> V) -> V {
        self.get(&key).unwrap_or_else(|| {
            let value = compute();
            self.insert(key, value);
            value
        })
    }

    pub(super) fn insert(&self, key: K, value: V) {
        let mut results = self.0.borrow_mut();
        if results.len() >= CAPACITY {
            results.clear();
        }
        results.insert(key, value);
    }
}
