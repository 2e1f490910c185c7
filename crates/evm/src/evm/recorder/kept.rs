//! [`Kept`] is the part of a transaction that was not rolled back, by a revert or at the end of an annotation.

use super::arguments::UsedArguments;
use crate::{code::ProgramId, evm::observation::BlockVisit};

#[derive(Debug, Default)]
pub(in crate::evm) struct Kept {
    /// The entered blocks, each once.
    pub(in crate::evm) blocks: Vec<BlockVisit>,
    /// The code and the selector of the frames that returned, each with its arguments.
    pub(in crate::evm) returned: Vec<((ProgramId, [u8; 4]), UsedArguments)>,
    /// Indices into the observation's writes.
    pub(in crate::evm) writes: Vec<usize>,
}

/// The lengths of the lists at the start of a frame.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Checkpoint {
    blocks: usize,
    returned: usize,
    writes: usize,
}

impl Kept {
    pub(super) fn checkpoint(&self) -> Checkpoint {
        Checkpoint { blocks: self.blocks.len(), returned: self.returned.len(), writes: self.writes.len() }
    }

    pub(super) fn blocks_since(&self, checkpoint: Checkpoint) -> &[BlockVisit] {
        &self.blocks[checkpoint.blocks..]
    }

    pub(super) fn truncate(&mut self, checkpoint: Checkpoint) {
        self.blocks.truncate(checkpoint.blocks);
        self.returned.truncate(checkpoint.returned);
        self.writes.truncate(checkpoint.writes);
    }
}
