//! A [`Superblock`] computes in temporaries, and changes the stack only when it is left.

use super::registers::Register;
use std::ops::Range;

pub(super) struct Superblock {
    pub(super) operations: Box<[Operation]>,
    /// The last one is taken after the last operation.
    pub(super) exits: Box<[Exit]>,
    /// The moves of all exits.
    pub(super) moves: Box<[Move]>,
    /// The heights of the stack at the entry for which it neither underflows nor overflows.
    pub(super) heights: Range<u16>,
}

impl Superblock {
    pub(super) fn bytes(&self) -> usize {
        size_of_val(&*self.operations) + size_of_val(&*self.exits) + size_of_val(&*self.moves)
    }
}

pub(super) struct Operation {
    pub(super) kind: Kind,
    pub(super) pc: u32,
    /// The static gas since the previous operation, including its own.
    pub(super) gas: u16,
    /// The top of the stack first.
    pub(super) inputs: [Register; 2],
    pub(super) output: Register,
}

#[derive(Clone, Copy)]
pub(super) enum Kind {
    Add,
    Sub,
    Mul,
    And,
    Or,
    Xor,
    Not,
    Shl,
    Shr,
    Lt,
    Gt,
    Slt,
    Sgt,
    Eq,
    IsZero,
    Mload,
    Mstore,
    JumpDest,
    /// A JUMPI that takes the exit with this index if its condition is zero.
    ExitIfZero(u8),
    ExitUnlessZero(u8),
    /// Pushes a third or later input for the next `Delegate`.
    Argument,
    /// revm runs the instruction with `count` inputs. Its price depends on the hard fork, and is not in `gas`.
    Delegate {
        opcode: u8,
        count: u8,
    },
}

pub(super) struct Exit {
    /// The static gas since the last operation.
    pub(super) gas: u16,
    pub(super) moves: Range<u16>,
    /// The change in the height of the stack.
    pub(super) growth: i16,
    pub(super) pc: u32,
    pub(super) next: Next,
}

/// What is at the `pc` of an exit.
#[derive(Clone, Copy)]
pub(super) enum Next {
    Superblock,
    /// A JUMP to a computed destination.
    Jump(Register),
    /// An instruction that revm runs on the whole stack, since it may suspend the frame or move the program counter.
    Instruction,
}

#[derive(Clone, Copy)]
pub(super) struct Move {
    pub(super) from: Register,
    pub(super) to: Register,
}
