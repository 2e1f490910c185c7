//! [`Writers`] records the transactions that changed each slot.

use crate::{
    corpus::{MemoryAccount, State, memory},
    tuning::SearchParameters,
};
use alloy_primitives::{Address, U256, map::HashMap};
use bellwether_evm::evm::{SlotWrite, Snapshot};
use bellwether_world::input::{CallId, Transaction};
use rand::{Rng, RngExt};
use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
};

/// The maximum number of slots whose writers are kept, since a mapping has one per key. Heuristic.
const MAX_SLOTS: usize = 16_384;

/// The number of example slots kept per account and function. Heuristic.
const EXAMPLES: usize = 4;

/// A transaction that changed a slot, with a weak reference to its starting state.
#[derive(Debug, Clone)]
pub struct Writer {
    pub(super) state: Weak<State>,
    pub(super) transaction: Transaction,
}

impl Writer {
    /// The memory used by a writer of this transaction, in bytes.
    fn bytes(transaction: &Transaction) -> u64 {
        size_of::<Self>() as u64 + memory::of_transaction(transaction)
    }

    pub fn transaction(&self) -> &Transaction {
        &self.transaction
    }
}

/// The transactions that changed each slot.
#[derive(Debug)]
pub struct Writers {
    by_slot: HashMap<(Address, U256), Vec<Writer>>,
    /// The first slots that each function changed, by account.
    examples: BTreeMap<Address, BTreeMap<CallId, Vec<U256>>>,
    tuning: Arc<SearchParameters>,
    memory: Arc<MemoryAccount>,
}

impl Writers {
    pub(super) fn new(tuning: Arc<SearchParameters>, memory: Arc<MemoryAccount>) -> Self {
        Self { by_slot: HashMap::default(), examples: BTreeMap::new(), tuning, memory }
    }

    /// The transactions that changed a slot.
    pub fn of(&self, slot: &(Address, U256)) -> &[Writer] {
        self.by_slot.get(slot).map_or(&[], Vec::as_slice)
    }

    /// A few writers of each function that changes an account's storage, each with its slot.
    pub(super) fn examples(&self, account: Address) -> impl Iterator<Item = (U256, &Writer)> {
        let functions = self.examples.get(&account).into_iter().flatten();
        functions.flat_map(move |(call, slots)| {
            let writer = move |slot: U256| self.of(&(account, slot)).iter().find(|it| it.transaction.call == *call);
            slots.iter().filter_map(move |slot| Some((*slot, writer(*slot)?)))
        })
    }

    /// Drops all writers.
    pub(super) fn clear(&mut self) {
        let transactions = self.by_slot.values().flatten().map(Writer::transaction);
        self.memory.refund_fixed(transactions.map(Writer::bytes).sum());
        self.by_slot = HashMap::default();
        self.examples.clear();
    }

    /// Records the slots that a transaction changed.
    pub fn record<G: Rng + ?Sized>(
        &mut self,
        rng: &mut G,
        state: &Arc<State>,
        transaction: &Transaction,
        after: &Snapshot,
        writes: &[SlotWrite],
    ) {
        for write in writes {
            let key = (write.address, write.slot);
            if state.snapshot.slot(key.0, key.1) == after.slot(key.0, key.1)
                || (self.by_slot.len() >= MAX_SLOTS && !self.by_slot.contains_key(&key))
            {
                continue;
            }
            let writers = self.by_slot.entry(key).or_default();
            let known = writers.iter().position(|known| known.transaction.call == transaction.call);
            // Replaces a writer now and then, because the state that it needs may have changed.
            let wanted =
                known.map_or(writers.len() < self.tuning.writers_per_slot, |_| rng.random_range(0..16_u32) == 0);
            if wanted && self.memory.charge_fixed_if_light(Writer::bytes(transaction)) {
                let writer = Writer { state: Arc::downgrade(state), transaction: transaction.clone() };
                match known {
                    Some(known) => {
                        let old = std::mem::replace(&mut writers[known], writer);
                        self.memory.refund_fixed(Writer::bytes(&old.transaction));
                    }
                    None => {
                        writers.push(writer);
                        let slots = self.examples.entry(key.0).or_default().entry(transaction.call).or_default();
                        slots.extend((slots.len() < EXAMPLES).then_some(key.1));
                    }
                }
            }
        }
    }
}
