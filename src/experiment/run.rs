//! A [`Run`] is an executed call sequence: one [`Record`] for each transaction.

use super::ledger::Ledger;
use crate::{
    evm::{Branch, CallNode, Outcome, Preimage, Snapshot, Status, TraceStep},
    input::Transaction,
};
use std::{cell::OnceCell, rc::Rc};

/// An executed transaction.
#[derive(Debug)]
pub(crate) struct Record {
    pub(crate) transaction: Transaction,
    pub(crate) outcome: Outcome,
    pub(crate) before: Snapshot,
    pub(crate) after: Snapshot,
    /// Read on demand, since tokens have to be asked.
    pub(super) ledger: OnceCell<Ledger>,
}

impl Record {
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

    /// The final state.
    pub(crate) fn end(&self) -> &Snapshot {
        &self.last().after
    }

    /// Whether the last transaction succeeded.
    pub(crate) fn succeeded(&self) -> bool {
        self.last().succeeded()
    }
}
