//! A [`PushedWord`] is the position-independent operand of a PUSH: a jump destination is a block, whatever its offset.

use alloy_primitives::U256;

/// A PUSH operand, classified by its role.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum PushedWord {
    Constant(U256),
    Block,
    /// An offset or a length of data after the code.
    Data,
    /// A constant that the compiler keeps after the code.
    Kept(u64),
    /// An immutable, identified by a digest of its source text.
    Immutable(u64),
    /// The offset to which the constructor writes an immutable.
    Hole,
    Library(u64),
}
