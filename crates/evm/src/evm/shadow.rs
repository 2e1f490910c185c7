//! A [`Shadow`] tracks inputs symbolically through the stack, memory, calls and storage, and builds the [`Formula`] of
//! a run. Unmodelled values count as constants, so a solution of the formula must be confirmed by execution.

use super::{
    cheatcode_state::CHEATCODE_ADDRESS,
    formula::{Condition, Formula, NodeId},
    hooks::Machine,
    shadow_frame::{Frame, Message, Words},
};
use alloy_primitives::{Address, U256, hex, map::HashMap};
use revm::{
    bytecode::{OpCode, opcode as op},
    handler::instructions::EthInstructions,
    interpreter::{
        Interpreter, InterpreterAction,
        interpreter::EthInterpreter,
        interpreter_types::{Jumps, LoopControl},
    },
};

/// The number of nodes and conditions at which tracking stops. Heuristic.
const MAX_SIZE: usize = 4_096;
/// `assume(bool)`.
const ASSUME: [u8; 4] = hex!("4c63e562");

#[derive(Debug, Default)]
pub struct Shadow {
    pub formula: Formula,
    frames: Vec<Frame>,
    storage: HashMap<(Address, U256), NodeId>,
    /// The immutables of the contracts that were created, by offset in the code.
    code: HashMap<Address, Words>,
    next: Message,
    returned: Words,
}

impl Shadow {
    /// Prepares the next transaction. For a deployment, the data is the init code.
    pub fn begin(&mut self, message: Message) {
        self.next = message;
        self.formula.conditions.iter_mut().for_each(|condition| condition.branch = None);
    }

    pub(super) fn is_full(&self) -> bool {
        self.formula.nodes.len() + self.formula.conditions.len() > MAX_SIZE
    }

    /// Copies a frame before an annotation fork. If the frame has not started, the copy holds only its message.
    pub(super) fn frame(&self, depth: usize, has_started: bool) -> Frame {
        match self.frames.get(depth).filter(|_| has_started) {
            Some(frame) => frame.clone(),
            None => Frame { message: self.next.clone(), ..Frame::default() },
        }
    }

    /// Restores a frame after an annotation fork.
    pub(super) fn restore(&mut self, depth: usize, frame: Frame) {
        self.frames.resize_with(depth, Frame::default);
        (self.next, self.returned) = (frame.message.clone(), Words::new());
        self.frames.push(frame);
    }

    /// Runs a frame until it calls or ends.
    pub(super) fn run(
        &mut self,
        machine: &mut Machine,
        evm: &mut Interpreter,
        instructions: &EthInstructions<EthInterpreter, Machine>,
        depth: usize,
    ) -> InterpreterAction {
        self.frames.resize_with(depth + 1, Frame::default);
        let mut frame = self.frames.pop().unwrap_or_default();
        let message = std::mem::take(&mut self.next);
        if evm.bytecode.pc() == 0 {
            frame = Frame { message, ..Frame::default() };
        } else {
            frame.memory.extend(moved(&self.returned, 0, usize::MAX, frame.output_at));
        }
        loop {
            frame.stack.resize(evm.stack.len(), None);
            let branch = machine.chain.recorder.is_ours().then_some(machine.chain.recorder.observation.branches.len());
            let result = if self.is_full() { None } else { self.step(&mut frame, evm, branch) };
            if let Err(end) = evm.step(instructions.instruction_table(), instructions.gas_table(), machine) {
                if evm.bytecode.action().is_none() {
                    evm.halt(end);
                }
                if depth == 0 && machine.tx.kind.is_create() {
                    self.code.insert(evm.input.target_address, self.returned.clone());
                }
                self.frames.push(frame);
                return evm.take_next_action();
            }
            if result.is_some_and(|node| evm.stack.peek(0) == Ok(self.formula.nodes[node].value)) {
                frame.stack.push(result);
            }
        }
    }

    /// Applies the next instruction to the shadow stack, and returns the node that it may push.
    fn step(&mut self, frame: &mut Frame, evm: &Interpreter, branch: Option<usize>) -> Option<NodeId> {
        let (opcode, account) = (evm.bytecode.opcode(), evm.input.target_address);
        let rest = frame.stack.len().checked_sub(OpCode::new(opcode)?.inputs().into())?;
        match opcode {
            op::DUP1..=op::DUP16 => return frame.stack[rest],
            op::SWAP1..=op::SWAP16 => {
                frame.stack.swap(rest, evm.stack.len() - 1);
                return None;
            }
            _ => {}
        }
        let nodes = [0, 1, 2].map(|at| frame.stack[rest..].iter().nth_back(at).copied().flatten());
        frame.stack.truncate(rest);
        let word = |at| evm.stack.peek(at).unwrap_or_default();
        let size = |at| word(at).saturating_to::<usize>();
        match opcode {
            op::ADD..=op::SAR if nodes[0].or(nodes[1]).is_some() => {
                let (opcode, words) = match opcode {
                    op::ISZERO => (op::EQ, [word(0), U256::ZERO]),
                    op::NOT => (op::XOR, [word(0), U256::MAX]),
                    _ => (opcode, [word(0), word(1)]),
                };
                let operands = [0, 1].map(|at| nodes[at].unwrap_or_else(|| self.formula.constant(words[at])));
                // A full-precision `mulDiv` gets the high half of its product this way.
                let is_product = opcode == op::MULMOD && word(2) == U256::MAX;
                return self.formula.apply(if is_product { op::MUL } else { opcode }, operands);
            }
            op::CALLVALUE => return frame.message.value,
            op::CALLDATALOAD => return frame.message.data.get(&size(0)).copied(),
            op::MLOAD => return frame.memory.get(&size(0)).copied(),
            op::SLOAD => return self.storage.get(&(account, word(0))).copied(),
            op::PUSH32 => return self.code.get(&account)?.get(&(evm.bytecode.pc() + 1)).copied(),
            op::MSTORE => {
                frame.memory.remove(&size(0));
                frame.memory.insert(size(0), nodes[1]?);
            }
            op::SSTORE => {
                self.storage.remove(&(account, word(0)));
                self.storage.insert((account, word(0)), nodes[1]?);
            }
            op::CALLDATACOPY | op::CODECOPY => {
                frame.memory.extend(moved(&frame.message.data, size(1), size(2), size(0)));
            }
            op::RETURNDATACOPY => frame.memory.extend(moved(&self.returned, size(1), size(2), size(0))),
            op::MCOPY => frame.memory.extend(moved(&frame.memory, size(1), size(2), size(0))),
            op::RETURN => self.returned = moved(&frame.memory, size(0), size(1), 0),
            op::JUMPI => self.require(nodes[1]?, branch),
            // Pin a mapping key to its concrete value, since a different key would address a different slot.
            op::KECCAK256 if size(1) == 64 => {
                let key = *frame.memory.get(&size(0))?;
                let same = self.formula.constant(self.formula.nodes[key].value);
                let is_same = self.formula.apply(op::EQ, [key, same])?;
                self.require(is_same, None);
            }
            op::CALL | op::DELEGATECALL | op::STATICCALL => {
                let (at, value) = if opcode == op::CALL { (3, nodes[2]) } else { (2, frame.message.value) };
                self.next = Message { data: moved(&frame.memory, size(at), size(at + 1), 0), value };
                (frame.output_at, self.returned) = (size(at + 2), Words::new());
                let argument = *self.next.data.get(&4)?;
                if Address::from_word(word(1).into()) == CHEATCODE_ADDRESS
                    && size(at) + 4 <= evm.memory.len()
                    && *evm.memory.slice_len(size(at), 4) == ASSUME
                {
                    self.formula.conditions.push(Condition { node: argument, holds: true, branch: None });
                }
            }
            _ => {}
        }
        None
    }

    fn require(&mut self, node: NodeId, branch: Option<usize>) {
        let holds = !self.formula.nodes[node].value.is_zero();
        self.formula.conditions.push(Condition { node, holds, branch });
    }
}

/// The words of a range, at their offsets after a copy.
fn moved(words: &Words, from: usize, length: usize, to: usize) -> Words {
    words.range(from..from.saturating_add(length)).map(|(at, node)| (to.saturating_add(at - from), *node)).collect()
}
