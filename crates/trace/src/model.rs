//! The types of a [`SourceTrace`].

use crate::{definition::Definition, value::Value};
use alloy_primitives::{Address, Bytes, LogData, U256};
use bellwether_evm::evm::{CallNode, Operator, Preimage, Snapshot};
use bellwether_source::{
    compile::{Build, ContractId, SourceRange},
    spec::AnnotationId,
};
use std::{
    cmp::Reverse,
    collections::VecDeque,
    sync::{Arc, OnceLock},
};

#[derive(Debug)]
pub struct SourceTrace {
    /// The build that ran, to which all ranges refer.
    pub build: Arc<Build>,
    /// The steps of the setup, and then the calls.
    pub transactions: Vec<TracedTransaction>,
    /// The writes to storage, in order. Those that were rolled back are among them.
    pub writes: Vec<Write>,
    /// The hashes from which slots are derived.
    pub preimages: Vec<Preimage>,
}

#[derive(Debug)]
pub struct TracedTransaction {
    pub is_setup: bool,
    pub succeeded: bool,
    /// The last steps. A long run loses its first ones.
    pub steps: VecDeque<SourceStep>,
    /// The number of steps that are lost.
    pub omitted: usize,
    pub before: Snapshot,
    /// The writes that each broken annotation has read.
    pub(crate) annotation_inputs: Vec<(AnnotationId, Input)>,
}

/// The index of a transaction, and of a step among those that it has kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    pub transaction: usize,
    pub step: usize,
}

/// A stretch of a run in one statement and one frame.
#[derive(Debug)]
pub struct SourceStep {
    pub kind: StepKind,
    pub frame: Arc<Frame>,
    /// The statement or condition. `None` before a frame's first statement, and in code without source.
    pub range: Option<SourceRange>,
    pub events: Vec<Event>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StepKind {
    /// A frame starts.
    Entry,
    /// A statement starts.
    Statement,
    /// A statement goes on after a call.
    Resumed,
    /// A function has run its last statement. The step is at its closing brace.
    Exit,
}

/// A call of an account, a function or a modifier.
#[derive(Debug)]
pub struct Frame {
    pub parent: Option<Arc<Frame>>,
    /// The number of frames around it.
    pub depth: usize,
    /// The statement of the parent that made the call.
    pub call_site: Option<SourceRange>,
    pub callee: Callee,
    /// The contract whose code runs. `None` for code without source.
    pub contract: Option<ContractId>,
    /// The number of its first step in the transaction, with the omitted steps counted.
    pub(crate) first_step: usize,
    pub(crate) ending: OnceLock<Ending>,
}

#[derive(Debug)]
pub enum Callee {
    /// A message call or a creation. Long calldata is cut off.
    Account(CallNode),
    Code {
        definition: Arc<Definition>,
        /// `None` if the optimizer has hidden them.
        arguments: Option<Vec<Value>>,
        /// Whether the call of an account has led straight to it.
        is_entry_point: bool,
    },
}

/// How a frame has ended. A function that reverts has none.
#[derive(Debug, Default)]
pub struct Ending {
    pub success: bool,
    /// The return or revert data of an account.
    pub output: Bytes,
    /// The values that a function has returned, if they are known.
    pub returned: Vec<Value>,
    /// The writes that the output depends on, or else the last branch before a revert. The latest comes first.
    pub(crate) inputs: Vec<Input>,
}

#[derive(Debug)]
pub enum Event {
    Read {
        address: Address,
        slot: U256,
        word: U256,
    },
    /// `old` is `None` if only a forked chain has it.
    Write {
        address: Address,
        slot: U256,
        old: Option<U256>,
        new: U256,
    },
    Log(LogData),
    /// The value of a local variable after a statement that declares or changes it.
    Assigned {
        name: String,
        value: Value,
    },
    Decided(Decision),
    /// An account that the statement calls, or whose code size it checks, has no code.
    NoCode {
        address: Address,
        inputs: Vec<Input>,
    },
}

/// The result of the condition of an `if`, a loop, a `require` or an `assert`.
#[derive(Debug, Clone)]
pub struct Decision {
    /// The whole statement, with the branches.
    pub statement: SourceRange,
    pub condition: SourceRange,
    pub holds: bool,
    /// The clauses that decided. Of `a || b` that is the one that was true, or else both.
    pub clauses: Vec<Clause>,
    /// Whether the compiler may have swapped the operands of a comparison.
    pub is_optimized: bool,
}

/// A part of a condition without `&&`, `||` and `!`.
#[derive(Debug, Clone)]
pub struct Clause {
    pub range: SourceRange,
    pub holds: bool,
    /// The instruction that compared, and its operands from the top of the stack.
    pub compared: Option<(Operator, [U256; 2])>,
    /// The writes that its value depends on, the latest first.
    pub(crate) inputs: Vec<Input>,
}

/// An index into [`SourceTrace::writes`].
pub type WriteId = usize;

/// A write that a value depends on. A write may change several variables in one slot, and the value may use only some of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Input {
    pub write: WriteId,
    /// A bit for each byte of the slot that was used, the lowest byte first.
    pub(crate) bytes: u32,
}

impl Input {
    /// The bits of the slot that were used.
    pub fn mask(self) -> U256 {
        let bytes: [u8; 32] = std::array::from_fn(|index| if self.bytes >> index & 1 == 1 { u8::MAX } else { 0 });
        U256::from_le_bytes(bytes)
    }
}

/// One input for each write, the latest first.
pub(crate) fn latest_first(mut inputs: Vec<Input>) -> Vec<Input> {
    inputs.sort_unstable_by_key(|input| Reverse(input.write));
    inputs.dedup_by(|next, kept| {
        let is_same = next.write == kept.write;
        if is_same {
            kept.bytes |= next.bytes;
        }
        is_same
    });
    inputs
}

#[derive(Debug)]
pub struct Write {
    pub address: Address,
    pub slot: U256,
    /// `None` if only a forked chain has it.
    pub old: Option<U256>,
    pub new: U256,
    pub range: Option<SourceRange>,
    pub frame: Arc<Frame>,
    pub transaction: usize,
    /// The number of its step, with the omitted steps counted.
    pub(crate) step: usize,
}

impl SourceTrace {
    pub fn step(&self, position: Position) -> &SourceStep {
        &self.transactions[position.transaction].steps[position.step]
    }

    /// All steps, in order.
    pub fn positions(&self) -> impl DoubleEndedIterator<Item = Position> {
        self.transactions
            .iter()
            .enumerate()
            .flat_map(|(transaction, traced)| (0..traced.steps.len()).map(move |step| Position { transaction, step }))
    }

    /// The line on which a range starts, from 1.
    pub fn line(&self, (source, span): SourceRange) -> u32 {
        self.build.source(source).lines.line(span.start)
    }
}

impl SourceStep {
    /// The memory that it takes, roughly. An entry pays for its frame.
    pub(crate) fn bytes(&self) -> usize {
        let frame = match (self.kind, &self.frame.callee) {
            (StepKind::Entry, Callee::Account(call)) => size_of::<Frame>() + call.input.len(),
            (StepKind::Entry, Callee::Code { arguments, .. }) => {
                size_of::<Frame>() + arguments.iter().flatten().map(Value::bytes).sum::<usize>()
            }
            _ => 0,
        };
        let data = self.events.iter().map(|event| match event {
            Event::Log(log) => log.data.len(),
            Event::Assigned { value, .. } => value.bytes(),
            Event::Decided(decision) => decision.clauses.len() * size_of::<Clause>(),
            _ => 0,
        });
        size_of::<Self>() + frame + self.events.capacity() * size_of::<Event>() + data.sum::<usize>()
    }
}

impl Frame {
    pub fn ending(&self) -> Option<&Ending> {
        self.ending.get()
    }

    /// This frame and those around it, the innermost first.
    pub fn ancestors(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |frame| frame.parent.as_deref())
    }

    pub fn definition(&self) -> Option<&Arc<Definition>> {
        if let Callee::Code { definition, .. } = &self.callee { Some(definition) } else { None }
    }

    /// The call of an account that it is, or in which it runs.
    pub fn message(&self) -> Option<(&Self, &CallNode)> {
        self.ancestors().find_map(|frame| match &frame.callee {
            Callee::Account(call) => Some((frame, call)),
            Callee::Code { .. } => None,
        })
    }
}
