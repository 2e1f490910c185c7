//! What is known about a contract's `assert`s: which held in a successful call, how often they were evaluated, and which are
//! still being searched after an edit.

use crate::{session::worlds::Worlds, target::TargetState};
use bellwether_evm::{
    code::{BlockId, FunctionOutline, Program, ProgramId, ProgramOutline},
    evm::BlockSet,
};
use bellwether_oracle::oracle::{UserCheck, Violation, traits};
use bellwether_source::compile::{NodeKind, SourceId, SourceRange};
use bellwether_world::harness::Harness;
use std::collections::BTreeSet;

/// The assertions of a function that ran in these blocks, apart from those at one of the `violations`.
pub(super) fn held(
    harness: &Harness,
    (id, function): (ProgramId, &FunctionOutline),
    blocks: &BlockSet,
    violations: &[Violation],
) -> Vec<SourceRange> {
    let ((source, whole), program, is_entered) = (function.definition, harness.programs.get(id), blocks.of(id));
    let nodes = harness.build.source(source).semantics.nodes.iter();
    let assertions =
        nodes.filter(|node| node.kind == NodeKind::Assert && whole.contains(node.span)).map(|node| node.span);
    let held = assertions.filter(|span| {
        let entered = function.blocks.iter().filter(|block| is_entered(**block));
        let instructions = entered.flat_map(|block| program.instructions_of(program.block(*block)));
        let mut places = violations
            .iter()
            .filter(|violation| traits(violation.oracle).user_check == Some(UserCheck::Assertion))
            .map(|violation| violation.place);
        instructions
            .filter_map(|instruction| program.range(instruction.pc))
            .any(|(of, part)| of == source && span.contains(part))
            && !places.any(|place| place.source == source && (place.span.contains(*span) || span.contains(place.span)))
    });
    held.map(|span| (source, span)).collect()
}

/// The transactions in a contract's own worlds that evaluated an assertion of one of its functions.
pub(super) fn evaluations(
    worlds: &Worlds<'_>,
    (id, function): (ProgramId, &FunctionOutline),
    assertion: SourceRange,
) -> u64 {
    let blocks = blocks_in(worlds.first().harness.programs.get(id), function, assertion);
    let current = worlds.sessions().iter().filter(|session| !session.is_outdated);
    // Every evaluation enters the first block of the condition.
    let in_each_world = current.map(|session| {
        let visits = session.shared.visits();
        blocks.iter().map(|block| visits.of(*block)).max().unwrap_or(0)
    });
    in_each_world.sum()
}

/// The blocks with code of an assertion.
pub(super) fn blocks(program: &Program, outline: &ProgramOutline, assertion: SourceRange) -> Vec<BlockId> {
    let (source, span) = assertion;
    let holders = outline
        .functions
        .iter()
        .filter(|function| function.definition.0 == source && function.definition.1.contains(span));
    holders.flat_map(|function| blocks_in(program, function, assertion)).collect()
}

fn blocks_in(program: &Program, function: &FunctionOutline, (source, span): SourceRange) -> Vec<BlockId> {
    let is_part = |pc: u32| program.range(pc).is_some_and(|(of, part)| of == source && span.contains(part));
    let has_part = |block: &BlockId| {
        program.instructions_of(program.block(*block)).iter().any(|instruction| is_part(instruction.pc))
    };
    function.blocks.iter().copied().filter(has_part).collect()
}

/// The edited lines that have not had their share of the search, except those of assertions that are proved to hold.
pub(super) fn searched_lines(worlds: &Worlds<'_>) -> BTreeSet<(SourceId, u32)> {
    let (mut edited, mut proved) = (BTreeSet::new(), BTreeSet::new());
    for session in worlds.sessions().iter().filter(|session| session.is_searching_edit()) {
        for (target, state) in session.targets.list().iter().zip(session.targets.states()) {
            let lines = if target.fails && state == TargetState::Unreachable { &mut proved } else { &mut edited };
            lines.insert((target.source, target.line));
        }
    }
    &edited - &proved
}
