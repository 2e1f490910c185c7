//! The backtrace of a frame: the jumps of the internal calls that are still active, read from the blocks that it ran. Each jump is
//! paired with the `PUSH` of its destination, so calls that have returned are skipped even where the source map does not mark them.

use super::frame_position::place;
use bellwether_evm::code::{BlockId, Exit, Instruction, Program};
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
    let (mut steps, mut at) = (Vec::new(), path.len().saturating_sub(1));
    while at > 0 {
        let (before, block) = (program.block(path[at - 1]), program.block(path[at]));
        let jumps = match before.exit {
            Exit::Jump => true,
            Exit::Branch => program.block_behind(path[at - 1]) != Some(path[at]),
            _ => false,
        };
        let reached = place(program, block.start);
        let jump = |push: &Instruction| {
            let (pushed, reached) = place(program, push.pc).zip(reached).filter(|(from, to)| from != to)?;
            Some(BacktraceStep::Jump {
                pushed,
                reached,
                is_return: push.pc + 1 + u32::from(push.immediate) != before.last,
            })
        };
        if !jumps {
            at -= 1;
        } else if program.element(before.last).is_some_and(|element| element.jump == Jump::In) {
            steps.extend(
                place(program, before.last).zip(reached).map(|(site, callee)| BacktraceStep::Call { site, callee }),
            );
            at -= 1;
        } else if let Some((position, producer)) = producer_of_destination(program, &path[..at]) {
            let is_pushed = producer.immediate > 0;
            steps.extend(jump(producer).filter(|_| is_pushed));
            at = if is_pushed { position } else { at - 1 };
        } else {
            let instructions = visited.flat_map(|id| program.instructions_of(program.block(id)));
            let mut pushes = instructions.filter(|instruction| {
                instruction.immediate > 0
                    && instruction.pushed(&program.code).and_then(|to| program.jump_target(to)) == Some(path[at])
            });
            if let (Some(only), None) = (pushes.next(), pushes.next()) {
                steps.extend(jump(only));
            }
            break;
        }
    }
    steps
}

/// The instruction that produced the destination of the jump at the end of `path`, and the position of its block.
fn producer_of_destination<'a>(program: &'a Program, path: &[BlockId]) -> Option<(usize, &'a Instruction)> {
    let blocks = path.iter().enumerate().rev();
    let backwards =
        blocks.flat_map(|(at, id)| program.instructions_of(program.block(*id)).iter().rev().map(move |it| (at, it)));
    // The depth of the destination in the stack after the instruction.
    let mut depth = 0;
    for (position, instruction) in backwards.skip(1) {
        depth = match instruction.opcode {
            dup @ opcode::DUP1..=opcode::DUP16 if depth == 0 => usize::from(dup - opcode::DUP1),
            opcode::DUP1..=opcode::DUP16 => depth - 1,
            swap @ opcode::SWAP1..=opcode::SWAP16 => match usize::from(swap - opcode::SWAP1) + 1 {
                other if depth == 0 => other,
                other if depth == other => 0,
                _ => depth,
            },
            _ if depth < instruction.outputs() => return Some((position, instruction)),
            _ => depth - instruction.outputs() + instruction.inputs(),
        };
    }
    None
}
