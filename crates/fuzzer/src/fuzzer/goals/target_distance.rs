//! Where an objective lies in the code, and how far that is from an open target.

use crate::session::Session;
use bellwether_analysis::lookahead::Lookahead;
use bellwether_evm::{
    code::{BlockId, ProgramId},
    evm::Edge,
};
use bellwether_search::{corpus::Objective, search::TargetDistance};

/// The distance from an objective to the closest open target.
pub(crate) fn distance_to_target(session: &Session, objective: Objective) -> TargetDistance {
    if !session.settings.techniques.orders_objectives() || !session.targets.guide() {
        return TargetDistance::Unguided;
    }
    if !session.steering.is_steering() && !session.has_open_check() {
        return TargetDistance::Unguided;
    }
    let Some((program, block)) = behind(session, objective) else { return TargetDistance::Blocks(u32::MAX) };
    if session.targets.is_open_at((program, block)) {
        return TargetDistance::Zero;
    }
    if !session.steering.is_steering() {
        return TargetDistance::Blocks(u32::MAX);
    }
    let is_own = session.harness.programs.get(program).contract == session.harness.contract;
    // The graph of a dependency without targets gives no distances.
    let distance = |lookahead: &mut Lookahead| match !session.steering.is_large_test(program)
        && (is_own || lookahead.has_targets_in(program))
    {
        true => lookahead.blocks_to_target(program, block),
        false => Some(u32::MAX),
    };
    match session.steering.look_ahead(distance) {
        Some(blocks) => TargetDistance::Blocks(blocks),
        None if is_own => TargetDistance::Unreachable,
        // The code that called this contract may still reach a target.
        None => TargetDistance::Blocks(u32::MAX),
    }
}

/// The block that an edge enters.
pub(crate) fn behind(session: &Session, objective: Objective) -> Option<(ProgramId, BlockId)> {
    let (Objective::Edge(Edge { program: id, pc, taken })
    | Objective::EdgeInContext { edge: Edge { program: id, pc, taken }, .. }) = objective
    else {
        return None;
    };
    let program = session.harness.programs.get(id);
    let block = program.block_of(pc)?;
    let entered = if taken { program.jumps_to(program.block(block)) } else { program.block_behind(block) };
    Some((id, entered?))
}
