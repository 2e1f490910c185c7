//! A [`Memo`] caches values that are computed on demand.

use parking_lot::{Mutex, MutexGuard};
use std::{collections::HashMap, hash::Hash};

/// A thread-safe memoization table.
#[derive(Debug)]
pub(super) struct Memo<K, V>(Mutex<HashMap<K, V>>);

impl<K, V> Default for Memo<K, V> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Eq + Hash, V: Clone> Memo<K, V> {
    /// The value for a key. `compute` runs without the lock, so it may look up other keys, and two threads may compute
    /// the same value.
    pub(super) fn get(&self, key: K, compute: impl FnOnce(&K) -> V) -> V {
        if let Some(answer) = self.answers().get(&key) {
            return answer.clone();
        }
        let answer = compute(&key);
        self.answers().insert(key, answer.clone());
        answer
    }

    fn answers(&self) -> MutexGuard<'_, HashMap<K, V>> {
        self.0.lock()
    }
}
