//! Opens and closes a [`Fork`].

use crate::{
    code::ProgramId,
    evm::{checker::Fork, hooks::Machine, shadow::Shadow},
};
use bellwether_source::spec::hook::Hook;
use revm::{
    context::JournalTr,
    context_interface::journaled_state::JournalCheckpoint,
    interpreter::{Gas, Interpreter, interpreter_types::Jumps},
};

/// The gas of one evaluation: enough to sum a thousand values. Heuristic.
const GAS: u64 = 4_000_000;

/// The running frame and its shadow state.
pub(in crate::evm) struct Running<'a> {
    pub(in crate::evm) interpreter: &'a mut Interpreter,
    pub(in crate::evm) depth: usize,
    /// The journal checkpoint at the start of the frame.
    pub(in crate::evm) checkpoint: JournalCheckpoint,
    pub(in crate::evm) is_creation: bool,
    pub(in crate::evm) shadow: Option<&'a mut Shadow>,
}

impl Fork {
    /// Saves the frame's state. `program` is the code that runs in the fork; `None` for the frame's own code.
    pub(super) fn open(
        machine: &mut Machine,
        frame: &mut Running<'_>,
        hook: Option<Hook>,
        program: Option<ProgramId>,
    ) -> Self {
        let (interpreter, chain) = (&mut *frame.interpreter, &mut machine.chain);
        let mut gas = Gas::new(GAS);
        *gas.memory_mut() = *interpreter.gas.memory();
        chain.recorder.fork(program);
        Self {
            hook,
            depth: frame.depth,
            reads: chain.recorder.observation.reads.len(),
            pc: interpreter.bytecode.pc(),
            stack: interpreter.stack.data().clone(),
            memory: interpreter.memory.context_memory().to_vec(),
            gas: std::mem::replace(&mut interpreter.gas, gas),
            return_data: interpreter.return_data.0.clone(),
            is_static: std::mem::replace(&mut interpreter.runtime_flag.is_static, true),
            checkpoint: machine.journaled_state.checkpoint(),
            shadow: frame.shadow.as_ref().map(|shadow| shadow.frame(frame.depth, interpreter.bytecode.pc() > 0)),
            cheats: chain.cheats.as_mut().map(|cheats| {
                (std::mem::take(&mut cheats.expected_calls), std::mem::take(&mut cheats.records_storage))
            }),
        }
    }

    pub(super) fn close(self, machine: &mut Machine, frame: &mut Running<'_>) {
        let interpreter = &mut *frame.interpreter;
        interpreter.bytecode.absolute_jump(self.pc);
        interpreter.stack.data_mut().clear();
        interpreter.stack.data_mut().extend(self.stack);
        interpreter.memory.resize(self.memory.len());
        interpreter.memory.set(0, &self.memory);
        (interpreter.gas, interpreter.return_data.0) = (self.gas, self.return_data);
        interpreter.runtime_flag.is_static = self.is_static;
        machine.journaled_state.checkpoint_revert(self.checkpoint);
        machine.chain.recorder.join();
        if let Some((shadow, saved)) = frame.shadow.as_mut().zip(self.shadow) {
            shadow.restore(frame.depth, saved);
        }
        if let Some((cheats, saved)) = machine.chain.cheats.as_mut().zip(self.cheats) {
            (cheats.expected_calls, cheats.records_storage) = saved;
        }
    }
}
