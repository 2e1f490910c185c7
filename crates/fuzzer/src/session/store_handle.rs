//! A [`StoreHandle`] is a session's access to its files in the [`CorpusStore`].

use bellwether_search::corpus::store::CorpusStore;
use bellwether_world::harness::{Harness, Key};
use std::sync::{Arc, atomic::AtomicBool};

/// A session's part of the corpus store.
#[derive(Debug)]
pub(crate) struct StoreHandle {
    pub(crate) store: Arc<CorpusStore>,
    pub(crate) key: Key,
    /// Whether loaded files that are not saved again are deleted once all of them were replayed. Shared by all sessions on the
    /// same code.
    pub(super) prunes: Arc<AtomicBool>,
    pub(super) has_unloaded_entries: Arc<AtomicBool>,
}

impl StoreHandle {
    pub(crate) fn new(store: Arc<CorpusStore>, harness: &Harness) -> Self {
        Self { store, key: harness.key(), prunes: Arc::default(), has_unloaded_entries: Arc::default() }
    }

    /// The handle for the same contract on a new build, where it may have another name or file.
    pub(crate) fn migrate_to(&self, harness: &Harness) -> Self {
        let next = Self {
            prunes: self.prunes.clone(),
            has_unloaded_entries: self.has_unloaded_entries.clone(),
            ..Self::new(self.store.clone(), harness)
        };
        next.take_files_of(self);
        next
    }

    pub(crate) fn take_files_of(&self, before: &Self) {
        if self.key != before.key {
            self.store.rename(&before.key, &self.key);
        }
    }
}
