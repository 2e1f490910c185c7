//! Removes a call or a delay on which later calls depend, and repairs those: they get the ids, prices and deadlines of
//! the new sequence.

use super::attempt::Attempt;
use bellwether_world::input::{EnvStep, Transaction};

/// Longer sequences are loops, which have their own pass. Heuristic.
const MAX_CALLS: usize = 80;

impl Attempt<'_> {
    pub(super) fn shrink_with_repair(&mut self, index: usize) {
        let calls = &self.best.transactions;
        if index + 1 == calls.len() || calls.len() > MAX_CALLS {
            return;
        }
        let call = calls[index].clone();
        if !self.keep_repaired(index, None) && !self.interrupted && call.env != EnvStep::default() {
            self.keep_repaired(index, Some(Transaction { env: EnvStep::default(), ..call }));
        }
    }

    /// Keeps the repaired sequence if it still fails, and has fewer calls or takes less time.
    fn keep_repaired(&mut self, index: usize, replacement: Option<Transaction>) -> bool {
        let size =
            |calls: &[Transaction]| (calls.len(), calls.iter().map(|call| u128::from(call.env.seconds)).sum::<u128>());
        let Ok(repaired) = self.repair.replace(self.harness, &self.best, index, replacement) else {
            self.interrupted = true;
            return false;
        };
        repaired
            .is_some_and(|repaired| size(&repaired.transactions) < size(&self.best.transactions) && self.keep(repaired))
    }
}
