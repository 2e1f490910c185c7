//! [`Seeds`] turns the project's tests into sequences for one contract: it runs the tests in turn, fuzz tests and
//! invariant handlers with random arguments, and records their calls. `stages/seed.rs` fuzzes onward from them.

use bellwether_evm::evm::{Executor, Snapshot, Status};
use bellwether_world::{
    harness::{
        Action, ExecutedStep, Harness, Key, RecordedRun,
        test_calls::{RecordedCall, Recording},
    },
    input::{Generator, InstanceId, Property, PropertyKind, Transaction},
    world::{World, foundry::as_forge_calls},
};
use rand::Rng;
use std::{collections::BTreeMap, sync::Arc};

/// Handler calls in the seed of an invariant. Heuristic.
const HANDLER_CALLS: usize = 8;

/// The calls of one run of a test.
pub(crate) struct Seed {
    pub(crate) suite: Key,
    /// The name of the test.
    pub(crate) name: String,
    /// The calls of the test's `setUp()` that the world's own setup does not make.
    pub(crate) set_up: Arc<[RecordedCall]>,
    pub(crate) calls: Vec<RecordedCall>,
    /// The test itself as a transaction, if it passed and its final state may be fuzzed.
    pub(crate) test: Option<Transaction>,
    pub(crate) is_unit_test: bool,
}

/// The test contracts that deploy one contract, and how far their tests were run.
#[derive(Default)]
pub(crate) struct Seeds {
    suites: BTreeMap<Key, Suite>,
}

struct Suite {
    harness: Arc<Harness>,
    /// The tests that remain in the current pass. The last one runs next.
    remaining: Vec<Property>,
    passes: usize,
    set_up: Option<SetUp>,
}

/// The result of a `setUp()`.
#[derive(Clone)]
struct SetUp {
    state: Snapshot,
    /// A recording with the contracts mapped, and no calls yet.
    recording: Recording,
    calls: Arc<[RecordedCall]>,
}

impl Seeds {
    /// Sets the test contracts. Unchanged test contracts keep their progress.
    pub(crate) fn set_suites(&mut self, suites: &[Arc<Harness>]) {
        let mut previous_suites = std::mem::take(&mut self.suites);
        for harness in suites.iter().cloned() {
            let suite = match previous_suites.remove(&harness.key()) {
                Some(previous) if previous.harness.runs_the_same(&harness) => Suite { harness, ..previous },
                _ => Suite::new(harness),
            };
            self.suites.insert(suite.harness.key(), suite);
        }
    }

    /// The passes that all tests have had. `None` if no test is left to run.
    pub(crate) fn passes(&self) -> Option<usize> {
        self.suites.values().filter(|suite| suite.has_tests_left()).map(|suite| suite.passes).min()
    }

    /// Runs the next test, on an executor that keeps call trees, and records its calls for `to`.
    pub(crate) fn next(&mut self, to: &Harness, executor: &mut Executor, rng: &mut impl Rng) -> Option<Seed> {
        let world_suite = self.suites.values_mut().find(|suite| suite.sets_up_world_of(to))?;
        let world_calls = world_suite.set_up(to, executor, &[])?.calls;

        // The suites take turns by pass. Within a pass, the one that sets up the world goes first.
        let unfinished = self.suites.values_mut().filter(|suite| suite.has_tests_left());
        let suite = unfinished.min_by_key(|suite| (suite.passes, !suite.sets_up_world_of(to)))?;
        let test = suite.take_next_test()?;
        let SetUp { mut state, mut recording, calls: set_up_calls } = suite.set_up(to, executor, &world_calls)?;

        let harness = &suite.harness;
        let mut last_success = None;
        for transaction in transactions_of_run(harness, test, rng) {
            let (outcome, after) = harness.world.act(executor, &harness.calls, Action::Call(&transaction), &state);
            if outcome.status == Status::Success {
                recording.add(to, &RecordedRun::of(executor, after.clone()));
                state = after;
                last_success = Some(transaction);
            }
        }

        let is_world_suite = suite.sets_up_world_of(to);
        let test_call = if is_world_suite && test.kind != PropertyKind::Invariant {
            last_success.and_then(|call| retargeted(call, harness, to))
        } else {
            None
        };
        Some(Seed {
            suite: harness.key(),
            name: harness.calls.function(test.call).name.clone(),
            set_up: if is_world_suite { Arc::default() } else { set_up_calls },
            calls: recording.calls,
            test: test_call,
            is_unit_test: test.kind == PropertyKind::UnitTest,
        })
    }
}

impl Suite {
    fn new(harness: Arc<Harness>) -> Self {
        let remaining = tests_of_pass(&harness, 0);
        Self { harness, remaining, passes: 0, set_up: None }
    }

    /// Whether the world of `to` is the one that this test contract's `setUp()` creates.
    fn sets_up_world_of(&self, to: &Harness) -> bool {
        to.suite().is_some_and(|contract| Arc::ptr_eq(contract, self.harness.compiled()))
    }

    fn has_tests_left(&self) -> bool {
        !self.remaining.is_empty()
    }

    /// Takes the next test. If it is the last of its pass, the next pass starts.
    fn take_next_test(&mut self) -> Option<Property> {
        let test = self.remaining.pop()?;
        if self.remaining.is_empty() {
            self.passes += 1;
            self.remaining = tests_of_pass(&self.harness, self.passes);
        }
        Some(test)
    }

    /// Prepares the executor for this test contract. Returns the result of its `setUp()`, which is run once, without
    /// the `world_calls` that the world's own setup makes.
    fn set_up(&mut self, to: &Harness, executor: &mut Executor, world_calls: &[RecordedCall]) -> Option<SetUp> {
        self.harness.world.prepare(executor);
        if self.set_up.is_none() {
            self.set_up = SetUp::record(&self.harness, to, executor, world_calls);
        }
        self.set_up.clone()
    }
}

impl SetUp {
    /// Records the `setUp()` of a test contract for `to`. `None` if it fails.
    fn record(suite: &Harness, to: &Harness, executor: &mut Executor, world_calls: &[RecordedCall]) -> Option<Self> {
        let runs = setup_runs(suite, executor)?;
        let mut recording = Recording::new(suite, to);
        for run in runs {
            recording.add(to, run);
        }
        let state = runs.last()?.after.clone();
        let mut calls = std::mem::take(&mut recording.calls);
        // Each call of the world cancels one equal call, so a call that this `setUp()` makes more often remains.
        for world_call in world_calls {
            if let Some(at) = calls.iter().position(|call| call.transaction == world_call.transaction) {
                calls.remove(at);
            }
        }
        recording.last = state.moment();
        Some(Self { state, recording, calls: calls.into() })
    }
}

/// The runs of a test contract's setup, which its harness caches. `None` if the setup fails.
fn setup_runs<'a>(suite: &'a Harness, executor: &mut Executor) -> Option<&'a [RecordedRun]> {
    // Not `get_or_init`: a long setup yields to other fuzzers on this thread, which may want it too.
    if suite.recorded_setup.get().is_none() {
        let mut runs = Vec::new();
        let (_, state) = suite.set_up(executor, &suite.setup, |step: &ExecutedStep<'_>| {
            runs.push(RecordedRun::of(step.executor, step.after.clone()));
        });
        let _ = suite.recorded_setup.set(state.map(|_| runs));
    }
    suite.recorded_setup.get()?.as_deref()
}

/// The call of a test, addressed to the test contract's instance in `to`.
fn retargeted(mut test_call: Transaction, suite: &Harness, to: &Harness) -> Option<Transaction> {
    let test_contract = suite.calls.instance(InstanceId::MAIN).address;
    test_call.call.target = to.calls.at(test_contract)?;
    Some(test_call)
}

/// The tests of one pass, counted from 0.
fn tests_of_pass(suite: &Harness, pass: usize) -> Vec<Property> {
    let mut tests = tests_of_kind(suite, PropertyKind::Invariant);
    // One invariant is enough, since all share their handlers.
    tests.truncate(1);
    tests.extend(tests_of_kind(suite, PropertyKind::FuzzTest));
    // Unit tests are deterministic, so they run only once.
    if pass == 0 {
        tests.extend(tests_of_kind(suite, PropertyKind::UnitTest));
    }
    tests
}

fn tests_of_kind(suite: &Harness, kind: PropertyKind) -> Vec<Property> {
    suite.calls.rules().properties.iter().copied().filter(|test| test.kind == kind).collect()
}

/// The transactions of one run of a test: random handler calls for an invariant, or else a call of the test itself.
fn transactions_of_run(suite: &Harness, test: Property, rng: &mut impl Rng) -> Vec<Transaction> {
    let generator = Generator::new(suite.calls.clone(), suite.senders(), World::senders());
    if test.kind == PropertyKind::Invariant {
        return (0..HANDLER_CALLS).filter_map(|_| generator.state_changing_transaction(rng)).collect();
    }
    vec![as_forge_calls(generator.transaction(rng, test.call))]
}
