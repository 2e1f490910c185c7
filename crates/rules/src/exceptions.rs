//! An [`Exception`] is the one function that breaks a sum or solvency rule which all others keep. [`Exceptions`] finds them without
//! a base revision, from a sample of a fuzzer's calls.

use crate::{
    call::ObservedCall,
    cells::Cells,
    forms::{Comparison, Operator},
    reader::Reader,
    rule::{Form, Rule},
    terms::{TermId, Terms},
    values::Values,
};
use bellwether_evm::evm::Snapshot;
use bellwether_oracle::experiment::{Amount, StateNames};
use bellwether_source::spec::parse_expression;
use bellwether_world::{
    harness::Harness,
    input::{CallId, Sequence, Transaction},
};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};

/// The most calls that shrinking tries to drop from an example. Heuristic.
const MAX_DROPS: usize = 12;

/// The order of the changes of a call's terms, among themselves and beside zero. Calls of one shape keep the same comparisons.
type Shape = Vec<(TermId, isize)>;

#[derive(Debug)]
pub struct Exceptions {
    terms: Terms,
    samples: Mutex<Samples>,
}

#[derive(Debug, Default)]
struct Samples {
    /// One example of each function and shape.
    examples: BTreeMap<(CallId, Shape), Example>,
    /// The functions in which both sides of a rule have changed alike.
    keepers: BTreeMap<Comparison, BTreeSet<CallId>>,
}

#[derive(Debug)]
struct Example {
    changes: Values,
    sequence: Sequence,
    /// For each rule that was tried by a replay, the shortest calls that break it, if they do.
    breaches: BTreeMap<Comparison, Option<Sequence>>,
}

#[derive(Debug)]
pub struct Exception {
    /// The rule, as the condition of an invariant.
    pub condition: String,
    pub function: CallId,
    pub keepers: BTreeSet<CallId>,
    pub sequence: Sequence,
}

impl Exceptions {
    pub fn new(harness: &Harness) -> Self {
        Self { terms: Terms::of(&harness.build, harness.contract), samples: Mutex::default() }
    }

    /// Runs the last call of a `sequence` in its state. If a function is then a suspect, replays its example.
    pub fn sample(&self, harness: &Harness, state: &Snapshot, call: &Transaction, sequence: impl Fn() -> Sequence) {
        let mut cells = Cells::default();
        let mut reader = Reader::new(harness, &self.terms, &mut cells, harness.executor());
        reader.records_order = false;
        // The stored terms count from zero, so only their changes are known.
        let before = reader.values_in(state);
        let Some(observed) = reader.execute(state, &before, call).observed else { return };
        if !observed.unnamed.is_empty() {
            return;
        }
        let changes = observed.after.since(&before);

        let mut samples = self.samples.lock();
        for rule in Comparison::of_equal_pairs(&self.terms, &changes) {
            let is_counter = changes.get(rule.left).is_some_and(|change| change.abs() == Amount::ONE);
            if !is_counter && (samples.keepers.contains_key(&rule) || self.is_about_amounts(&rule, &observed)) {
                samples.keepers.entry(rule).or_default().insert(call.call);
            }
        }
        let example = || Example { sequence: sequence(), changes: changes.clone(), breaches: BTreeMap::new() };
        samples.examples.entry((call.call, shape(&changes))).or_insert_with(example);
        let mut suspects = samples.suspects().into_iter();
        let Some((key, rule)) = suspects.find(|(key, rule)| !samples.examples[key].breaches.contains_key(rule)) else {
            return;
        };
        let sequence = samples.examples[&key].sequence.clone();
        drop(samples);

        let breach = shortest_breach(&mut reader, &rule, &sequence);
        if let Some(example) = self.samples.lock().examples.get_mut(&key) {
            example.breaches.insert(rule, breach);
        }
    }

    /// An entry that only copies a variable, as a checkpoint of an index does, is never less than it after a write.
    fn is_about_amounts(&self, rule: &Comparison, call: &ObservedCall) -> bool {
        let new_value = |term| call.writes_of(term).next().map(|write| write.new);
        let total = rule.right[0];
        rule.operator == Operator::AtLeast || !self.terms.get(total).is_sum() && new_value(rule.left) < new_value(total)
    }

    /// The exceptions to the rules that an annotation can state, and that none states yet.
    pub fn found(&self, harness: &Harness) -> Vec<Exception> {
        let samples = self.samples.lock();
        let bases = StateNames::of(&harness.build, harness.contract).bases;
        let exceptions = samples.suspects().into_iter().filter_map(|(key, rule)| {
            let sequence = samples.examples[&key].breaches.get(&rule)?.clone()?;
            let keepers = samples.keepers[&rule].iter().copied().filter(|keeper| *keeper != key.0).collect();
            let (_, condition) = Rule(Form::Comparison(rule)).clause(&self.terms)?;
            let expression = parse_expression(&condition).ok()?;
            let is_stated = bases.iter().any(|base| harness.programs.annotations().states(*base, &expression));
            (!is_stated).then_some(Exception { condition, function: key.0, keepers, sequence })
        });
        exceptions.collect()
    }
}

impl Samples {
    /// Each example that breaks a rule which all other functions keep.
    fn suspects(&self) -> Vec<((CallId, Shape), Comparison)> {
        let mut suspects = Vec::new();
        for (rule, keepers) in &self.keepers {
            let against = self.examples.iter().filter(|(_, example)| rule.holds(&example.changes) == Some(false));
            let against = Vec::from_iter(against.map(|(key, _)| key));
            let Some((function, _)) = against.first() else { continue };
            if against.iter().all(|(other, _)| other == function) && keepers.iter().any(|keeper| keeper != function) {
                suspects.extend(against.into_iter().map(|key| (key.clone(), rule.clone())));
            }
        }
        suspects
    }
}

/// The calls of a sequence that its last call needs in order to break a rule; `None` if it does not break it.
fn shortest_breach(reader: &mut Reader<'_>, rule: &Comparison, sequence: &Sequence) -> Option<Sequence> {
    let (rule, genesis) = (Rule(Form::Comparison(rule.clone())), &reader.harness.world.genesis);
    let mut breaks = |sequence: &Sequence| {
        let replayed = reader.replay(genesis, sequence, |_, _| ());
        replayed.and_then(|(mut calls, _)| calls.pop()?).is_some_and(|last| rule.is_broken_by(&last))
    };
    if !breaks(sequence) {
        return None;
    }
    let mut best = sequence.clone();
    for at in (0..best.transactions.len() - 1).rev().take(MAX_DROPS) {
        let mut shorter = best.clone();
        shorter.transactions.remove(at);
        if breaks(&shorter) {
            best = shorter;
        }
    }
    Some(best)
}

fn shape(changes: &Values) -> Shape {
    let amounts = changes.nonzero().map(|(_, change)| change).chain([-Amount::ONE, Amount::ZERO, Amount::ONE]);
    let amounts = BTreeSet::from_iter(amounts);
    let rank = |change: Amount| amounts.range(..change).count() as isize;
    changes.nonzero().map(|(term, change)| (term, rank(change) - rank(Amount::ZERO))).collect()
}
