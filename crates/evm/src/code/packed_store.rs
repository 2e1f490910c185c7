//! A store to part of a slot loads the slot, masks the other parts, and adds the new value. That mask may look like the
//! truncation of a cast.

use super::{block::Block, program::Program};
use alloy_primitives::U256;
use revm::bytecode::opcode;

/// Where a word on the stack comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Origin {
    /// It was on the stack before the block, at this depth.
    Entry(usize),
    Constant(U256),
    /// The instruction with this index has computed it.
    Result(usize),
}

/// The `AND`s in a block whose operand is the old word of a slot that the block then stores, by their index.
pub(super) fn masks_of_old_words(program: &Program, block: &Block) -> Vec<usize> {
    let mut stack: Vec<(Origin, Option<Origin>)> = Vec::new();
    let (mut entries, mut masks, mut found) = (0, Vec::new(), Vec::new());
    for index in block.instructions.start as usize..block.instructions.end as usize {
        let instruction = &program.instructions[index];
        while stack.len() < instruction.inputs() {
            stack.insert(0, (Origin::Entry(entries), None));
            entries += 1;
        }
        let deepest = stack.len() - instruction.inputs();
        match instruction.opcode {
            opcode::DUP1..=opcode::DUP16 => stack.push(stack[deepest]),
            opcode::SWAP1..=opcode::SWAP16 => stack.swap(deepest, deepest + instruction.inputs() - 1),
            other => {
                // Each operand comes with the slot whose old word it still holds a part of.
                let operands = stack.split_off(deepest);
                let top = operands.last().map(|(origin, _)| *origin);
                let slot = match other {
                    opcode::SLOAD => top,
                    opcode::AND | opcode::OR => operands.iter().find_map(|(_, slot)| *slot),
                    _ => None,
                };
                if other == opcode::AND {
                    masks.extend(slot.map(|slot| (index, slot)));
                } else if other == opcode::SSTORE && operands[0].1 == top {
                    found.extend(masks.iter().filter(|(_, slot)| Some(*slot) == top).map(|(index, _)| *index));
                }
                let origin = instruction.pushed(&program.code).map_or(Origin::Result(index), Origin::Constant);
                stack.extend(std::iter::repeat_n((origin, slot), instruction.outputs()));
            }
        }
    }
    found
}
