//! A [`Sequence`] is what the fuzzer runs and what a finding shows: a setup, then transactions one after another.

pub use crate::compat::sequence::*;

use super::{setup::Setup, transaction};

/// A setup and the transactions after it.
#[derive(Clone, Debug, PartialEq)]
pub struct Sequence {
    /// The steps that create the world.
    pub setup: Setup,
    /// The calls after it, in order.
    pub transactions: Vec<transaction::Transaction>,
}

impl Sequence {
    /// How many steps it has: those of the setup, and its transactions. At least one.
    #[must_use]
    #[expect(clippy::len_without_is_empty, reason = "a setup has a step")]
    pub fn len(&self) -> usize {
        self.setup.steps().len() + self.transactions.len()
    }
}
