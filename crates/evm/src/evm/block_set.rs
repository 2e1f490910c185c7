//! A [`BlockSet`] holds the basic blocks that some transactions entered.

use super::observation::BlockVisit;
use crate::code::{BlockId, ProgramId};
use fixedbitset::FixedBitSet;
use std::collections::BTreeMap;

/// Blocks by program.
#[derive(Debug, Clone, Default)]
pub struct BlockSet(BTreeMap<ProgramId, FixedBitSet>);

impl BlockSet {
    pub fn add(&mut self, visits: &[BlockVisit]) {
        for run in visits.chunk_by(|one, next| one.program == next.program) {
            let blocks = self.0.entry(run[0].program).or_default();
            run.iter().for_each(|visit| blocks.grow_and_insert(visit.block.0 as usize));
        }
    }

    pub fn merge(&mut self, other: &Self) {
        for (program, blocks) in &other.0 {
            self.0.entry(*program).or_default().union_with(blocks);
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn programs(&self) -> impl Iterator<Item = ProgramId> {
        self.0.keys().copied()
    }

    pub fn iter(&self) -> impl Iterator<Item = (ProgramId, BlockId)> {
        self.0.iter().flat_map(|(program, blocks)| blocks.ones().map(|block| (*program, BlockId(block as u32))))
    }

    /// Returns a membership test for the blocks of `program`.
    pub fn of(&self, program: ProgramId) -> impl Fn(BlockId) -> bool {
        let blocks = self.0.get(&program);
        move |block| blocks.is_some_and(|blocks| blocks.contains(block.0 as usize))
    }
}

impl FromIterator<(ProgramId, BlockId)> for BlockSet {
    fn from_iter<Blocks: IntoIterator<Item = (ProgramId, BlockId)>>(blocks: Blocks) -> Self {
        let mut set = Self::default();
        for (program, block) in blocks {
            set.0.entry(program).or_default().grow_and_insert(block.0 as usize);
        }
        set
    }
}
