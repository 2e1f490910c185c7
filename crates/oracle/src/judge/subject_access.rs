//! Fills an [`AccessTable`] with calls of the contract that is being judged.

use crate::{
    attack::{
        Lab,
        calls::{moves, sent_by},
    },
    experiment::{AccessProbe, AccessTable, Attempt, Guard, Row, Run, Scenario},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Branch, Snapshot, TEST_ADDRESS};
use bellwether_world::{
    input::{CallTable, EnvStep, Transaction},
    world::{STRANGER, World},
};
use std::{cmp::Ordering, rc::Rc};

/// A storage slot of a contract.
pub(super) type Variable = (Address, U256);

pub(super) type SubjectAccess = AccessTable<Run>;

struct LabProbe<'l, 'a> {
    lab: &'l mut Lab<'a>,
    state: Rc<Snapshot>,
}

impl SubjectAccess {
    /// Tries those of the calls that go to the subject.
    pub(super) fn of_calls(lab: &mut Lab<'_>, state: &Snapshot, mut calls: Vec<Transaction>) -> Self {
        calls.retain(|call| call.call.target == lab.subject.id);
        Self::of(&mut LabProbe { lab, state: Rc::new(state.clone()) }, calls)
    }

    /// Lets an outsider try each function: with arguments that have worked, with those of the last of the `known` calls, and as
    /// the earlier ones called it.
    pub(super) fn of_functions(lab: &mut Lab<'_>, state: &Snapshot, known: &[Transaction]) -> Self {
        let table = &lab.harness.calls;
        let templates = Vec::from_iter(moves(lab, World::owner()).iter().map(|call| sent_by(table, call, STRANGER)));
        let model = known.last();
        let aimed = templates.iter().filter_map(|call| Some(with_arguments_of(table, call, model?)));
        let mut calls = Vec::new();
        for call in known.iter().cloned().chain(aimed).chain(templates.iter().cloned()) {
            let call = Transaction { sender: STRANGER, value: U256::ZERO, env: EnvStep::default(), ..call };
            if call.is_plain() && !calls.contains(&call) {
                calls.push(call);
            }
        }
        calls.sort_by_key(|call| &table.function(call.call).signature);
        Self::of_calls(lab, state, calls)
    }

    /// The calls that change a variable.
    pub(super) fn writers(&self, variable: Variable) -> impl Iterator<Item = &Row<Run>> {
        self.rows().iter().filter(move |row| row.run.as_ref().is_some_and(|run| direction(run, variable).is_ne()))
    }
}

impl AccessProbe for LabProbe<'_, '_> {
    type Run = Run;

    fn calls(&self) -> &CallTable {
        &self.lab.harness.calls
    }

    fn holders(&self) -> Vec<Address> {
        let world = &self.lab.harness.world;
        let deployer = if world.has_cheatcodes() { TEST_ADDRESS } else { World::owner() };
        [deployer].into_iter().chain(world.people.iter().copied()).collect()
    }

    fn attempt(&mut self, call: &Transaction) -> Option<Attempt<Run>> {
        let run = self.lab.runner.run(&Scenario::new(self.state.clone(), vec![call.clone()]))?;
        Some(Attempt { has_succeeded: run.succeeded(), branches: run.branches.clone(), run })
    }
}

/// A privileged account that can make the call on this state, and the branch at which its run diverges from the attacker's.
pub(super) fn guard(lab: &mut Lab<'_>, start: &Rc<Snapshot>, call: &Transaction) -> Option<(Address, Branch)> {
    let mut probe = LabProbe { lab, state: start.clone() };
    let denied = probe.attempt(call)?;
    let (guard, _) = Guard::find(&mut probe, call, &denied.branches)?;
    guard.is_role.then_some((guard.holder, guard.branch))
}

/// Whether the last call raises or lowers a variable.
pub(super) fn direction(run: &Run, (contract, slot): Variable) -> Ordering {
    run.end().slot(contract, slot).cmp(&run.last().before.slot(contract, slot))
}

/// The call with the arguments of another, in their order, where the types fit.
fn with_arguments_of(table: &CallTable, call: &Transaction, model: &Transaction) -> Transaction {
    let (mut copy, mut unused) = (call.clone(), model.arguments.clone());
    for (parameter, value) in table.function(call.call).inputs.iter().zip(&mut copy.arguments) {
        if let Some(position) = unused.iter().position(|argument| parameter.ty.accepts(argument)) {
            *value = unused.remove(position);
        }
    }
    copy
}
