//! Runs one [`Superblock`] in a frame of revm. The frame's own stack is empty meanwhile, and passes the operands of delegated
//! instructions.

use super::{
    model::{Exit, Kind, Next, Operation, Superblock},
    registers::Window,
};
use alloy_primitives::U256;
use revm::interpreter::{
    Host, InstructionContext, InstructionExecResult, InstructionResult, Interpreter,
    instructions::{GasTable, InstructionTable},
    interpreter::EthInterpreter,
    interpreter_types::Jumps,
};

const SIGN: U256 = U256::from_limbs([0, 0, 0, 1 << 63]);

/// Receives what the instruction table's handlers would record for the instructions that bypass them.
pub(in crate::evm) trait Observer: Host {
    /// A JUMPDEST. An error halts the frame.
    fn enter_block(&mut self, pc: usize) -> InstructionExecResult;
    /// LT, GT, SLT, SGT, EQ, ISZERO, SUB or XOR.
    fn compare(&mut self, pc: usize, left: U256, right: U256);
    /// A JUMPI.
    fn branch(&mut self, pc: usize, condition: U256);
    /// Whether the ADD, SUB, MUL, AND or SHL at `pc` needs its handler.
    fn watches(&self, pc: usize) -> bool;
}

/// A running frame, with all that revm needs to run an instruction in it.
pub(in crate::evm) struct Frame<'a, H> {
    pub(in crate::evm) interpreter: &'a mut Interpreter,
    pub(in crate::evm) host: &'a mut H,
    pub(in crate::evm) handlers: &'a InstructionTable<EthInterpreter, H>,
    pub(in crate::evm) prices: &'a GasTable,
}

impl<H: Observer> Frame<'_, H> {
    /// Returns the exit that was taken, and the pc of the next instruction. After an error, the frame has no stack.
    #[inline(always)]
    pub(super) fn run<'a>(
        &mut self,
        block: &'a Superblock,
        mut registers: Window<'_>,
    ) -> Result<(&'a Exit, usize), InstructionResult> {
        let exit = &block.exits[self.operate(block, &mut registers)?];
        self.charge(exit.gas)?;
        let mut pc = exit.pc as usize;
        if let Next::Jump(register) = exit.next {
            let destination = registers.get(register);
            if !self.interpreter.bytecode.is_valid_legacy_jump(index(destination)) {
                self.fall_back(pc, &[destination])?;
                return Err(InstructionResult::InvalidJump);
            }
            pc = index(destination);
        }
        for it in &block.moves[exit.moves.start.into()..exit.moves.end.into()] {
            registers.set(it.to, registers.get(it.from));
        }
        Ok((exit, pc))
    }

    /// Runs the operations, and returns the index of the exit.
    #[inline(always)]
    fn operate(&mut self, block: &Superblock, registers: &mut Window<'_>) -> Result<usize, InstructionResult> {
        for &Operation { kind, pc, gas, inputs, output } in &block.operations {
            self.charge(gas)?;
            let (pc, a, b) = (pc as usize, || registers.get(inputs[0]), || registers.get(inputs[1]));
            let word = match kind {
                Kind::Add if !self.host.watches(pc) => a().wrapping_add(b()),
                Kind::Sub if !self.host.watches(pc) => self.compare(pc, a(), b(), U256::wrapping_sub),
                Kind::Mul if !self.host.watches(pc) => a().wrapping_mul(b()),
                Kind::And if !self.host.watches(pc) => a() & b(),
                Kind::Shl if !self.host.watches(pc) => b() << index(a()),
                Kind::Add | Kind::Sub | Kind::Mul | Kind::And | Kind::Shl => self.fall_back(pc, &[a(), b()])?,
                Kind::Shr => b() >> index(a()),
                Kind::Or => a() | b(),
                Kind::Not => !a(),
                Kind::Xor => self.compare(pc, a(), b(), |a, b| a ^ b),
                Kind::Lt => self.compare(pc, a(), b(), |a, b| flag(a < b)),
                Kind::Gt => self.compare(pc, a(), b(), |a, b| flag(a > b)),
                Kind::Slt => self.compare(pc, a(), b(), |a, b| flag((a ^ SIGN) < (b ^ SIGN))),
                Kind::Sgt => self.compare(pc, a(), b(), |a, b| flag((a ^ SIGN) > (b ^ SIGN))),
                Kind::Eq => self.compare(pc, a(), b(), |a, b| flag(is_zero(a ^ b))),
                Kind::IsZero => self.compare(pc, a(), U256::ZERO, |a, _| flag(is_zero(a))),
                Kind::Mload => match self.memory(a(), |bytes| U256::from_be_bytes(*bytes)) {
                    Some(word) => word,
                    None => self.fall_back(pc, &[a()])?,
                },
                Kind::Mstore => {
                    if self.memory(a(), |bytes| *bytes = b().to_be_bytes()).is_none() {
                        self.fall_back(pc, &[a(), b()])?;
                    }
                    continue;
                }
                Kind::JumpDest => {
                    self.host.enter_block(pc)?;
                    continue;
                }
                Kind::ExitIfZero(exit) | Kind::ExitUnlessZero(exit) => {
                    self.host.branch(pc, a());
                    if is_zero(a()) == matches!(kind, Kind::ExitIfZero(_)) {
                        return Ok(exit.into());
                    }
                    continue;
                }
                Kind::Argument => {
                    self.interpreter.stack.data_mut().push(a());
                    continue;
                }
                Kind::Delegate { opcode, count } => {
                    self.charge(self.prices[usize::from(opcode)])?;
                    self.delegate(opcode, pc, &[a(), b()][..count.into()])?
                }
            };
            registers.set(output, word);
        }
        Ok(block.exits.len() - 1)
    }

    #[inline(always)]
    fn charge(&mut self, gas: u16) -> InstructionExecResult {
        if self.interpreter.gas.record_regular_cost(gas.into()) { Ok(()) } else { Err(InstructionResult::OutOfGas) }
    }

    #[inline(always)]
    fn compare(&mut self, pc: usize, a: U256, b: U256, result: impl FnOnce(U256, U256) -> U256) -> U256 {
        self.host.compare(pc, a, b);
        result(a, b)
    }

    /// Accesses a word of memory, if it is allocated and paid for.
    #[inline(always)]
    fn memory<T>(&mut self, offset: U256, access: impl FnOnce(&mut [u8; 32]) -> T) -> Option<T> {
        let paid = self.interpreter.gas.memory().words_num.saturating_mul(32);
        self.interpreter.memory.context_memory_mut().get_mut(index(offset)..paid)?.first_chunk_mut().map(access)
    }

    /// Delegates an unusual case of an instruction that has an operation.
    #[inline(never)]
    fn fall_back(&mut self, pc: usize, inputs: &[U256]) -> Result<U256, InstructionResult> {
        self.delegate(self.interpreter.bytecode.original_byte_slice()[pc], pc, inputs)
    }

    /// Calls the handler of an instruction whose static gas is paid. Returns its output, or zero if it has none.
    #[inline(always)]
    fn delegate(&mut self, opcode: u8, pc: usize, inputs: &[U256]) -> Result<U256, InstructionResult> {
        for input in inputs.iter().rev() {
            self.interpreter.stack.data_mut().push(*input);
        }
        self.interpreter.bytecode.absolute_jump(pc + 1);
        self.handlers[usize::from(opcode)]
            .execute(InstructionContext { interpreter: self.interpreter, host: self.host })?;
        Ok(self.interpreter.stack.data_mut().pop().unwrap_or_default())
    }
}

#[inline(always)]
fn flag(holds: bool) -> U256 {
    U256::from_limbs([holds.into(), 0, 0, 0])
}

/// Reads limb by limb: a vector load would stall on a word that was just computed.
#[inline(always)]
fn is_zero(word: U256) -> bool {
    let [a, b, c, d] = word.into_limbs();
    a | b | c | d == 0
}

/// A word as an offset or a shift, saturated.
#[inline(always)]
fn index(word: U256) -> usize {
    let [low, b, c, d] = word.into_limbs();
    if b | c | d == 0 { usize::try_from(low).unwrap_or(usize::MAX) } else { usize::MAX }
}
