//! Connects a session to the project's [`CorpusStore`] and to other machines. Findings, and entries with new coverage,
//! are saved and shared. The store is loaded only if the contract is new to this process; otherwise the session starts
//! from its predecessor in memory.

use super::{exchange_handle::ExchangeHandle, findings::Earlier, model::Session, store_handle::StoreHandle};
use bellwether_finding::Finding;
use bellwether_search::corpus::{
    Entry,
    exchange::Exchange,
    store::{CorpusStore, Kept, KeptFinding},
};
use bellwether_world::input::Sequence;
use std::sync::{Arc, atomic::Ordering};

impl Session {
    /// Sets the corpus store to save to.
    #[must_use]
    pub fn with_archive(mut self, archive: Option<&Arc<CorpusStore>>) -> Self {
        self.part = archive.map(|archive| StoreHandle::new(archive.clone(), &self.harness));
        self
    }

    /// Enables corpus sync through `exchange`.
    #[must_use]
    pub fn with_exchange(mut self, exchange: Option<&Arc<dyn Exchange>>) -> Self {
        self.exchange = exchange.map(|exchange| ExchangeHandle::new(exchange.clone(), &self.harness));
        self
    }

    /// Reuses the store files and sync state of an earlier session. Entries that it has evicted are loaded again.
    #[must_use]
    pub fn with_part_of(mut self, before: &Self) -> Self {
        self.part = before.part.as_ref().map(|part| {
            let part = part.migrate_to(&self.harness);
            part.has_unloaded_entries.fetch_or(before.shared.has_evicted_coverage(), Ordering::SeqCst);
            StoreHandle { prunes: Arc::default(), ..part }
        });
        self.exchange = before.exchange.as_ref().map(|exchange| exchange.migrate_to(&self.harness));
        self
    }

    /// Takes over the files of a session that this one replaces.
    pub fn take_files_of(&self, before: &Self) {
        if let (Some(part), Some(before)) = (&self.part, &before.part) {
            part.take_files_of(before);
        }
    }

    /// Loads the saved corpus and findings of the contract.
    pub fn load_corpus(&self) -> Kept {
        let load = |part: &StoreHandle| {
            part.prunes.store(true, Ordering::SeqCst);
            part.archive.load(&part.key, &self.harness.calls)
        };
        self.part.as_ref().map(load).unwrap_or_default()
    }

    /// Loads the saved findings. The corpus is left to [`load_entries`](Self::load_entries).
    pub fn load_findings(&self) -> Kept {
        let Some(part) = &self.part else { return Kept::default() };
        part.has_unloaded_entries.store(true, Ordering::SeqCst);
        part.archive.load_findings(&part.key, &self.harness.calls)
    }

    pub(crate) fn has_unloaded_entries(&self) -> bool {
        self.part.as_ref().is_some_and(|part| part.has_unloaded_entries.load(Ordering::SeqCst))
    }

    /// Queues the saved corpus for its replay, unless it is loaded already.
    pub fn load_entries(&self) {
        if let Some(part) = &self.part
            && part.has_unloaded_entries.swap(false, Ordering::SeqCst)
        {
            self.shared.replays.add(Vec::new(), part.archive.load_entries(&part.key, &self.harness.calls));
            part.prunes.store(true, Ordering::SeqCst);
            if self.shared.replays.is_empty() {
                self.prune_unconfirmed(true);
            }
        }
    }

    /// Replays saved findings. Returns the sequences of those that stay undecided, for the fuzzers to start from.
    pub fn replay_kept(&self, kept: &[KeptFinding]) -> Vec<Sequence> {
        self.replay_earlier(&Vec::from_iter(kept.iter().map(|old| Earlier::stored(old.saved.clone()))));
        let undecided = self.findings.undecided();
        let open = kept.iter().filter(|old| undecided.iter().any(|(it, _)| it.saved.id == old.saved.id));
        open.filter_map(|old| old.sequence.clone()).collect()
    }

    /// Deletes loaded files that the completed replay did not save again. Does nothing if the contract was never
    /// deployed, since the replay is then inconclusive.
    pub fn prune_unconfirmed(&self, was_deployed: bool) {
        if let Some(part) = &self.part
            && was_deployed
            && part.prunes.swap(false, Ordering::SeqCst)
        {
            part.archive.settle(&part.key);
        }
    }

    /// Keeps all loaded files, since a replay lacked state of a fork.
    pub(crate) fn keep_unconfirmed(&self) {
        self.part.iter().for_each(|part| part.prunes.store(false, Ordering::SeqCst));
    }

    pub(super) fn archive_entry(&self, entry: &Entry) {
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
        if let Some(part) = &self.part {
            part.archive.keep(&part.key, &self.harness.calls, &sequence);
        }
    }

    pub(super) fn archive_finding(&self, finding: &Finding) {
        if let Some(part) = &self.part {
            part.archive.keep_finding(&part.key, finding);
        }
        if let Some(exchange) = &self.exchange {
            exchange.publish_finding(finding);
        }
    }

    /// Deletes its confirmed findings, in the store too.
    pub fn discard_findings(&self) {
        for finding in self.take_findings() {
            self.release_finding(&finding.id);
        }
    }

    pub(super) fn release_finding(&self, id: &str) {
        if let Some(part) = &self.part {
            part.archive.release_finding(&part.key, id);
        }
    }
}
