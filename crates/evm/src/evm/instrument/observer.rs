//! The instruments of the instructions that superblocks run themselves.

use crate::evm::{hooks::Machine, superblocks::Observer};
use alloy_primitives::U256;
use revm::interpreter::{InstructionExecResult, InstructionResult};

/// The number of basic blocks charged to the budget at once. Every loop passes a JUMPDEST, so no loop runs unchecked
/// for long.
const CREDIT: u16 = 256;

impl Observer for Machine {
    #[inline(always)]
    fn enter_block(&mut self, pc: usize) -> InstructionExecResult {
        if self.chain.credit == 0 {
            if crate::budget::spend(u64::from(CREDIT)) || crate::fork::reads::is_void() {
                return Err(InstructionResult::OutOfGas);
            }
            self.chain.credit = CREDIT;
        }
        self.chain.credit -= 1;
        self.chain.recorder.arrive(pc);
        Ok(())
    }

    #[inline(always)]
    fn compare(&mut self, pc: usize, left: U256, right: U256) {
        self.chain.recorder.compare(pc, left, right);
    }

    #[inline(always)]
    fn branch(&mut self, pc: usize, condition: U256) {
        self.chain.recorder.branch(pc, condition);
    }

    #[inline(always)]
    fn watches(&self, pc: usize) -> bool {
        self.chain.recorder.may_wrap(pc)
    }
}
