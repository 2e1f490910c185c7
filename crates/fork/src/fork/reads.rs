//! Tracks the current thread's failed reads of fork state. revm's database cannot fail, so such a read returns a
//! placeholder and is recorded here. The executor then discards the transaction. Work that spans several transactions
//! uses [`all_ran`] or [`with_last_miss`].

use std::{
    cell::{Cell, RefCell},
    sync::Arc,
};

/// Why fork state is unavailable.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Missing {
    /// The reader did not wait for the fetch.
    #[error("state of the fork is not fetched yet; run again, or allow more `--seconds`")]
    Deferred,
    /// The state cannot be fetched. The message gives the cause and the fix.
    #[error("{0}")]
    Unavailable(Arc<str>),
}

impl Missing {
    pub(crate) fn because(reason: impl Into<Arc<str>>) -> Self {
        Self::Unavailable(reason.into())
    }
}

/// The policy for a cache miss. Most random addresses never recur, so a generated input causes a request only for a key
/// that was missed before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OnMiss {
    Wait,
    /// Waits if the key was missed before. From then on, the input waits for all other keys too.
    WaitIfRepeated,
    /// Drops the input, and prefetches a repeated key for later inputs.
    PrefetchIfRepeated,
    /// No request is made.
    Drop,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    BetweenTransactions,
    Running,
    /// The running transaction has read a placeholder.
    Void,
}

#[derive(Clone, Copy)]
struct Reads {
    phase: Phase,
    on_miss: OnMiss,
    misses: u64,
    voided: u64,
}

const FRESH: Reads = Reads { phase: Phase::BetweenTransactions, on_miss: OnMiss::Wait, misses: 0, voided: 0 };

thread_local! {
    static READS: Cell<Reads> = const { Cell::new(FRESH) };
    static LAST: RefCell<Missing> = const { RefCell::new(Missing::Deferred) };
}

fn update(change: impl FnOnce(&mut Reads)) {
    let mut reads = READS.get();
    change(&mut reads);
    READS.set(reads);
}

/// Runs a closure when it is dropped, also by unwinding.
struct Finally<F: FnMut()>(F);

impl<F: FnMut()> Drop for Finally<F> {
    fn drop(&mut self) {
        (self.0)();
    }
}

/// Runs one transaction. Its result is an error if it needed missing state.
pub fn transaction<T>(run: impl FnOnce() -> T) -> Result<T, Missing> {
    update(|reads| reads.phase = Phase::Running);
    let _end = Finally(|| update(|reads| reads.phase = Phase::BetweenTransactions));
    all_ran(run)
}

/// The result of `work`, unless one of its transactions was voided.
pub fn all_ran<T>(work: impl FnOnce() -> T) -> Result<T, Missing> {
    let (result, missing) = counting(|reads| reads.voided, work);
    missing.map_or(Ok(result), Err)
}

/// Runs `work`, and also returns its last failed read, whether inside or between transactions.
pub fn with_last_miss<T>(work: impl FnOnce() -> T) -> (T, Option<Missing>) {
    counting(|reads| reads.misses, work)
}

fn counting<T>(count: impl Fn(Reads) -> u64, work: impl FnOnce() -> T) -> (T, Option<Missing>) {
    let before = count(READS.get());
    (work(), (count(READS.get()) > before).then(|| LAST.with_borrow(Missing::clone)))
}

/// Runs `work` under `policy`. Also returns whether the policy switched to waiting.
pub fn with_policy<T>(policy: OnMiss, work: impl FnOnce() -> T) -> (T, bool) {
    let outer = on_miss();
    let _restore = Finally(|| set_policy(outer));
    set_policy(policy);
    (work(), on_miss() != policy)
}

/// Runs a nested task, whose failed reads do not affect the current task.
pub fn isolated<T>(task: impl FnOnce() -> T) -> T {
    let (reads, last) = (READS.replace(FRESH), LAST.replace(Missing::Deferred));
    let _restore = Finally(|| {
        READS.set(reads);
        LAST.set(last.clone());
    });
    task()
}

/// Records a failed read. Only the first in a transaction counts, since later ones may result from its placeholder.
pub fn record_miss(missing: Missing) {
    if is_void() {
        return;
    }
    LAST.set(missing);
    update(|reads| {
        reads.misses += 1;
        if reads.phase == Phase::Running {
            (reads.phase, reads.voided) = (Phase::Void, reads.voided + 1);
        }
    });
}

/// Whether the running transaction will be discarded.
pub fn is_void() -> bool {
    READS.get().phase == Phase::Void
}

pub(super) fn is_in_transaction() -> bool {
    READS.get().phase != Phase::BetweenTransactions
}

pub(super) fn on_miss() -> OnMiss {
    READS.get().on_miss
}

pub(super) fn set_policy(policy: OnMiss) {
    update(|reads| reads.on_miss = policy);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_miss_voids_its_transaction_and_no_other() {
        let down = Missing::because("down");
        let both = all_ran(|| {
            assert_eq!(transaction(|| [down.clone(), Missing::Deferred].map(record_miss)), Err(down.clone()));
            assert_eq!(transaction(|| isolated(|| transaction(|| record_miss(Missing::Deferred)).is_err())), Ok(true));
        });
        assert_eq!(both, Err(down));
    }

    #[test]
    fn a_miss_between_transactions_voids_none() {
        assert_eq!(all_ran(|| record_miss(Missing::Deferred)), Ok(()));
        assert_eq!(with_last_miss(|| record_miss(Missing::Deferred)).1, Some(Missing::Deferred));
    }
}
