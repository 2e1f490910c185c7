//! A [`Trial`] tries to refute candidates in one world. It replays the corpus, which has each path once, and then walks on from
//! those states with the calls that succeeded, so that several accounts hold odd amounts.

use super::{
    candidates::{Candidate, Change, Relation},
    quotes::Quote,
    reader::{Reader, State, Value},
    terms::Term,
};
use alloy_primitives::{U256, U512};
use bellwether_evm::evm::{Executor, Moment, Status};
use bellwether_fuzzer::Explored;
use bellwether_world::{
    harness::{Action, Harness},
    input::{CallId, Field, Generator, InstanceId, Sequence, Setup, Transaction, Type},
};
use rand::{
    RngExt,
    seq::{IndexedRandom, IteratorRandom},
};
use rand_chacha::ChaCha8Rng;
use std::collections::{BTreeMap, BTreeSet};

// These limits are heuristics.
/// The gas for all worlds of a contract. Half of it is kept for the walks.
pub(super) const GAS: u64 = 1_200_000_000;
/// The gas that stands for the work around a call.
const STEP_GAS: u64 = 50_000;
/// The calls of one walk.
const WALK: usize = 24;

/// The candidates that no call has refuted.
pub(super) struct Survivors {
    pub(super) candidates: Vec<Candidate>,
    pub(super) quotes: Vec<Quote>,
    /// The signatures of the contract's functions that succeeded, in a setup or after it.
    pub(super) succeeded: BTreeSet<String>,
}

pub(super) struct Trial<'a> {
    harness: &'a Harness,
    terms: &'a [Term],
    left: &'a mut Survivors,
    reader: Reader<'a>,
    executor: Executor,
    /// The replayed states, each with the calls that were made from it and the indices of their results.
    tree: Vec<(State, Vec<(&'a Transaction, usize)>)>,
    roots: Vec<(&'a Setup, Option<usize>)>,
    /// The successful calls of each function, with the states that they led to.
    successes: BTreeMap<CallId, Vec<(&'a Transaction, usize)>>,
    gas: u64,
}

impl<'a> Trial<'a> {
    pub(super) fn run(
        Explored { harness, sequences }: &'a Explored,
        (terms, left): (&'a [Term], &'a mut Survivors),
        rng: &mut ChaCha8Rng,
        gas: u64,
        stop: &dyn Fn() -> bool,
    ) {
        let (reader, mut executor) = (Reader::new(harness, terms), harness.executor());
        executor.skip_annotations();
        executor.keep_preimages(true);
        let (tree, roots, successes) = Default::default();
        let mut trial = Self { harness, terms, left, reader, executor, tree, roots, successes, gas: 0 };
        let has_left = |trial: &Self, gas| trial.gas + trial.reader.gas < gas && !stop();
        for sequence in sequences {
            if has_left(&trial, gas / 2) {
                trial.replay(sequence);
            }
        }
        let accounts = harness.senders().into_iter().chain([trial.reader.account]).collect();
        let generator = Generator::new(harness.calls.clone(), harness.senders(), accounts);
        while has_left(&trial, gas) && trial.walk(&generator, rng).is_some() {}
    }

    fn replay(&mut self, sequence: &'a Sequence) -> Option<()> {
        let known = self.roots.iter().find(|root| *root.0 == sequence.setup).map(|root| root.1);
        let mut at = known.unwrap_or_else(|| self.deploy(&sequence.setup))?;
        for transaction in &sequence.transactions {
            if let Some((_, next)) = self.tree[at].1.iter().find(|it| it.0 == transaction) {
                at = *next;
                continue;
            }
            let ((state, has_succeeded), next) = (self.step(&self.tree[at].0.clone(), transaction), self.tree.len());
            if has_succeeded {
                self.successes.entry(transaction.call).or_default().push((transaction, next));
            }
            self.tree[at].1.push((transaction, next));
            self.tree.push((state, Vec::new()));
            at = next;
        }
        Some(())
    }

    fn deploy(&mut self, setup: &'a Setup) -> Option<usize> {
        let mut state = self.reader.genesis();
        let (_, deployed) = self.harness.set_up(&mut self.executor, setup, |step| {
            // Most of a deployment's gas pays for its code, which takes no time.
            self.gas += STEP_GAS + step.outcome.gas / 8;
            state = self.reader.after(&state, step.after.clone(), &step.executor.observation().preimages);
            if let (Action::Call(it), Status::Success) = (step.action, &step.outcome.status)
                && it.call.target == InstanceId::MAIN
            {
                self.left.succeeded.insert(self.harness.calls.function(it.call).signature.clone());
            }
        });
        let root = deployed.map(|snapshot| {
            state.snapshot = snapshot;
            // A test's setup may write to storage with cheatcodes.
            if !self.harness.has_fixed_setup() {
                let values = self.values(&state, state.snapshot.moment());
                self.left.candidates.retain(|candidate| !candidate.is_false(&values));
            }
            self.tree.push((state, Vec::new()));
            self.tree.len() - 1
        });
        self.roots.push((setup, root));
        root
    }

    /// `None` if there is no state to start from, or nothing to call.
    fn walk(&mut self, generator: &Generator, rng: &mut ChaCha8Rng) -> Option<()> {
        let calls = &self.harness.calls;
        let start = self.successes.values().choose(rng).and_then(|it| it.choose(rng)).map_or(0, |it| it.1);
        let mut state = self.tree.get(start)?.0.clone();
        self.gas += STEP_GAS;
        for _ in 0..WALK {
            let wants_own = rng.random_ratio(3, 4);
            let known = self.successes.iter().filter(|(call, _)| !wants_own || call.target == InstanceId::MAIN);
            let mut transaction = match known.choose(rng).and_then(|it| it.1.choose(rng)) {
                Some((known, _)) if rng.random_ratio(7, 8) => Transaction::clone(known),
                _ => generator.state_changing_transaction(rng)?,
            };
            match rng.random_range(0..4) {
                0 => drop(generator.mutate_transaction(rng, &mut transaction)),
                1 => transaction.put_in_place(transaction.sender, *generator.senders.choose(rng)?, calls),
                _ => {}
            }
            // A stored word empties a position or meets a limit, and a part of it leaves remainders.
            let function = calls.function(transaction.call);
            let is_amount = |field: &Field| match field {
                Field::Argument { .. } => field.leaf(function).is_some_and(|it| matches!(it, Type::Uint(_))),
                _ => *field == Field::Value,
            };
            let field = transaction.words(calls).into_iter().map(|word| word.0).filter(is_amount).choose(rng);
            if let Some(field) = field.filter(|_| rng.random()) {
                let stored = BTreeSet::from_iter(state.snapshot.words(self.reader.account)).into_iter().choose(rng);
                let drawn = U256::from(rng.random::<u64>() >> rng.random_range(0..60));
                let word = stored.filter(|_| rng.random()).map_or(drawn, |it| it / U256::from(rng.random_range(1..4)));
                generator.set_word(&mut transaction, &field, word);
            }
            if calls.restrict(&mut transaction) && !self.harness.is_test_call(transaction.call) {
                state = self.step(&state, &transaction).0;
            }
        }
        Some(())
    }

    /// Runs a call, and shows it to the candidates. Returns the next state, and whether a state-changing function succeeded.
    fn step(&mut self, before: &State, transaction: &Transaction) -> (State, bool) {
        let (harness, account) = (self.harness, self.reader.account);
        let call = harness.call(Action::Call(transaction), before.snapshot.moment());
        let outcome = self.executor.execute(&before.snapshot, &call);
        self.gas += STEP_GAS + outcome.gas;
        let after = self.reader.after(before, self.executor.commit(), &self.executor.observation().preimages);
        let function = harness.calls.function(transaction.call);
        if outcome.status != Status::Success || !function.can_change_state() || harness.is_test_call(transaction.call) {
            return (after, false);
        }
        let is_own = transaction.call.target == InstanceId::MAIN;
        if is_own {
            self.left.succeeded.insert(function.signature.clone());
            self.left
                .quotes
                .retain_mut(|quote| quote.survives(&mut self.reader, &before.snapshot, &call, &outcome.output));
        }
        if is_own || self.executor.observation().writes.iter().any(|write| write.address == account) {
            let [old, new] = [before, &after].map(|it| self.values(it, call.moment));
            let sender = U512::from_be_slice(call.sender.as_slice());
            let change = Change { call: is_own.then_some((&function.signature, sender)), before: &old, after: &new };
            // That a copy of the clock never falls says nothing about the contract.
            let is_clock = |at: usize| {
                old[at] != new[at]
                    && new[at].is_some_and(|it| {
                        [call.moment.timestamp, call.moment.number].map(U512::from).contains(&it.number)
                    })
            };
            self.left.candidates.retain_mut(|candidate| {
                candidate.survives(&change) && !(candidate.relation == Relation::Rises && is_clock(candidate.terms[0]))
            });
        }
        (after, true)
    }

    /// The values of the terms that are still in a candidate.
    fn values(&mut self, state: &State, moment: Moment) -> Vec<Option<Value>> {
        let mut is_used = vec![false; self.terms.len()];
        self.left.candidates.iter().flat_map(|candidate| &candidate.terms).for_each(|at| is_used[*at] = true);
        (0..self.terms.len()).map(|at| is_used[at].then(|| self.reader.value(at, state, moment)).flatten()).collect()
    }
}
