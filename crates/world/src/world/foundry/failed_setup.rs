//! A test contract whose setup reverts still gets a session. The session runs the setup once, so that the revert or the
//! production `assert` becomes a finding with which the tests fail, and then reports the test contract as not fuzzed.

use super::run_setup::SetupFailure;
use crate::{
    input::Setup,
    world::{environment::WorldError, plan::Plan},
};
use bellwether_evm::{
    code::{BlockId, Programs},
    evm::{CallTarget, Executor, Failure, FailureKind, Status},
};
use bellwether_source::compile::{Build, ContractId, NodeKind, SetupFact};
use revm::context::result::HaltReason;

/// The plan that ends at the failing step, which `executor` ran last. Returns the error if the code may not be at fault.
pub(super) fn plan(
    mut plan: Plan,
    main: ContractId,
    failure: SetupFailure,
    executor: &Executor,
    build: &Build,
    programs: &Programs,
) -> Result<Plan, WorldError> {
    if !executor.observation().failures.iter().any(|failure| is_production_assert(failure, build, programs)) {
        let outcome = &failure.outcome;
        let is_unsupported = outcome.is_void() || executor.observation().lacks_cheatcode();
        if is_unsupported {
            build.record_setup_fact(main, SetupFact::Unsupported);
        }
        let is_of_cheatcode = outcome.is_cheatcode_error() || is_unsupported;
        if is_of_cheatcode {
            build.record_setup_fact(main, SetupFact::CheatcodeError);
        }
        let is_final = build.awaited_by_setup(main).is_empty();
        let is_of_code =
            build.has_setup_fact(main, SetupFact::HasWorked) || is_final && is_revert_of_code(&failure, executor);
        if plan.calls.rules().properties.is_empty() || is_of_cheatcode || !is_of_code {
            return Err(failure.error);
        }
        plan.world.reports_setup = true;
    }
    let is_constructor = executor.last_call().is_some_and(|call| matches!(call.target, CallTarget::Create(..)));
    if let Some(deployment) = plan.setup.main().filter(|_| is_constructor) {
        plan.setup = Setup::of(deployment.clone());
    }
    plan.world.setup_failure = Some(failure.error.to_string());
    Ok(plan)
}

/// Whether the code reverts by itself. A bare revert after a call to an empty account rather shows that a fork is missing.
/// No fork has code at the zero address.
fn is_revert_of_code(failure: &SetupFailure, executor: &Executor) -> bool {
    let calls_missing_code = || executor.observation().codeless.iter().any(|account| !account.is_zero());
    match failure.outcome.status {
        Status::Revert => !failure.outcome.output.is_empty() || !calls_missing_code(),
        Status::Halt(HaltReason::InvalidFEOpcode) => true,
        _ => failure.is_out_of_gas(),
    }
}

fn is_production_assert(failure: &Failure, build: &Build, programs: &Programs) -> bool {
    let program = programs.get(failure.program);
    let is_assert = |block: &BlockId| {
        let instructions = program.instructions_of(program.block(*block)).iter();
        instructions.filter_map(|instruction| program.range(instruction.pc)).any(|(source, span)| {
            let source = build.source(source);
            !source.is_test && source.semantics.smallest(span, |node| node.kind == NodeKind::Assert).is_some()
        })
    };
    matches!(failure.kind, FailureKind::Panic(0x01) | FailureKind::Invalid)
        && failure.history.iter().rev().any(is_assert)
}
