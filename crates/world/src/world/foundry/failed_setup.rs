//! A test contract whose setup reverts still gets a session. The session runs the setup once, so that the revert or the
//! production `assert` becomes a finding with which the tests fail, and then reports the test contract as not fuzzed.

use super::run_setup::BARE_REVERT;
use crate::{
    code::{BlockId, Programs},
    compile::{Build, ContractId, NodeKind},
    evm::{CallTarget, Executor, Failure, FailureKind},
    input::Setup,
    world::{environment::WorldError, plan::Plan},
};

/// The plan that ends at the failing step, which `executor` ran last. Returns `error` if the code may not be at fault.
pub(super) fn plan(
    mut plan: Plan,
    main: ContractId,
    error: WorldError,
    executor: &Executor,
    build: &Build,
    programs: &Programs,
) -> Result<Plan, WorldError> {
    if !executor.observation().failures.iter().any(|failure| is_production_assert(failure, build, programs)) {
        let is_final = build.awaited_by_setup(main, &error.to_string()).is_empty();
        if plan.calls.rules().properties.is_empty() || !is_final || !is_revert_of_code(&error, executor) {
            return Err(error);
        }
        plan.world.reports_setup = true;
    }
    let is_constructor = executor.call().is_some_and(|call| matches!(call.target, CallTarget::Create(..)));
    if let Some(deployment) = plan.setup.main().filter(|_| is_constructor) {
        plan.setup = Setup::of(deployment.clone());
    }
    plan.world.setup_failure = Some(error.to_string());
    Ok(plan)
}

/// Whether the code reverts by itself. A cheatcode's error, or a bare revert after a call to an empty account, rather shows that
/// a variable, a file or a fork is missing. No fork has code at the zero address.
fn is_revert_of_code(error: &WorldError, executor: &Executor) -> bool {
    let (WorldError::SetUp { told, .. }, observation) = (error, executor.observation()) else { return false };
    (told.starts_with("revert") || told.starts_with("panic") || matches!(told.as_str(), "invalid" | "out of gas"))
        && !told.starts_with("revert \"vm.")
        && !observation.lacks_cheatcode()
        && (told != BARE_REVERT || observation.codeless.iter().all(|it| it.is_zero()))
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
