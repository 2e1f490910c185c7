//! A [`Runner`] runs transactions and keeps states on behalf of the search, which knows no fuzzer and no campaign.

use super::knowledge::Search;
use crate::corpus::State;
use alloy_primitives::U256;
use bellwether_evm::evm::{Observation, Preimage, SlotAccess, Snapshot};
use bellwether_world::input::{Generator, Setup, Transaction};
use rand_chacha::ChaCha8Rng;
use std::sync::Arc;

/// When to keep the state after a successful, state-changing run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeepState {
    /// Keep the state only if the run took a new path.
    IfNewPath,
    /// Always keep the state, and add it to the corpus if it is novel.
    Yes,
    /// Return the state to the caller without adding it to the corpus: a search in small steps would add a state for every
    /// step.
    Transient,
}

/// Runs transactions for the search.
pub trait Runner {
    /// The parts that the search shares with its runner, borrowed together.
    fn parts(&mut self) -> RunnerParts<'_>;

    /// The observation of the last run.
    fn observation(&self) -> &Observation;

    /// A state after `start` in which a slot that `reader` reads holds the word, or is nearer to it. Otherwise `start`.
    fn store(&mut self, start: Arc<State>, reader: &Transaction, slot: SlotAccess, word: U256) -> Arc<State>;

    /// Whether the transaction budget allows another run.
    fn may_run(&self) -> bool;

    /// Runs an ordinary input: it is judged, counted, and kept if it shows something new. Returns the state after it, if it
    /// succeeded, changed the state, and `keep` allows it.
    fn run(&mut self, state: &Arc<State>, transaction: Transaction, keep: KeepState) -> Option<Arc<State>>;

    /// Runs a transaction on a state that may not be reachable: it is counted, but leaves no trace except the observation.
    fn peek(&mut self, snapshot: &Snapshot, transaction: &Transaction);

    /// Runs a transaction like [`peek`](Self::peek), and returns the preimages of its hashes.
    fn peek_preimages(&mut self, snapshot: &Snapshot, transaction: &Transaction) -> Vec<Preimage>;

    /// Runs a setup. Returns the state after it, or none if it fails, or if the transaction budget does not allow it.
    fn set_up(&mut self, setup: Setup) -> Option<Arc<State>>;

    /// The states after the setups that sequences start from.
    fn roots(&self) -> &[Arc<State>];

    /// Adds the state after a setup to the starting points of sequences.
    fn keep_root(&mut self, root: Arc<State>);

    /// The number of trailing setup steps that must not be changed.
    fn fixed_steps(&self) -> usize;

    /// The kept starting states, oldest first.
    fn states(&self) -> &[Arc<State>];

    /// The sequence length, in transactions, at which states are no longer kept.
    fn max_depth(&self) -> usize;
}

/// The parts that a [`Runner`] lends to the search.
pub struct RunnerParts<'a> {
    /// The source of all random choices.
    pub rng: &'a mut ChaCha8Rng,
    /// Sets words of transactions, and knows the call table.
    pub generator: &'a Generator,
    /// The state of the search.
    pub search: &'a mut Search,
}
