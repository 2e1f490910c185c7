//! Reads the backtrace of a frame from the blocks that it ran: the jumps of the internal calls that are still active.
//! Each jump is paired with the `PUSH` of its destination, so calls that have returned are skipped even where the
//! source map does not mark them.

use super::frame_position::{place, takes_jump};
use bellwether_evm::code::{BlockId, Instruction, Program};
use bellwether_source::compile::{Jump, SourceRange};
use revm::bytecode::opcode;

/// A jump between two source ranges.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum BacktraceStep {
    /// A jump into a function.
    Call { site: SourceRange, callee: SourceRange },
    /// A jump to a `JUMPDEST` whose source range differs from that of the `PUSH` of its address.
    Jump { pushed: SourceRange, reached: SourceRange, is_return: bool },
}

/// The steps that led to the last block of `path`, latest first. If `path` is truncated, searches the `visited` blocks
/// for a return address that was pushed earlier.
pub(super) fn backtrace(
    program: &Program,
    path: &[BlockId],
    visited: impl Iterator<Item = BlockId>,
) -> Vec<BacktraceStep> {
    let mut steps = Vec::new();
    let mut at = path.len().saturating_sub(1);
    while at > 0 {
        let from = path[at - 1];
        let to = path[at];
        if !takes_jump(program, from, to) {
            at -= 1;
            continue;
        }
        if program.element(program.block(from).last).is_some_and(|element| element.jump == Jump::In) {
            steps.extend(call_step(program, from, to));
            at -= 1;
            continue;
        }
        let Some((producer_at, producer)) = producer_of_destination(program, &path[..at]) else {
            if let Some(push) = only_push_of(program, to, visited) {
                steps.extend(jump_step(program, push, from, to));
            }
            break;
        };
        if is_push(producer) {
            steps.extend(jump_step(program, producer, from, to));
            // The blocks between the push of a return address and the return belong to a call that has ended.
            at = producer_at;
        } else {
            at -= 1;
        }
    }
    steps
}

/// The call that ends the block `from`. `None` if the call or its callee is compiler-generated.
fn call_step(program: &Program, from: BlockId, to: BlockId) -> Option<BacktraceStep> {
    let site = place(program, program.block(from).last)?;
    let callee = place(program, program.block(to).start)?;
    Some(BacktraceStep::Call { site, callee })
}

/// The jump that ends the block `from`, given the `push` of its destination. `None` unless the push and the destination
/// map to two different source ranges.
fn jump_step(program: &Program, push: &Instruction, from: BlockId, to: BlockId) -> Option<BacktraceStep> {
    let pushed = place(program, push.pc)?;
    let reached = place(program, program.block(to).start)?;
    if pushed == reached {
        return None;
    }
    // A direct jump follows its push at once. A return address is pushed earlier, before the call.
    let after_push = push.pc + 1 + u32::from(push.immediate);
    let is_return = after_push != program.block(from).last;
    Some(BacktraceStep::Jump { pushed, reached, is_return })
}

/// The instruction that pushes the address of `destination`, if the `visited` blocks have exactly one.
fn only_push_of(
    program: &Program,
    destination: BlockId,
    visited: impl Iterator<Item = BlockId>,
) -> Option<&Instruction> {
    let mut found = None;
    for id in visited {
        for instruction in program.instructions_of(program.block(id)) {
            if pushed_block(program, instruction) != Some(destination) {
                continue;
            }
            if found.is_some() {
                return None;
            }
            found = Some(instruction);
        }
    }
    found
}

/// The block whose address an instruction pushes.
fn pushed_block(program: &Program, instruction: &Instruction) -> Option<BlockId> {
    if !is_push(instruction) {
        return None;
    }
    program.jump_target(instruction.pushed(&program.code)?)
}

/// Whether an instruction is one of `PUSH1` to `PUSH32`.
fn is_push(instruction: &Instruction) -> bool {
    instruction.immediate > 0
}

/// The instruction that produced the destination of the jump at the end of `path`, and the position of its block.
fn producer_of_destination<'a>(program: &'a Program, path: &[BlockId]) -> Option<(usize, &'a Instruction)> {
    // The destination is on top of the stack when the jump runs. Follow it backwards from there.
    let mut depth = 0;
    for (position, id) in path.iter().enumerate().rev() {
        let instructions = program.instructions_of(program.block(*id));
        let is_last_block = position + 1 == path.len();
        // The last block ends with the jump itself.
        for instruction in instructions.iter().rev().skip(usize::from(is_last_block)) {
            match depth_before(instruction, depth) {
                Some(earlier_depth) => depth = earlier_depth,
                None => return Some((position, instruction)),
            }
        }
    }
    None
}

/// The stack depth before an instruction of the value that is at `depth` after it. The top has depth 0. `None` if the
/// instruction produces the value.
fn depth_before(instruction: &Instruction, depth: usize) -> Option<usize> {
    match instruction.opcode {
        opcode::DUP1..=opcode::DUP16 => {
            let copied_depth = usize::from(instruction.opcode - opcode::DUP1);
            if depth == 0 { Some(copied_depth) } else { Some(depth - 1) }
        }
        opcode::SWAP1..=opcode::SWAP16 => {
            let swapped_depth = usize::from(instruction.opcode - opcode::SWAP1) + 1;
            if depth == 0 {
                Some(swapped_depth)
            } else if depth == swapped_depth {
                Some(0)
            } else {
                Some(depth)
            }
        }
        _ if depth < instruction.outputs() => None,
        _ => Some(depth - instruction.outputs() + instruction.inputs()),
    }
}
