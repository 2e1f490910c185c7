//! A test contract whose setup fails an `assert` in production code still gets a session. The session runs the setup once, so that
//! the assertion becomes a finding, and then reports the test contract as not fuzzed.

use crate::{
    code::{BlockId, Programs},
    compile::{Build, NodeKind},
    evm::{CallTarget, Executor, Failure, FailureKind},
    input::Setup,
    world::{environment::WorldError, plan::Plan},
};

/// The plan that ends at the failing step, which `executor` ran last. Returns `error` if no production `assert` failed.
pub(super) fn plan(
    mut plan: Plan,
    error: WorldError,
    executor: &Executor,
    build: &Build,
    programs: &Programs,
) -> Result<Plan, WorldError> {
    if !executor.observation().failures.iter().any(|failure| is_production_assert(failure, build, programs)) {
        return Err(error);
    }
    let is_constructor = executor.call().is_some_and(|call| matches!(call.target, CallTarget::Create(..)));
    if let Some(deployment) = plan.setup.main().filter(|_| is_constructor) {
        plan.setup = Setup::of(deployment.clone());
    }
    plan.world.setup_failure = Some(error.to_string());
    Ok(plan)
}

fn is_production_assert(failure: &Failure, build: &Build, programs: &Programs) -> bool {
    let program = programs.get(failure.program);
    let is_assert = |block: &BlockId| {
        let instructions = program.instructions_of(program.block(*block)).iter();
        instructions.filter_map(|instruction| program.range(instruction.pc)).any(|(source, span)| {
            let source = build.source(source);
            !source.is_test && source.ast.smallest(span, |node| node.kind == NodeKind::Assert).is_some()
        })
    };
    matches!(failure.kind, FailureKind::Panic(0x01) | FailureKind::Invalid)
        && failure.history.iter().rev().any(is_assert)
}
