//! A [`Program`] is a contract's creation or runtime code, decoded into instructions, blocks, branches and source
//! locations.

use super::{
    block::{Block, BlockId, Exit},
    disassembly::Disassembly,
    instruction::Instruction,
    memo::Memo,
};
use alloy_primitives::U256;
use bellwether_source::compile::{Bytecode, ContractId, Jump, Link, SourceElement, SourceId, SourceMap};
use revm::bytecode::opcode;
use std::{
    any::{Any, TypeId},
    collections::{BTreeMap, BTreeSet},
    ops::Deref,
    sync::{Arc, OnceLock},
};

/// Identifies a program. A contract keeps the ids of its programs from build to build (see [`Numbering`](super::Numbering)).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ProgramId(pub u32);

/// The time at which code runs: once at deployment, or afterwards.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Stage {
    /// Creation code.
    Creation,
    /// Deployed code.
    Runtime,
}

/// The code of a contract at one stage.
#[derive(Debug)]
pub struct Program {
    /// The contract whose code it is.
    pub contract: ContractId,
    /// Creation code or deployed code.
    pub stage: Stage,
    pub(crate) disassembly: Arc<Disassembly>,
    pub(super) links: Vec<Link>,
    map: SourceMap,
    constants: OnceLock<BTreeSet<U256>>,
    sources: OnceLock<BTreeSet<SourceId>>,
    opcodes: OnceLock<U256>,
    failing_functions: Memo<[u8; 4], bool>,
    pub(super) written_jumps: OnceLock<Vec<u32>>,
    pub(super) source_jumps: OnceLock<Vec<u32>>,
    /// The JUMPIs of each source branch, by the first of them, each with the side that a true condition takes.
    pub(super) branch_copies: OnceLock<BTreeMap<u32, Vec<(u32, bool)>>>,
    function_entries: OnceLock<BTreeSet<BlockId>>,
    analyses: Memo<TypeId, Arc<dyn Any + Send + Sync>>,
}

impl Deref for Program {
    type Target = Disassembly;

    #[inline]
    fn deref(&self) -> &Disassembly {
        &self.disassembly
    }
}

impl Program {
    /// Reads the code of `contract`.
    pub fn new(contract: ContractId, stage: Stage, bytecode: &Bytecode) -> Self {
        Self {
            contract,
            stage,
            disassembly: Disassembly::of(bytecode),
            links: bytecode.links.clone(),
            map: bytecode.map.clone(),
            constants: OnceLock::new(),
            sources: OnceLock::new(),
            opcodes: OnceLock::new(),
            failing_functions: Memo::default(),
            written_jumps: OnceLock::new(),
            source_jumps: OnceLock::new(),
            branch_copies: OnceLock::new(),
            function_entries: OnceLock::new(),
            analyses: Memo::default(),
        }
    }

    /// The analysis of this type, computed once for all builds that share the program. It may read only the program's
    /// contract and the sources that the program maps to.
    pub fn analysis<T: Any + Send + Sync>(&self, compute: impl FnOnce() -> T) -> Arc<T> {
        let kept = self.analyses.get(TypeId::of::<T>(), |_| Arc::new(compute()));
        kept.downcast().expect("an analysis is kept under its own type")
    }

    /// The sources that its instructions map to.
    pub(super) fn sources(&self) -> &BTreeSet<SourceId> {
        self.sources.get_or_init(|| self.map.elements().filter_map(|element| element.source).collect())
    }

    /// The first eight bytes of the Keccak-256 of the compiled code. It identifies the program across processes.
    pub fn hash(&self) -> u64 {
        (U256::from_be_bytes(self.code_hash.0) >> 192_usize).saturating_to()
    }

    /// The source range of the instruction at `pc`.
    pub fn element(&self, pc: u32) -> Option<&SourceElement> {
        self.map.get(self.index_of(pc)?)
    }

    /// Whether the source contains the instruction at `pc`: false in the dispatcher and in code that the compiler adds.
    pub fn is_in_source(&self, pc: u32) -> bool {
        let whole = self.element(0).map(|element| element.span);
        self.element(pc).is_some_and(|element| element.source.is_some() && Some(element.span) != whole)
    }

    /// Whether an instruction of the code, and not of the trailing data, has this opcode.
    pub fn has_opcode(&self, opcode: u8) -> bool {
        let opcodes = self.opcodes.get_or_init(|| {
            let mut bits = U256::ZERO;
            self.instructions[..self.mapped_instructions()].iter().for_each(|it| bits.set_bit(it.opcode.into(), true));
            bits
        });
        opcodes.bit(opcode.into())
    }

    /// Whether a function may fail in every call. Caches the analysis `compute` for all builds that share the program.
    pub fn may_always_fail(&self, selector: [u8; 4], compute: impl FnOnce() -> bool) -> bool {
        self.failing_functions.get(selector, |_| compute())
    }

    /// The block that starts at `pc`, if `pc` is a valid jump target.
    #[inline]
    pub fn jump_target(&self, pc: U256) -> Option<BlockId> {
        let pc = u32::try_from(pc).ok()?;
        let id = self.block_of(pc)?;
        let first = self.instructions_of(self.block(id)).first()?;
        (first.pc == pc && first.opcode == opcode::JUMPDEST).then_some(id)
    }

    /// The target of a block's final jump, if the destination is pushed right before the jump.
    pub fn jumps_to(&self, block: &Block) -> Option<BlockId> {
        let [.., push, _] = self.instructions_of(block) else { return None };
        self.jump_target(push.pushed(&self.code)?)
    }

    /// Whether a block ends with the call of an internal function.
    pub(crate) fn calls_function(&self, block: &Block) -> bool {
        block.exit == Exit::Jump && self.element(block.last).is_some_and(|element| element.jump == Jump::In)
    }

    /// The blocks at which internal functions begin.
    pub(super) fn function_entries(&self) -> &BTreeSet<BlockId> {
        self.function_entries.get_or_init(|| {
            self.blocks
                .iter()
                .filter(|block| self.calls_function(block))
                .filter_map(|block| self.jumps_to(block))
                .collect()
        })
    }

    /// All block ids, in order.
    pub fn block_ids(&self) -> impl Iterator<Item = BlockId> + use<> {
        (0..self.blocks.len() as u32).map(BlockId)
    }

    /// The fall-through successor of a block, if any.
    pub fn block_behind(&self, id: BlockId) -> Option<BlockId> {
        let next = BlockId(id.0 + 1);
        ((next.0 as usize) < self.blocks.len()).then_some(next)
    }

    /// The blocks that are code and not trailing data.
    pub fn code_blocks(&self) -> impl ExactSizeIterator<Item = BlockId> + use<> {
        let mapped = self.mapped_instructions() as u32;
        let count = self.blocks.partition_point(|block| block.instructions.start < mapped);
        (0..count as u32).map(BlockId)
    }

    /// A block by id.
    pub fn block(&self, id: BlockId) -> &Block {
        &self.blocks[id.0 as usize]
    }

    /// The instructions of a block.
    pub fn instructions_of(&self, block: &Block) -> &[Instruction] {
        &self.instructions[block.instructions.start as usize..block.instructions.end as usize]
    }

    /// Whether the block raises a `Panic(uint256)`, judging by the selector that it pushes.
    pub fn is_panic(&self, block: &Block) -> bool {
        self.instructions_of(block).iter().any(|instruction| {
            instruction
                .pushed(&self.code)
                .is_some_and(|word| word == U256::from(PANIC_SELECTOR) || word == U256::from(PANIC_SELECTOR) << 224)
        })
    }

    /// Whether the block raises `Panic(1)`, as a failing `assert` does.
    pub fn is_failing_assertion(&self, block: &Block) -> bool {
        self.panics_with(block, 0x01)
    }

    /// Whether the block raises a `Panic` with this code.
    pub(super) fn panics_with(&self, block: &Block, code: u8) -> bool {
        let pushed = |instruction: &Instruction| instruction.pushed(&self.code);
        let is_code = |three: &[Instruction]| {
            let [word, at, store] = three else { return false };
            (pushed(word), pushed(at), store.opcode) == (Some(U256::from(code)), Some(U256::from(4)), opcode::MSTORE)
        };
        self.is_panic(block) && self.instructions_of(block).windows(3).any(is_code)
    }

    /// Whether the block reverts, panics or halts exceptionally.
    pub fn fails(&self, block: &Block) -> bool {
        matches!(block.exit, Exit::Revert | Exit::Fail) || self.is_panic(block)
    }

    /// The number of instructions in the source map, which excludes trailing data.
    pub fn mapped_instructions(&self) -> usize {
        self.map.len().min(self.instructions.len())
    }

    /// The constants that the code pushes, without jump targets and masks: words that conditions are likely to compare with.
    pub fn constants(&self) -> &BTreeSet<U256> {
        self.constants.get_or_init(|| {
            let targets: BTreeSet<U256> =
                self.instructions.iter().filter(|i| i.opcode == opcode::JUMPDEST).map(|i| U256::from(i.pc)).collect();
            self.instructions[..self.mapped_instructions()]
                .iter()
                .filter(|instruction| instruction.immediate > 0)
                .filter_map(|instruction| instruction.pushed(&self.code))
                .filter(|word| !targets.contains(word))
                .collect()
        })
    }
}

/// The selector of `Panic(uint256)`.
pub const PANIC_SELECTOR: u32 = 0x4e48_7b71;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::code::disassembly::MAX_DATA_READ;
    use bellwether_source::compile::Span;

    /// Three instructions and `data` bytes after them. The source map covers the first `mapped` instructions.
    fn program(mapped: usize, data: usize) -> Program {
        let code = [&[opcode::PUSH1, 1, opcode::POP, opcode::STOP, opcode::INVALID][..], &vec![opcode::JUMPDEST; data]]
            .concat();
        let map = vec![SourceElement { source: None, span: Span::default(), jump: Jump::Regular }; mapped]
            .into_iter()
            .collect();
        Program::new(ContractId(0), Stage::Runtime, &Bytecode { code: code.into(), links: Vec::new(), map })
    }

    #[test]
    fn large_trailing_data_is_not_decoded() {
        let large = program(3, MAX_DATA_READ);
        assert_eq!((large.instructions.len(), large.read_length(), large.code.len()), (4, 5, 5 + MAX_DATA_READ));
        assert_eq!(large.block_of(5), None);
        assert_eq!(program(3, 100).instructions.len(), 104);
    }

    #[test]
    fn programs_with_the_same_code_share_their_disassembly() {
        let [one, same, other] = [7, 7, 8].map(|data| program(3, data));
        assert!(Arc::ptr_eq(&one.disassembly, &same.disassembly) && !Arc::ptr_eq(&one.disassembly, &other.disassembly));
    }

    #[test]
    fn code_that_the_source_map_does_not_cover_is_read() {
        for mapped in [0, 2] {
            assert_eq!(program(mapped, MAX_DATA_READ).read_length(), 5 + MAX_DATA_READ);
        }
    }
}
