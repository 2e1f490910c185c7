//! The released [`State`] and [`Entry`].

use crate::{
    convert::ToEngine,
    corpus::{Keys, MemoryAccount},
    evm::Snapshot,
    input::{Sequence, Setup, Transaction},
};
use bellwether_search::corpus as engine;
use std::sync::Arc;

/// A state of the chain, and the sequence that reached it.
#[derive(Debug)]
pub struct State {
    /// The accounts and storage.
    pub snapshot: Snapshot,
    /// The setup of its world.
    pub setup: Arc<Setup>,
    /// The state before, and the transaction that led here; none right after the setup.
    pub from: Option<(Arc<State>, Transaction)>,
    /// The identifiers which that transaction produced, for use in later calls.
    pub keys: Keys,
    /// The number of transactions that led here.
    pub depth: usize,
    /// Holds the memory charge.
    engine: Arc<engine::State>,
}

impl State {
    /// The state right after a setup.
    pub fn root(snapshot: Snapshot, setup: Setup, meter: &Arc<MemoryAccount>) -> Self {
        let engine = Arc::new(engine::State::root(snapshot.clone(), setup.to_engine(), meter));
        Self { snapshot, setup: Arc::new(setup), from: None, keys: Keys::default(), depth: 0, engine }
    }

    /// The state after a transaction that produced these keys.
    pub fn after(
        before: &Arc<Self>,
        transaction: Transaction,
        keys: Keys,
        snapshot: Snapshot,
        meter: &Arc<MemoryAccount>,
    ) -> Self {
        let engine =
            engine::State::after(&before.engine, transaction.to_engine(), keys.clone(), snapshot.clone(), meter);
        Self {
            snapshot,
            setup: before.setup.clone(),
            from: Some((before.clone(), transaction)),
            keys,
            depth: before.depth + 1,
            engine: Arc::new(engine),
        }
    }

    /// The sequence that leads here.
    pub fn sequence(&self) -> Sequence {
        let steps = std::iter::successors(self.from.as_ref(), |(before, _)| before.from.as_ref());
        let mut transactions = Vec::from_iter(steps.map(|(_, call)| call.clone()));
        transactions.reverse();
        Sequence { setup: Setup::clone(&self.setup), transactions }
    }

    /// The sequence that leads here, and then `transaction`.
    pub fn sequence_with(&self, transaction: &Transaction) -> Sequence {
        let mut sequence = self.sequence();
        sequence.transactions.push(transaction.clone());
        sequence
    }

    /// The state after the first `depth` transactions of this state's sequence.
    pub fn ancestor(self: &Arc<Self>, depth: usize) -> Arc<Self> {
        let mut state = self;
        while let Some((before, _)) = &state.from {
            if state.depth <= depth {
                break;
            }
            state = before;
        }
        state.clone()
    }
}

/// A transaction that took a new path, with the state that it started from.
#[derive(Debug)]
#[non_exhaustive]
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
    /// Whether the transaction added coverage.
    pub covers_more: bool,
}
