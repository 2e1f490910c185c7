//! A [`Tracer`] sees each call and each instruction of a transaction. It cannot change the run. An executor without one pays
//! nothing for this.

use super::{call_tree::CallNode, cheatcodes, hooks::Machine, snapshot::Snapshot};
use crate::code::ProgramId;
use alloy_primitives::{Address, Bytes, U256};
use revm::interpreter::{Interpreter, interpreter_types::Jumps};
use std::cell::Ref;

pub trait Tracer {
    /// A transaction starts. One that runs again, with signatures or more gas, starts again.
    fn begin(&mut self);

    /// A call starts. `program` is `None` if it runs no code of the build. The calls that annotations make are left out.
    fn enter(&mut self, call: CallNode, program: Option<ProgramId>);

    /// The innermost call ends.
    fn leave(&mut self, success: bool, output: &Bytes);

    /// An instruction is about to run.
    fn step(&mut self, state: &MachineState<'_>);
}

/// The EVM before an instruction.
pub struct MachineState<'a> {
    pub(super) machine: &'a Machine,
    pub(super) frame: &'a Interpreter,
}

impl MachineState<'_> {
    pub fn program(&self) -> Option<ProgramId> {
        self.machine.chain.recorder.program()
    }

    pub fn pc(&self) -> u32 {
        self.frame.bytecode.pc() as u32
    }

    pub fn opcode(&self) -> u8 {
        self.frame.bytecode.opcode()
    }

    /// The stack, with its top last.
    pub fn stack(&self) -> &[U256] {
        self.frame.stack.data()
    }

    /// The word at a distance from the top of the stack; zero below its bottom.
    pub fn peek(&self, depth: usize) -> U256 {
        self.frame.stack.peek(depth).unwrap_or_default()
    }

    pub fn memory(&self) -> Ref<'_, [u8]> {
        self.frame.memory.context_memory()
    }

    /// The account whose storage the code works on.
    pub fn account(&self) -> Address {
        self.frame.input.target_address
    }

    /// Whether the instruction belongs to the evaluation of an annotation, which is undone afterwards.
    pub fn is_in_annotation(&self) -> bool {
        self.machine.chain.recorder.is_in_fork()
    }

    /// The number of storage reads that the transaction's observation has so far.
    pub fn read_count(&self) -> usize {
        self.machine.chain.recorder.observation.reads.len()
    }

    /// The number of calls that the transaction's observation has so far.
    pub fn call_count(&self) -> usize {
        self.machine.chain.recorder.observation.calls.nodes().len()
    }

    /// The value of a storage slot. `None` if it is in a forked chain's storage, and has not been loaded.
    pub fn slot(&self, address: Address, slot: U256) -> Option<U256> {
        let journal = &self.machine.journaled_state;
        let account = journal.state.get(&address);
        if let Some(loaded) = account.and_then(|account| account.storage.get(&slot)) {
            return Some(loaded.present_value);
        }
        if account.is_some_and(|account| account.is_created()) {
            return Some(U256::ZERO);
        }
        journal.database.known_slot(address, slot)
    }

    /// The slots of transient storage that are not zero, by account.
    pub fn transient(&self) -> impl Iterator<Item = ((Address, U256), U256)> {
        let accounts = self.machine.journaled_state.transient_storage.iter();
        accounts.flat_map(|(account, slots)| slots.iter().map(|(slot, word)| ((*account, *slot), *word)))
    }

    /// The state with all changes of the transaction so far.
    pub fn snapshot(&self) -> Snapshot {
        let journal = &self.machine.journaled_state;
        journal.database.with(journal.state.clone(), cheatcodes::moment(self.machine))
    }
}
