//! Connects a session to the project's [`CorpusStore`] and to other machines. Findings, and entries with new coverage,
//! are saved and shared. The store is loaded only if the contract is new to this process; otherwise the session starts
//! from its predecessor in memory.

use super::{exchange_handle::ExchangeHandle, model::Session, store_handle::StoreHandle};
use crate::{
    budget::{QUICK_BLOCKS, within},
    corpus::{
        Entry,
        exchange::Exchange,
        store::{CorpusStore, Kept, KeptFinding},
    },
    finding::{self, Discovery, Finding},
    input::Sequence,
    oracle::{self, OracleSet},
};
use std::sync::{Arc, atomic::Ordering};

impl Session {
    /// Sets the corpus store to save to.
    #[must_use]
    pub(crate) fn with_archive(mut self, archive: Option<&Arc<CorpusStore>>) -> Self {
        self.part = archive.map(|archive| StoreHandle::new(archive.clone(), &self.harness));
        self
    }

    /// Enables corpus sync through `exchange`.
    #[must_use]
    pub fn with_exchange(mut self, exchange: Option<&Arc<dyn Exchange>>) -> Self {
        self.exchange = exchange.map(|exchange| ExchangeHandle::new(exchange.clone(), &self.harness));
        self
    }

    /// Reuses the store files and sync state of an earlier session.
    #[must_use]
    pub(crate) fn with_part_of(mut self, before: &Self) -> Self {
        self.part = before.part.as_ref().map(|part| {
            let part = part.migrate_to(&self.harness);
            StoreHandle { prunes: Arc::default(), ..part }
        });
        self.exchange = before.exchange.as_ref().map(|exchange| exchange.migrate_to(&self.harness));
        self
    }

    /// Takes over the files of a session that this one replaces.
    pub(crate) fn take_files_of(&self, before: &Self) {
        if let (Some(part), Some(before)) = (&self.part, &before.part) {
            part.take_files_of(before);
        }
    }

    /// Loads the saved corpus and findings of the contract.
    pub(crate) fn load_corpus(&self) -> Kept {
        let load = |part: &StoreHandle| {
            part.prunes.store(true, Ordering::SeqCst);
            part.archive.load(&part.key, &self.harness.calls)
        };
        self.part.as_ref().map(load).unwrap_or_default()
    }

    /// Replays saved findings, and reports each that reproduces and deletes the rest. Returns the sequences that were
    /// too slow or lacked fork state, for a fuzzer to replay.
    pub(crate) fn replay_kept(&self, kept: &[KeptFinding]) -> Vec<Sequence> {
        let (mut slow, mut confirmed) = (Vec::new(), Vec::new());
        let mut oracles = OracleSet::of(&self.harness, oracle::all()).under(&self.config());
        for old in kept {
            let replay = || self.unless_state_is_missing(|| self.replay_one_kept(&mut oracles, old));
            let Ok(Ok(now)) = within(QUICK_BLOCKS, replay) else {
                slow.extend(old.sequence.clone());
                continue;
            };
            // A fleet may leave several records of one finding. Keep the finding if any record still reproduces.
            if now.as_ref().is_some_and(|now| now.id == old.saved.id) {
                confirmed.push(&old.saved.id);
            } else if !confirmed.contains(&&old.saved.id) {
                self.release_finding(&old.saved.id);
            }
            if let Some(now) = now {
                self.publish(Arc::new(now));
            }
        }
        slow
    }

    fn replay_one_kept(&self, oracles: &mut OracleSet, old: &KeptFinding) -> Option<Finding> {
        let sequence = old.sequence.clone()?;
        let mut executor = self.harness.executor();
        let violations = finding::last_violations(&self.harness, &mut executor, oracles, &sequence);
        let discovery = Discovery { elapsed: None, ..old.saved.discovery };
        let describe = |violation| self.describe(oracles, sequence.clone(), violation, discovery).ok();
        let now = old.saved.identify(&self.harness.build, &violations, describe)?;
        Some(Finding { shrunk: old.saved.shrunk, ..now })
    }

    /// Deletes loaded files that the completed replay did not save again. Does nothing if the contract was never
    /// deployed, since the replay is then inconclusive.
    pub(crate) fn prune_unconfirmed(&self, was_deployed: bool) {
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
        if let Some(exchange) = self.exchange.as_ref().filter(|_| entry.covers_more) {
            exchange.publish_entry(&self.harness, entry);
        }
        if let Some(part) = self.part.as_ref().filter(|_| entry.covers_more) {
            let sequence = entry.state.sequence_with(&entry.transaction);
            part.archive.keep(&part.key, &self.harness.calls, &sequence);
        }
    }

    pub(super) fn release_entry(&self, entry: &Entry) {
        if let Some(part) = self.part.as_ref().filter(|_| entry.covers_more) {
            let sequence = entry.state.sequence_with(&entry.transaction);
            part.archive.release(&part.key, &self.harness.calls, &sequence);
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

    pub(super) fn release_finding(&self, id: &str) {
        // While the setup fails, a replay cannot show that a finding is fixed.
        if let Some(part) = self.part.as_ref().filter(|_| self.harness.world.setup_failure.is_none()) {
            part.archive.release_finding(&part.key, id);
        }
    }
}
