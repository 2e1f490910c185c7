//! [`Derived`] caches facts about a whole build that many sessions ask for.

use parking_lot::Mutex;
use std::any::Any;

/// Pairs of a key and a value, of any types. There are only a few.
#[derive(Default)]
pub(super) struct Derived(Mutex<Vec<Box<dyn Any + Send>>>);

impl Derived {
    /// `compute` runs without the lock, so it may ask for other facts.
    pub(super) fn get<K: Any + Send + Eq, V: Any + Send + Clone>(&self, key: K, compute: impl FnOnce() -> V) -> V {
        let facts = || self.0.lock();
        if let Some((_, value)) = facts().iter().filter_map(|fact| fact.downcast_ref::<(K, V)>()).find(|it| it.0 == key)
        {
            return value.clone();
        }
        let value = compute();
        facts().push(Box::new((key, value.clone())));
        value
    }
}
