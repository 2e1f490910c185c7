//! The unit in which all work is charged: one basic block of EVM code. It does not depend on the machine or its load, so one
//! worker stays deterministic.

use bellwether_fork::budget;

/// What a fuzzed transaction costs beyond its code, for generating its input and judging its result. Heuristic.
pub(crate) const TRANSACTION: u64 = 512;
/// About the work of one CPU second. Heuristic.
pub const SECOND: u64 = 8_000_000;
/// The work of a typical slice.
pub const TYPICAL_SLICE: u64 = SECOND / 50;

/// Measures the work of the current thread from one point on.
#[derive(Debug, Clone, Copy)]
pub struct Meter(u64);

impl Meter {
    pub fn start() -> Self {
        Self(budget::used())
    }

    /// The work so far, which included this number of fuzzed transactions.
    pub fn read(self, transactions: u64) -> u64 {
        budget::used() - self.0 + transactions * TRANSACTION
    }
}
