//! The symbolic state of one call [`Frame`].

use super::formula::NodeId;
use revm::bytecode::opcode as op;
use std::collections::BTreeMap;

/// Input-dependent words, by byte offset. Stale entries are detected on load, by comparison with the concrete value.
pub(crate) type Words = BTreeMap<usize, NodeId>;

/// The parts of a call that depend on inputs.
#[derive(Debug, Clone, Default)]
pub struct Message {
    pub data: Words,
    pub value: Option<NodeId>,
    pub sender: Option<NodeId>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Frame {
    pub(super) message: Message,
    pub(super) stack: Vec<Option<NodeId>>,
    pub(super) memory: Words,
    /// The memory offset for the return data of the pending subcall.
    pub(super) output_at: usize,
}

impl Frame {
    /// Applies an instruction that only pushes a constant or moves words, as most do. Returns whether it is one.
    #[inline(always)]
    pub(super) fn shuffle_stack(&mut self, opcode: u8) -> bool {
        let length = self.stack.len();
        match opcode {
            // PUSH32 may push an immutable.
            op::PUSH0..=op::PUSH31 => self.stack.push(None),
            op::DUP1..=op::DUP16 => {
                if let Some(original) = length.checked_sub(usize::from(opcode - op::DUP1) + 1) {
                    self.stack.push(self.stack[original]);
                }
            }
            op::SWAP1..=op::SWAP16 => {
                if let Some(other) = length.checked_sub(usize::from(opcode - op::SWAP1) + 2) {
                    self.stack.swap(other, length - 1);
                }
            }
            op::POP | op::JUMP => self.stack.truncate(length.saturating_sub(1)),
            op::JUMPDEST => {}
            _ => return false,
        }
        true
    }
}
