//! A [`Reach`] is a set of reachable blocks and of exits from the program. Goals have the same form, so one
//! intersection decides whether a goal is reachable.

use super::calls::Callee;
use bellwether_evm::code::BlockId;

/// A bit set of one program's blocks and exits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Reach {
    bits: Vec<u64>,
    /// One bit for each kind of exit.
    exits: u8,
}

/// The kinds of exit from a program.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Beyond {
    /// A call of any code.
    AnyCode,
    /// An unknown jump target, or an exceeded analysis limit.
    Anything,
    /// A possible ether transfer, direct or through delegated code.
    Ether,
    /// A call or a creation that may change another account, and so move tokens.
    Tokens,
}

impl Reach {
    /// The empty set, for a program with this many blocks. With none, it holds only exits and allocates nothing.
    pub(super) fn nothing(blocks: usize) -> Self {
        Self { bits: vec![0; blocks.div_ceil(64)], exits: 0 }
    }

    pub(super) fn add(&mut self, block: BlockId) {
        self.bits[block.0 as usize / 64] |= 1 << (block.0 % 64);
    }

    pub(super) fn add_beyond(&mut self, beyond: Beyond) {
        self.exits |= 1 << beyond as u8;
    }

    /// Adds the code that a call may run.
    pub(super) fn add_call(&mut self, callee: Callee) {
        if callee != Callee::Precompile {
            self.add_beyond(Beyond::AnyCode);
        }
    }

    pub(super) fn contains(&self, block: BlockId) -> bool {
        self.bits.get(block.0 as usize / 64).is_some_and(|word| word & (1 << (block.0 % 64)) != 0)
    }

    pub(super) fn goes_beyond(&self, beyond: Beyond) -> bool {
        self.exits & (1 << beyond as u8) != 0
    }

    pub(super) fn meets(&self, other: &Self) -> bool {
        self.exits & other.exits != 0 || self.bits.iter().zip(&other.bits).any(|(a, b)| a & b != 0)
    }

    /// Adds the elements of `other`.
    pub(super) fn extend(&mut self, other: &Self) {
        self.exits |= other.exits;
        self.bits.iter_mut().zip(&other.bits).for_each(|(a, b)| *a |= b);
    }
}
