//! Runs the setup of a harness, and says where it fails.

use crate::{
    input::{CallTable, InstanceId, Setup},
    world::{
        action::Action,
        environment::{World, WorldError},
    },
};
use bellwether_evm::{
    code::Programs,
    evm::{Executor, Instruments, MAX_TRACE, Outcome, Snapshot, Status, TraceStep},
};
use bellwether_source::compile::Build;
use bellwether_source::compile::SourceRange;
use revm::context::result::HaltReason;
use std::sync::Arc;

const BARE_REVERT: &str = "revert without a reason";

/// The step at which a setup stopped.
pub(in crate::world) struct SetupFailure {
    pub(in crate::world) error: WorldError,
    pub(super) outcome: Box<Outcome>,
}

impl SetupFailure {
    pub(super) fn is_out_of_gas(&self) -> bool {
        matches!(self.outcome.status, Status::Halt(HaltReason::OutOfGas(_)))
    }
}

/// Runs the setup, and returns the state after it.
pub(in crate::world) fn set_up(
    executor: &mut Executor,
    world: &World,
    calls: &CallTable,
    setup: &Setup,
    build: &Build,
    programs: &Arc<Programs>,
) -> Result<Snapshot, SetupFailure> {
    let mut state = world.genesis.clone();
    for step in setup.steps() {
        let action = Action::of(step);
        let (outcome, after) = world.act(executor, calls, action, &state);
        if outcome.status != Status::Success {
            let what = match action {
                Action::Call(call) => format!("{}()", calls.function(call.call).name),
                Action::Deploy(it) if it.instance == InstanceId::MAIN => "its constructor".to_owned(),
                Action::Deploy(it) => format!("the constructor of {}", calls.instance(it.instance).contract),
            };
            executor.set_instruments(&Instruments { calls_out: true, ..Instruments::default() });
            executor.set_detailed(true);
            executor.execute(&state, &world.call(calls, action, state.moment()));
            let told = describe_failure(&outcome, build);
            let place = failing_place(executor, build, programs).map(|(source, span)| {
                let source = build.source(source);
                (source.name.clone(), source.lines.position(&source.text, span.start).0)
            });
            return Err(SetupFailure { error: WorldError::SetUp { what, told, place }, outcome: outcome.into() });
        }
        state = after;
    }
    Ok(state)
}

/// Describes how a setup failed.
fn describe_failure(outcome: &Outcome, build: &Build) -> String {
    if outcome.status == Status::Revert && outcome.output.is_empty() {
        return BARE_REVERT.to_owned();
    }
    outcome.told(|selector| build.error_name(selector).map(str::to_owned))
}

/// The project's own code that ran last before the failure of the executor's last call, which was traced in detail.
pub(in crate::world) fn failing_place(executor: &Executor, build: &Build, programs: &Programs) -> Option<SourceRange> {
    let trace = &executor.observation().trace;
    let end = trace.iter().position(|step| *step == TraceStep::Leave(false)).unwrap_or(trace.len());
    let mut frames = Vec::new();
    let mut visits = Vec::new();
    for step in &trace[..end] {
        match step {
            TraceStep::Enter(program) => frames.push(*program),
            TraceStep::Block(block) => {
                visits.extend(frames.last().copied().flatten().map(|program| (program, *block)));
            }
            TraceStep::Leave(_) => drop(frames.pop()),
            TraceStep::CallWithoutFrame(_) => {}
        }
    }
    if end == MAX_TRACE {
        // The trace ends before the failure. The code that reverts is mostly the last to be entered for the first time.
        visits = executor.observation().blocks.iter().map(|visit| (visit.program, visit.block)).collect();
    }
    visits.into_iter().rev().find_map(|(program, block)| {
        let program = programs.get(program);
        let (id, span) = program.range(program.block(block).last)?;
        let source = build.source(id);
        let is_whole = source.semantics.nodes.iter().any(|node| node.span == span && is_definition(node.kind));
        (!source.foreign && !is_whole).then_some((id, span))
    })
}

fn is_definition(kind: bellwether_source::compile::NodeKind) -> bool {
    use bellwether_source::compile::NodeKind;
    matches!(kind, NodeKind::Contract | NodeKind::Function | NodeKind::Modifier)
}
