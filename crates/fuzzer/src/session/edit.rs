//! An [`Edit`] is a change of code, or the lines that the user named, as the scheduler sees it. The sessions that have this code
//! get most of the work until the edit has had its share.

use crate::work::SECOND;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

/// An edit has had its share after this much work or this many transactions, in all its sessions together. Heuristics.
const SHARE: u64 = 10 * SECOND;
const SHARE_OF_TRANSACTIONS: u64 = 100_000;

/// The search that one edit has had.
#[derive(Debug, Default)]
pub struct Edit {
    work: AtomicU64,
    transactions: AtomicU64,
    /// The most targets that one session has reached.
    most_reached: AtomicUsize,
}

impl Edit {
    pub fn charge(&self, work: u64, transactions: u64) {
        self.work.fetch_add(work, Ordering::Relaxed);
        self.transactions.fetch_add(transactions, Ordering::Relaxed);
    }

    pub(super) fn has_had_share(&self) -> bool {
        self.work.load(Ordering::Relaxed) >= SHARE || self.transactions.load(Ordering::Relaxed) >= SHARE_OF_TRANSACTIONS
    }

    /// Its work so far, in whole seconds.
    pub(super) fn seconds(&self) -> u64 {
        self.work.load(Ordering::Relaxed) / SECOND
    }

    /// Records how many targets a session has reached. Returns the most that any has.
    pub(super) fn record_reached(&self, targets: usize) -> usize {
        self.most_reached.fetch_max(targets, Ordering::Relaxed).max(targets)
    }
}
