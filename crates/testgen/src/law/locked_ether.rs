//! The law of a contract that cannot send ether: a test counts the instructions that could.

use crate::last_step::Replay;
use bellwether_analysis::lookahead::Lookahead;
use bellwether_evm::{
    code::{Instruction, Programs, Stage, disassemble},
    evm::CallTarget,
};
use bellwether_oracle::experiment::{Effect, Law};
use revm::bytecode::opcode;
use std::sync::Arc;

pub(super) fn law(last: &Replay<'_>) -> Law {
    let code = if let CallTarget::Account(paid, _) = last.call.target { Some(last.after.code(paid)) } else { None };
    // A test cannot see that no call reaches an instruction.
    let countable = code.filter(|code| !has_unreached_senders(&last.harness.programs, code));
    Law::never(Effect::LockedEther(countable.map(|code| sending_instructions(&code))))
}

/// Whether deployed code has instructions that could send ether, but that no call reaches.
fn has_unreached_senders(programs: &Arc<Programs>, code: &[u8]) -> bool {
    let mut lookahead = Lookahead::new(programs.clone(), []);
    programs.recognise(code, Stage::Runtime).into_iter().any(|id| {
        let program = programs.get(id);
        let mut senders = program.instructions[..program.mapped_instructions()].iter().filter(|it| may_be_sender(it));
        senders.any(|sender| program.block_of(sender.pc).is_some_and(|block| !lookahead.is_reachable(id, block)))
    })
}

/// Counts the instructions that may send ether, from the bytecode alone. The metadata is skipped: the last two bytes
/// give its length.
fn sending_instructions(code: &[u8]) -> usize {
    let metadata = code.last_chunk::<2>().map_or(0, |length| usize::from(u16::from_be_bytes(*length)) + 2);
    let end = code.len().checked_sub(metadata).unwrap_or(code.len());
    disassemble(code).iter().filter(|instruction| (instruction.pc as usize) < end && may_be_sender(instruction)).count()
}

/// Whether an instruction may send ether, or lets other code do so.
fn may_be_sender(instruction: &Instruction) -> bool {
    matches!(
        instruction.opcode,
        opcode::CALL
            | opcode::CALLCODE
            | opcode::DELEGATECALL
            | opcode::SELFDESTRUCT
            | opcode::CREATE
            | opcode::CREATE2
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sending_instructions_exclude_the_metadata() {
        for (code, expected) in [
            (&[][..], 0),
            (&[opcode::CALL], 1),
            (&[opcode::PUSH1, opcode::CALL, opcode::STOP, opcode::CALL, 0, 0], 1),
            (&[opcode::SELFDESTRUCT, opcode::CREATE, opcode::CALL, opcode::CREATE2, 0, 2], 2),
            // No metadata is that long.
            (&[opcode::DELEGATECALL, opcode::CALLCODE, 0xff, 0xfe], 3),
        ] {
            assert_eq!(sending_instructions(code), expected, "{code:02x?}");
        }
    }
}
