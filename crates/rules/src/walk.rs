//! A [`Walker`] draws the calls of a trial's random walks from those that have succeeded. It varies their senders and amounts, so
//! that several accounts hold odd amounts.

use crate::{cells::Cell, reader::Reader, state::State};
use alloy_primitives::{Address, U256};
use bellwether_search::tuning::overrides::search_rng;
use bellwether_world::{
    harness::Harness,
    input::{CallId, EnvStep, Field, Generator, InstanceId, Transaction, Type},
};
use rand::{
    RngExt,
    seq::{IndexedRandom, IteratorRandom},
};
use rand_chacha::ChaCha8Rng;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

// These limits are heuristics.
/// The most examples of one function.
const MAX_EXAMPLES: usize = 32;
/// The most calls of one account that another repeats.
const MAX_IMITATED: usize = 12;

pub(crate) struct Walker {
    pub(crate) rng: ChaCha8Rng,
    generator: Generator,
    first_root: Option<Arc<State>>,
    /// The states after successful calls of each function.
    examples: BTreeMap<CallId, Vec<Arc<State>>>,
    favoured: BTreeSet<CallId>,
    /// The functions that have written a flag or an enum.
    switches: BTreeSet<CallId>,
}

impl Walker {
    pub(crate) fn new(harness: &Harness, seed: u64) -> Self {
        let accounts = harness.senders().into_iter().chain([harness.calls.main().address]).collect();
        Self {
            rng: search_rng(seed),
            generator: Generator::new(harness.calls.clone(), harness.senders(), accounts),
            first_root: None,
            examples: BTreeMap::new(),
            favoured: BTreeSet::new(),
            switches: BTreeSet::new(),
        }
    }

    pub(crate) fn can_walk(&self) -> bool {
        self.first_root.is_some()
    }

    pub(crate) fn add_root(&mut self, state: &Arc<State>) {
        self.first_root.get_or_insert_with(|| state.clone());
    }

    /// Takes the last call of a state as an example. Once a function has enough, only one with unusual effects replaces another.
    pub(crate) fn add(&mut self, state: &Arc<State>, is_unusual: bool, is_switch: bool) {
        let Some(call) = state.last_call().map(|transaction| transaction.call) else { return };
        self.switches.extend(is_switch.then_some(call));
        let examples = self.examples.entry(call).or_default();
        if examples.len() < MAX_EXAMPLES && (is_unusual || self.rng.random_ratio(1, 4)) {
            examples.push(state.clone());
        } else if is_unusual {
            examples[self.rng.random_range(0..MAX_EXAMPLES)] = state.clone();
        }
    }

    pub(crate) fn favour(&mut self, call: CallId) {
        self.favoured.insert(call);
    }

    /// The state in which a walk starts.
    pub(crate) fn start(&mut self) -> Option<Arc<State>> {
        let example = self.examples.values().choose(&mut self.rng).and_then(|examples| examples.choose(&mut self.rng));
        example.or(self.first_root.as_ref()).cloned()
    }

    /// At times, the latest calls of a state's last sender, in the name of another account. That gives two accounts a position
    /// which takes several calls to open.
    pub(crate) fn imitation(&mut self, harness: &Harness, state: &State) -> Vec<Transaction> {
        let Some(model) = state.last_call().map(|call| call.sender).filter(|_| self.rng.random()) else {
            return Vec::new();
        };
        let others = self.generator.senders.iter().filter(|sender| **sender != model);
        let Some(&imitator) = others.choose(&mut self.rng) else { return Vec::new() };
        let mut calls = state.sequence().transactions;
        calls.retain(|call| call.sender == model && !harness.is_test_call(call.call));
        calls.drain(..calls.len().saturating_sub(MAX_IMITATED));
        calls.retain_mut(|call| {
            call.put_in_place(model, imitator, &harness.calls);
            harness.calls.restrict(call)
        });
        calls
    }

    /// Calls that may close a lock, of at most so many different functions.
    pub(crate) fn closing_calls(&mut self, most: usize) -> Vec<Transaction> {
        let switches = self.switches.iter().copied().sample(&mut self.rng, most);
        let examples = switches.into_iter().filter_map(|switch| self.example_of(switch));
        examples.map(|example| Transaction { env: EnvStep::default(), ..example }).collect()
    }

    /// `None` if the world does not allow the call that was drawn.
    pub(crate) fn next_call(&mut self, reader: &Reader<'_>, state: &State) -> Option<Transaction> {
        let harness = reader.harness;
        let mut transaction = match self.known_call() {
            Some(known) if self.rng.random_ratio(7, 8) => known,
            _ => self.generator.state_changing_transaction(&mut self.rng)?,
        };
        match self.rng.random_range(0..4) {
            0 => drop(self.generator.mutate_transaction(&mut self.rng, &mut transaction)),
            1 => {
                let sender = *self.generator.senders.choose(&mut self.rng)?;
                transaction.put_in_place(transaction.sender, sender, &harness.calls);
            }
            2 => self.aim_at_entry(reader, state, &mut transaction),
            _ => {}
        }
        if self.rng.random() {
            self.vary_amount(harness, state, &mut transaction);
        }
        (harness.calls.restrict(&mut transaction) && !harness.is_test_call(transaction.call)).then_some(transaction)
    }

    fn known_call(&mut self) -> Option<Transaction> {
        let functions = self.examples.keys().copied();
        let call = match self.rng.random_range(0..4) {
            0 => functions.choose(&mut self.rng),
            1 if !self.favoured.is_empty() => self.favoured.iter().copied().choose(&mut self.rng),
            _ => functions.filter(|call| call.target == InstanceId::MAIN).choose(&mut self.rng),
        };
        let call = call?;
        self.example_of(call).or_else(|| Some(self.generator.transaction(&mut self.rng, call)))
    }

    /// Passes the keys of an entry that is not zero, in their order. The sender stands for the first address if it is an account's,
    /// unless an argument is to name that account.
    fn aim_at_entry(&mut self, reader: &Reader<'_>, state: &State, transaction: &mut Transaction) {
        let calls = &reader.harness.calls;
        let is_set = |cell: &&Cell| !cell.read(state.snapshot.slot(reader.account, cell.slot)).is_zero();
        let keyed =
            reader.terms.iter().filter(|(id, term)| term.is_keyed() && reader.cells.of_term(*id).next().is_some());
        let Some((id, term)) = keyed.choose(&mut self.rng) else { return };
        let Some(cell) = reader.cells.of_term(id).filter(is_set).choose(&mut self.rng) else { return };

        let mut keys =
            Vec::from_iter(term.key.keys.iter().map(|key_type| key_type == "address").zip(cell.keys.clone()));
        let account_of = |key: U256| Address::from_word(key.into());
        let account =
            keys.iter().position(|(is_address, key)| *is_address && self.generator.senders.contains(&account_of(*key)));
        if let Some(position) = account.filter(|_| self.rng.random()) {
            transaction.put_in_place(transaction.sender, account_of(keys.remove(position).1), calls);
        }
        for (field, _) in transaction.words(calls) {
            let wants_address = match field.leaf(calls.function(transaction.call)) {
                _ if !matches!(field, Field::Argument { .. }) => continue,
                Some(Type::Address) => true,
                Some(Type::Uint(_) | Type::FixedBytes(_)) => false,
                _ => continue,
            };
            if let Some(position) = keys.iter().position(|(is_address, _)| *is_address == wants_address) {
                self.generator.set_word(transaction, &field, keys.remove(position).1);
            }
        }
    }

    fn example_of(&mut self, call: CallId) -> Option<Transaction> {
        self.examples.get(&call)?.choose(&mut self.rng)?.last_call().cloned()
    }

    /// A stored word empties a position or meets a limit, and a part of it leaves remainders.
    fn vary_amount(&mut self, harness: &Harness, state: &State, transaction: &mut Transaction) {
        let (rng, function) = (&mut self.rng, harness.calls.function(transaction.call));
        let is_amount = |field: &Field| match field {
            Field::Argument { .. } => field.leaf(function).is_some_and(|ty| matches!(ty, Type::Uint(_))),
            _ => *field == Field::Value,
        };
        let fields = transaction.words(&harness.calls).into_iter().map(|(field, _)| field);
        let Some(field) = fields.filter(is_amount).choose(rng) else { return };
        let stored = BTreeSet::from_iter(state.snapshot.words(harness.calls.main().address)).into_iter().choose(rng);
        let word = match stored {
            Some(stored) if rng.random() => stored / U256::from(rng.random_range(1..4)),
            _ => U256::from(rng.random::<u64>() >> rng.random_range(0..60)),
        };
        self.generator.set_word(transaction, &field, word);
    }
}
