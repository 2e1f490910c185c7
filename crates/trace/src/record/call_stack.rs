//! A [`CallStack`] follows the functions, modifiers and statements within one call of an account.
//!
//! Without the optimizer, the source map is exact. With it, functions are inlined and equal blocks are shared, so an instruction counts
//! only if the running function can have led to it.

use super::{condition::Evaluation, data_flow::DataFlow, locations::Location, statement::Statement, steps::Steps};
use crate::{
    data::{Data, DataLocation, Machine},
    definition::{Definition, DefinitionKind},
    model::{Callee, Ending, Event, Frame, StepKind},
    paused::PausedFunction,
    value::Value,
};
use alloy_primitives::Bytes;
use bellwether_evm::{code::Program, evm::MachineState};
use bellwether_source::compile::{Build, Jump, SourceRange, Span};
use revm::bytecode::opcode;
use std::{ops::Range, rc::Rc, sync::Arc};

/// The most frames in a trace's call stack. Dropping a frame recurses through those around it.
const MAX_DEPTH: usize = 1_200;

/// How much of the source a contract's code still shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Pipeline {
    /// Each variable has a stack slot of its own.
    Plain,
    /// Arguments and results are on the stack at the jumps of a call. So it is before solc 0.5 too.
    Optimized,
    ViaIr,
}

#[derive(Debug)]
pub(super) struct CallStack {
    build: Arc<Build>,
    pub(super) program: Arc<Program>,
    pipeline: Pipeline,
    /// The call of the account.
    message: Arc<Frame>,
    calldata: Bytes,
    functions: Vec<Activation>,
    has_jumped_in: bool,
}

/// A running function or modifier.
#[derive(Debug)]
struct Activation {
    frame: Arc<Frame>,
    definition: Arc<Definition>,
    /// The position of each variable in the stack, where it is known.
    positions: Vec<Option<usize>>,
    /// Whether a jump has entered it.
    is_called: bool,
    statement: Option<Rc<Statement>>,
    is_statement_over: bool,
    has_exited: bool,
    evaluation: Option<Evaluation>,
    /// Its modifiers that wait at their `_`.
    waiting: Vec<Activation>,
}

impl CallStack {
    pub(super) fn new(build: Arc<Build>, program: Arc<Program>, message: Arc<Frame>, calldata: Bytes) -> Self {
        let contract = build.contract(program.contract);
        let pipeline = if contract.is_through_ir() {
            Pipeline::ViaIr
        } else if contract.is_optimized() || (contract.solc.major, contract.solc.minor) < (0, 5) {
            Pipeline::Optimized
        } else {
            Pipeline::Plain
        };
        Self { build, program, pipeline, message, calldata, functions: Vec::new(), has_jumped_in: false }
    }

    /// Opens the function that the calldata selects.
    pub(super) fn open_entry_point(&mut self, definition: Arc<Definition>, steps: &mut Steps) {
        let machine = Machine { memory: &[], calldata: &self.calldata, storage: &|_| None };
        let mut head = Some(4);
        let mut arguments = Vec::new();
        for parameter in &definition.variables[definition.parameters.clone()] {
            // A library gets the slot of a storage pointer.
            let layout = parameter.layout(&self.build).filter(|_| parameter.location != DataLocation::Storage);
            let argument = layout.zip(head).and_then(|(layout, head)| Data::argument(layout, &machine, head));
            arguments.push(argument.as_ref().map_or(Value::Unknown, |(data, _)| data.read(&machine)));
            head = argument.map(|(_, next)| next);
        }
        self.push(definition, Some(arguments), steps);
    }

    /// The innermost frame, and its running statement.
    pub(super) fn top(&self) -> (&Arc<Frame>, Option<SourceRange>) {
        self.functions.last().map_or((&self.message, None), |top| (&top.frame, top.range()))
    }

    pub(super) fn paused(&self) -> Vec<PausedFunction> {
        let paused = |function: &Activation| PausedFunction {
            frame: function.frame.clone(),
            statement: function.range(),
            positions: function.positions.clone(),
        };
        self.functions.iter().map(paused).collect()
    }

    /// Follows an instruction into its function and statement.
    pub(super) fn arrive(&mut self, location: Option<&Location>, state: &MachineState<'_>, steps: &mut Steps) {
        let has_jumped_in = std::mem::take(&mut self.has_jumped_in);
        let Some(location) = location else { return };
        if has_jumped_in && location.is_whole_definition() {
            return self.call(&location.definition, state, steps);
        }
        match &location.statement {
            Some(statement) if self.is_reliable(location, statement, state.opcode()) => {
                if !self.is_running(&location.definition) {
                    self.end_statement(state, steps);
                }
                if self.return_to(&location.definition, steps) || self.enter_inline(&location.definition, steps) {
                    self.enter_statement(statement, state, steps);
                    self.place_read_variable(location, state);
                }
            }
            None if self.is_running(&location.definition) => {
                self.end_statement(state, steps);
                self.exit(location, steps);
            }
            _ => {}
        }
    }

    /// Adds a step at the first instruction that a function runs after its statements. The optimizer moves such instructions.
    fn exit(&mut self, location: &Location, steps: &mut Steps) {
        let definition = &location.definition;
        let is_end = self.pipeline == Pipeline::Plain
            && definition.kind != DefinitionKind::Modifier
            && location.range.1.end == definition.range.1.end;
        if let Some(top) = self.functions.last_mut().filter(|top| is_end && top.statement.is_some() && !top.has_exited)
        {
            top.has_exited = true;
            steps.push(StepKind::Exit, top.frame.clone(), top.range());
        }
    }

    /// Applies the instruction that is about to run.
    pub(super) fn execute(
        &mut self,
        location: Option<&Location>,
        state: &MachineState<'_>,
        flow: &DataFlow,
        steps: &mut Steps,
    ) {
        let Some(location) = location else { return };
        self.evaluate(location, state, flow, steps);
        match location.jump {
            _ if state.opcode() != opcode::JUMP => {}
            Jump::In => self.has_jumped_in = true,
            Jump::Out if location.is_whole_definition() => self.finish_call(&location.definition, state, steps),
            Jump::Out | Jump::Regular => {}
        }
    }

    /// Ends the call of the account.
    pub(super) fn close(&mut self, success: bool, steps: &mut Steps) {
        if success {
            return self.pop_to(0, steps);
        }
        let evaluation = self.functions.last_mut().and_then(|top| top.evaluation.take());
        if let Some(evaluation) = evaluation {
            self.decide(&evaluation, evaluation.result_of_revert(), steps);
        }
    }

    fn is_running(&self, definition: &Arc<Definition>) -> bool {
        self.functions.last().is_some_and(|top| Arc::ptr_eq(&top.definition, definition))
    }

    /// Whether an instruction shows that its statement runs.
    fn is_reliable(&self, location: &Location, statement: &Statement, instruction: u8) -> bool {
        if self.pipeline == Pipeline::Plain {
            return !location.is_jump_target;
        }
        if matches!(instruction, opcode::POP | opcode::JUMPDEST | opcode::PUSH0..=opcode::SWAP16) {
            return false;
        }
        let Some(top) = self.functions.last().filter(|_| location.is_reverting) else { return true };
        // Of equal blocks, the optimizer keeps the first.
        let is_next = top.statement.as_ref().is_none_or(|last| !last.is_revert && last.range < statement.range);
        let is_checking = top.evaluation.as_ref().is_some_and(|it| it.is_check() && it.has_branched);
        statement.is_revert && self.is_running(&location.definition) && is_next && !is_checking
    }

    /// A jump has reached the start of a function.
    fn call(&mut self, definition: &Arc<Definition>, state: &MachineState<'_>, steps: &mut Steps) {
        // The selector has named the function, or the wrapper that an annotation puts around it calls it.
        let is_announced =
            self.is_running(definition) && self.functions.last().is_some_and(|top| top.statement.is_none());
        let is_plausible =
            self.pipeline != Pipeline::ViaIr || self.functions.is_empty() || self.caller_of(definition).is_some();
        if definition.kind != DefinitionKind::Function || !is_announced && !is_plausible {
            return;
        }
        let first = state.stack().len().checked_sub(definition.size_of(definition.parameters.clone()));
        let first = first.filter(|_| self.pipeline != Pipeline::ViaIr);
        if !is_announced {
            let arguments = first.map(|first| self.read(definition, definition.parameters.clone(), first, state));
            if !self.push(definition.clone(), arguments, steps) {
                return;
            }
        }
        let has_positions = self.pipeline == Pipeline::Plain;
        let Some(top) = self.functions.last_mut() else { return };
        top.is_called = true;
        if let Some(first) = first.filter(|_| has_positions) {
            top.place(0..definition.returns.end, first);
        }
    }

    /// The jump at the end of a function is about to run.
    fn finish_call(&mut self, definition: &Arc<Definition>, state: &MachineState<'_>, steps: &mut Steps) {
        let innermost = self.functions.iter().rposition(|function| function.is_called);
        let Some(index) = innermost.filter(|index| Arc::ptr_eq(&self.functions[*index].definition, definition)) else {
            return;
        };
        // The return address is on top.
        let first = state.stack().len().checked_sub(1 + definition.size_of(definition.returns.clone()));
        let first = first.filter(|_| self.pipeline != Pipeline::ViaIr);
        let returned = first.map(|first| self.read(definition, definition.returns.clone(), first, state));
        let ending = Ending { success: true, returned: returned.unwrap_or_default(), ..Ending::default() };
        self.functions[index].frame.ending.get_or_init(|| ending);
        self.pop_to(index, steps);
    }

    /// Ends the frames above a running function, or above the owner of a modifier. Returns whether the definition now runs.
    fn return_to(&mut self, definition: &Arc<Definition>, steps: &mut Steps) -> bool {
        let is_modifier = definition.kind == DefinitionKind::Modifier;
        let is_it = |function: &Activation| Arc::ptr_eq(&function.definition, definition);
        let has_it = |function: &Activation| is_modifier && function.definition.modifiers.contains(&definition.name);
        let Some(index) = self.functions.iter().rposition(|function| is_it(function) || has_it(function)) else {
            return false;
        };
        self.pop_to(index + 1, steps);
        if is_it(&self.functions[index]) {
            return true;
        }
        let owner = &mut self.functions[index];
        let uses = owner.definition.modifiers.iter().filter(|name| **name == definition.name).count();
        // Two uses of one modifier cannot be told apart.
        let resumed = owner.waiting.iter().position(is_it).map(|at| owner.waiting.remove(at)).filter(|_| uses == 1);
        let is_pushed = self.push(definition.clone(), None, steps);
        if let (true, Some(top), Some(resumed)) = (is_pushed, self.functions.last_mut(), resumed) {
            top.positions = resumed.positions;
        }
        is_pushed
    }

    /// Opens code that no jump has entered: a constructor, `fallback`, or a function that the optimizer has inlined.
    fn enter_inline(&mut self, definition: &Arc<Definition>, steps: &mut Steps) -> bool {
        let has_selector =
            self.functions.first().is_some_and(|first| first.definition.kind == DefinitionKind::Function);
        let kept = match definition.kind {
            _ if self.functions.is_empty() => Some(0),
            DefinitionKind::Function => self.caller_of(definition).map(|caller| caller + 1),
            _ => (!has_selector).then_some(0),
        };
        let Some(kept) = kept else { return false };
        self.pop_to(kept, steps);
        self.push(definition.clone(), None, steps)
    }

    /// The innermost running function that calls this one by its name.
    fn caller_of(&self, definition: &Definition) -> Option<usize> {
        self.functions.iter().rposition(|function| function.definition.callees.contains(&definition.name))
    }

    fn push(&mut self, definition: Arc<Definition>, arguments: Option<Vec<Value>>, steps: &mut Steps) -> bool {
        let (parent, call_site) = self.top();
        if parent.depth >= MAX_DEPTH {
            return false;
        }
        let is_entry_point = self.functions.is_empty() && definition.kind != DefinitionKind::Modifier;
        let callee = Callee::Code { definition: definition.clone(), arguments, is_entry_point };
        let call_site = call_site.filter(|_| definition.kind != DefinitionKind::Modifier);
        self.functions.push(Activation {
            frame: steps.enter(Some(parent.clone()), call_site, callee, Some(self.program.contract)),
            positions: vec![None; definition.variables.len()],
            definition,
            is_called: false,
            statement: None,
            is_statement_over: false,
            has_exited: false,
            evaluation: None,
            waiting: Vec::new(),
        });
        true
    }

    fn pop_to(&mut self, count: usize, steps: &mut Steps) {
        while self.functions.len() > count {
            self.end_evaluation(None, steps);
            let ended = self.functions.pop().filter(|ended| ended.definition.kind == DefinitionKind::Modifier);
            if let (Some(modifier), Some(owner)) = (ended, self.functions.last_mut()) {
                owner.waiting.push(modifier);
            }
        }
    }

    fn enter_statement(&mut self, statement: &Rc<Statement>, state: &MachineState<'_>, steps: &mut Steps) {
        let Some(top) = self.functions.last() else { return };
        let is_same = top.statement.as_ref().is_some_and(|running| Rc::ptr_eq(running, statement));
        if is_same && !top.is_statement_over {
            return;
        }
        self.end_statement(state, steps);
        self.end_evaluation(Some(statement.range.1), steps);
        let has_positions = self.pipeline == Pipeline::Plain;
        let Some(top) = self.functions.last_mut() else { return };
        if has_positions && !is_same {
            let height = state.stack().len();
            if let Some(first) = height.checked_sub(top.definition.size_of(statement.on_top.iter().copied())) {
                top.place(statement.on_top.iter().copied(), first);
            }
            top.place(statement.declares.iter().copied(), height);
        }
        top.statement = Some(statement.clone());
        top.is_statement_over = false;
        top.has_exited = false;
        steps.push(StepKind::Statement, top.frame.clone(), Some(statement.range));
    }

    /// The instruction that reads a variable shows its position. The parameters and return variables lie side by side.
    fn place_read_variable(&mut self, location: &Location, state: &MachineState<'_>) {
        if self.pipeline != Pipeline::Plain || !(opcode::DUP1..=opcode::DUP16).contains(&state.opcode()) {
            return;
        }
        let Some(top) = self.functions.last_mut().filter(|top| top.positions.contains(&None)) else { return };
        let (source, span) = location.range;
        let read = top.definition.variable_named(span.text(&self.build.source(source).text), span);
        let Some(index) = read.filter(|index| top.positions[*index].is_none()) else { return };
        let header = 0..top.definition.returns.end;
        let neighbours = if header.contains(&index) { header } else { index..index + 1 };
        let depth = usize::from(state.opcode() - opcode::DUP1) + 1 + top.definition.size_of(neighbours.start..index);
        if let Some(first) = state.stack().len().checked_sub(depth) {
            top.place(neighbours, first);
        }
    }

    /// Records the values that the running statement has left in its variables.
    fn end_statement(&mut self, state: &MachineState<'_>, steps: &mut Steps) {
        if self.pipeline != Pipeline::Plain {
            return;
        }
        let Some(top) = self.functions.last_mut().filter(|top| !top.is_statement_over) else { return };
        top.is_statement_over = true;
        let Some(top) = self.functions.last() else { return };
        for &index in top.statement.iter().flat_map(|statement| &statement.changes) {
            let Some(position) = top.positions[index] else { continue };
            let name = top.definition.variables[index].name.clone();
            if let Some(value) = self.read(&top.definition, index..index + 1, position, state).pop() {
                steps.add(Event::Assigned { name, value });
            }
        }
    }

    fn evaluate(&mut self, location: &Location, state: &MachineState<'_>, flow: &DataFlow, steps: &mut Steps) {
        if !self.is_running(&location.definition) || location.is_jump_target {
            return;
        }
        let condition = location.statement.as_ref().and_then(|statement| statement.condition.as_ref());
        if let Some(condition) = condition.filter(|condition| condition.clause_at(location.range).is_some()) {
            let running = self.functions.last().and_then(|top| top.evaluation.as_ref());
            let is_new = running.is_none_or(|it| it.has_branched || !Rc::ptr_eq(&it.condition, condition));
            if is_new && (self.pipeline == Pipeline::Plain || !location.is_reverting) {
                self.end_evaluation(Some(location.range.1), steps);
                self.functions
                    .last_mut()
                    .into_iter()
                    .for_each(|top| top.evaluation = Some(Evaluation::new(condition.clone())));
            }
        }
        let Some(top) = self.functions.last_mut() else { return };
        let holds =
            top.evaluation.as_mut().and_then(|it| it.step(&self.program, location.range, state, || flow.peek(1)));
        if let Some(evaluation) = top.evaluation.take_if(|_| holds.is_some()) {
            self.decide(&evaluation, holds, steps);
        }
    }

    /// Records the result of a condition whose jump did not show it.
    fn end_evaluation(&mut self, next: Option<Span>, steps: &mut Steps) {
        let evaluation = self.functions.last_mut().and_then(|top| top.evaluation.take_if(|it| it.has_branched));
        if let Some(evaluation) = evaluation {
            self.decide(&evaluation, evaluation.result_before(next, self.pipeline != Pipeline::Plain), steps);
        }
    }

    fn decide(&self, evaluation: &Evaluation, holds: Option<bool>, steps: &mut Steps) {
        let Some(holds) = holds else { return };
        let mut decision = evaluation.decision(holds, self.pipeline != Pipeline::Plain);
        // Via-IR may evaluate clauses in another order, or all at once.
        if self.pipeline == Pipeline::ViaIr && decision.clauses.iter().any(|clause| clause.range != decision.condition)
        {
            decision.clauses.clear();
        }
        steps.add(Event::Decided(decision));
    }

    /// The values of some variables that lie one after the other in the stack.
    fn read(
        &self,
        definition: &Definition,
        variables: Range<usize>,
        first: usize,
        state: &MachineState<'_>,
    ) -> Vec<Value> {
        let memory = state.memory();
        let storage = |slot| state.slot(state.account(), slot);
        let machine = Machine { memory: &memory, calldata: &self.calldata, storage: &storage };
        let mut position = first;
        let mut values = Vec::new();
        for variable in &definition.variables[variables] {
            let data = variable.on_stack(&self.build, state.stack(), position);
            values.push(data.map_or(Value::Unknown, |data| data.read(&machine)));
            position += variable.size;
        }
        values
    }
}

impl Activation {
    fn range(&self) -> Option<SourceRange> {
        let (source, whole) = self.definition.range;
        let brace = (source, Span::new(whole.end.saturating_sub(1), whole.end));
        self.statement.as_ref().map(|statement| if self.has_exited { brace } else { statement.range })
    }

    /// Records that some variables lie one after the other in the stack.
    fn place(&mut self, variables: impl Iterator<Item = usize>, first: usize) {
        let mut position = first;
        for index in variables {
            self.positions[index] = Some(position);
            position += self.definition.variables[index].size;
        }
    }
}
