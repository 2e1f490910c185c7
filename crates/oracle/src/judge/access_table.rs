//! An [`AccessTable`] says who can call each function of a contract in one state, and what the call writes. The access of a
//! variable is that of its writers.

use super::privilege::guard;
use crate::{
    attack::{
        Lab,
        calls::{moves, sent_by},
    },
    experiment::{Run, Scenario},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::Snapshot;
use bellwether_world::{
    input::{CallId, CallTable, EnvStep, Transaction},
    world::{STRANGER, World},
};
use std::{cmp::Ordering, rc::Rc};

/// A storage slot of a contract.
pub(super) type Variable = (Address, U256);

pub(super) struct AccessTable {
    rows: Vec<Row>,
}

/// One call, and who can make it.
pub(super) struct Row {
    /// It is sent by the role's holder if it is restricted.
    pub(super) call: Transaction,
    pub(super) is_restricted: bool,
    /// `None` if it reverts even so.
    pub(super) run: Option<Run>,
}

impl AccessTable {
    /// Tries these calls of the subject. A role's holder repeats those that an access check denies.
    pub(super) fn of_calls(lab: &mut Lab<'_>, state: &Snapshot, calls: Vec<Transaction>) -> Self {
        let (state, subject) = (Rc::new(state.clone()), lab.subject.id);
        let mut rows = Vec::new();
        for mut call in calls.into_iter().filter(|call| call.call.target == subject) {
            let mut run = lab.success(&Scenario::new(state.clone(), vec![call.clone()]), &[]);
            let holder = if run.is_none() { guard(lab, &state, &call) } else { None };
            if let Some((holder, _)) = holder {
                call.sender = holder;
                run = lab.success(&Scenario::new(state.clone(), vec![call.clone()]), &[]);
            }
            rows.push(Row { call, is_restricted: holder.is_some(), run });
        }
        Self { rows }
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

    pub(super) fn restricted(&self) -> impl Iterator<Item = &Row> {
        self.rows.iter().filter(|row| row.is_restricted)
    }

    /// The calls that change a variable.
    pub(super) fn writers(&self, variable: Variable) -> impl Iterator<Item = &Row> {
        self.rows.iter().filter(move |row| row.run.as_ref().is_some_and(|run| direction(run, variable).is_ne()))
    }

    /// Whether a function succeeds for the account that first tried it.
    pub(super) fn is_open(&self, function: CallId) -> bool {
        self.rows.iter().any(|row| row.call.call == function && row.run.is_some() && !row.is_restricted)
    }

    /// Whether some account can call a function.
    pub(super) fn is_usable(&self, function: CallId) -> bool {
        self.rows.iter().any(|row| row.call.call == function && row.run.is_some())
    }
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
