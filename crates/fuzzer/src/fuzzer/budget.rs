//! A [`TransactionBudget`] is the number of transactions that may still be run, with a condition that stops it early.

use bellwether_fork::budget;

/// The number of transactions that may still be run.
pub(super) struct TransactionBudget<'a> {
    left: u64,
    stop: &'a dyn Fn() -> bool,
}

impl<'a> TransactionBudget<'a> {
    pub(super) fn new(transactions: u64, stop: &'a dyn Fn() -> bool) -> Self {
        Self { left: transactions, stop }
    }

    /// Transactions that are left.
    pub(super) fn left(&self) -> u64 {
        self.left
    }

    /// Whether no transactions are left, `stop` returns true, or the current pool slice has run too long.
    pub(super) fn is_spent(&self) -> bool {
        self.is_over() || budget::has_taken_long()
    }

    /// Like `is_spent`, but ignores the slice's length. For work that cannot be resumed.
    pub(super) fn is_over(&self) -> bool {
        self.left == 0 || self.is_stopped()
    }

    /// Whether `stop` holds.
    pub(super) fn is_stopped(&self) -> bool {
        (self.stop)()
    }

    pub(super) fn spend(&mut self) {
        self.left -= 1;
    }
}
