//! The [`TurningPoint`] of a broken invariant: the call and the storage write that broke it.

use bellwether_evm::evm::{Executor, SlotWrite, Snapshot};
use bellwether_oracle::oracle::{OracleSet, Violation};
use bellwether_source::compile::SourceRange;
use bellwether_world::{
    harness::{Action, Harness},
    input::{Sequence, Transaction},
};
use std::collections::BTreeSet;

/// The point at which an invariant broke.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TurningPoint {
    /// The index of the counterexample step that broke the invariant.
    pub step: usize,
    /// The write that broke the invariant, or else the last write to a slot that the invariant reads. `None` if the
    /// write is outside the build's code.
    pub write: Option<SourceRange>,
}

/// The states before and after a step, and its writes.
pub(super) type Passed = (Snapshot, Snapshot, Vec<SlotWrite>);

/// Finds where the invariant checked by the last call broke. `passed` holds all steps of the sequence. `None` if the
/// last call is not an invariant, or the invariant never held.
pub(super) fn turning_point(
    harness: &Harness,
    executor: &mut Executor,
    oracles: &mut OracleSet,
    (sequence, passed): (&Sequence, &[Passed]),
    violation: &Violation,
) -> Option<TurningPoint> {
    let (property, before) = sequence.transactions.split_last()?;
    harness.calls.property(property.call).filter(|kind| kind.holds_in_all_states())?;
    let setup = sequence.setup.steps().len();
    let mut check = PropertyCheck { harness, executor, oracles, property, violation };
    let step = (setup..setup + before.len()).rev().find(|step| check.holds_in(&passed[*step].0))?;
    let (was, is, writes) = &passed[step];
    // Rerun the invariant to record the slots that it reads in this state.
    if check.holds_in(is) {
        return None;
    }
    let reads: BTreeSet<_> =
        check.executor.observation().reads.iter().copied().map(|read| (read.address, read.slot)).collect();
    let mut seen = BTreeSet::new();
    let last = writes.iter().rev().filter(|write| seen.insert((write.address, write.slot)));
    let changing: Vec<&SlotWrite> = last
        .filter(|write| reads.contains(&(write.address, write.slot)))
        .filter(|write| was.slot(write.address, write.slot) != is.slot(write.address, write.slot))
        .collect();
    let deciding = changing.iter().copied().find(|SlotWrite { address, slot, .. }| {
        check.holds_in(&is.with_slot(*address, *slot, was.slot(*address, *slot)))
    });
    // An invariant over sums may stay broken after undoing any single write.
    let write = deciding.or(changing.first().copied());
    let write = write.and_then(|write| write.at).and_then(|(program, pc)| harness.programs.get(program).range(pc));
    Some(TurningPoint { step, write })
}

/// Checks a property in several states.
struct PropertyCheck<'a> {
    harness: &'a Harness,
    executor: &'a mut Executor,
    oracles: &'a mut OracleSet,
    property: &'a Transaction,
    violation: &'a Violation,
}

impl PropertyCheck<'_> {
    fn holds_in(&mut self, state: &Snapshot) -> bool {
        let call = self.harness.call(Action::Call(self.property), state.moment());
        let outcome = self.executor.execute(state, &call);
        !self.oracles.judge(self.executor, &outcome).contains(self.violation)
    }
}
