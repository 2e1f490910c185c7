//! A [`State`] is a snapshot worth starting from, and the sequence that reached it. States share their common prefix.

use super::{
    keys::Keys,
    memory::{self, MemoryAccount, MemoryCharge},
};
use bellwether_evm::evm::Snapshot;
use bellwether_world::{
    input::{Sequence, Setup, Transaction},
    world::repair::KnownCall,
};
use std::sync::Arc;

/// The number of calls that one oddity counts as. Heuristic.
const ODDITY_LENGTH: usize = 8;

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
    /// The last call that succeeded on the way here, linked to the earlier ones. These may have moved into the setup.
    pub last_step: Option<Arc<KnownCall>>,
    /// Like `depth`, but with the calls of a test that are in the setup.
    pub length: usize,
    /// The choices on the way here that tend to leave a world unusable, such as a random setup or a renounced ownership.
    pub oddities: usize,
    /// Whether it follows a step that no finding may need, such as one of a test that no transaction can make.
    pub is_impossible: bool,
    /// The memory charge of the difference from the state before.
    pub charge: MemoryCharge,
}

impl State {
    /// The state right after a setup.
    pub fn root(snapshot: Snapshot, setup: Setup, meter: &Arc<MemoryAccount>) -> Self {
        let charge = meter.charge(size_of::<Self>() as u64 + memory::of_setup(&setup) + snapshot.bytes_beside(None));
        Self::charged_root(snapshot, setup, charge)
    }

    /// The state after a setup that shares a prefix, and so most accounts, with the setup of `base`.
    pub fn root_beside(base: &Self, snapshot: Snapshot, setup: Setup, meter: &Arc<MemoryAccount>) -> Self {
        let own = size_of::<Self>() as u64 + memory::of_setup(&setup);
        let charge = meter.charge(own + snapshot.bytes_beside(Some(&base.snapshot)));
        Self::charged_root(snapshot, setup, charge)
    }

    fn charged_root(snapshot: Snapshot, setup: Setup, charge: MemoryCharge) -> Self {
        Self {
            snapshot,
            setup: Arc::new(setup),
            from: None,
            keys: Keys::default(),
            depth: 0,
            last_step: None,
            length: 0,
            oddities: 0,
            is_impossible: false,
            charge,
        }
    }

    /// The state after a transaction that produced these keys.
    pub fn after(
        before: &Arc<Self>,
        transaction: Transaction,
        keys: Keys,
        snapshot: Snapshot,
        meter: &Arc<MemoryAccount>,
    ) -> Self {
        let own = size_of::<Self>() as u64 + memory::of_transaction(&transaction) + keys.bytes();
        let charge = meter.charge(own + snapshot.bytes_beside(Some(&before.snapshot)));
        Self {
            snapshot,
            setup: before.setup.clone(),
            charge,
            keys,
            from: Some((before.clone(), transaction)),
            depth: before.depth + 1,
            last_step: before.last_step.clone(),
            length: before.length + 1,
            oddities: before.oddities,
            is_impossible: before.is_impossible,
        }
    }

    /// Adds the record of the transaction that led here.
    pub fn with_step(self, step: KnownCall, meter: &Arc<MemoryAccount>) -> Self {
        let charge = meter.charge(self.charge.bytes() + step.bytes() + memory::of_transaction(&step.call));
        Self { last_step: Some(Arc::new(step)), charge, ..self }
    }

    /// The lower, the better a start for further calls.
    pub fn rank(&self) -> usize {
        self.length + ODDITY_LENGTH * self.oddities
    }

    /// The steps after the setup, in order, each with the state before it.
    pub fn steps(&self) -> Vec<(Arc<Self>, Arc<KnownCall>)> {
        let mut steps = Vec::from_iter(self.ancestors().filter_map(Self::own_step));
        steps.reverse();
        steps
    }

    /// The step that led here, with the state before it. `None` after a setup, a test or a mere delay.
    pub fn own_step(&self) -> Option<(Arc<Self>, Arc<KnownCall>)> {
        let ((before, _), step) = (self.from.as_ref()?, self.last_step.as_ref()?);
        let is_inherited = before.last_step.as_ref().is_some_and(|earlier| Arc::ptr_eq(earlier, step));
        (!is_inherited).then(|| (before.clone(), step.clone()))
    }

    /// This state, and those before it back to the deployment.
    pub fn ancestors(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |state| state.from.as_ref().map(|(before, _)| &**before))
    }

    /// The last `count` transactions that led here, or fewer, in order.
    pub fn last_calls(&self, count: usize) -> Vec<&Transaction> {
        let calls = self.ancestors().filter_map(|state| state.from.as_ref()).map(|(_, call)| call);
        let mut calls: Vec<_> = calls.take(count).collect();
        calls.reverse();
        calls
    }

    /// The sequence that leads here.
    pub fn sequence(&self) -> Sequence {
        let transactions = self.last_calls(self.depth).into_iter().cloned().collect();
        Sequence { setup: (*self.setup).clone(), transactions }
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
