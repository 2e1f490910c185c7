//! A [`Runner`] runs the variants of a call that repair tries, at the end of a sequence. The fuzzer's shows them to the oracles.

use super::{guard::Guards, renaming::Renaming, step::KnownCall};
use crate::{
    input::{Generator, Transaction},
    world::action::Scope,
};
use bellwether_evm::evm::{Executor, Snapshot};
use rand_chacha::ChaCha8Rng;
use std::sync::Arc;

pub trait Runner {
    /// What is kept of a run.
    type Run;
    /// A point of the sequence, to which the runner can go back.
    type Position: Clone;

    /// Runs a call and keeps its hash preimages. Returns whether it succeeded; `None` if it could not run to its end.
    fn run(&mut self, call: &Transaction) -> Option<(bool, Self::Run)>;

    /// Goes on from the state after a run.
    fn append(&mut self, run: Self::Run);

    fn position(&self) -> Self::Position;

    fn go_to(&mut self, position: Self::Position);

    /// The steps so far, each with the position before it.
    fn steps(&self) -> Vec<(Self::Position, Arc<KnownCall>)>;

    /// Whether ordinary numbers are tried before the bound of a guard. A setup with the highest allowed fee is unrealistic.
    fn prefers_ordinary_numbers(&self) -> bool {
        false
    }

    /// Whether the budget allows no further run.
    fn is_spent(&self) -> bool;

    /// Charges a traced run. Returns `false` if the budget does not allow one.
    fn pay_for_trace(&mut self) -> bool;

    fn parts(&mut self) -> RunnerParts<'_>;

    /// Whether a call may be changed. Only an ablation says no.
    fn tries_fixes(&self) -> bool {
        true
    }

    /// Whether several calls may be solved together. Only an ablation says no.
    fn solves_sequences(&self) -> bool {
        true
    }
}

/// What a [`Runner`] lends to repair.
pub struct RunnerParts<'a> {
    pub scope: Scope<'a>,
    pub executor: &'a mut Executor,
    pub generator: &'a Generator,
    pub rng: &'a mut ChaCha8Rng,
    pub guards: &'a mut Guards,
    pub renaming: &'a mut Renaming,
    /// The state on which the call runs, and the last step before it.
    pub state: &'a Snapshot,
    pub last_step: Option<&'a Arc<KnownCall>>,
}
