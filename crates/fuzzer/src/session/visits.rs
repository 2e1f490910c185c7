//! [`Visits`] counts the transactions that entered each block of a contract's runtime code. It tells how often an assertion was
//! evaluated.

use bellwether_evm::{
    code::{BlockId, ProgramId},
    evm::Observation,
};

#[derive(Debug, Default)]
pub(crate) struct Visits(Vec<u64>);

impl Visits {
    /// Counts the blocks of `program` in one transaction.
    pub(crate) fn add(&mut self, program: ProgramId, observation: &Observation) {
        for visit in observation.blocks.iter().filter(|visit| visit.program == program) {
            let block = visit.block.0 as usize;
            if block >= self.0.len() {
                self.0.resize(block + 1, 0);
            }
            self.0[block] += 1;
        }
    }

    /// Adds the counts of `other`, and clears them there.
    pub(crate) fn merge_from(&mut self, other: &mut Self) {
        self.0.resize(self.0.len().max(other.0.len()), 0);
        for (count, more) in self.0.iter_mut().zip(&mut other.0) {
            *count += std::mem::take(more);
        }
    }

    pub(crate) fn of(&self, block: BlockId) -> u64 {
        self.0.get(block.0 as usize).copied().unwrap_or(0)
    }
}
