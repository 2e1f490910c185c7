//! [`Seeds`] turns the project's tests into sequences for one contract: it runs the tests in turn, fuzz tests and invariant
//! handlers with random arguments, and records their calls. `stages/seed.rs` fuzzes onward from them.

use super::recording::{RecordedCall, Recording};
use bellwether_evm::evm::{Executor, Snapshot, Status};
use bellwether_world::{
    harness::{Action, ExecutedStep, Harness, Key, RecordedRun},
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
    /// The tests that remain in the current pass.
    left: Vec<Property>,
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
        let mut known = std::mem::take(&mut self.suites);
        for harness in suites.iter().cloned() {
            let suite = match known.remove(&harness.key()).filter(|known| known.harness.runs_the_same(&harness)) {
                Some(known) => Suite { harness, ..known },
                None => Suite { left: tests(&harness, true), harness, passes: 0, set_up: None },
            };
            self.suites.insert(suite.harness.key(), suite);
        }
    }

    /// The passes that all tests have had. `None` if no test is left to run.
    pub(crate) fn passes(&self) -> Option<usize> {
        self.suites.values().filter(|suite| !suite.left.is_empty()).map(|suite| suite.passes).min()
    }

    /// Runs the next test, on an executor that keeps call trees, and records its calls for `to`.
    pub(crate) fn next(&mut self, to: &Harness, executor: &mut Executor, rng: &mut impl Rng) -> Option<Seed> {
        let is_own = |suite: &Suite| to.suite().is_some_and(|own| Arc::ptr_eq(own, suite.harness.compiled()));
        let done = self.suites.values_mut().find(|suite| is_own(suite))?.set_up(to, executor, &[])?.calls;
        let open = self.suites.values_mut().filter(|suite| !suite.left.is_empty());
        let suite = open.min_by_key(|suite| (suite.passes, !is_own(suite)))?;
        let test = suite.left.pop()?;
        if suite.left.is_empty() {
            (suite.left, suite.passes) = (tests(&suite.harness, false), suite.passes + 1);
        }
        let SetUp { mut state, mut recording, calls } = suite.set_up(to, executor, &done)?;
        let (harness, mut passed) = (&suite.harness, None);
        for transaction in transactions(harness, test, rng) {
            let (outcome, after) = harness.world.act(executor, &harness.calls, Action::Call(&transaction), &state);
            if outcome.status == Status::Success {
                recording.add(to, &RecordedRun::of(executor, after.clone()));
                (state, passed) = (after, Some(transaction));
            }
        }
        let is_usable = is_own(suite) && test.kind != PropertyKind::Invariant;
        let passed = passed.filter(|_| is_usable).and_then(|mut test| {
            test.call.target = to.calls.at(harness.calls.instance(InstanceId::MAIN).address)?;
            Some(test)
        });
        Some(Seed {
            suite: harness.key(),
            name: harness.calls.function(test.call).name.clone(),
            set_up: if is_own(suite) { Arc::default() } else { calls },
            calls: recording.calls,
            test: passed,
            is_unit_test: test.kind == PropertyKind::UnitTest,
        })
    }
}

impl Suite {
    /// Prepares the executor for this test contract. Returns the result of its `setUp()`, which is run once, without the calls that
    /// are `done` in the world.
    fn set_up(&mut self, to: &Harness, executor: &mut Executor, done: &[RecordedCall]) -> Option<SetUp> {
        let harness = &self.harness;
        harness.world.prepare(executor);
        if self.set_up.is_none() {
            // Not `get_or_init`: a long setup yields to other fuzzers on this thread, which may want it too.
            if harness.recorded_setup.get().is_none() {
                let mut runs = Vec::new();
                let record = |step: &ExecutedStep<'_>| runs.push(RecordedRun::of(step.executor, step.after.clone()));
                let (_, state) = harness.set_up(executor, &harness.setup, record);
                let _ = harness.recorded_setup.set(state.map(|_| runs));
            }
            let (runs, mut recording) = (harness.recorded_setup.get()?.as_ref()?, Recording::new(harness, to));
            runs.iter().for_each(|run| recording.add(to, run));
            let (state, mut calls) = (runs.last()?.after.clone(), std::mem::take(&mut recording.calls));
            let mut done = Vec::from_iter(done.iter().map(|call| &call.transaction));
            calls
                .retain(|call| done.iter().position(|it| **it == call.transaction).map(|at| done.remove(at)).is_none());
            recording.last = state.moment();
            self.set_up = Some(SetUp { state, recording, calls: calls.into() });
        }
        self.set_up.clone()
    }
}

/// The tests of one pass. Unit tests are deterministic, so they run only in the first pass. One invariant is enough,
/// since all share their handlers.
fn tests(suite: &Harness, is_first_pass: bool) -> Vec<Property> {
    let of_kind = |kind| suite.calls.rules().properties.iter().copied().filter(move |test| test.kind == kind);
    let units = of_kind(PropertyKind::UnitTest).filter(|_| is_first_pass);
    of_kind(PropertyKind::Invariant).take(1).chain(of_kind(PropertyKind::FuzzTest)).chain(units).collect()
}

/// One run of a test.
fn transactions(suite: &Harness, test: Property, rng: &mut impl Rng) -> Vec<Transaction> {
    let generator = Generator::new(suite.calls.clone(), suite.senders(), World::senders());
    if test.kind == PropertyKind::Invariant {
        return (0..HANDLER_CALLS).filter_map(|_| generator.state_changing_transaction(rng)).collect();
    }
    vec![as_forge_calls(generator.transaction(rng, test.call))]
}
