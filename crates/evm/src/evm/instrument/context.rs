//! Reads the position and operands of the instruction that is about to run.

use crate::evm::{frame::selector_of, hooks::Machine};
use alloy_primitives::U256;
use revm::interpreter::{
    InstructionContext,
    interpreter::EthInterpreter,
    interpreter_types::{Jumps, MemoryTr},
};

pub(super) type At<'a> = InstructionContext<'a, Machine, EthInterpreter>;

/// The pc of the current instruction. revm has already advanced the instruction pointer by one.
#[inline]
pub(super) fn pc(at: &At<'_>) -> usize {
    at.interpreter.bytecode.pc() - 1
}

/// The word at `depth` from the top, if there is one.
#[inline]
pub(super) fn peek(at: &At<'_>, depth: usize) -> Option<U256> {
    let stack = at.interpreter.stack.data();
    stack.len().checked_sub(depth + 1).map(|index| stack[index])
}

/// The selector of the running frame.
pub(super) fn selector(at: &At<'_>) -> Option<[u8; 4]> {
    selector_of(at.interpreter)
}

/// Copies a memory range; `None` if it is longer than `most` or extends past allocated memory.
pub(super) fn memory(at: &At<'_>, offset: U256, length: U256, most: usize) -> Option<Vec<u8>> {
    let (offset, length) = (usize::try_from(offset).ok()?, usize::try_from(length).ok()?);
    let end = offset.checked_add(length)?;
    (length <= most && end <= at.interpreter.memory.size()).then(|| at.interpreter.memory.slice(offset..end).to_vec())
}
