//! An [`Obstacle`] is the blocking branch in front of uncovered code, with the call that came closest to flipping it.
//! It is computed on demand, because that scans the whole corpus. `unreached.rs` renders it.

use super::survey::BlockState;
use crate::{coverage::survey::state_of, session::Session};
use bellwether_evm::{
    code::{Block, BlockId, Exit, Program, ProgramId},
    evm::{Branch, Edge},
};
use bellwether_finding::{Compared, format_call};
use bellwether_source::compile::{Decider, NodeKind, SourceRange, Span};
use bellwether_world::harness::Action;
use std::{
    cmp::Reverse,
    collections::{BTreeSet, VecDeque},
};

/// A branch that blocks uncovered code because one side was never taken.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Obstacle {
    /// Its range in the source.
    pub(super) branch: SourceRange,
    /// The outcome that was never seen.
    pub(super) never: Never,
    /// Whether the block on that side is proved unreachable.
    pub(super) proved: bool,
    /// The call that came closest, if one is known.
    pub(super) closest: Option<ClosestCall>,
}

/// The uncovered outcome of a branch. Spans are in the branch's source file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Never {
    /// The condition never had this value.
    Was(Span, bool),
    /// The call of a `try` never had this result: true is success.
    Ended(Span, bool),
    /// The expression failed each time.
    Succeeded,
    /// The edge was never taken, and its condition is unknown.
    Taken,
}

/// A call that came close to flipping a branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ClosestCall {
    /// The call.
    pub(super) call: String,
    /// The operands, if the condition is a single comparison.
    pub(super) compared: Option<Compared>,
}

/// A branch with the side that it never took.
#[derive(Debug, Clone, Copy)]
struct Guard {
    edge: Edge,
    /// The successor block on that side.
    behind: BlockId,
}

/// The nearest blocking branch in front of `blocks`, all of which are in `state`.
pub(super) fn obstacle(session: &Session, id: ProgramId, blocks: &[BlockId], state: BlockState) -> Option<Obstacle> {
    let program = session.harness.programs.get(id);
    let states: Vec<BlockState> = program.code_blocks().map(|block| state_of(session, (id, block))).collect();
    let guard = guard(program, id, blocks, |block| states.get(block.0 as usize).copied(), state)?;
    let (source, span) = program.range(guard.edge.pc)?;
    let never = never(session, program, guard, (source, span));
    let closest = match never {
        Never::Was(condition, value) if state == BlockState::Open => {
            closest(session, guard.edge, (source, condition), value)
        }
        _ => None,
    };
    Some(Obstacle { branch: (source, span), never, proved: state == BlockState::Unreachable, closest })
}

/// The uncovered outcome of a branch.
fn never(session: &Session, program: &Program, guard: Guard, (source, span): SourceRange) -> Never {
    let file = &session.harness.build.source(source).semantics;
    if let Some(decision) = file.decision_at(span) {
        let behind = program.block(guard.behind);
        let result = decision.leads_to(&program.ranges_in(behind, source), program.fails(behind));
        return match (result, decision.decider) {
            (None, _) => Never::Taken,
            (Some(result), Decider::Call) => Never::Ended(decision.condition, result),
            (Some(result), _) => Never::Was(decision.condition, result),
        };
    }
    let checks = |kind| {
        use NodeKind::{Arithmetic, Call, Conversion, Division, Index, Pop};
        matches!(kind, Arithmetic | Call | Conversion | Division | Index | Pop)
    };
    let is_checked = file.nodes.iter().any(|node| node.span == span && checks(node.kind));
    if is_checked { Never::Succeeded } else { Never::Taken }
}

/// The corpus call that came closest to taking `edge`, which requires `condition` to equal `value`.
fn closest(session: &Session, edge: Edge, condition: SourceRange, value: bool) -> Option<ClosestCall> {
    let entry = session.shared.closest(edge)?;
    let call = session.harness.call(Action::Call(&entry.transaction), entry.state.snapshot.moment());
    let mut executor = session.harness.executor();
    executor.execute(&entry.state.snapshot, &call);
    let takes_other_edge = |branch: &&Branch| Edge::of(branch) == edge.other();
    let branches = executor.observation().branches.iter().filter(takes_other_edge);
    let branch = branches.min_by_key(|branch| branch.cost())?;
    Some(ClosestCall {
        call: format_call(&session.harness, &entry.transaction),
        compared: Compared::of_branch(&session.harness, condition, branch, !value),
    })
}

/// The nearest untaken edge that leads to one of `blocks`, all of which are in `state`. It starts at a block in another
/// state, which is not proved unreachable, and ends at a block in `state`.
///
/// Successors are read from the addresses that a block pushes, so the return site of an internal call counts too.
fn guard(
    program: &Program,
    id: ProgramId,
    blocks: &[BlockId],
    state_of: impl Fn(BlockId) -> Option<BlockState>,
    state: BlockState,
) -> Option<Guard> {
    let is_in = |block: &BlockId| state_of(*block) == Some(state);
    let mut guards: Vec<Guard> = Vec::new();
    for block in program.code_blocks().filter(|block| !is_in(block)) {
        let Block { last, exit, .. } = *program.block(block);
        let is_known = state_of(block) == Some(BlockState::Reached) || state == BlockState::Unreachable;
        if is_known && exit == Exit::Branch && program.is_in_source(last) {
            let sides = [(true, program.jumps_to(program.block(block))), (false, program.block_behind(block))];
            let sides = sides.into_iter().filter_map(|(taken, behind)| Some((taken, behind.filter(is_in)?)));
            guards.extend(sides.map(|(taken, behind)| Guard { edge: Edge { program: id, pc: last, taken }, behind }));
        }
    }
    // Branches share their revert blocks, so prefer a branch whose source range contains its successor.
    guards.sort_by_key(|guard| Reverse(is_own(program, *guard)));
    let mut waiting: VecDeque<(BlockId, Guard)> = guards.into_iter().map(|guard| (guard.behind, guard)).collect();
    let mut met = BTreeSet::new();
    while let Some((block, guard)) = waiting.pop_front() {
        if !met.insert(block) {
            continue;
        }
        if blocks.contains(&block) {
            return Some(guard);
        }
        waiting.extend(next(program, block).filter(is_in).map(|next| (next, guard)));
    }
    None
}

/// The blocks that may follow a block.
fn next(program: &Program, id: BlockId) -> impl Iterator<Item = BlockId> {
    let block = program.block(id);
    let pushed = program.instructions_of(block).iter().filter_map(|instruction| instruction.pushed(&program.code));
    let behind = matches!(block.exit, Exit::Fall | Exit::Branch).then(|| program.block_behind(id)).flatten();
    pushed.filter_map(|word| program.jump_target(word)).chain(behind)
}

/// Whether part of the successor block maps into the branch's source range.
fn is_own(program: &Program, guard: Guard) -> bool {
    let Some((source, span)) = program.range(guard.edge.pc) else { return false };
    let is_part = |(range, is_own): &(Span, bool)| *is_own && span.contains(*range) && *range != span;
    program.ranges_in(program.block(guard.behind), source).iter().any(is_part)
}
