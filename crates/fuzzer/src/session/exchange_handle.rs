//! An [`ExchangeHandle`] is a session's access to the [`Exchange`], which syncs corpus and findings between machines.

use bellwether_finding::Finding;
use bellwether_search::corpus::exchange::{Exchange, GoalPart, Record, Topic};
use bellwether_source::project::Level;
use bellwether_world::{
    harness::{Harness, Key},
    input::Sequence,
};
use parking_lot::{Mutex, MutexGuard};
use std::{collections::BTreeMap, sync::Arc};

/// The most shared finding ids that are remembered. Heuristic: far more than a contract has.
const MAX_FINDINGS: usize = 4096;

/// A session's part of an exchange.
#[derive(Debug)]
pub(crate) struct ExchangeHandle {
    pub(crate) exchange: Arc<dyn Exchange>,
    key: Key,
    topic: Topic,
    known: Arc<Mutex<Known>>,
}

/// The sync state, shared by all sessions of one contract.
#[derive(Debug, Default)]
struct Known {
    /// The position up to which records were polled.
    cursor: u64,
    /// The ids of findings that were shared, and whether they were shrunk.
    findings: BTreeMap<String, bool>,
}

impl ExchangeHandle {
    pub(crate) fn new(exchange: Arc<dyn Exchange>, harness: &Harness) -> Self {
        let key = harness.key();
        let topic = Topic::of(&key);
        Self { exchange, key, topic, known: Arc::default() }
    }

    /// The handle for the same contract on a new build, where it may have another name or file.
    pub(crate) fn migrate_to(&self, harness: &Harness) -> Self {
        let next = Self::new(self.exchange.clone(), harness);
        if next.topic == self.topic { Self { known: self.known.clone(), ..next } } else { next }
    }

    /// Records that other machines shared since the last time.
    pub(crate) fn poll(&self) -> Vec<Arc<Record>> {
        let mut known = self.known();
        let (records, next) = self.exchange.poll(&self.topic, known.cursor);
        known.cursor = next;
        records
    }

    /// Whether another machine shared something since the last time.
    pub(crate) fn has_record(&self) -> bool {
        let (records, _) = self.exchange.poll(&self.topic, self.known().cursor);
        !records.is_empty()
    }

    /// Whether the contract is assigned to other machines.
    pub(crate) fn is_assigned_elsewhere(&self) -> bool {
        !self.exchange.falls_here(&self.topic)
    }

    /// The goals of the contract that this machine tries first.
    pub(crate) fn goals_here(&self) -> GoalPart {
        self.exchange.goals_here(&self.topic)
    }

    /// Shares an entry.
    pub(super) fn publish_entry(&self, harness: &Harness, sequence: &Sequence) {
        if self.exchange.is_publishing()
            && let Some(record) = Record::of_entry(&self.key, &harness.calls, sequence)
        {
            self.exchange.publish(record);
        }
    }

    /// Shares a finding, once as it was found and once when it is shrunk. A finding of another machine is not sent back.
    pub(super) fn publish_finding(&self, finding: &Finding) {
        if finding.level == Level::Off
            || finding.sequence.has_gas_limit()
            || finding.sequence.has_batch()
            || !self.record_finding(&finding.id, finding.shrunk)
        {
            return;
        }
        if let Some(record) = Record::of_finding(&self.key, finding) {
            self.exchange.publish(record);
        }
    }

    /// Records that a finding is shared. False if it already was, and has not been shrunk since.
    pub(crate) fn record_finding(&self, id: &str, shrunk: bool) -> bool {
        let mut known = self.known();
        if known.findings.len() >= MAX_FINDINGS {
            known.findings.clear();
        }
        match known.findings.get_mut(id) {
            None => drop(known.findings.insert(id.to_owned(), shrunk)),
            Some(is_shrunk) if shrunk && !*is_shrunk => *is_shrunk = true,
            Some(_) => return false,
        }
        true
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock()
    }
}
