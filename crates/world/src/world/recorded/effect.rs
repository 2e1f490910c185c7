//! An [`Effect`] is all that a replay learns from running one step. It holds on another build if the step and the state
//! before it are the same.

use alloy_primitives::{Address, Bytes};
use bellwether_evm::{
    code::{ProgramId, Programs},
    evm::{BlockVisit, CallKind, Executor, FailureKind, Outcome, Snapshot},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The effects of one replay.
#[derive(Debug, Default)]
pub(super) struct Effects {
    pub(super) genesis: Option<Snapshot>,
    /// By step; `None` for one that was skipped.
    pub(super) steps: Vec<Option<Arc<Effect>>>,
}

/// The parts of a step that depend on the build.
#[derive(Debug, PartialEq)]
pub(super) struct Sent {
    pub(super) creation: Option<Bytes>,
    pub(super) data: Bytes,
}

#[derive(Debug)]
pub(super) struct Effect {
    sent: Sent,
    /// The hash of each program that ran.
    pub(super) programs: BTreeMap<ProgramId, u64>,
    /// The step's data, with placeholders for its signatures.
    pub(super) data: Bytes,
    pub(super) outcome: Outcome,
    pub(super) panics: bool,
    pub(super) created: Vec<Address>,
    pub(super) frames: Vec<Frame>,
    pub(super) blocks: Vec<BlockVisit>,
    pub(super) returned: Vec<(ProgramId, [u8; 4])>,
    pub(super) after: Snapshot,
}

#[derive(Debug)]
pub(super) struct Frame {
    pub(super) target: Address,
    pub(super) code: Address,
    /// Whether its caller is a constructor, or passed its own input on.
    pub(super) forwards: bool,
}

impl Effect {
    /// Commits the executor's last call. The executor must keep call trees.
    pub(super) fn of(executor: &mut Executor, programs: &Programs, sent: Sent, data: Bytes, outcome: Outcome) -> Self {
        let after = executor.commit();
        let (seen, nodes) = (executor.observation(), executor.observation().calls.nodes());
        let frames = nodes.iter().map(|node| Frame {
            target: node.target,
            code: if node.kind == CallKind::Create { node.target } else { node.code },
            forwards: node
                .parent
                .is_some_and(|parent| nodes[parent].kind == CallKind::Create || nodes[parent].input == node.input),
        });
        let ran =
            BTreeSet::from_iter(seen.blocks.chunk_by(|one, next| one.program == next.program).map(|it| it[0].program));
        Self {
            sent,
            programs: ran.into_iter().map(|id| (id, programs.get(id).hash())).collect(),
            data,
            outcome,
            panics: seen
                .failures
                .iter()
                .any(|failure| matches!(failure.kind, FailureKind::Invalid | FailureKind::Panic(_))),
            created: created_by(executor),
            frames: frames.collect(),
            blocks: seen.blocks.clone(),
            returned: executor.returned().collect(),
            after,
        }
    }

    /// Whether it is the effect of this step on the same state, and its ids still mean the same code.
    pub(super) fn is_of(&self, sent: &Sent, programs: &Programs) -> bool {
        self.sent == *sent
            && self.programs.iter().all(|(id, hash)| programs.find(*id).is_some_and(|program| program.hash() == *hash))
    }
}

/// The contracts that the code of the executor's last call created, in order.
pub(super) fn created_by(executor: &Executor) -> Vec<Address> {
    let inner =
        executor.observation().calls.nodes().iter().filter(|node| node.kind == CallKind::Create && node.depth > 0);
    inner.map(|it| it.target).filter(|it| executor.after().has_code(*it)).collect()
}
