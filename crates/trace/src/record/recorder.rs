//! The [`Recorder`] watches the EVM, and builds a trace or pauses at one of its steps.

use super::{
    annotation_reads::AnnotationReads,
    call_stack::CallStack,
    data_flow::{DataFlow, Origins},
    locations::Locations,
    steps::{MAX_BYTES, Steps},
    writers::Writers,
};
use crate::{
    data::bytes_at,
    model::{Callee, Ending, Event, Frame, SourceTrace, StepKind, TracedTransaction, Write},
    paused::{Paused, PausedCall},
};
use alloy_primitives::{Address, B256, Bytes, LogData, U256, keccak256, map::HashSet};
use bellwether_evm::{
    code::{ProgramId, Programs},
    evm::{
        CHEATCODE_ADDRESS, CONSOLE_ADDRESS, CallKind, CallNode, CheckResult, MachineState, Preimage, Snapshot, Status,
        Tracer,
    },
};
use bellwether_source::compile::{Build, SourceRange};
use bellwether_world::harness::ExecutedStep;
use revm::bytecode::opcode;
use std::{collections::BTreeSet, ops::RangeInclusive, sync::Arc};

/// The most bytes that are kept of calldata, an output or a log.
const MAX_DATA: usize = 8 << 10;
/// The sizes of the hashed data that may be a key with its slot, and the most that are kept.
const PREIMAGE_BYTES: RangeInclusive<usize> = 32..=288;
const MAX_PREIMAGES: usize = 20_000;

pub(crate) struct Recorder {
    build: Arc<Build>,
    programs: Arc<Programs>,
    /// Whether steps and writes are recorded. Hashes always are.
    pub(crate) is_recording: bool,
    locations: Locations,
    writers: Writers,
    annotation_reads: AnnotationReads,
    calls: Vec<OpenCall>,
    steps: Steps,
    /// The finished transactions, each with the size of its steps.
    transactions: Vec<(TracedTransaction, usize)>,
    preimages: Vec<Preimage>,
    hashes: HashSet<B256>,
    pause: Option<Pause>,
}

struct OpenCall {
    frame: Arc<Frame>,
    calldata: Bytes,
    /// `None` in code without source.
    source: Option<(ProgramId, CallStack)>,
    flow: DataFlow,
    checkpoint: usize,
    has_run: bool,
    /// The last instruction, if its result is needed.
    awaited: Option<Awaited>,
    /// The state at its start, if a pause is inside it.
    before: Option<Snapshot>,
    /// The machine at its last call, if a pause is inside that.
    at_call: Option<PausedCall>,
}

enum Awaited {
    Load(U256),
    CodeSize(Address, Origins),
}

/// The steps at which the machine is copied.
struct Pause {
    /// Their numbers, in order.
    steps: Vec<usize>,
    /// How many of them have been passed.
    passed: usize,
    /// The first steps of the calls of accounts that are open at any of them.
    messages: BTreeSet<usize>,
    /// Takes a copy, and returns whether it wants more.
    receive: Box<dyn FnMut(Paused) -> bool>,
}

impl Recorder {
    pub(crate) fn new(build: Arc<Build>, programs: Arc<Programs>) -> Self {
        Self {
            locations: Locations::new(build.clone()),
            build,
            programs,
            is_recording: true,
            writers: Writers::default(),
            annotation_reads: AnnotationReads::default(),
            calls: Vec::new(),
            steps: Steps::default(),
            transactions: Vec::new(),
            preimages: Vec::new(),
            hashes: HashSet::default(),
            pause: None,
        }
    }

    pub(crate) fn finish_transaction(&mut self, step: &ExecutedStep<'_>, is_setup: bool) {
        let succeeded = step.outcome.status == Status::Success;
        if !succeeded {
            self.writers.revert_to(0);
        }
        self.writers.commit();
        let mut annotation_inputs = Vec::new();
        for check in step.executor.checks() {
            if let CheckResult::Broken { reads, .. } = &check.result {
                annotation_inputs.extend(self.annotation_reads.inputs(reads).map(|input| (check.id, input)));
            }
        }

        let steps = std::mem::take(&mut self.steps);
        let mut bytes = steps.bytes();
        for (earlier, size) in self.transactions.iter_mut().rev() {
            bytes += *size;
            if bytes > MAX_BYTES {
                earlier.omitted += std::mem::take(&mut earlier.steps).len();
                *size = 0;
            }
        }
        let size = steps.bytes();
        let traced = TracedTransaction {
            is_setup,
            succeeded,
            steps: steps.list,
            omitted: steps.omitted,
            before: step.before.clone(),
            annotation_inputs,
        };
        self.transactions.push((traced, size));
    }

    pub(crate) fn take_trace(&mut self) -> SourceTrace {
        SourceTrace {
            build: self.build.clone(),
            transactions: self.transactions.drain(..).map(|(traced, _)| traced).collect(),
            writes: std::mem::take(&mut self.writers).writes,
            preimages: std::mem::take(&mut self.preimages),
        }
    }

    pub(crate) fn pause_at(
        &mut self,
        steps: Vec<usize>,
        messages: BTreeSet<usize>,
        receive: Box<dyn FnMut(Paused) -> bool>,
    ) {
        self.pause = Some(Pause { steps, passed: 0, messages, receive });
    }

    fn is_active(&self) -> bool {
        self.is_recording && self.pause.as_ref().is_none_or(|pause| pause.passed < pause.steps.len())
    }

    fn record_hash(&mut self, state: &MachineState<'_>) {
        let size = state.peek(1).saturating_to();
        if !PREIMAGE_BYTES.contains(&size) || self.preimages.len() >= MAX_PREIMAGES {
            return;
        }
        let Some(bytes) = bytes_at(&state.memory(), state.peek(0).saturating_to(), size) else { return };
        let hash = keccak256(&bytes);
        if self.hashes.insert(hash) {
            self.preimages.push(Preimage { hash, bytes });
        }
    }

    /// Takes the result of the instruction before.
    fn take_result(&mut self, state: &MachineState<'_>) {
        let Some(call) = self.calls.last_mut() else { return };
        let (address, word) = (state.account(), state.peek(0));
        match call.awaited.take() {
            Some(Awaited::Load(slot)) => {
                call.flow.set_top(self.writers.of_load((address, slot), word));
                self.steps.add(Event::Read { address, slot, word });
            }
            Some(Awaited::CodeSize(address, origins)) if word.is_zero() => {
                self.steps.add(Event::NoCode { address, inputs: origins.inputs() });
            }
            _ => {}
        }
    }

    /// Records what the instruction that is about to run does outside of its frame.
    fn record_effect(&mut self, state: &MachineState<'_>, range: Option<SourceRange>) {
        let Some(call) = self.calls.last_mut() else { return };
        match state.opcode() {
            opcode::SLOAD => call.awaited = Some(Awaited::Load(state.peek(0))),
            opcode::EXTCODESIZE => {
                call.awaited = Some(Awaited::CodeSize(Address::from_word(state.peek(0).into()), call.flow.peek(0)));
            }
            opcode::SSTORE => {
                let (address, slot, new) = (state.account(), state.peek(0), state.peek(1));
                let old = state.slot(address, slot);
                self.steps.add(Event::Write { address, slot, old, new });
                let frame = call.top().0.clone();
                let (transaction, step) = (self.transactions.len(), self.steps.count() - 1);
                self.writers
                    .store(Write { address, slot, old, new, range, frame, transaction, step }, &call.flow.peek(1));
            }
            log @ opcode::LOG0..=opcode::LOG4 => {
                let topics = (0..usize::from(log - opcode::LOG0)).map(|index| state.peek(2 + index).into()).collect();
                let size = state.peek(1).saturating_to::<usize>().min(MAX_DATA);
                let data = bytes_at(&state.memory(), state.peek(0).saturating_to(), size).unwrap_or_default();
                self.steps.add(Event::Log(LogData::new_unchecked(topics, data.into())));
            }
            _ => {}
        }
    }

    /// Copies the machine if the pause has been reached, or is inside the call that is about to start.
    fn copy_for_pause(&mut self, state: &MachineState<'_>) {
        let (Some(pause), Some(call)) = (&mut self.pause, self.calls.last_mut()) else { return };
        if call.before.is_none() && pause.messages.contains(&call.frame.first_step) {
            call.before = Some(state.snapshot());
        }
        let is_call = matches!(
            state.opcode(),
            opcode::CALL
                | opcode::CALLCODE
                | opcode::DELEGATECALL
                | opcode::STATICCALL
                | opcode::CREATE
                | opcode::CREATE2
        );
        if is_call && pause.messages.contains(&self.steps.count()) {
            // An annotation's hook looks like a call too, so the last copy counts.
            call.at_call = Some(call.paused(state));
        }
        while let Some(&step) = pause.steps.get(pause.passed).filter(|step| self.steps.count() > **step) {
            let Some((innermost, outer)) = self.calls.split_last() else { return };
            let calls = outer.iter().filter_map(|call| call.at_call.clone()).chain([innermost.paused(state)]).collect();
            let paused =
                Paused { transaction: 0, step, state: state.snapshot(), transient: state.transient().collect(), calls };
            pause.passed = if (pause.receive)(paused) { pause.passed + 1 } else { pause.steps.len() };
        }
    }
}

impl Tracer for Recorder {
    fn begin(&mut self) {
        self.calls.clear();
        self.steps = Steps::default();
        self.writers.discard();
        self.annotation_reads = AnnotationReads::default();
        if let Some(pause) = &mut self.pause {
            pause.passed = 0;
        }
    }

    fn enter(&mut self, call: CallNode, program: Option<ProgramId>) {
        if !self.is_active() {
            return;
        }
        let calldata = call.input.clone();
        let callee = Callee::Account(CallNode { input: cut_off(&calldata), ..call });
        let caller = self.calls.last_mut();
        let (parent, call_site) =
            caller.as_ref().map_or((None, None), |caller| (Some(caller.top().0.clone()), caller.top().1));
        let flow =
            DataFlow::with_calldata(caller.map(|caller| std::mem::take(&mut caller.flow.outgoing)).unwrap_or_default());
        let contract = program.map(|id| self.programs.get(id).contract);
        let frame = self.steps.enter(parent, call_site, callee, contract);
        let source = program.map(|id| {
            let program = self.programs.get(id);
            let mut stack = CallStack::new(self.build.clone(), program.clone(), frame.clone(), calldata.clone());
            let entry_point =
                calldata.first_chunk().and_then(|selector| self.locations.entry_point(id, program, *selector));
            if let Some(definition) = entry_point {
                stack.open_entry_point(definition, &mut self.steps);
            }
            (id, stack)
        });
        let checkpoint = self.writers.checkpoint();
        self.calls.push(OpenCall {
            frame,
            calldata,
            source,
            flow,
            checkpoint,
            has_run: false,
            awaited: None,
            before: None,
            at_call: None,
        });
    }

    fn leave(&mut self, success: bool, output: &Bytes) {
        if !self.is_active() {
            return;
        }
        let Some(mut call) = self.calls.pop() else { return };
        if let Some((_, stack)) = &mut call.source {
            stack.close(success, &mut self.steps);
        }
        if !success {
            self.writers.revert_to(call.checkpoint);
        }
        let inputs = match (call.has_run, success) {
            (false, _) => Origins::of_result(call.flow.calldata().values()),
            (true, true) => Origins::of_result(call.flow.outgoing.values()),
            (true, false) => call.flow.last_branch.clone(),
        };
        let ending = Ending { success, output: cut_off(output), returned: Vec::new(), inputs: inputs.inputs() };
        call.frame.ending.get_or_init(|| ending);

        let Some(caller) = self.calls.last_mut() else { return };
        let (frame, range) = caller.top();
        self.steps.push(StepKind::Resumed, frame.clone(), range);
        if let Some(address) = call.codeless_callee().filter(|_| success && output.is_empty()) {
            self.steps.add(Event::NoCode { address, inputs: caller.flow.callee.inputs() });
        }
        caller.flow.receive(call.flow.outgoing);
    }

    fn step(&mut self, state: &MachineState<'_>) {
        if state.opcode() == opcode::KECCAK256 {
            self.record_hash(state);
        }
        if !self.is_active() {
            return;
        }
        if state.is_in_annotation() {
            return self.annotation_reads.step(state, &self.writers);
        }
        let Some(call) = self.calls.last_mut() else { return };
        call.has_run = true;
        call.flow.synchronise(state.stack().len());
        self.take_result(state);
        // A call has just returned, and its statement goes on here.
        self.copy_for_pause(state);

        let Some(call) = self.calls.last_mut() else { return };
        let mut location = None;
        if let Some((id, stack)) = &mut call.source {
            location = self.locations.of(*id, &stack.program, state.pc());
            stack.arrive(location.as_deref(), state, &mut self.steps);
        }
        let (frame, range) = call.top();
        if self.steps.last().is_none_or(|last| !Arc::ptr_eq(&last.frame, frame)) {
            self.steps.push(StepKind::Resumed, frame.clone(), range);
        }
        if self.is_active() {
            self.copy_for_pause(state);
        }
        self.record_effect(state, range);

        let Some(call) = self.calls.last_mut() else { return };
        if let Some((_, stack)) = &mut call.source {
            stack.execute(location.as_deref(), state, &call.flow, &mut self.steps);
        }
        call.flow.step(state);
    }
}

impl OpenCall {
    /// The innermost frame, and its running statement.
    fn top(&self) -> (&Arc<Frame>, Option<SourceRange>) {
        self.source.as_ref().map_or((&self.frame, None), |(_, stack)| stack.top())
    }

    /// The callee, if the caller has asked an account without code for a function.
    fn codeless_callee(&self) -> Option<Address> {
        let Callee::Account(call) = &self.frame.callee else { return None };
        let is_built_in = [CHEATCODE_ADDRESS, CONSOLE_ADDRESS].contains(&call.code);
        (!self.has_run && !is_built_in && call.kind != CallKind::Create && !self.calldata.is_empty())
            .then_some(call.code)
    }

    fn paused(&self, state: &MachineState<'_>) -> PausedCall {
        let stack = self.source.as_ref().map(|(_, stack)| stack);
        PausedCall {
            frame: self.frame.clone(),
            program: stack.map(|stack| stack.program.clone()),
            stack: state.stack().to_vec(),
            memory: state.memory().to_vec(),
            calldata: self.calldata.clone(),
            before: self.before.clone(),
            functions: stack.map(CallStack::paused).unwrap_or_default(),
        }
    }
}

fn cut_off(data: &Bytes) -> Bytes {
    if data.len() > MAX_DATA { Bytes::copy_from_slice(&data[..MAX_DATA]) } else { data.clone() }
}
