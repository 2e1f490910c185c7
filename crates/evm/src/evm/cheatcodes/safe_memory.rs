//! `expectSafeMemory`: a frame reverts when it writes or expands memory outside the ranges that the test allows.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::ensure,
    returns,
};
use crate::evm::cheatcode_state::{CHEATCODE_ADDRESS, MAX_EXPECTED};
use alloy_primitives::{Address, keccak256};
use revm::{
    bytecode::opcode as op,
    interpreter::{
        Interpreter,
        interpreter_types::{Jumps, MemoryTr},
    },
};
use std::ops::Range;

const STOP: &str = "stopExpectSafeMemory()";
/// Solidity's scratch space and free memory pointer.
const RESERVED: Range<u64> = 0..0x60;

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Memory safety",
    about: "The first 0x60 bytes may always be written.",
    cheatcodes: &[
        supported("expectSafeMemory(uint64,uint64)", "", allow::<0>, "Allows this call to write only in a range."),
        supported("expectSafeMemoryCall(uint64,uint64)", "", allow::<1>, "The same for the calls that it makes."),
        supported(STOP, "", stop, "Allows this call to write anywhere again."),
    ],
};

fn allow<const DEEPER: usize>(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let range = arguments.u64(0)?..arguments.u64(1)?;
    ensure(!range.is_empty(), "the memory range is empty")?;
    let ranges = call.cheats.safe_memory.entry(call.depth + DEEPER).or_insert_with(|| vec![RESERVED]);
    ensure(ranges.len() < MAX_EXPECTED, "there are too many memory ranges")?;
    ranges.push(range);
    Ok(returns::nothing())
}

fn stop(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    call.cheats.safe_memory.remove(&call.depth);
    Ok(returns::nothing())
}

/// The revert message, if the next instruction writes or expands memory outside `ranges`.
pub(super) fn violation(frame: &Interpreter, ranges: &[Range<u64>]) -> Option<String> {
    let word = |index| frame.stack.peek(index).ok();
    let at = |index| word(index).map(|word| word.saturating_to::<u64>());
    let (opcode, allocated) = (frame.bytecode.opcode(), frame.memory.size() as u64);
    let (start, size, writes) = match opcode {
        op::MSTORE | op::MLOAD => (at(0)?, 32, opcode == op::MSTORE),
        op::MSTORE8 => (at(0)?, 1, true),
        op::CALLDATACOPY | op::CODECOPY | op::RETURNDATACOPY => (at(0)?, at(2)?, true),
        op::EXTCODECOPY => (at(1)?, at(3)?, true),
        op::CALL | op::CALLCODE => (at(5)?, at(6)?, true),
        op::STATICCALL | op::DELEGATECALL => (at(4)?, at(5)?, true),
        op::KECCAK256 | op::LOG0..=op::LOG4 | op::RETURN | op::REVERT => (at(0)?, at(1)?, false),
        op::CREATE | op::CREATE2 => (at(1)?, at(2)?, false),
        _ => return None,
    };
    let last = start.saturating_add(size.saturating_sub(1));
    let expands = allocated <= if opcode == op::MLOAD { start } else { last };
    if !(writes || expands) || ranges.iter().any(|range| range.start <= start && last < range.end) {
        return None;
    }
    // The call that stops the check has to write its own selector.
    let selector = &keccak256(STOP)[..4];
    let stops = match opcode {
        op::MSTORE => word(1)?.to_be_bytes::<32>().starts_with(selector),
        op::CALL => {
            Address::from_word(word(1)?.into()) == CHEATCODE_ADDRESS
                && at(3)?.saturating_add(4) <= allocated
                && *frame.memory.slice_len(at(3)? as usize, 4) == *selector
        }
        _ => false,
    };
    let ranges: Vec<_> = ranges.iter().map(|range| format!("[{:#04X}, {:#04X})", range.start, range.end)).collect();
    let ranges = ranges.join(" U ");
    (!stops)
        .then(|| format!("memory write at offset {start:#04X} of size {size:#04X} not allowed; safe range: {ranges}"))
}
