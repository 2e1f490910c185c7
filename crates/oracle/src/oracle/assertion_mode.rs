//! The assertion mode of Echidna and Medusa: every failed `assert` and every configured panic fails the function that was called.

use super::{
    check,
    execution::Execution,
    property::{called, name_of},
    violations::Violations,
};
use crate::proof::{Cause, Place, PlaceKind};
use bellwether_evm::{
    code::BlockId,
    evm::{Failure, Status},
};
use bellwether_source::{
    compile::{Jump, NodeKind},
    project::crytic::{CryticConfig, Tool},
};
use bellwether_world::harness::Harness;
use revm::context::result::HaltReason;

pub(super) fn report(
    harness: &Harness,
    config: &CryticConfig,
    execution: &Execution<'_>,
    violations: &mut Violations<'_>,
) {
    // Medusa looks only at how the transaction ends, Echidna at its whole trace.
    let counts_caught = config.tool == Tool::Echidna;
    let is_invalid = execution.outcome.status == Status::Halt(HaltReason::InvalidFEOpcode);
    let counts_asserts = config.failing_panics.contains(&0x01);
    let mut failed: Vec<(usize, Place, Cause)> = Vec::new();
    for (index, failure) in execution.observation().failures.iter().enumerate() {
        let Some((place, cause)) = violations.check(execution, index) else { continue };
        let fails = match cause {
            Cause::Panic(code) => {
                config.failing_panics.contains(&code) && (counts_caught || check::is_panic(execution.outcome, code))
            }
            Cause::Event => counts_asserts,
            Cause::Invalid(Some(NodeKind::Assert)) => counts_asserts && check::is_propagated(cause, execution.outcome),
            // Before 0.8 the tools cannot tell an `assert` from the compiler's checks.
            Cause::Invalid(_) | Cause::Guard => counts_asserts && is_invalid,
            Cause::Collision(..) | Cause::Other(_) => false,
        };
        if fails {
            let place = helper_call(harness, execution, failure, place).unwrap_or(place);
            // `emit AssertionFailed(…); assert(false);` is one assertion, written for both tools.
            let function = |it: Place| {
                (it.source, harness.build.source(it.source).semantics.function_at(it.span).map(|node| node.span))
            };
            failed.pop_if(|(_, event, before)| {
                (*before, cause) == (Cause::Event, Cause::Panic(0x01))
                    && *event != place
                    && function(*event) == function(place)
            });
            failed.push((index, place, cause));
        }
    }
    for (index, place, cause) in failed {
        violations.add_failure(index, place, cause);
    }
}

/// The call site of the helper that contains `place`, such as Chimera's `t(…)` or `eq(…)`. All properties share the
/// helper's `assert(false)`, so reporting that location would merge them into one finding.
fn helper_call(harness: &Harness, execution: &Execution<'_>, failure: &Failure, place: Place) -> Option<Place> {
    let (source, program) = (harness.build.source(place.source), harness.programs.get(failure.program));
    let helper =
        source.semantics.function_at(place.span).filter(|it| it.kind == NodeKind::Function && it.selector.is_none())?;
    let check = harness.build.semantics().at((place.source, place.span));
    let always_fails =
        check.descendants().filter_map(|node| node.as_call()).any(|call| match call.callee.last_name() {
            "assert" => call.arguments.get(0).as_literal().is_some_and(|condition| condition.value() == "false"),
            name => name == "AssertionFailed",
        });
    let is_shared = always_fails || source.is_dependency();
    if !is_shared || program.contract != harness.contract {
        return None;
    }
    let visited = || {
        execution.observation().blocks.iter().filter(|block| block.program == failure.program).map(|block| block.block)
    };
    let call = visited().rev().find_map(|block| {
        let jump = program.element(program.block(block).last).filter(|element| element.jump == Jump::In)?;
        let node =
            harness.build.source(jump.source?).semantics.smallest(jump.span, |node| node.kind == NodeKind::Call)?;
        let place = Place { source: jump.source?, span: node.span, kind: PlaceKind::Span };
        (node.span == jump.span && node.name == helper.name).then_some((block, place))
    });
    // Blocks are ordered by first visit. If the call found has returned, the failure is in a later loop iteration and
    // its call site is unknown.
    let pending = call.filter(|(block, _)| visited().all(|other| other != BlockId(block.0 + 1)));
    pending.map(|(_, place)| place).or_else(|| Some(name_of(harness, called(harness, execution)?)))
}
