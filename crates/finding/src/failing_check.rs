//! Finds the assertion or call at which a test fails. The finding itself is at the test's name.

use super::call_site::is_installed;
use bellwether_evm::evm::{MAX_TRACE, Observation, Status, TraceStep};
use bellwether_oracle::oracle::Grounds;
use bellwether_source::compile::{NodeKind, SourceRange};
use bellwether_world::harness::Harness;

/// The failed comparison of a property, or else the last project expression executed before the revert.
pub(super) fn failing_check(harness: &Harness, observation: &Observation, grounds: &Grounds) -> Option<SourceRange> {
    let Grounds::Broken { compared, ended, .. } = grounds else { return None };
    let stated = compared.as_ref().map(|compared| compared.range).filter(|range| is_own(harness, *range));
    let is_traced = ended.status != Status::Success && observation.trace.len() < MAX_TRACE;
    stated.or_else(|| is_traced.then(|| last_expression(harness, &observation.trace)).flatten())
}

fn is_own(harness: &Harness, (source, _): SourceRange) -> bool {
    !is_installed(harness.build.source(source))
}

/// The last call or check in the outermost frame.
fn last_expression(harness: &Harness, trace: &[TraceStep]) -> Option<SourceRange> {
    let TraceStep::Enter(program) = trace.first()? else { return None };
    let program = harness.programs.get((*program)?);
    let mut depth = 0;
    let outermost = trace.iter().filter_map(|step| {
        match step {
            TraceStep::Enter(_) => depth += 1,
            TraceStep::Leave(_) => depth -= 1,
            TraceStep::Block(block) if depth == 1 => return Some(program.block(*block)),
            TraceStep::Block(_) | TraceStep::CallWithoutFrame(_) => {}
        }
        None
    });
    let ranges = Vec::from_iter(outermost).into_iter().rev().flat_map(|block| {
        program.instructions_of(block).iter().rev().filter_map(|instruction| program.range(instruction.pc))
    });
    ranges.filter(|range| is_own(harness, *range)).find_map(|(source, span)| {
        let is_definition =
            |kind| matches!(kind, NodeKind::Contract | NodeKind::Function | NodeKind::Modifier | NodeKind::Getter);
        Some((source, harness.build.source(source).ast.smallest(span, |node| !is_definition(node.kind))?.span))
    })
}
