//! The [`Inputs`] of one contract's tests. Each is drawn from the run's seed and its own number, so none has to be kept, and every
//! mutant gets the same ones.

use bellwether_evm::evm::{DEFAULT_SENDER, spread};
use bellwether_fuzzer::dictionary_of;
use bellwether_search::tuning::overrides::search_rng;
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, Generator, Property, PropertyKind, Transaction, Value},
    world::World,
};
use rand_chacha::ChaCha8Rng;
use std::sync::Arc;

// These limits are heuristics.
/// The most contracts that are tried for each address parameter of a fuzz test.
const MAX_KNOWN: usize = 8;
/// The number and the length of the sequences for annotations and properties, which forge's settings do not cover.
const SEQUENCES: u64 = 32;
const DEPTH: usize = 50;
/// The length of [`Input::Opening`].
const OPENING: usize = 50;

/// What one test runs.
#[derive(Clone)]
pub(super) enum Subject {
    /// A function, once for each input.
    Function(Property),
    /// Random calls, with these invariants after each.
    Sequences(Vec<Property>),
}

/// One input of a test.
#[derive(Clone, Copy)]
pub(super) enum Input {
    /// The input with this number.
    Drawn(u64),
    /// The first calls of the first sequence, which stand for a long one in a sample.
    Opening,
    /// An input with a known address as the argument at an index.
    Address { number: u64, argument: usize, address: alloy_primitives::Address },
}

pub(super) struct Inputs {
    harness: Arc<Harness>,
    generator: Generator,
    seed: u64,
}

/// A generator of calls with the fuzzer's dictionary.
pub(super) fn generator_of(harness: &Harness) -> Generator {
    let mut generator = Generator::new(harness.calls.clone(), harness.senders(), World::senders());
    generator.dictionary = dictionary_of(harness);
    generator
}

impl Inputs {
    pub(super) fn new(harness: Arc<Harness>, seed: u64) -> Self {
        Self { generator: generator_of(&harness), harness, seed }
    }

    /// The number of inputs that have to pass: the project's `fuzz.runs` or `invariant.runs`, or the rows of a table.
    pub(super) fn runs(&self, subject: &Subject) -> u64 {
        let (calls, chain) = (&self.harness.calls, self.harness.world.genesis.chain());
        let Subject::Function(Property { call, kind }) = subject else {
            let configured = chain.filter(|_| self.harness.kind() == HarnessKind::Test);
            return configured.map_or(SEQUENCES, |chain| chain.invariant_runs.max(1));
        };
        match (calls.rows(*call), chain) {
            (Some(rows), _) => rows.len() as u64,
            (None, Some(chain)) if kind.is_drawn() => {
                let own = calls.function(*call).selector.and_then(|selector| chain.fuzz_runs_overrides.get(&selector));
                own.copied().unwrap_or(chain.fuzz_runs).max(1)
            }
            (None, _) => 1,
        }
    }

    /// Whether the inputs of a test are random, so that `vm.assume` may reject some.
    pub(super) fn are_random(&self, subject: &Subject) -> bool {
        matches!(subject, Subject::Function(test) if test.kind.is_drawn() && self.harness.calls.rows(test.call).is_none())
    }

    /// More inputs of a fuzz test, whose addresses are the world's contracts and forge's sender. Forge's dictionary has those too.
    pub(super) fn known_addresses(&self, subject: &Subject) -> Vec<Input> {
        let (Subject::Function(test), calls) = (subject, &self.harness.calls) else { return Vec::new() };
        let known = calls.instances().iter().map(|instance| instance.address).take(MAX_KNOWN).chain([DEFAULT_SENDER]);
        let mut inputs = Vec::new();
        for address in known.filter(|_| self.are_random(subject)) {
            for (argument, parameter) in calls.function(test.call).inputs.iter().enumerate() {
                if parameter.ty.is_address() {
                    inputs.push(Input::Address { number: u64::MAX - inputs.len() as u64, argument, address });
                }
            }
        }
        inputs
    }

    /// The calls that a test makes for an input.
    pub(super) fn calls(&self, subject: &Subject, input: Input) -> Vec<Transaction> {
        let number = if let Input::Drawn(number) | Input::Address { number, .. } = input { number } else { 0 };
        let test = match subject {
            Subject::Function(test) => test.call,
            Subject::Sequences(invariants) => {
                let length = if matches!(input, Input::Opening) { OPENING } else { self.depth() };
                return self.sequence(invariants, length, &mut self.rng(None, number));
            }
        };
        let (calls, rng) = (&self.harness.calls, &mut self.rng(Some(test), number));
        let (mut call, row) = (self.generator.transaction(rng, test), usize::try_from(number).unwrap_or(usize::MAX));
        match (input, calls.rows(test)) {
            (Input::Address { argument, address, .. }, _) => call.arguments[argument] = Value::Address(address),
            (_, Some(rows)) => call.arguments.clone_from(&rows[row]),
            (_, None) if row < calls.fixture_rows(test) => calls.set_fixture_row(&mut call, row),
            (_, None) => calls.draw_fixtures(rng, &mut call),
        }
        [calls.prelude(&call), vec![call]].concat()
    }

    fn rng(&self, test: Option<CallId>, number: u64) -> ChaCha8Rng {
        let selector = test.and_then(|test| self.harness.calls.function(test).selector).unwrap_or_default();
        search_rng(spread(spread(self.seed ^ u64::from(u32::from_be_bytes(selector)) << 32) ^ number))
    }

    /// Whether the inputs of a test are too long for a sample.
    pub(super) fn has_opening(&self, subject: &Subject) -> bool {
        matches!(subject, Subject::Sequences(_)) && self.depth() > OPENING
    }

    fn depth(&self) -> usize {
        match self.harness.world.genesis.chain().filter(|_| self.harness.kind() == HarnessKind::Test) {
            Some(chain) => chain.invariant_depth as usize,
            None => self.harness.calls.rules().max_calls.unwrap_or(DEPTH),
        }
    }

    fn sequence(&self, invariants: &[Property], length: usize, rng: &mut ChaCha8Rng) -> Vec<Transaction> {
        let depth = self.depth();
        let mut calls = Vec::new();
        for step in 0..=length {
            if step > 0 {
                calls.extend(match invariants.is_empty() {
                    true => self.generator.any_transaction(rng),
                    false => self.generator.state_changing_transaction(rng),
                });
            }
            let is_due = |invariant: &&Property| invariant.kind != PropertyKind::AfterInvariant || step == depth;
            calls.extend(invariants.iter().filter(is_due).map(|due| self.generator.transaction(rng, due.call)));
        }
        calls
    }
}
