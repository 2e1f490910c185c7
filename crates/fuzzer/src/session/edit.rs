//! An [`Edit`] is a change of code, or the lines that the user named, as the scheduler sees it. The sessions that have this code
//! get most of the work until the edit has had its share.

use super::new_checks::NewCheck;
use crate::work::SECOND;
use bellwether_source::compile::{Build, SourceRange};
use parking_lot::Mutex;
use std::{
    collections::BTreeMap,
    sync::{
        OnceLock,
        atomic::{AtomicU64, AtomicUsize, Ordering},
    },
};

/// An edit has had its share after this much work or this many transactions, in all its sessions together. Heuristics.
const SHARE: u64 = 10 * SECOND;
const SHARE_OF_TRANSACTIONS: u64 = 100_000;

/// The search that one edit has had.
#[derive(Debug, Default)]
pub struct Edit {
    first_transaction: OnceLock<()>,
    first_reach: OnceLock<()>,
    /// The transactions of all its sessions, tests and replays included. Only the log reads them.
    executions: AtomicU64,
    work: AtomicU64,
    transactions: AtomicU64,
    /// The most targets that one session has reached.
    most_reached: AtomicUsize,
    /// The most branches of each contract that one world covered before the edit.
    most_branches: Mutex<BTreeMap<String, u32>>,
    /// Each with whether it has yet to fail.
    checks: Mutex<BTreeMap<NewCheck, bool>>,
}

impl Edit {
    pub fn add_checks(&self, checks: impl IntoIterator<Item = NewCheck>) {
        for check in checks {
            self.checks.lock().entry(check).or_insert(true);
        }
    }

    pub(super) fn has_open_check(&self) -> bool {
        self.checks.lock().values().any(|is_open| *is_open)
    }

    /// Whether some code belongs to one of its checks.
    pub(crate) fn has_check_at(&self, build: &Build, range: SourceRange) -> bool {
        self.checks.lock().keys().any(|check| check.contains(build, range))
    }

    /// Records that the check at a range has failed.
    pub(super) fn close_check(&self, build: &Build, range: SourceRange) {
        for (check, is_open) in self.checks.lock().iter_mut() {
            if *is_open && check.contains(build, range) {
                *is_open = false;
                self.log("new check broken");
            }
        }
    }

    pub(super) fn count_execution(&self) {
        self.executions.fetch_add(1, Ordering::Relaxed);
    }

    /// Logs the first transaction on the edited code.
    pub(crate) fn log_first_transaction(&self) {
        self.first_transaction.get_or_init(|| self.log("first transaction"));
    }

    /// Logs the first transaction that runs a changed block.
    pub(super) fn log_first_reach(&self) {
        self.first_reach.get_or_init(|| self.log("changed code reached"));
    }

    /// Logs an event with the CPU time of the process and the transactions so far.
    fn log(&self, event: &str) {
        let transactions = self.executions.load(Ordering::Relaxed);
        tracing::info!(cpu = ?cpu_time::ProcessTime::now().as_duration(), transactions, "{event}");
    }

    pub fn charge(&self, work: u64, transactions: u64) {
        self.work.fetch_add(work, Ordering::Relaxed);
        self.transactions.fetch_add(transactions, Ordering::Relaxed);
    }

    pub(super) fn has_had_share(&self) -> bool {
        self.work.load(Ordering::Relaxed) >= SHARE || self.transactions.load(Ordering::Relaxed) >= SHARE_OF_TRANSACTIONS
    }

    /// Its work so far, in whole seconds.
    pub(crate) fn seconds(&self) -> u64 {
        self.work.load(Ordering::Relaxed) / SECOND
    }

    pub(super) fn is_reached(&self) -> bool {
        self.most_reached.load(Ordering::Relaxed) > 0
    }

    /// Records how many branches of the edited contract a world covered before the edit. Returns the most that any did.
    pub(super) fn record_branches(&self, contract: &str, branches: u32) -> u32 {
        let mut all = self.most_branches.lock();
        let most = all.entry(contract.to_owned()).or_default();
        *most = branches.max(*most);
        *most
    }

    /// Records how many targets a session has reached. Returns the most that any has.
    pub(super) fn record_reached(&self, targets: usize) -> usize {
        self.most_reached.fetch_max(targets, Ordering::Relaxed).max(targets)
    }
}
