//! An [`OffsetIndex`] finds the position of a pc in an ascending list. It is a bit vector with ranks, which takes two bits
//! for each byte of code. A plain array would take 32, and miss the CPU's cache in every basic block.

const WIDTH: usize = u32::BITS as usize;

#[derive(Debug)]
pub(super) struct OffsetIndex(Vec<Chunk>);

#[derive(Debug, Clone, Copy)]
struct Chunk {
    members: u32,
    /// The number of members in earlier chunks.
    rank: u32,
}

impl OffsetIndex {
    /// The offsets must ascend strictly.
    pub(super) fn new(offsets: impl Iterator<Item = u32>) -> Self {
        let mut chunks = Vec::new();
        for (rank, pc) in (0..).zip(offsets.map(|pc| pc as usize)) {
            chunks.resize(pc / WIDTH + 1, Chunk { members: 0, rank });
            chunks[pc / WIDTH].members |= 1 << (pc % WIDTH);
        }
        Self(chunks)
    }

    #[inline(always)]
    pub(super) fn get(&self, pc: usize) -> Option<u32> {
        let (Chunk { members, rank }, bit) = (*self.0.get(pc / WIDTH)?, 1 << (pc % WIDTH));
        if members & bit == 0 { None } else { Some(rank + (members & (bit - 1)).count_ones()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::btree_set, prelude::*};

    proptest! {
        #[test]
        fn an_offset_has_its_position_in_the_list(offsets in btree_set(0..200_u32, 0..60)) {
            let index = OffsetIndex::new(offsets.iter().copied());
            for pc in 0..240 {
                prop_assert_eq!(index.get(pc as usize), offsets.iter().position(|offset| *offset == pc).map(|at| at as u32));
            }
        }
    }
}
