//! An [`Entry`] is a state and a transaction that took a new path from it. A state contains the sequence that reached it,
//! so every entry is a sequence.

use super::{
    memory::{self, MemoryAccount, MemoryCharge},
    objective::Objective,
    state::State,
};
use alloy_primitives::U256;
use bellwether_world::input::Transaction;
use std::sync::Arc;

/// A transaction that took a new path, with the state that it started from.
#[derive(Debug)]
pub struct Entry {
    /// The state that it starts from.
    pub state: Arc<State>,
    /// The call.
    pub transaction: Transaction,
    /// The path id.
    pub path: u64,
    /// The hash of its set of edges.
    pub edges: u64,
    /// The number of branches.
    pub length: u64,
    /// The open objectives that the transaction missed, with the distance to each.
    pub missed: Vec<(Objective, U256)>,
    /// Whether the transaction added coverage.
    pub covers_more: bool,
    /// The memory charge of the entry itself, without its state.
    pub(crate) charge: MemoryCharge,
}

/// The path of a transaction, as the corpus compares it.
#[derive(Debug)]
pub struct PathInfo {
    pub path: u64,
    pub edges: u64,
    pub length: u64,
    pub covers_more: bool,
    pub missed: Vec<(Objective, U256)>,
}

impl Entry {
    pub fn new(state: Arc<State>, transaction: Transaction, taken: PathInfo, meter: &Arc<MemoryAccount>) -> Self {
        let PathInfo { path, edges, length, covers_more, mut missed } = taken;
        missed.shrink_to_fit();
        let own = size_of::<Self>() + missed.capacity() * size_of::<(Objective, U256)>();
        let charge = meter.charge(own as u64 + memory::of_transaction(&transaction));
        Self { state, transaction, path, edges, length, missed, covers_more, charge }
    }
}
