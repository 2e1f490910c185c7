//! The work of the cheatcodes that inspect each instruction. While none of them is active, frames run at full speed.

use super::{arbitrary, safe_memory, state_diff};
use crate::evm::{cheatcode_state::Cheats, hooks::Machine};
use alloy_primitives::U256;
use revm::{
    bytecode::opcode as op,
    interpreter::{
        InstructionResult, Interpreter, InterpreterAction,
        interpreter_types::{Jumps, MemoryTr},
    },
};
use std::sync::Arc;

/// Inspects the next instruction of a frame, and returns the action that ends the frame if a cheatcode forbids it. `depth` is the
/// depth of the frame's subcalls.
pub(in crate::evm) fn inspect(
    machine: &mut Machine,
    frame: &mut Interpreter,
    depth: usize,
) -> Option<InterpreterAction> {
    let mut cheats = machine.chain.cheats.take()?;
    before(machine, &mut cheats, frame, depth);
    let violation = cheats.safe_memory.get(&depth).and_then(|ranges| safe_memory::violation(frame, ranges));
    machine.chain.cheats = Some(cheats);
    Some(InterpreterAction::new_return(InstructionResult::Revert, violation?.into_bytes().into(), frame.gas))
}

fn before(machine: &mut Machine, cheats: &mut Cheats, frame: &mut Interpreter, depth: usize) {
    if let Some(caller) = cheats.next_caller.take() {
        frame.input.caller_address = caller;
    }
    let is_paused = cheats.state().is_gas_paused;
    cheats.meter.step(&mut frame.gas, depth, is_paused);
    let (account, opcode) = (frame.input.target_address, frame.bytecode.opcode());
    let Ok(top) = frame.stack.peek(0) else { return };
    if opcode == op::SLOAD {
        arbitrary::fill(machine, cheats, account, top);
    }
    if let Some(diff) = cheats.diff_mut() {
        state_diff::step(machine, diff, frame, depth);
    }
    if matches!(opcode, op::SSTORE | op::KECCAK256) && cheats.state().mappings.is_some() {
        let mappings = Arc::make_mut(cheats.state_mut().mappings.get_or_insert_default());
        let start: usize = top.saturating_to();
        if opcode == op::SSTORE {
            mappings.wrote(account, top);
        } else if frame.stack.peek(1) == Ok(U256::from(64)) && start.saturating_add(64) <= frame.memory.size() {
            mappings.hashed(account, &frame.memory.slice_len(start, 64));
        }
    }
}
