//! [`Paths`] over-approximates all executions of a program, given that some bits of storage are zero. Arguments, block
//! values, immutables, other storage and the results of calls are unknown.

use super::word::{ONE, Region, Terms, UNKNOWN, Word, ZERO};
use alloy_primitives::{U256, b256};
use bellwether_analysis::lookahead::is_arithmetic;
use bellwether_evm::code::{BlockId, Program};
use revm::bytecode::opcode::{self as op, OpCode};
use std::collections::{BTreeMap, BTreeSet};

/// The limit on the blocks visited, each weighted by its stack height. Heuristic.
const MAX_WORK: usize = 400_000;
/// The implementation slot of ERC-1967.
const IMPLEMENTATION: U256 =
    U256::from_be_bytes(b256!("360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc").0);

/// An edge between blocks, after the last block that maps to a source. That block tells the uses of a compiler's helper apart.
pub(super) type Edge = (BlockId, BlockId, BlockId);

/// Some bits of each slot in a region.
pub(super) type Bits = BTreeMap<Region, U256>;

fn merge(into: &mut Bits, from: &Bits) {
    from.iter().for_each(|(region, bits)| *into.entry(*region).or_default() |= *bits);
}

fn bits_in(writes: &Bits, region: Region) -> U256 {
    writes.iter().filter(|(it, _)| it.covers(region)).fold(U256::ZERO, |all, (_, bits)| all | *bits)
}

#[derive(Debug, Default)]
pub(super) struct Paths {
    pub(super) may_succeed: bool,
    pub(super) reads: BTreeSet<Region>,
    /// The bits that another call may see set.
    pub(super) writes: Bits,
    /// The edges that are the only way out of their block, for some call stack.
    pub(super) forced: BTreeSet<Edge>,
    /// The blocks that revert with data, each after its last source block.
    pub(super) errors: BTreeSet<(BlockId, BlockId)>,
}

/// A block in one context. The frames that meet at a point are joined.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Point {
    block: BlockId,
    source_block: BlockId,
    /// The stack's words as jump targets.
    returns: Vec<Option<BlockId>>,
}

#[derive(Clone, PartialEq)]
struct Frame {
    stack: Vec<Word>,
    /// The two words of memory in which the compiler hashes slots. No computed pointer leads there.
    scratch: [Word; 2],
    /// The numbers of writes so far. Loads from one address are equal while these are.
    memory_version: Word,
    storage_version: Word,
    writes: Bits,
}

impl Frame {
    fn words(&mut self) -> impl Iterator<Item = &mut Word> {
        self.stack.iter_mut().chain(&mut self.scratch).chain([&mut self.memory_version, &mut self.storage_version])
    }
}

impl Paths {
    /// The paths of one function, or of the whole program. `None` if a jump target is unknown or the limit is reached.
    pub(super) fn of(program: &Program, selector: Option<[u8; 4]>, zero: &Bits, terms: &mut Terms) -> Option<Self> {
        let mut walk = Walk { program, selector, zero, terms, paths: Self::default() };
        let start = Frame {
            stack: Vec::new(),
            scratch: [UNKNOWN; 2],
            memory_version: ZERO,
            storage_version: ZERO,
            writes: Bits::new(),
        };
        let first = program.block_ids().next()?;
        let mut pending = vec![(first, first, start)];
        let mut seen: BTreeMap<Point, (Frame, Vec<BlockId>)> = BTreeMap::new();
        let mut work = MAX_WORK;
        while let Some((block, source_block, mut frame)) = pending.pop() {
            work = work.checked_sub(1 + frame.stack.len())?;
            let source_block = if program.is_in_source(program.block(block).last) { block } else { source_block };
            let point = Point { block, source_block, returns: frame.stack.iter().map(|it| walk.target(*it)).collect() };
            if let Some((known, _)) = seen.get_mut(&point) {
                frame.words().zip(known.words()).for_each(|(new, old)| *new = walk.terms.join(*old, *new));
                merge(&mut frame.writes, &known.writes);
                if frame == *known {
                    continue;
                }
            }
            let entered = frame.clone();
            let next = walk.run(&point, &mut frame)?;
            pending.extend(next.iter().map(|it| (*it, source_block, frame.clone())));
            seen.insert(point, (entered, next));
        }
        let forced = seen.iter().filter(|(_, (_, next))| next.len() == 1);
        Some(Self {
            forced: forced.map(|(at, (_, next))| (at.source_block, at.block, next[0])).collect(),
            ..walk.paths
        })
    }

    pub(super) fn may_set(&self, region: Region) -> U256 {
        bits_in(&self.writes, region)
    }
}

struct Walk<'a> {
    program: &'a Program,
    selector: Option<[u8; 4]>,
    zero: &'a Bits,
    terms: &'a mut Terms,
    paths: Paths,
}

impl Walk<'_> {
    fn target(&self, word: Word) -> Option<BlockId> {
        if let Word::Constant(pc) = word { self.program.jump_target(pc) } else { None }
    }

    /// Runs a block, and returns its possible successors.
    fn run(&mut self, point: &Point, frame: &mut Frame) -> Option<Vec<BlockId>> {
        let program = self.program;
        let behind = program.block_behind(point.block);
        for instruction in program.instructions_of(program.block(point.block)) {
            let (opcode, height) = (instruction.opcode, frame.stack.len());
            let lowest = height.checked_sub(instruction.inputs())?;
            if let Some(word) = instruction.pushed(&program.code) {
                // Deployment fills in immutables and the addresses of libraries.
                let is_placeholder = instruction.immediate >= 20 && word.is_zero();
                frame.stack.push(if is_placeholder { UNKNOWN } else { Word::Constant(word) });
                continue;
            }
            match opcode {
                op::DUP1..=op::DUP16 => frame.stack.push(frame.stack[lowest]),
                op::SWAP1..=op::SWAP16 => frame.stack.swap(lowest, height - 1),
                op::JUMP => return Some(vec![self.target(frame.stack.pop()?)?]),
                op::JUMPI => {
                    let (target, condition) = (self.target(frame.stack.pop()?), frame.stack.pop()?);
                    return Some(match condition {
                        Word::Constant(it) if it.is_zero() => vec![behind?],
                        Word::Constant(_) => vec![target?],
                        Word::Term(..) => vec![target?, behind?],
                    });
                }
                op::STOP | op::RETURN | op::SELFDESTRUCT => {
                    self.paths.may_succeed = true;
                    merge(&mut self.paths.writes, &frame.writes);
                    return Some(Vec::new());
                }
                op::REVERT | op::INVALID => {
                    if opcode == op::REVERT && frame.stack[lowest] != ZERO {
                        self.paths.errors.insert((point.source_block, point.block));
                    }
                    return Some(Vec::new());
                }
                _ => {
                    let inputs = Vec::from_iter(frame.stack.drain(lowest..).rev());
                    let result = self.result(opcode, &inputs, frame);
                    self.write(opcode, &inputs, frame);
                    frame.stack.extend((OpCode::new(opcode)?.info().outputs() > 0).then_some(result));
                }
            }
        }
        Some(vec![behind?])
    }

    fn result(&mut self, opcode: u8, inputs: &[Word], frame: &Frame) -> Word {
        match opcode {
            _ if is_arithmetic(opcode) => {
                self.dispatch(opcode, inputs).unwrap_or_else(|| self.terms.compute(opcode, inputs))
            }
            op::CALLDATALOAD | op::CALLDATASIZE | op::CALLER | op::CALLVALUE | op::TIMESTAMP | op::NUMBER => {
                self.terms.term(opcode, inputs)
            }
            op::KECCAK256 if *inputs == [ZERO, number(32)] => self.terms.term(opcode, &frame.scratch[..1]),
            op::KECCAK256 if *inputs == [ZERO, number(64)] => self.terms.term(opcode, &frame.scratch),
            op::KECCAK256 => Word::Term(None, Region::Hashed, U256::MAX),
            op::MLOAD => self.terms.term(opcode, &[inputs[0], frame.memory_version]),
            op::SLOAD => {
                let region = self.terms.region(inputs[0]);
                self.paths.reads.insert(region);
                let bits = self.zero.get(&region).map_or(U256::MAX, |zero| !*zero | bits_in(&frame.writes, region));
                self.terms.term(opcode, &[inputs[0], frame.storage_version]).within(bits)
            }
            _ => UNKNOWN,
        }
    }

    /// The result of one of the dispatcher's instructions, if the selector decides it.
    fn dispatch(&mut self, opcode: u8, inputs: &[Word]) -> Option<Word> {
        let selector = number(u32::from_be_bytes(self.selector?));
        let (head, size) = (self.terms.term(op::CALLDATALOAD, &[ZERO]), self.terms.term(op::CALLDATASIZE, &[]));
        match opcode {
            op::SHR if *inputs == [number(224), head] => Some(selector),
            op::DIV if *inputs == [head, Word::Constant(U256::ONE.wrapping_shl(224))] => Some(selector),
            op::LT if *inputs == [size, number(4)] => Some(ZERO),
            _ => None,
        }
    }

    /// Applies an instruction's effects on memory and storage.
    fn write(&mut self, opcode: u8, inputs: &[Word], frame: &mut Frame) {
        let delegates = matches!(opcode, op::DELEGATECALL | op::CALLCODE);
        let calls = delegates || matches!(opcode, op::CALL | op::STATICCALL | op::CREATE | op::CREATE2);
        let copies = matches!(
            opcode,
            op::CALLDATACOPY | op::CODECOPY | op::EXTCODECOPY | op::RETURNDATACOPY | op::MCOPY | op::MSTORE8
        );
        match opcode {
            op::SSTORE if inputs[1] != ZERO => {
                *frame.writes.entry(self.terms.region(inputs[0])).or_default() |= inputs[1].bits();
            }
            op::MSTORE if inputs[0] == ZERO => frame.scratch[0] = inputs[1],
            op::MSTORE if inputs[0] == number(32) => frame.scratch[1] = inputs[1],
            op::MSTORE if matches!(inputs[0], Word::Constant(at) if at.bit_len() <= 6) => frame.scratch = [UNKNOWN; 2],
            _ if calls || copies => frame.scratch = [UNKNOWN; 2],
            _ => {}
        }
        // After an upgrade, the storage belongs to other code.
        if delegates && !frame.writes.contains_key(&Region::Slot(IMPLEMENTATION)) {
            frame.writes.insert(Region::Any, U256::MAX);
        }
        if calls {
            merge(&mut self.paths.writes, &frame.writes);
        }
        if calls || opcode == op::SSTORE {
            frame.storage_version = self.terms.compute(op::ADD, &[frame.storage_version, ONE]);
        }
        if calls || copies || opcode == op::MSTORE {
            frame.memory_version = self.terms.compute(op::ADD, &[frame.memory_version, ONE]);
        }
    }
}

fn number(value: u32) -> Word {
    Word::Constant(U256::from(value))
}
