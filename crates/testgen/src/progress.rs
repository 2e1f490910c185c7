//! [`Progress`] follows a test function through its top-level statements, and notes which calls each one makes.

use alloy_primitives::{Address, Bytes};
use bellwether_evm::{
    code::{ProgramId, Programs},
    evm::{CHEATCODE_ADDRESS, CallNode, Executor, MachineState, Tracer, cheatcode_name},
};
use bellwether_source::compile::SourceRange;
use bellwether_syntax::{CallKind, Tree};
use revm::bytecode::opcode;
use std::{cell::RefCell, ops::Range, rc::Rc, sync::Arc};

pub(super) struct Progress {
    programs: Arc<Programs>,
    /// Each statement, and whether it calls no function.
    statements: Vec<(SourceRange, bool)>,
    depth: usize,
    /// For each statement that has started, the number of calls before it, and whether it writes the test's own storage.
    started: Vec<(usize, bool)>,
}

impl Progress {
    /// Watches the executor's runs of a function.
    pub(super) fn watch(executor: &mut Executor, programs: &Arc<Programs>, function: Tree<'_>) -> Rc<RefCell<Self>> {
        let calls = |node: Tree<'_>| node.as_call().is_some_and(|call| call.kind == CallKind::Function);
        let statements = statements(function)
            .into_iter()
            .filter_map(|it| Some((it.range()?, !it.descendants().any(calls))))
            .collect();
        let progress =
            Rc::new(RefCell::new(Self { programs: programs.clone(), statements, depth: 0, started: Vec::new() }));
        executor.set_tracer(progress.clone());
        progress
    }

    /// The number of statements that have started.
    pub(super) fn count(&self) -> usize {
        self.started.len()
    }

    /// The calls of a statement that has started, among `total` calls.
    pub(super) fn calls_of(&self, statement: usize, total: usize) -> Range<usize> {
        self.started[statement].0..self.started.get(statement + 1).map_or(total, |next| next.0)
    }

    pub(super) fn stores(&self, statement: usize) -> bool {
        self.started[statement].1
    }

    /// The statement that has made a call. `None` for a call of a modifier.
    pub(super) fn statement_of(&self, call: usize) -> Option<usize> {
        self.started.iter().rposition(|(first, _)| *first <= call)
    }
}

pub(super) fn statements(function: Tree<'_>) -> Vec<Tree<'_>> {
    function.as_function().into_iter().flat_map(|function| function.statements().iter()).collect()
}

impl Tracer for Progress {
    fn begin(&mut self) {
        self.depth = 0;
        self.started.clear();
    }

    fn enter(&mut self, _: CallNode, _: Option<ProgramId>) {
        self.depth += 1;
    }

    fn leave(&mut self, _: bool, _: &Bytes) {
        self.depth = self.depth.saturating_sub(1);
    }

    fn step(&mut self, state: &MachineState<'_>) {
        let Some(program) = state.program().filter(|_| self.depth == 1) else { return };
        // The optimizer shares code between statements, and leaves none for some declarations.
        let rest = &self.statements[self.started.len()..];
        let reach = rest.iter().position(|(_, may_vanish)| !may_vanish).map_or(rest.len(), |at| at + 1);
        let here = self.programs.get(program).range(state.pc());
        let is_here = |((source, span), _): &(SourceRange, bool)| {
            here.is_some_and(|here| *source == here.0 && span.contains(here.1))
        };
        if let Some(skipped) = rest[..reach].iter().position(is_here) {
            self.started.extend(std::iter::repeat_n((state.call_count(), false), skipped + 1));
        }
        if let Some((_, stores)) = self.started.last_mut() {
            *stores |= state.opcode() == opcode::SSTORE;
        }
    }
}

/// A call of a cheatcode that sets the sender of the next calls.
#[derive(Debug, Clone, Copy)]
pub(super) enum PrankCall {
    Once(Address),
    Start(Address),
    Stop,
}

impl PrankCall {
    pub(super) fn of(node: &CallNode) -> Option<Self> {
        if node.target != CHEATCODE_ADDRESS {
            return None;
        }
        let account = node.input.get(16..36).map(Address::from_slice);
        match cheatcode_name(&node.input)? {
            "prank" => account.map(Self::Once),
            "startPrank" => account.map(Self::Start),
            "stopPrank" => Some(Self::Stop),
            _ => None,
        }
    }
}
