//! A [`Disassembly`] is what bytecode alone tells: instructions, blocks and conditions. Most contracts have the same code in the
//! base and in consecutive builds, so their programs share one.

use super::{
    block::{self, Block, BlockId},
    condition::Conditions,
    instruction::{self, Instruction, disassemble},
    offset_index::OffsetIndex,
};
use alloy_primitives::{B256, Bytes, keccak256};
use bellwether_source::compile::Bytecode;
use parking_lot::Mutex;
use revm::bytecode::opcode;
use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
};

/// Trailing data longer than this is not disassembled. A test contract can embed megabytes of other contracts' code,
/// and each decoded byte costs about 25 bytes of tables.
pub(super) const MAX_DATA_READ: usize = 32 << 10;

/// Decoded bytecode.
#[derive(Debug)]
pub struct Disassembly {
    /// The bytes, as compiled.
    pub code: Bytes,
    /// The instructions, in order. Large trailing data is omitted.
    pub instructions: Vec<Instruction>,
    /// The basic blocks, in order.
    pub blocks: Vec<Block>,
    /// The conditions that its JUMPIs test.
    pub conditions: Conditions,
    /// The pcs of the comparisons that feed branch conditions, in order. A `site` is an index into this list.
    pub sites: Vec<u32>,
    pub(super) code_hash: B256,
    read_length: usize,
    instruction_at: OffsetIndex,
    /// The block of each instruction.
    block_at: Vec<BlockId>,
}

impl Disassembly {
    /// Decodes the code, unless a program with the same code is alive.
    pub(super) fn of(bytecode: &Bytecode) -> Arc<Self> {
        static ALIVE: Mutex<BTreeMap<(B256, usize), Weak<Disassembly>>> = Mutex::new(BTreeMap::new());
        let hash = keccak256(&bytecode.code);
        let key = (hash, bytecode.map.len());
        if let Some(known) = ALIVE.lock().get(&key).and_then(Weak::upgrade) {
            return known;
        }
        let decoded = Arc::new(Self::new(bytecode, hash));
        let mut alive = ALIVE.lock();
        alive.retain(|_, known| known.strong_count() > 0);
        alive.insert(key, Arc::downgrade(&decoded));
        decoded
    }

    fn new(bytecode: &Bytecode, code_hash: B256) -> Self {
        let code = bytecode.code.clone();
        let read_length = length_to_read(bytecode);
        let mut instructions = disassemble(&code[..read_length]);
        let mut blocks = block::cut(&instructions);
        let mut conditions = Conditions::read(&code, &instructions, &blocks);
        instructions.shrink_to_fit();
        blocks.shrink_to_fit();
        conditions.tests.shrink_to_fit();
        conditions.stack_effects.shrink_to_fit();
        let mut block_at = Vec::with_capacity(instructions.len());
        for (index, block) in (0..).zip(&blocks) {
            block_at.resize(block.instructions.end as usize, BlockId(index));
        }
        Self {
            sites: conditions.sites().into_iter().collect(),
            instruction_at: OffsetIndex::new(instructions.iter().map(|instruction| instruction.pc)),
            code,
            instructions,
            blocks,
            conditions,
            code_hash,
            read_length,
            block_at,
        }
    }

    /// The number of bytes that were read as instructions.
    pub(crate) fn read_length(&self) -> usize {
        self.read_length
    }

    /// The index of the instruction at `pc`.
    #[inline]
    pub(super) fn index_of(&self, pc: u32) -> Option<usize> {
        self.instruction_at.get(pc as usize).map(|index| index as usize)
    }

    /// The block that holds the instruction at `pc`.
    #[inline]
    pub fn block_of(&self, pc: u32) -> Option<BlockId> {
        self.index_of(pc).map(|index| self.block_at[index])
    }
}

/// The number of bytes to disassemble: all of them or, if the trailing data is large, up to and including the `INVALID`
/// that ends the code.
fn length_to_read(bytecode: &Bytecode) -> usize {
    let Bytecode { code, map, .. } = bytecode;
    match instruction::instructions(code).nth(map.len()) {
        Some(Instruction { pc, opcode: opcode::INVALID, .. }) if code.len() - pc as usize > MAX_DATA_READ => {
            pc as usize + 1
        }
        _ => code.len(),
    }
}
