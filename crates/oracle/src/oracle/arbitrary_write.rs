//! `arbitrary-write`: a caller can write to a storage slot of their choice (SWC-124). The proof is a write to
//! [`SENTINEL_SLOT`](super::SENTINEL_SLOT), which no code uses: a caller who can reach that slot can also reach the
//! owner's. The oracle reports each write's distance from that slot, and leaves minimizing it to the search.

use super::{
    execution::Execution,
    interface::{Needs, Oracle, WriteGoal},
    meta::{OracleMeta, oracle_meta},
    place::Sought,
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::{
        Judgement,
        attacker::{self, StrangerPower},
    },
    proof::{
        Cause,
        Checked::Violated,
        Grounds, Violation,
        sentinel::{distance_from_sentinel, sentinel_near},
    },
};
use alloy_primitives::U256;
use bellwether_evm::{
    code::ProgramId,
    evm::{CallKind, FailureKind, Instruments, Observation, WriteWatch},
};
use bellwether_source::compile::{FileSemantics, Node, NodeKind};

const META: OracleMeta = oracle_meta!("arbitrary-write", "Arbitrary storage write");

/// The SSTOREs that wrote a nonzero value to the sentinel slot.
pub fn proven(observation: &Observation) -> impl Iterator<Item = (ProgramId, u32)> {
    let writes = observation.failures.iter().filter(|failure| failure.kind == FailureKind::Write(META.id));
    writes.map(|failure| (failure.program, failure.pc))
}

/// Whether a write proves the bug. Constructors do not count, since the deployer controls them. Nor does zero, which
/// changes nothing.
fn proves(kind: CallKind, slot: U256, word: U256) -> bool {
    slot == sentinel_near(slot) && !word.is_zero() && kind != CallKind::Create
}

/// Narrows an assembly block to its only write, since via-IR source maps have only the block. Otherwise returns
/// `outer`.
fn only_inside<'a>(file: &'a FileSemantics, outer: &'a Node) -> &'a Node {
    let mut inside = file
        .nodes
        .iter()
        .filter(|node| node.kind == NodeKind::Write && node.span != outer.span && outer.span.contains(node.span));
    match (inside.next(), inside.next()) {
        (Some(node), None) if outer.name.is_empty() => node,
        _ => outer,
    }
}

#[derive(Debug)]
pub(super) struct ArbitraryWrite;

impl Oracle for ArbitraryWrite {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { is_unauthorised: true, fix: Some("Check the index or slot before the write."), ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        let watches = vec![WriteWatch { name: META.id, matches: proves }];
        Needs { instruments: Instruments { watches, ..Instruments::default() }, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        let sought = Sought { fits: &|kind| kind == NodeKind::Write, includes_instruction: true, narrow: only_inside };
        for (index, failure) in execution.observation().failures.iter().enumerate() {
            if failure.kind == FailureKind::Write(META.id)
                && let Some(place) = violations.expression(execution, index, &sought)
            {
                violations.add_failure(index, place, Cause::Other("write can reach any storage slot"));
            }
        }
    }

    fn goals(&self, execution: &Execution<'_>, goals: &mut Vec<WriteGoal>) {
        goals.extend(execution.observation().writes.iter().filter_map(|write| {
            let (program, pc) = write.at?;
            Some(WriteGoal { program, pc, distance: distance_from_sentinel(write.slot) })
        }));
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        let because = "The caller's input controls the slot, and here it writes one that no code uses. Any unprivileged account can do this.";
        // A write that only the owner can make is intended.
        (attacker::unprivileged_operation(lab, violation).power != StrangerPower::None)
            .then(|| Violated(lab.conclude(Grounds::Always(because))))
    }
}
