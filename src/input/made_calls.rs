//! The released [`MadeCalls`].

use crate::{
    convert::{IntoReleased, ToEngine},
    input::{CallId, CallTable, Transaction},
};
use bellwether_world::input as engine;
use std::collections::BTreeMap;

/// The latest call of each function that led to a new state.
#[derive(Debug, Clone, Default)]
pub struct MadeCalls {
    engine: engine::MadeCalls,
    released: BTreeMap<CallId, Transaction>,
}

impl MadeCalls {
    /// Records a call that reached a new state. Skips instances that a run created, which other states may lack.
    pub fn note(&mut self, transaction: &Transaction, calls: &CallTable) {
        self.engine.note(&transaction.to_engine(), calls);
        if let Some(kept) = self.engine.of(transaction.call) {
            self.released.insert(kept.call, kept.clone().into_released());
        }
    }

    /// The call of a function that led to a new state, if there was one.
    pub fn of(&self, call: CallId) -> Option<&Transaction> {
        self.released.get(&call)
    }
}
