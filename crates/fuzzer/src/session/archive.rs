//! An [`Archive`] connects a session to the project's [`CorpusStore`] and to other machines. Findings, and entries with new coverage,
//! are saved and shared. The store is loaded only if the contract is new to this process; otherwise the session starts
//! from its predecessor in memory.

use super::{exchange_handle::ExchangeHandle, store_handle::StoreHandle};
use bellwether_finding::Finding;
use bellwether_search::corpus::{
    Entry, ReplayQueue,
    exchange::{Exchange, GoalPart},
    store::{CorpusStore, Kept},
};
use bellwether_world::harness::Harness;
use std::sync::{Arc, atomic::Ordering};

#[derive(Debug)]
pub struct Archive {
    harness: Arc<Harness>,
    store: Option<StoreHandle>,
    pub(crate) exchange: Option<ExchangeHandle>,
}

impl Archive {
    pub fn new(harness: Arc<Harness>, store: Option<&Arc<CorpusStore>>, exchange: Option<&Arc<dyn Exchange>>) -> Self {
        Self {
            store: store.map(|store| StoreHandle::new(store.clone(), &harness)),
            exchange: exchange.map(|exchange| ExchangeHandle::new(exchange.clone(), &harness)),
            harness,
        }
    }

    /// Continues on the next build, which runs the same code.
    pub(super) fn migrate_to(&self, harness: Arc<Harness>) -> Self {
        Self {
            store: self.store.as_ref().map(|store| store.migrate_to(&harness)),
            exchange: self.exchange.as_ref().map(|exchange| exchange.migrate_to(&harness)),
            harness,
        }
    }

    /// Continues on edited code, with the same files and sync state. If entries with coverage were evicted, the corpus is loaded again.
    pub(super) fn after_edit(&self, harness: Arc<Harness>, has_evicted_coverage: bool) -> Self {
        let mut archive = self.migrate_to(harness);
        if let Some(store) = &mut archive.store {
            store.has_unloaded_entries.fetch_or(has_evicted_coverage, Ordering::SeqCst);
            store.prunes = Arc::default();
        }
        archive
    }

    /// Takes over the files of a session that this one replaces.
    pub fn take_files_of(&self, before: &Self) {
        if let (Some(store), Some(before)) = (&self.store, &before.store) {
            store.take_files_of(before);
        }
    }

    /// The objectives that this machine tries first: all of them, unless other machines fuzz the contract too.
    pub(crate) fn goals_here(&self) -> GoalPart {
        self.exchange.as_ref().map_or(GoalPart::ALL, ExchangeHandle::goals_here)
    }

    /// Loads the saved corpus and findings of the contract.
    pub fn load_corpus(&self) -> Kept {
        let load = |handle: &StoreHandle| {
            handle.prunes.store(true, Ordering::SeqCst);
            handle.store.load(&handle.key, &self.harness.calls)
        };
        self.store.as_ref().map(load).unwrap_or_default()
    }

    /// Loads the saved findings. The corpus is left to `load_entries`.
    pub fn load_findings(&self) -> Kept {
        let Some(handle) = &self.store else { return Kept::default() };
        handle.has_unloaded_entries.store(true, Ordering::SeqCst);
        handle.store.load_findings(&handle.key, &self.harness.calls)
    }

    pub(crate) fn has_unloaded_entries(&self) -> bool {
        self.store.as_ref().is_some_and(|handle| handle.has_unloaded_entries.load(Ordering::SeqCst))
    }

    /// Queues the saved corpus for its replay, unless it is loaded already.
    pub(super) fn load_entries(&self, replays: &ReplayQueue) {
        if let Some(handle) = &self.store
            && handle.has_unloaded_entries.swap(false, Ordering::SeqCst)
        {
            replays.add(Vec::new(), handle.store.load_entries(&handle.key, &self.harness.calls));
            handle.prunes.store(true, Ordering::SeqCst);
            if replays.is_empty() {
                self.prune_unconfirmed(true);
            }
        }
    }

    /// Deletes loaded files that the completed replay did not save again. Does nothing if the contract was never
    /// deployed, since the replay is then inconclusive.
    pub fn prune_unconfirmed(&self, was_deployed: bool) {
        if let Some(handle) = &self.store
            && was_deployed
            && handle.prunes.swap(false, Ordering::SeqCst)
        {
            handle.store.settle(&handle.key);
        }
    }

    /// Keeps all loaded files, since a replay lacked state of a fork.
    pub(crate) fn keep_unconfirmed(&self) {
        if let Some(handle) = &self.store {
            handle.prunes.store(false, Ordering::SeqCst);
        }
    }

    pub(super) fn add_entry(&self, entry: &Entry) {
        if !entry.covers_more {
            return;
        }
        let sequence = entry.state.sequence_with(&entry.transaction);
        // The next run finds a gas limit or a batch again, from the same calls without it.
        if sequence.has_gas_limit() || sequence.has_batch() {
            return;
        }
        if let Some(exchange) = &self.exchange {
            exchange.publish_entry(&self.harness, &sequence);
        }
        if let Some(handle) = &self.store {
            handle.store.keep(&handle.key, &self.harness.calls, &sequence);
        }
    }

    pub(super) fn add_finding(&self, finding: &Finding) {
        if let Some(handle) = &self.store {
            handle.store.keep_finding(&handle.key, finding);
        }
        if let Some(exchange) = &self.exchange {
            exchange.publish_finding(finding);
        }
    }

    pub(super) fn release_finding(&self, id: &str) {
        if let Some(handle) = &self.store {
            handle.store.release_finding(&handle.key, id);
        }
    }
}
