//! The [`Distance`] between the operands of a comparison.

use alloy_primitives::U256;
use bellwether_evm::evm::Branch;

/// Operands with at most this many bits are counts or dates, and have no relative distance. Heuristic.
const SMALL_BITS: usize = 32;

#[derive(Debug, Clone, Copy)]
pub struct Distance {
    pub absolute: U256,
    /// The smaller operand.
    least: U256,
}

impl Default for Distance {
    /// An unknown distance.
    fn default() -> Self {
        Self { absolute: U256::MAX, least: U256::ZERO }
    }
}

impl Distance {
    pub fn of(branch: &Branch) -> Self {
        Self { absolute: branch.cost(), least: branch.left.min(branch.right) }
    }

    /// The distance between two words, whether they are signed or not.
    pub(super) fn between(left: U256, right: U256) -> Self {
        Self { absolute: left.wrapping_sub(right).min(right.wrapping_sub(left)), least: left.min(right) }
    }

    /// The distance as a part of the operands' size, in units of 2^-64. Smaller amounts lower the absolute distance of
    /// `paid * 100 <= shares * 115`, but only a better rate lowers this one.
    pub fn relative(self) -> Option<U256> {
        (self.least.bit_len() > SMALL_BITS).then(|| self.absolute.saturating_shl(64) / self.least)
    }
}
