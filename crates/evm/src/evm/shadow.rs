//! A [`Shadow`] tracks inputs symbolically through the stack, memory, calls and storage, and builds the [`Formula`] of
//! a run. Unmodelled values count as constants, so a solution of the formula must be confirmed by execution.

use super::{
    cheatcode_state::CHEATCODE_ADDRESS,
    formula::{BALANCE_SLOT, Condition, Formula, NodeId, Opaque},
    hooks::Machine,
    observation::SlotAccess,
    shadow_frame::{Frame, Message, Words},
};
use crate::evm::selectors::ASSUME;
use alloy_primitives::{Address, U256, keccak256, map::HashMap};
use revm::{
    bytecode::{OpCode, opcode as op},
    handler::instructions::EthInstructions,
    interpreter::{
        Interpreter, InterpreterAction,
        interpreter::EthInterpreter,
        interpreter_types::{Jumps, LoopControl},
    },
};
use std::sync::LazyLock;

/// The number of nodes and conditions at which tracking stops. Heuristic.
const MAX_SIZE: usize = 4_096;
/// The longest preimage that is compared with others, in bytes. Heuristic.
const MAX_PREIMAGE: usize = 512;

/// The opcode that decides each of forge's plain assertions, by selector. `assertTrue` and `assertFalse` have none.
static ASSERTIONS: LazyLock<HashMap<[u8; 4], Option<u8>>> = LazyLock::new(|| {
    let mut assertions = vec![("True(bool".to_owned(), None), ("False(bool".to_owned(), None)];
    for (ty, less, greater) in [("uint256", op::LT, op::GT), ("int256", op::SLT, op::SGT)] {
        let relations =
            [("Eq", op::EQ), ("NotEq", op::EQ), ("Lt", less), ("Ge", less), ("Gt", greater), ("Le", greater)];
        assertions.extend(relations.map(|(name, opcode)| (format!("{name}({ty},{ty}"), Some(opcode))));
    }
    let selector = |signature: String| std::array::from_fn(|at| keccak256(&signature)[at]);
    let overloads = |(start, opcode)| [")", ",string)"].map(|end| (selector(format!("assert{start}{end}")), opcode));
    assertions.into_iter().flat_map(overloads).collect()
});

#[derive(Debug, Default)]
pub struct Shadow {
    pub formula: Formula,
    /// Whether stored words, balances and hashes get nodes too, which shows the state that a condition depends on.
    pub tracks_state: bool,
    /// `block.timestamp` and `block.number`, if they depend on inputs.
    pub clock: [Option<NodeId>; 2],
    /// The slots that the last transaction computed and accessed.
    pub addresses: Vec<NodeId>,
    /// What the last transaction passed to forge's assertions, and the first word that it returned. A property's result
    /// depends on these without any branch.
    pub verdicts: Vec<NodeId>,
    /// The computed amounts of ether that the last transaction sent, each with its payer.
    pub payments: Vec<(Address, NodeId)>,
    frames: Vec<Frame>,
    storage: HashMap<(Address, U256), NodeId>,
    /// The immutables of the contracts that were created, by offset in the code.
    code: HashMap<Address, Words>,
    /// The words of each preimage, as they were last hashed.
    preimages: HashMap<Vec<u8>, Words>,
    next: Message,
    returned: Words,
}

impl Shadow {
    /// Prepares the next transaction. For a deployment, the data is the init code.
    pub fn begin(&mut self, message: Message) {
        self.next = message;
        self.addresses.clear();
        self.verdicts.clear();
        self.payments.clear();
        self.formula.conditions.iter_mut().for_each(|condition| condition.branch = None);
    }

    /// The node of the word that a slot holds now.
    pub fn stored(&self, SlotAccess { address, slot }: SlotAccess) -> Option<NodeId> {
        self.storage.get(&(address, slot)).copied()
    }

    pub(super) fn is_full(&self) -> bool {
        let most = if self.tracks_state { 4 * MAX_SIZE } else { MAX_SIZE };
        self.formula.nodes.len() + self.formula.conditions.len() + self.addresses.len() > most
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
            if frame.stack.len() != evm.stack.len() {
                frame.stack.resize(evm.stack.len(), None);
            }
            let mut opaque = None;
            let mut result = None;
            if !frame.shuffle_stack(evm.bytecode.opcode()) && !self.is_full() {
                let recorder = &machine.chain.recorder;
                if self.tracks_state {
                    opaque = self.opaque_result(&frame, evm);
                }
                result = self.step(&mut frame, evm, recorder.is_ours().then_some(recorder.observation.branches.len()));
            }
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
            } else if let Some(opaque) = opaque {
                let slot = opaque.slot;
                // Another key would not find this entry. An empty entry is as good as any other.
                if slot.is_some() && evm.stack.peek(0) != Ok(U256::ZERO) {
                    for key in &opaque.keys {
                        self.formula.pin(*key);
                    }
                }
                let node = self.formula.opaque(evm.stack.peek(0).unwrap_or_default(), opaque);
                self.storage.extend(slot.map(|SlotAccess { address, slot }| ((address, slot), node)));
                frame.stack.push(Some(node));
            }
        }
    }

    /// The origin of the next instruction's result, if it loads or hashes.
    fn opaque_result(&mut self, frame: &Frame, evm: &Interpreter) -> Option<Opaque> {
        let word = |at| evm.stack.peek(at).unwrap_or_default();
        let (account, top) = (evm.input.target_address, frame.stack.last().copied().flatten());
        let loaded =
            |address, slot, key| Opaque { slot: Some(SlotAccess { address, slot }), keys: Vec::from_iter(key) };
        match evm.bytecode.opcode() {
            op::SLOAD => {
                self.addresses.extend(top);
                Some(loaded(account, word(0), top))
            }
            op::SSTORE => {
                self.addresses.extend(top);
                None
            }
            op::SELFBALANCE => Some(loaded(account, BALANCE_SLOT, None)),
            op::BALANCE => Some(loaded(Address::from_word(word(0).into()), BALANCE_SLOT, top)),
            op::KECCAK256 => {
                let hashed = moved(&frame.memory, word(0).saturating_to(), word(1).saturating_to(), 0);
                let (start, length) = (word(0).saturating_to::<usize>(), word(1).saturating_to());
                if length <= MAX_PREIMAGE && start.saturating_add(length) <= evm.memory.len() {
                    self.tie_to_same_preimage(evm.memory.slice_len(start, length).to_vec(), &hashed);
                }
                (!hashed.is_empty()).then(|| Opaque { slot: None, keys: hashed.into_values().collect() })
            }
            _ => None,
        }
    }

    /// Equal hashes stay equal, so a key that several calls share can change in all of them together.
    fn tie_to_same_preimage(&mut self, preimage: Vec<u8>, words: &Words) {
        let Some(earlier) = self.preimages.insert(preimage, words.clone()).filter(|earlier| earlier != words) else {
            return;
        };
        for offset in words.keys().chain(earlier.keys().filter(|offset| !words.contains_key(offset))) {
            match (words.get(offset), earlier.get(offset)) {
                (Some(one), Some(other)) => self.formula.tie(*one, *other),
                (Some(only), None) | (None, Some(only)) => self.formula.pin(*only),
                (None, None) => {}
            }
        }
    }

    /// Applies the next instruction to the shadow stack, and returns the node that it may push.
    #[inline(never)]
    fn step(&mut self, frame: &mut Frame, evm: &Interpreter, branch: Option<usize>) -> Option<NodeId> {
        let (opcode, account) = (evm.bytecode.opcode(), evm.input.target_address);
        let rest = frame.stack.len().checked_sub(OpCode::new(opcode)?.inputs().into())?;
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
            op::CALLER => return frame.message.sender,
            op::TIMESTAMP => return self.clock[0],
            op::NUMBER => return self.clock[1],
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
            op::RETURN => {
                self.returned = moved(&frame.memory, size(0), size(1), 0);
                self.verdicts.extend(self.returned.get(&0).filter(|_| self.frames.is_empty()));
            }
            op::JUMPI => self.require(nodes[1]?, branch),
            // Pin a mapping key to its concrete value, since a different key would address a different slot.
            op::KECCAK256 if size(1) == 64 && !self.tracks_state => self.formula.pin(*frame.memory.get(&size(0))?),
            op::CALL | op::DELEGATECALL | op::STATICCALL => {
                let (at, value) = if opcode == op::CALL { (3, nodes[2]) } else { (2, frame.message.value) };
                if opcode == op::CALL {
                    self.payments.extend(value.map(|amount| (evm.input.target_address, amount)));
                }
                let sender = frame.message.sender.filter(|_| opcode == op::DELEGATECALL);
                self.next = Message { data: moved(&frame.memory, size(at), size(at + 1), 0), value, sender };
                (frame.output_at, self.returned) = (size(at + 2), Words::new());
                let is_in_memory = size(at).saturating_add(size(at + 1)) <= evm.memory.len();
                if Address::from_word(word(1).into()) == CHEATCODE_ADDRESS && is_in_memory {
                    self.call_cheatcode(&evm.memory.slice_len(size(at), size(at + 1)));
                }
            }
            _ => {}
        }
        None
    }

    /// Records the argument of `vm.assume`, or the comparison of an assertion.
    fn call_cheatcode(&mut self, data: &[u8]) {
        let Some(selector) = data.first_chunk::<4>() else { return };
        let nodes = [4, 36].map(|at| self.next.data.get(&at).copied());
        if *selector == ASSUME {
            self.formula.conditions.extend(nodes[0].map(|node| Condition {
                node,
                holds: true,
                branch: None,
                is_pin: false,
            }));
        }
        match ASSERTIONS.get(selector) {
            Some(None) => self.verdicts.extend(nodes[0]),
            Some(Some(opcode)) if data.len() >= 68 && nodes != [None; 2] => {
                let word = |index: usize| U256::from_be_slice(&data[4 + 32 * index..][..32]);
                let operands = [0, 1].map(|index| nodes[index].unwrap_or_else(|| self.formula.constant(word(index))));
                self.verdicts.extend(self.formula.apply(*opcode, operands));
            }
            _ => {}
        }
    }

    fn require(&mut self, node: NodeId, branch: Option<usize>) {
        let holds = !self.formula.nodes[node].value.is_zero();
        self.formula.conditions.push(Condition { node, holds, branch, is_pin: false });
    }
}

/// The words of a range, at their offsets after a copy.
fn moved(words: &Words, from: usize, length: usize, to: usize) -> Words {
    words.range(from..from.saturating_add(length)).map(|(at, node)| (to.saturating_add(at - from), *node)).collect()
}
