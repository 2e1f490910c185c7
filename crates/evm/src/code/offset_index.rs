//! An [`OffsetIndex`] finds the position of a pc in an ascending list. It takes one byte for each byte of code. A plain array
//! would take four, and miss the CPU's cache in every basic block.

/// The offsets of one chunk, whose positions within it fit a byte.
const CHUNK: usize = 128;
const ABSENT: u8 = u8::MAX;

#[derive(Debug)]
pub(crate) struct OffsetIndex(Vec<Chunk>);

#[derive(Debug, Clone, Copy)]
struct Chunk {
    /// The number of members in earlier chunks.
    rank: u32,
    positions: [u8; CHUNK],
}

impl OffsetIndex {
    /// The offsets must ascend strictly.
    pub(crate) fn new(offsets: impl Iterator<Item = u32>) -> Self {
        let mut chunks = Vec::new();
        for (rank, pc) in (0..).zip(offsets.map(|pc| pc as usize)) {
            chunks.resize(pc / CHUNK + 1, Chunk { rank, positions: [ABSENT; CHUNK] });
            let chunk = &mut chunks[pc / CHUNK];
            chunk.positions[pc % CHUNK] = (rank - chunk.rank) as u8;
        }
        chunks.shrink_to_fit();
        Self(chunks)
    }

    #[inline(always)]
    pub(crate) fn get(&self, pc: usize) -> Option<u32> {
        let chunk = self.0.get(pc / CHUNK)?;
        let position = chunk.positions[pc % CHUNK];
        if position == ABSENT { None } else { Some(chunk.rank + u32::from(position)) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::btree_set, prelude::*};

    proptest! {
        #[test]
        fn an_offset_has_its_position_in_the_list(offsets in btree_set(0..500_u32, 0..60)) {
            let index = OffsetIndex::new(offsets.iter().copied());
            for pc in 0..700 {
                prop_assert_eq!(index.get(pc as usize), offsets.iter().position(|offset| *offset == pc).map(|at| at as u32));
            }
        }
    }
}
