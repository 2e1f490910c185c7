//! [`Code`] is a program prepared for the analysis: the word that each instruction pushes, the valid jump destinations, and the
//! bytes that differ between compiled and deployed code.

use super::domain::{Inputs, Word, Words};
use alloy_primitives::U256;
use bellwether_evm::code::{BlockId, Instruction, Program, Stage};
use std::{ops::Range, sync::Arc};

/// A program, ready to be stepped through.
#[derive(Debug)]
pub(super) struct Code {
    pub(super) program: Arc<Program>,
    /// The word that each instruction pushes; a placeholder for non-PUSH instructions.
    pushes: Vec<Word>,
    /// Byte ranges of deployed code that may hold anything: immutables and addresses of libraries.
    loose: Vec<Range<usize>>,
}

impl Code {
    pub(super) fn new(program: Arc<Program>, loose: &[(usize, usize)], words: &mut Words) -> Self {
        let loose: Vec<Range<usize>> = loose.iter().map(|(start, length)| *start..start + length).collect();
        let zero = words.known(U256::ZERO);
        let push = |instruction: &Instruction| {
            let Some(value) = instruction.pushed(&program.code) else { return zero };
            let start = instruction.pc as usize + 1;
            let known = words.known(value);
            if !meets(&loose, start..start + usize::from(instruction.immediate)) {
                return known;
            }
            // The value is unknown, but identical on every execution of this instruction.
            let at = words.known(U256::from(instruction.pc));
            words.made(instruction.opcode, Inputs::One(at)).unwrap_or(zero)
        };
        let pushes = program.instructions.iter().map(push).collect();
        Self { program, pushes, loose }
    }

    /// The word that the instruction at this index pushes.
    pub(super) fn push(&self, instruction: u32) -> Word {
        self.pushes[instruction as usize]
    }

    /// A range of the deployed code, zero-padded past its end. `None` if the bytes are unknown.
    pub(super) fn bytes(&self, range: Range<usize>) -> Option<Vec<u8>> {
        let code = &self.program.code;
        // Constructor arguments follow the creation code.
        let is_known = self.program.stage == Stage::Runtime || range.end <= code.len();
        if !is_known || meets(&self.loose, range.clone()) {
            return None;
        }
        Some(range.map(|at| code.get(at).copied().unwrap_or(0)).collect())
    }

    /// The destination of a jump to `target`.
    pub(super) fn jump(&self, target: U256) -> Landing {
        if let Some(block) = self.program.jump_target(target) {
            return Landing::Block(block);
        }
        // Other targets within the code are invalid, but the bytes appended to creation code are unknown.
        u32::try_from(target)
            .ok()
            .filter(|pc| self.program.block_of(*pc).is_none())
            .map_or(Landing::Nowhere, |pc| self.behind(pc))
    }

    /// The fall-through successor of a block.
    pub(super) fn fall(&self, block: BlockId) -> Landing {
        let next = self.program.block_behind(block);
        next.map_or_else(|| self.behind(self.program.code.len() as u32), Landing::Block)
    }

    fn behind(&self, pc: u32) -> Landing {
        let is_argument = self.program.stage == Stage::Creation && pc as usize >= self.program.code.len();
        if is_argument { Landing::Unknown } else { Landing::Nowhere }
    }

    /// Whether this word is a valid jump destination.
    pub(super) fn is_destination(&self, words: &Words, word: Word) -> bool {
        words.value(word).is_some_and(|value| matches!(self.jump(value), Landing::Block(_)))
    }
}

/// The destination of a jump or a fall-through.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Landing {
    /// A block of the program.
    Block(BlockId),
    /// No destination: the frame halts.
    Nowhere,
    /// An unknown destination, such as bytes outside the program.
    Unknown,
}

fn meets(loose: &[Range<usize>], range: Range<usize>) -> bool {
    loose.iter().any(|other| other.start < range.end && range.start < other.end)
}
