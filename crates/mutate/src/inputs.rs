//! Generates the [`Inputs`] of one contract's tests. Each input is drawn from the run's seed and its own number, so none
//! has to be stored, and every mutant gets the same ones.

use alloy_primitives::Address;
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
    Address { number: u64, argument: usize, address: Address },
}

impl Input {
    /// The number that seeds its random draws.
    fn number(self) -> u64 {
        match self {
            Self::Drawn(number) | Self::Address { number, .. } => number,
            Self::Opening => 0,
        }
    }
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
        match subject {
            Subject::Function(test) => self.function_runs(test),
            Subject::Sequences(_) => self.sequence_runs(),
        }
    }

    /// Whether the inputs of a test are random, so that `vm.assume` may reject some.
    pub(super) fn are_random(&self, subject: &Subject) -> bool {
        let Subject::Function(test) = subject else { return false };
        test.kind.is_drawn() && self.harness.calls.rows(test.call).is_none()
    }

    /// Whether the inputs of a test are too long for a sample.
    pub(super) fn has_opening(&self, subject: &Subject) -> bool {
        matches!(subject, Subject::Sequences(_)) && self.depth() > OPENING
    }

    /// More inputs of a fuzz test, whose addresses are the world's contracts and forge's sender. Forge's dictionary has those too.
    pub(super) fn known_addresses(&self, subject: &Subject) -> Vec<Input> {
        let Subject::Function(test) = subject else { return Vec::new() };
        if !self.are_random(subject) {
            return Vec::new();
        }
        let calls = &self.harness.calls;
        let contracts = calls.instances().iter().map(|instance| instance.address).take(MAX_KNOWN);
        let mut inputs = Vec::new();
        for address in contracts.chain([DEFAULT_SENDER]) {
            for (argument, parameter) in calls.function(test.call).inputs.iter().enumerate() {
                if parameter.ty.is_address() {
                    // These numbers count down, so that they never meet those of the drawn inputs.
                    let number = u64::MAX - inputs.len() as u64;
                    inputs.push(Input::Address { number, argument, address });
                }
            }
        }
        inputs
    }

    /// The calls that a test makes for an input.
    pub(super) fn calls(&self, subject: &Subject, input: Input) -> Vec<Transaction> {
        match subject {
            Subject::Function(test) => {
                let call = self.test_call(test.call, input);
                let mut calls = self.harness.calls.prelude(&call);
                calls.push(call);
                calls
            }
            Subject::Sequences(invariants) => self.sequence(invariants, input),
        }
    }

    fn function_runs(&self, test: &Property) -> u64 {
        let calls = &self.harness.calls;
        if let Some(rows) = calls.rows(test.call) {
            return rows.len() as u64;
        }
        if !test.kind.is_drawn() {
            return 1;
        }
        let Some(chain) = self.harness.world.genesis.chain() else { return 1 };
        let selector = calls.function(test.call).selector;
        let overridden_runs = selector.and_then(|selector| chain.fuzz_runs_overrides.get(&selector));
        overridden_runs.copied().unwrap_or(chain.fuzz_runs).max(1)
    }

    fn sequence_runs(&self) -> u64 {
        match self.harness.world.genesis.chain() {
            Some(chain) if self.harness.kind() == HarnessKind::Test => chain.invariant_runs.max(1),
            _ => SEQUENCES,
        }
    }

    /// The number of random calls in a whole sequence.
    fn depth(&self) -> usize {
        match self.harness.world.genesis.chain() {
            Some(chain) if self.harness.kind() == HarnessKind::Test => chain.invariant_depth as usize,
            _ => self.harness.calls.rules().max_calls.unwrap_or(DEPTH),
        }
    }

    /// The call of a test function. A known address, a row of its table or its fixtures replace the random arguments.
    fn test_call(&self, test: CallId, input: Input) -> Transaction {
        let calls = &self.harness.calls;
        let mut rng = self.rng(Some(test), input);
        let mut call = self.generator.transaction(&mut rng, test);
        let row = usize::try_from(input.number()).unwrap_or(usize::MAX);
        if let Input::Address { argument, address, .. } = input {
            call.arguments[argument] = Value::Address(address);
        } else if let Some(rows) = calls.rows(test) {
            call.arguments.clone_from(&rows[row]);
        } else if row < calls.fixture_rows(test) {
            calls.set_fixture_row(&mut call, row);
        } else {
            calls.draw_fixtures(&mut rng, &mut call);
        }
        call
    }

    /// Random calls, with the invariants before the first and after each.
    fn sequence(&self, invariants: &[Property], input: Input) -> Vec<Transaction> {
        let depth = self.depth();
        let length = if matches!(input, Input::Opening) { OPENING } else { depth };
        let mut rng = self.rng(None, input);
        let mut calls = Vec::new();
        for step in 0..=length {
            if step > 0 {
                // Without invariants the checks are annotations, and a view function can have those too.
                let call = if invariants.is_empty() {
                    self.generator.any_transaction(&mut rng)
                } else {
                    self.generator.state_changing_transaction(&mut rng)
                };
                calls.extend(call);
            }
            for invariant in invariants {
                // `afterInvariant()` runs only at the end of a whole sequence.
                if invariant.kind != PropertyKind::AfterInvariant || step == depth {
                    calls.push(self.generator.transaction(&mut rng, invariant.call));
                }
            }
        }
        calls
    }

    /// The random numbers for one input of a test function, or of the sequences if `test` is `None`.
    fn rng(&self, test: Option<CallId>, input: Input) -> ChaCha8Rng {
        let selector = test.and_then(|test| self.harness.calls.function(test).selector).unwrap_or_default();
        let selector = u64::from(u32::from_be_bytes(selector));
        let test_seed = spread(self.seed ^ (selector << 32));
        search_rng(spread(test_seed ^ input.number()))
    }
}
