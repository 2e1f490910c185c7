//! [`AnnotationReads`] finds the stored variables that annotations use. A load reads a whole slot, so each loaded word is followed on
//! the stack until a variable has been taken from it.

use super::{
    data_flow::{DataFlow, Origins},
    writers::Writers,
};
use crate::model::Input;
use alloy_primitives::U256;
use bellwether_evm::evm::MachineState;
use revm::bytecode::opcode;
use std::ops::Range;

/// The reads of one transaction.
#[derive(Debug, Default)]
pub(super) struct AnnotationReads {
    flow: DataFlow,
    /// The slot that the last instruction has loaded.
    loaded: Option<U256>,
    /// Each with the index of the latest storage read at the time of its use.
    used: Vec<(usize, Input)>,
}

impl AnnotationReads {
    /// Follows an instruction of an annotation.
    pub(super) fn step(&mut self, state: &MachineState<'_>, writers: &Writers) {
        self.flow.synchronise(state.stack().len());
        if let Some(slot) = self.loaded.take() {
            self.flow.set_top(writers.of_load((state.account(), slot), state.peek(0)));
        }
        if state.opcode() == opcode::SLOAD {
            self.loaded = Some(state.peek(0));
        }

        // A tracer does not see the frames of an annotation, so no word is followed into another one, or past a hook.
        let leaves_frame = matches!(state.opcode(), opcode::STOP | opcode::CREATE..=opcode::SELFDESTRUCT);
        let words = if leaves_frame { self.flow.stack() } else { self.flow.used_operands(state) };
        let latest_read = state.read_count().saturating_sub(1);
        // The sources of a computed word were recorded when it was computed.
        let loaded = words.iter().flat_map(Origins::iter).filter(|origin| origin.is_copy);
        self.used.extend(Origins::from_iter(loaded).inputs().into_iter().map(|input| (latest_read, input)));
        if leaves_frame {
            self.flow = DataFlow::default();
        } else {
            self.flow.step(state);
        }
    }

    /// The inputs of the evaluation that has made these of the transaction's storage reads.
    pub(super) fn inputs(&self, reads: &Range<usize>) -> impl Iterator<Item = Input> {
        self.used.iter().filter(|(read, _)| reads.contains(read)).map(|(_, input)| *input)
    }
}
