//! [`DataFlow`] follows stored values through the stack, memory and calls of one frame, so that a condition knows the writes that it
//! depends on. It follows data only, and not the branches that led to a value.

use crate::model::{Input, WriteId, latest_first};
use alloy_primitives::U256;
use bellwether_evm::evm::MachineState;
use revm::bytecode::{OpCode, opcode};
use std::{cmp::Reverse, collections::BTreeMap, rc::Rc};

/// The most origins of one word. The latest are kept. Heuristic.
const MAX_ORIGINS: usize = 8;
/// A set of a word's bytes has a bit for each, the lowest byte first.
pub(super) const ALL_BYTES: u32 = u32::MAX;

/// A write that some bytes of a word come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Origin {
    /// `None` for storage that no traced step has written.
    pub(super) write: Option<WriteId>,
    pub(super) bytes: u32,
    /// The bytes of the write's slot that they come from.
    slot_bytes: u32,
    /// Whether the bytes were only masked and shifted, as when a variable is taken from a packed slot.
    pub(super) is_copy: bool,
}

impl Origin {
    /// Some bytes of a word in storage.
    pub(super) fn stored(write: Option<WriteId>, bytes: u32) -> Self {
        Self { write, bytes, slot_bytes: bytes, is_copy: true }
    }

    /// What is left once the word's other bytes are cleared.
    fn masked(self, kept: u32) -> Self {
        let bytes = self.bytes & kept;
        let distance = self.slot_bytes.trailing_zeros().wrapping_sub(self.bytes.trailing_zeros());
        let is_only_shifted = self.is_copy && self.bytes.rotate_left(distance) == self.slot_bytes;
        let slot_bytes = if is_only_shifted { bytes.rotate_left(distance) } else { self.slot_bytes };
        Self { bytes, slot_bytes, ..self }
    }
}

/// The origins of a word, the latest first.
#[derive(Debug, Clone, Default)]
pub(super) struct Origins(Option<Rc<[Origin]>>);

impl FromIterator<Origin> for Origins {
    fn from_iter<T: IntoIterator<Item = Origin>>(origins: T) -> Self {
        let mut origins = Vec::from_iter(origins.into_iter().filter(|origin| origin.bytes != 0));
        origins.sort_by_key(|origin| (Reverse(origin.write), origin.is_copy));
        origins.dedup_by(|next, kept| {
            let is_same = (next.write, next.is_copy) == (kept.write, kept.is_copy);
            if is_same {
                kept.bytes |= next.bytes;
                kept.slot_bytes |= next.slot_bytes;
            }
            is_same
        });
        origins.truncate(MAX_ORIGINS);
        Self((!origins.is_empty()).then(|| origins.into()))
    }
}

impl Origins {
    pub(super) fn iter(&self) -> impl Iterator<Item = Origin> {
        self.0.iter().flat_map(|origins| origins.iter().copied())
    }

    pub(super) fn inputs(&self) -> Vec<Input> {
        let inputs = self.iter().filter_map(|origin| Some(Input { write: origin.write?, bytes: origin.slot_bytes }));
        latest_first(inputs.collect())
    }

    /// The origins of a value that is computed from some words.
    pub(super) fn of_result<'a>(operands: impl IntoIterator<Item = &'a Self>) -> Self {
        let origins = operands.into_iter().flat_map(Self::iter).filter(|origin| origin.write.is_some());
        origins.map(|origin| Origin { bytes: ALL_BYTES, is_copy: false, ..origin }).collect()
    }

    fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    fn masked(&self, kept: u32) -> Self {
        self.iter().map(|origin| origin.masked(kept)).collect()
    }

    fn shifted_right(&self, bytes: usize) -> Self {
        let remaining = self.iter().map(|origin| origin.masked(ALL_BYTES << bytes));
        remaining.map(|origin| Origin { bytes: origin.bytes >> bytes, ..origin }).collect()
    }

    fn shifted_left(&self, bytes: usize) -> Self {
        let remaining = self.iter().map(|origin| origin.masked(ALL_BYTES >> bytes));
        remaining.map(|origin| Origin { bytes: origin.bytes << bytes, ..origin }).collect()
    }
}

/// The origins of the words in memory, calldata or return data, by offset.
pub(super) type Words = BTreeMap<usize, Origins>;

#[derive(Debug, Default)]
pub(super) struct DataFlow {
    stack: Vec<Origins>,
    memory: Words,
    calldata: Words,
    return_data: Words,
    /// The calldata of the call that it is about to make, or its own output once it has ended.
    pub(super) outgoing: Words,
    /// The offset and the length of the memory that gets the output of that call.
    output_area: (usize, usize),
    /// The callee of that call.
    pub(super) callee: Origins,
    /// The condition of the last branch that depended on storage.
    pub(super) last_branch: Origins,
}

impl DataFlow {
    pub(super) fn with_calldata(calldata: Words) -> Self {
        Self { calldata, ..Self::default() }
    }

    pub(super) fn calldata(&self) -> &Words {
        &self.calldata
    }

    /// Makes the stack as high as the real one, which an annotation's hook may have changed.
    pub(super) fn synchronise(&mut self, height: usize) {
        if self.stack.len() != height {
            self.stack.resize(height, Origins::default());
        }
    }

    pub(super) fn peek(&self, depth: usize) -> Origins {
        self.stack.iter().nth_back(depth).cloned().unwrap_or_default()
    }

    pub(super) fn stack(&self) -> &[Origins] {
        &self.stack
    }

    /// The operands whose values the instruction that is about to run uses. It has none if it only moves, drops or unpacks words.
    pub(super) fn used_operands(&self, state: &MachineState<'_>) -> &[Origins] {
        let count = match state.opcode() {
            opcode::POP | opcode::DUP1..=opcode::SWAP16 => 0,
            opcode::ADD..=opcode::SAR if self.copied(state).is_some() => 0,
            other => OpCode::info_by_op(other).map_or(0, |info| usize::from(info.inputs())),
        };
        &self.stack[self.stack.len().saturating_sub(count)..]
    }

    pub(super) fn set_top(&mut self, origins: Origins) {
        if let Some(top) = self.stack.last_mut() {
            *top = origins;
        }
    }

    /// Takes the output of a call that has ended.
    pub(super) fn receive(&mut self, output: Words) {
        let (offset, length) = std::mem::take(&mut self.output_area);
        overwrite(&mut self.memory, offset, length, slice(&output, 0, length));
        self.return_data = output;
    }

    /// Applies the instruction that is about to run.
    pub(super) fn step(&mut self, state: &MachineState<'_>) {
        let height = self.stack.len();
        let Some(info) = OpCode::info_by_op(state.opcode()).filter(|info| usize::from(info.inputs()) <= height) else {
            return;
        };
        let first_operand = height - usize::from(info.inputs());
        match state.opcode() {
            opcode::DUP1..=opcode::DUP16 => self.stack.push(self.stack[first_operand].clone()),
            opcode::SWAP1..=opcode::SWAP16 => self.stack.swap(first_operand, height - 1),
            _ => {
                self.move_data(state);
                let result = self.result(state, first_operand);
                self.stack.truncate(first_operand);
                if info.outputs() > 0 {
                    self.stack.push(result);
                }
            }
        }
    }

    fn move_data(&mut self, state: &MachineState<'_>) {
        let number = |depth| state.peek(depth).saturating_to::<usize>();
        match state.opcode() {
            opcode::MSTORE => match self.peek(1) {
                origins if origins.is_empty() => drop(self.memory.remove(&number(0))),
                origins => drop(self.memory.insert(number(0), origins)),
            },
            copy @ (opcode::MCOPY | opcode::CALLDATACOPY | opcode::RETURNDATACOPY | opcode::CODECOPY) => {
                let words = match copy {
                    opcode::MCOPY => slice(&self.memory, number(1), number(2)),
                    opcode::CALLDATACOPY => slice(&self.calldata, number(1), number(2)),
                    opcode::RETURNDATACOPY => slice(&self.return_data, number(1), number(2)),
                    _ => Words::new(),
                };
                overwrite(&mut self.memory, number(0), number(2), words);
            }
            call @ (opcode::CALL | opcode::CALLCODE | opcode::DELEGATECALL | opcode::STATICCALL) => {
                let input = if matches!(call, opcode::CALL | opcode::CALLCODE) { 3 } else { 2 };
                self.outgoing = slice(&self.memory, number(input), number(input + 1));
                self.output_area = (number(input + 2), number(input + 3));
                self.callee = self.peek(1);
            }
            opcode::RETURN | opcode::REVERT => self.outgoing = slice(&self.memory, number(0), number(1)),
            opcode::JUMPI => self.last_branch = self.peek(1),
            _ => {}
        }
    }

    fn result(&self, state: &MachineState<'_>, first_operand: usize) -> Origins {
        let word_at = |words: &Words| words.get(&state.peek(0).saturating_to()).cloned().unwrap_or_default();
        let operands = &self.stack[first_operand..];
        match state.opcode() {
            opcode::MLOAD => word_at(&self.memory),
            opcode::CALLDATALOAD => word_at(&self.calldata),
            opcode::ADD..=opcode::SAR if operands.iter().any(|operand| !operand.is_empty()) => {
                self.copied(state).unwrap_or_else(|| Origins::of_result(operands))
            }
            _ => Origins::default(),
        }
    }

    /// The result of an instruction that packs or unpacks a variable.
    fn copied(&self, state: &MachineState<'_>) -> Option<Origins> {
        let (top, second) = (self.peek(0), self.peek(1));
        if state.opcode() == opcode::OR {
            return Some(top.iter().chain(second.iter()).collect());
        }
        let (stored, constant) = match (top.is_empty(), second.is_empty()) {
            (true, _) => (second, state.peek(0)),
            (_, true) => (top.clone(), state.peek(1)),
            _ => return None,
        };
        let whole_bytes = |bits: usize| (bits.is_multiple_of(8) && bits < 256).then_some(bits / 8);
        let power_of_256 = || whole_bytes(constant.is_power_of_two().then(|| constant.trailing_zeros())?);
        let is_shifted = top.is_empty();
        match state.opcode() {
            opcode::AND => Some(stored.masked(nonzero_bytes(constant))),
            opcode::SHR if is_shifted => whole_bytes(constant.saturating_to()).map(|by| stored.shifted_right(by)),
            opcode::SHL if is_shifted => whole_bytes(constant.saturating_to()).map(|by| stored.shifted_left(by)),
            opcode::DIV if !is_shifted => power_of_256().map(|by| stored.shifted_right(by)),
            opcode::MUL => power_of_256().map(|by| stored.shifted_left(by)),
            opcode::SIGNEXTEND if is_shifted && constant < U256::from(32) => {
                Some(stored.masked(ALL_BYTES >> (31 - constant.to::<u32>())))
            }
            _ => None,
        }
    }
}

pub(super) fn nonzero_bytes(word: U256) -> u32 {
    (0..32).filter(|index| word.byte(*index) != 0).fold(0, |bytes, index| bytes | 1 << index)
}

/// The words in a range, by their distance from its start.
fn slice(words: &Words, offset: usize, length: usize) -> Words {
    words.range(offset..offset.saturating_add(length)).map(|(at, origins)| (at - offset, origins.clone())).collect()
}

fn overwrite(memory: &mut Words, offset: usize, length: usize, words: Words) {
    for distance in slice(memory, offset, length).into_keys() {
        memory.remove(&(offset + distance));
    }
    memory.extend(words.into_iter().map(|(distance, origins)| (offset.saturating_add(distance), origins)));
}
