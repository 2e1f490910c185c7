//! An [`EnvStep`] is the change of the block environment before a transaction: a delay, and the fields of the next
//! block.

use alloy_primitives::{Address, U256};

/// The change of the block environment before a transaction. Timestamp and number advance together, and other fields
/// change only in a new block. The methods here keep that invariant. A sequence saved by an older version may break it,
/// and is run unchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct EnvStep {
    /// Seconds that `block.timestamp` grows by.
    pub seconds: u64,
    /// Blocks that `block.number` grows by.
    pub blocks: u64,
    /// The fields of the new block. Unset ones keep their values.
    pub block: BlockWords,
    /// Whether the call shares a transaction with the one before it, as in a wallet's batch, and so sees its transient storage.
    /// That needs the same sender and block.
    pub is_batched: bool,
}

/// The block fields that are random or chosen by the block builder. `None` keeps the previous value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct BlockWords {
    /// `block.prevrandao`, which older compilers call `block.difficulty`.
    pub prevrandao: Option<U256>,
    /// `block.basefee`, in wei. Transactions are not charged for gas.
    pub base_fee: Option<u64>,
    /// `block.coinbase`.
    pub coinbase: Option<Address>,
}

/// The block fields that code reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BlockReads {
    /// Whether it reads `block.prevrandao`.
    pub prevrandao: bool,
    /// Whether it reads `block.basefee` or `tx.gasprice`.
    pub base_fee: bool,
    /// Whether it reads `block.coinbase`.
    pub coinbase: bool,
    /// Whether it reads `block.timestamp`.
    pub timestamp: bool,
    /// Whether it reads `block.number`, or the hash of a block.
    pub number: bool,
}

impl EnvStep {
    /// Seconds between blocks.
    pub const BLOCK_TIME: u64 = 12;
    /// Seconds in a day.
    pub const DAY: u64 = 86_400;

    /// A step of this many seconds, with the blocks that usually pass in them: at least one, since time passes only between
    /// blocks.
    #[must_use]
    pub fn of_seconds(seconds: u64) -> Self {
        let blocks = seconds.saturating_add(Self::BLOCK_TIME / 2) / Self::BLOCK_TIME;
        Self { seconds, blocks: blocks.max(1), ..Self::default() }.with_seconds(seconds)
    }

    /// Sets the seconds. Zero clears the step; otherwise at least one block passes.
    #[must_use]
    pub fn with_seconds(self, seconds: u64) -> Self {
        if seconds == 0 {
            Self::default()
        } else {
            Self { seconds, blocks: self.blocks.max(1), is_batched: false, ..self }
        }
    }

    /// Sets the blocks. Zero clears the step; otherwise at least one second passes.
    #[must_use]
    pub fn with_blocks(self, blocks: u64) -> Self {
        if blocks == 0 {
            Self::default()
        } else {
            Self { seconds: self.seconds.max(1), blocks, is_batched: false, ..self }
        }
    }

    /// Sets the block fields. At least one block and one second pass.
    #[must_use]
    pub fn with_block(self, block: BlockWords) -> Self {
        Self { seconds: self.seconds.max(1), blocks: self.blocks.max(1), block, is_batched: false }
    }

    /// Whether this step is possible on a real chain.
    #[must_use]
    pub fn is_possible(self) -> bool {
        (self.seconds == 0) == (self.blocks == 0) && (self.blocks > 0 || self.block == BlockWords::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn step(seconds: u64, blocks: u64) -> EnvStep {
        EnvStep { seconds, blocks, ..EnvStep::default() }
    }

    #[test]
    fn steps_count_blocks() {
        let blocks = [0, 5, 6, 12, 86_400].map(|seconds| EnvStep::of_seconds(seconds).blocks);
        assert_eq!(blocks, [0, 1, 1, 1, 7_200]);
    }

    #[test]
    fn seconds_pass_exactly_when_blocks_do() {
        for (before, seconds, after) in [
            (step(0, 0), 5, step(5, 1)),
            (step(24, 2), 5, step(5, 2)),
            (step(24, 2), 0, step(0, 0)),
            (step(7, 0), 8, step(8, 1)),
        ] {
            assert_eq!(before.with_seconds(seconds), after);
        }
        for (before, blocks, after) in [
            (step(0, 0), 5, step(1, 5)),
            (step(24, 2), 5, step(24, 5)),
            (step(24, 2), 0, step(0, 0)),
            (step(0, 7), 8, step(1, 8)),
        ] {
            assert_eq!(before.with_blocks(blocks), after);
        }
        assert_eq!(
            [step(0, 0), step(1, 1), step(5, 0), step(0, 5)].map(EnvStep::is_possible),
            [true, true, false, false]
        );
    }

    #[test]
    fn changing_a_block_field_advances_the_block() {
        let block = BlockWords { base_fee: Some(7), ..BlockWords::default() };
        assert_eq!(step(0, 0).with_block(block), EnvStep { block, ..step(1, 1) });
        assert_eq!(step(24, 2).with_block(block), EnvStep { block, ..step(24, 2) });
        assert!(!EnvStep { block, ..step(0, 0) }.is_possible());
        assert_eq!(
            step(24, 2).with_block(block).with_blocks(0),
            step(0, 0),
            "without a block there are no words of it"
        );
    }
}
