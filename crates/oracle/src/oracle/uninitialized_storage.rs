//! `uninitialized-storage`: a write through a local storage pointer that was never assigned changes a state variable (SWC-109).

use super::{
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::Judgement,
    proof::{Cause, Checked::Violated, Grounds, Place, Proof, Violation},
};
use bellwether_evm::{
    code::{Part, Programs},
    evm::{SlotWrite, Snapshot, Status},
};
use bellwether_source::compile::{Build, Contract, NodeKind};

const META: OracleMeta = oracle_meta!("uninitialized-storage", "Uninitialised storage pointer");

#[derive(Debug)]
pub(super) struct UninitializedStorage;

impl Oracle for UninitializedStorage {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            holds_for_any_caller: true,
            fix: Some("Declare the variable in `memory`, or point it at a storage variable."),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs::default()
    }

    fn needs_on(&self, build: &Build, _: &Programs) -> Needs {
        let every_transaction = build.contracts.iter().any(|contract| is_affected(contract))
            && build.sources.iter().any(|source| !source.semantics.uninitialized_writes.is_empty());
        Needs { every_transaction, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if execution.outcome.status != Status::Success {
            return;
        }
        for write @ SlotWrite { address, slot, .. } in &execution.observation().writes {
            if let Some((place, _)) = overwritten(execution.build, execution.programs, execution.before(), write)
                && execution.slot_after(*address, *slot) != execution.before().slot(*address, *slot)
            {
                violations.add(place, Cause::Other("uninitialised storage pointer overwrites a state variable"));
            }
        }
    }

    fn prove(&self, _: &Violation, _: &mut Lab<'_>) -> Option<Judgement> {
        Some(Violated(Proof::of(Grounds::UninitializedPointer)))
    }
}

/// Whether the compiler allows uninitialised storage pointers. Solc rejects them from 0.5 on.
fn is_affected(contract: &Contract) -> bool {
    (contract.solc.major, contract.solc.minor) < (0, 5)
}

/// The location of a write through an uninitialised pointer, and the variable that it changes.
pub fn overwritten(build: &Build, programs: &Programs, before: &Snapshot, write: &SlotWrite) -> Option<(Place, Part)> {
    // Hashed slots hold no variable of their own.
    let (program, pc) = write.at.filter(|_| write.slot.bit_len() <= 64)?;
    let program = Some(programs.get(program)).filter(|program| is_affected(build.contract(program.contract)))?;
    // The compiler's code for `push` has no location of its own.
    let end = program.instructions.partition_point(|instruction| instruction.pc <= pc);
    let (source, span) = program.instructions[..end].iter().rev().find_map(|it| program.range(it.pc))?;
    let file = &build.source(source).semantics;
    let statement = *file.uninitialized_writes.iter().find(|statement| statement.contains(span))?;
    // In `item.id = next++`, the inner write goes directly to `next`, not through the pointer.
    file.smallest(span, |node| node.kind == NodeKind::Write).filter(|node| node.span == statement)?;
    let changed = before.slot(write.address, write.slot) ^ write.value;
    let parts = programs.layout(build, program.contract)?.parts_in(write.slot, None);
    Some((Place::of(build, source, statement), parts.into_iter().find(|part| !(part.mask & changed).is_zero())?))
}
