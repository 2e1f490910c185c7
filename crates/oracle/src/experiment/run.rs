//! A [`Run`] is an executed call sequence: one [`Record`] for each transaction.

use super::{intervention::Scenario, ledger::Ledger};
use bellwether_evm::evm::{Branch, CallNode, Outcome, Preimage, Snapshot, Status, TraceStep};
use bellwether_world::input::Transaction;
use std::{cell::OnceCell, rc::Rc};

/// An executed transaction.
#[derive(Debug)]
pub(crate) struct Record {
    pub(crate) transaction: Transaction,
    pub(crate) outcome: Outcome,
    pub(crate) before: Snapshot,
    pub(crate) after: Snapshot,
    /// Computed on demand, since it needs `balanceOf` calls.
    pub(super) ledger: OnceCell<Ledger>,
}

impl Record {
    /// The transaction alone, from the state before it.
    pub(crate) fn scenario(&self) -> Scenario {
        Scenario::new(Rc::new(self.before.clone()), vec![self.transaction.clone()])
    }

    pub(crate) fn succeeded(&self) -> bool {
        self.outcome.status == Status::Success
    }
}

/// An executed sequence of at least one transaction, with the details of the last one.
#[derive(Debug, Clone)]
pub(crate) struct Run {
    pub(crate) records: Vec<Rc<Record>>,
    pub(crate) calls: Vec<CallNode>,
    pub(crate) branches: Vec<Branch>,
    pub(crate) preimages: Vec<Preimage>,
    pub(crate) trace: Vec<TraceStep>,
}

impl Run {
    pub(crate) fn last(&self) -> &Record {
        &self.records[self.records.len() - 1]
    }

    /// The run in which nothing happens: its first transaction does not start.
    pub(crate) fn undone(&self) -> Self {
        let Record { transaction, before, .. } = &*self.records[0];
        let outcome =
            Outcome { status: Status::Refused, output: Default::default(), created: None, gas: 0, logs: Vec::new() };
        let record = Record {
            transaction: transaction.clone(),
            outcome,
            before: before.clone(),
            after: before.clone(),
            ledger: OnceCell::new(),
        };
        let (calls, branches, preimages, trace) = Default::default();
        Self { records: vec![Rc::new(record)], calls, branches, preimages, trace }
    }

    /// The final state.
    pub(crate) fn end(&self) -> &Snapshot {
        &self.last().after
    }

    /// Whether the last transaction succeeded.
    pub(crate) fn succeeded(&self) -> bool {
        self.last().succeeded()
    }
}
