//! Translates bytecode into a [`Superblock`], by running it on a symbolic stack.

use super::{
    model::{Exit, Kind, Move, Next, Operation, Superblock},
    registers::{REACH, Register, Registers},
};
use alloy_primitives::U256;
use revm::{
    bytecode::{
        Bytecode,
        opcode::{self as op, OpCode},
    },
    interpreter::{
        STACK_LIMIT,
        instructions::{GasTable, gas_table},
    },
    primitives::hardfork::SpecId,
};

/// The most instructions, operations and words taken from the stack, apart from those of the last instruction.
const MAX_LENGTH: usize = REACH as usize / 2;
/// The most instructions between a failed check and its REVERT. Heuristic.
const MAX_REVERT_LENGTH: usize = 64;
/// No hard fork has changed the price of an instruction that is not delegated.
static GAS: GasTable = gas_table();

/// The superblock that starts at `pc`. The registers must have room.
pub(super) fn translate(code: &Bytecode, spec: SpecId, mut pc: usize, registers: &mut Registers) -> Superblock {
    let mut translator = Translator {
        code,
        spec,
        registers,
        stack: Vec::new(),
        taken: 0,
        peak: 0,
        gas: 0,
        operations: Vec::new(),
        exits: Vec::new(),
        moves: Vec::new(),
    };
    let mut length = 0;
    let next = loop {
        if length.max(translator.taken).max(translator.operations.len()) >= MAX_LENGTH {
            break Next::Superblock;
        }
        match translator.instruction(pc) {
            Ok(next) => (pc, length) = (next, length + 1),
            Err(next) => break next,
        }
        translator.peak = translator.peak.max(translator.growth());
    };
    translator.exit(pc, next);
    let Translator { operations, exits, moves, taken, peak, .. } = translator;
    let heights = taken as u16..STACK_LIMIT as u16 - peak as u16 + 1;
    Superblock { operations: operations.into(), exits: exits.into(), moves: moves.into(), heights }
}

#[derive(Clone, Copy)]
enum Word {
    Constant(U256),
    In(Register),
}

struct Translator<'a> {
    code: &'a Bytecode,
    spec: SpecId,
    registers: &'a mut Registers,
    /// The words that replace the top `taken` words of the stack at the entry.
    stack: Vec<Word>,
    taken: usize,
    /// The largest growth so far.
    peak: i16,
    /// The static gas that no operation charges yet.
    gas: u16,
    operations: Vec<Operation>,
    exits: Vec<Exit>,
    moves: Vec<Move>,
}

impl Translator<'_> {
    /// Translates an instruction, and returns the pc of the next. `Err` ends the superblock at this one.
    fn instruction(&mut self, pc: usize) -> Result<usize, Next> {
        let code = self.code.original_byte_slice();
        let opcode = *code.get(pc).ok_or(Next::Instruction)?;
        let gas = GAS[usize::from(opcode)];
        match opcode {
            op::PUSH0 if self.spec < SpecId::SHANGHAI => return Err(Next::Instruction),
            op::SHL | op::SHR if self.spec < SpecId::PETERSBURG => return Err(Next::Instruction),
            op::PUSH0..=op::PUSH32 => self.stack.push(Word::Constant(pushed(code, pc).ok_or(Next::Instruction)?)),
            op::DUP1..=op::DUP16 => {
                let at = self.reach(opcode - op::DUP1);
                self.stack.push(self.stack[at]);
            }
            op::SWAP1..=op::SWAP16 => {
                let (at, top) = (self.reach(opcode - op::SWAP1 + 1), self.reach(0));
                self.stack.swap(at, top);
            }
            op::POP => _ = self.pop(),
            op::JUMP => {
                self.gas += gas;
                return self.pop_destination().ok_or_else(|| Next::Jump(self.pop_register()));
            }
            op::JUMPI => {
                let destination = self.pop_destination().ok_or(Next::Instruction)?;
                self.gas += gas;
                return Ok(self.branch(pc, destination));
            }
            op::CALL | op::CALLCODE | op::DELEGATECALL | op::STATICCALL | op::CREATE | op::CREATE2 => {
                return Err(Next::Instruction);
            }
            _ => return self.operation(opcode, pc).ok_or(Next::Instruction),
        }
        self.gas += gas;
        Ok(after(opcode, pc))
    }

    /// Translates an instruction that only takes its inputs and leaves at most one word.
    fn operation(&mut self, opcode: u8, pc: usize) -> Option<usize> {
        let info = Some(OpCode::new(opcode)?.info()).filter(|it| !it.is_terminating() && it.immediate_size() == 0)?;
        let (mut inputs, count) = ([Register::SPARE; 2], info.inputs().min(2));
        inputs[..count.into()].fill_with(|| self.pop_register());
        let further = Vec::from_iter((count..info.inputs()).map(|_| self.pop_register()));
        for input in further.into_iter().rev() {
            self.emit(Kind::Argument, pc, [input, Register::SPARE]);
        }
        let kind =
            kind(opcode).inspect(|_| self.gas += GAS[usize::from(opcode)]).unwrap_or(Kind::Delegate { opcode, count });
        let output = self.emit(kind, pc, inputs);
        self.stack.extend((info.outputs() > 0).then_some(Word::In(output)));
        Some(pc + 1)
    }

    /// Translates a JUMPI, and returns its likelier side. The other becomes an exit.
    fn branch(&mut self, pc: usize, destination: usize) -> usize {
        let (exit, condition) = (self.exits.len() as u8, self.pop_register());
        let (kind, likely, unlikely) = match reverts(self.code.original_byte_slice(), pc + 1) {
            true => (Kind::ExitIfZero(exit), destination, pc + 1),
            false => (Kind::ExitUnlessZero(exit), pc + 1, destination),
        };
        self.emit(kind, pc, [condition, Register::SPARE]);
        self.exit(unlikely, Next::Superblock);
        likely
    }

    fn emit(&mut self, kind: Kind, pc: usize, inputs: [Register; 2]) -> Register {
        let output = Register::temporary(self.operations.len());
        self.operations.push(Operation { kind, pc: pc as u32, gas: std::mem::take(&mut self.gas), inputs, output });
        output
    }

    /// Adds an exit, whose moves make the symbolic stack real.
    fn exit(&mut self, pc: usize, next: Next) {
        let moves = (0..self.stack.len())
            .map(|at| Move { from: self.register(self.stack[at]), to: Register::stack(at as i16 - self.taken as i16) });
        let (moves, first) = (moves.filter(|it| it.from != it.to).collect(), self.moves.len() as u16);
        sequentialize(moves, &mut self.moves);
        let moves = first..self.moves.len() as u16;
        self.exits.push(Exit { gas: self.gas, moves, growth: self.growth(), pc: pc as u32, next });
    }

    fn growth(&self) -> i16 {
        self.stack.len() as i16 - self.taken as i16
    }

    /// The index in `stack` of the word at this depth.
    fn reach(&mut self, depth: u8) -> usize {
        while self.stack.len() <= usize::from(depth) {
            self.taken += 1;
            self.stack.insert(0, Word::In(Register::stack(-(self.taken as i16))));
        }
        self.stack.len() - 1 - usize::from(depth)
    }

    fn pop(&mut self) -> Word {
        let top = self.reach(0);
        self.stack.remove(top)
    }

    fn pop_register(&mut self) -> Register {
        let word = self.pop();
        self.register(word)
    }

    /// Pops the top word if it is a constant and a valid jump destination.
    fn pop_destination(&mut self) -> Option<usize> {
        let Word::Constant(word) = *self.stack.last()? else { return None };
        let destination = word.saturating_to();
        self.code.legacy_jump_table()?.is_valid(destination).then(|| {
            self.stack.pop();
            destination
        })
    }

    fn register(&mut self, word: Word) -> Register {
        match word {
            Word::Constant(word) => self.registers.constant(word),
            Word::In(register) => register,
        }
    }
}

fn kind(opcode: u8) -> Option<Kind> {
    Some(match opcode {
        op::ADD => Kind::Add,
        op::SUB => Kind::Sub,
        op::MUL => Kind::Mul,
        op::AND => Kind::And,
        op::OR => Kind::Or,
        op::XOR => Kind::Xor,
        op::NOT => Kind::Not,
        op::SHL => Kind::Shl,
        op::SHR => Kind::Shr,
        op::LT => Kind::Lt,
        op::GT => Kind::Gt,
        op::SLT => Kind::Slt,
        op::SGT => Kind::Sgt,
        op::EQ => Kind::Eq,
        op::ISZERO => Kind::IsZero,
        op::MLOAD => Kind::Mload,
        op::MSTORE => Kind::Mstore,
        op::JUMPDEST => Kind::JumpDest,

        _ => return None,
    })
}

/// Orders simultaneous moves so that none overwrites the source of a later one.
fn sequentialize(mut pending: Vec<Move>, ordered: &mut Vec<Move>) {
    while let Some(&Move { to: saved, .. }) = pending.first() {
        match pending.iter().position(|it| pending.iter().all(|other| other.from != it.to)) {
            Some(free) => ordered.push(pending.swap_remove(free)),
            None => {
                ordered.push(Move { from: saved, to: Register::SPARE });
                pending.iter_mut().filter(|it| it.from == saved).for_each(|it| it.from = Register::SPARE);
            }
        }
    }
}

/// Guesses whether the code at `pc` reverts without another branch.
fn reverts(code: &[u8], mut pc: usize) -> bool {
    let mut previous = pc;
    for _ in 0..MAX_REVERT_LENGTH {
        let next = match code.get(pc).copied().unwrap_or(op::STOP) {
            op::REVERT | op::INVALID => return true,
            op::JUMPI | op::RETURN | op::STOP => return false,
            op::JUMP => pushed(code, previous).map_or(code.len(), |word| word.saturating_to()),
            opcode => after(opcode, pc),
        };
        (previous, pc) = (pc, next);
    }
    false
}

/// The word of the PUSH at `pc`, unless the code ends within it.
fn pushed(code: &[u8], pc: usize) -> Option<U256> {
    let opcode = code.get(pc).filter(|it| (op::PUSH0..=op::PUSH32).contains(*it))?;
    code.get(pc + 1..after(*opcode, pc)).map(U256::from_be_slice)
}

fn after(opcode: u8, pc: usize) -> usize {
    pc + 1 + if (op::PUSH1..=op::PUSH32).contains(&opcode) { usize::from(opcode - op::PUSH0) } else { 0 }
}
