//! A [`State`] of a trial: a snapshot, the values of the terms in it, and the calls that led there.

use crate::values::Values;
use bellwether_evm::evm::Snapshot;
use bellwether_world::input::{Sequence, Setup, Transaction};
use std::sync::Arc;

pub(crate) struct State {
    pub(crate) snapshot: Snapshot,
    pub(crate) values: Arc<Values>,
    /// The number of calls after the setup.
    pub(crate) depth: usize,
    origin: Origin,
}

enum Origin {
    Setup(Setup),
    Call(Arc<State>, Box<Transaction>),
}

impl State {
    pub(crate) fn after_setup(setup: &Setup, snapshot: Snapshot, values: Arc<Values>) -> Arc<Self> {
        Arc::new(Self { snapshot, values, depth: 0, origin: Origin::Setup(setup.clone()) })
    }

    pub(crate) fn then(self: &Arc<Self>, call: &Transaction, snapshot: Snapshot, values: Arc<Values>) -> Arc<Self> {
        let origin = Origin::Call(self.clone(), Box::new(call.clone()));
        Arc::new(Self { snapshot, values, depth: self.depth + 1, origin })
    }

    pub(crate) fn last_call(&self) -> Option<&Transaction> {
        match &self.origin {
            Origin::Setup(_) => None,
            Origin::Call(_, call) => Some(call),
        }
    }

    pub(crate) fn sequence(&self) -> Sequence {
        match &self.origin {
            Origin::Setup(setup) => Sequence { setup: setup.clone(), transactions: Vec::new() },
            Origin::Call(parent, call) => {
                let mut sequence = parent.sequence();
                sequence.transactions.push(Transaction::clone(call));
                sequence
            }
        }
    }
}
