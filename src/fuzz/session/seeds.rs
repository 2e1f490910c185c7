//! [`Seeds`] turns the project's tests into sequences for one contract: it runs the tests in turn, fuzz tests and invariant
//! handlers with random arguments, and records their calls. `stages/seed.rs` fuzzes onward from them.

use super::recording::{RecordedCall, Recording};
use crate::{
    evm::{CallNode, DEFAULT_SENDER, Executor, Moment, Snapshot, Status},
    harness::{Action, Harness, Key},
    input::{EnvStep, Generator, InstanceId, Property, PropertyKind, Transaction},
    world::World,
};
use alloy_primitives::U256;
use rand::Rng;
use std::{collections::BTreeMap, sync::Arc};

/// Passes over the tests that take every other step of the fuzzer. Heuristic.
const EAGER_PASSES: usize = 3;
/// After them, one step in this many runs a fuzz test. Heuristic.
const INTERVAL: u64 = 24;
/// Handler calls in the seed of an invariant. Heuristic.
const HANDLER_CALLS: usize = 8;

/// The calls of one run of a test.
pub(crate) struct Seed {
    pub(crate) calls: Vec<RecordedCall>,
    /// The test itself as a transaction, if it passed and its final state may be fuzzed.
    pub(crate) test: Option<Transaction>,
    pub(crate) is_unit_test: bool,
}

/// The test contracts that deploy one contract, and how far their tests were run.
#[derive(Default)]
pub(crate) struct Seeds {
    suites: BTreeMap<Key, Suite>,
    steps: u64,
}

struct Suite {
    harness: Arc<Harness>,
    /// The tests that the current pass has left.
    left: Vec<Property>,
    passes: usize,
    /// The state after `setUp()`, and the calls that it made.
    set_up: Option<(Snapshot, Vec<RecordedCall>)>,
}

impl Seeds {
    /// Uses these test contracts from now on. Those that did not change keep their progress.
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

    /// Counts a step of the fuzzer, and says whether it is one for a seed.
    pub(crate) fn is_due(&mut self) -> bool {
        self.steps += 1;
        let passes = self.suites.values().filter(|suite| !suite.left.is_empty()).map(|suite| suite.passes).min();
        passes.is_some_and(|passes| self.steps.is_multiple_of(if passes < EAGER_PASSES { 2 } else { INTERVAL }))
    }

    /// Runs the next test, on an executor that keeps call trees, and records its calls for `to`.
    pub(crate) fn next(&mut self, to: &Harness, executor: &mut Executor, rng: &mut impl Rng) -> Option<Seed> {
        let is_own = |suite: &Suite| to.suite().is_some_and(|own| Arc::ptr_eq(own, suite.harness.compiled()));
        let (_, done) = self.suites.values_mut().find(|suite| is_own(suite))?.set_up(to, executor)?;
        let open = self.suites.values_mut().filter(|suite| !suite.left.is_empty());
        let suite = open.min_by_key(|suite| (suite.passes, !is_own(suite)))?;
        let test = suite.left.pop()?;
        if suite.left.is_empty() {
            (suite.left, suite.passes) = (tests(&suite.harness, false), suite.passes + 1);
        }
        // What its `setUp()` does beyond that of the world comes first.
        let (mut state, mut calls) = suite.set_up(to, executor)?;
        calls.retain(|call| !done.contains(call));

        let harness = &suite.harness;
        let (mut recording, mut passed) = (Recording::new(harness, to, state.moment()), None);
        for transaction in transactions(harness, test, rng) {
            let (outcome, after) = harness.world.act(executor, &harness.calls, Action::Call(&transaction), &state);
            if outcome.status == Status::Success {
                let (now, nodes) = call_tree(executor);
                recording.add(now, nodes);
                (state, passed) = (after, Some(transaction));
            }
        }
        let is_usable = is_own(suite) && !recording.is_unrealistic && test.kind != PropertyKind::Invariant;
        let passed = passed.filter(|_| is_usable).and_then(|mut test| {
            test.call.target = to.calls.at(harness.calls.instance(InstanceId::MAIN).address)?;
            Some(test)
        });
        calls.append(&mut recording.calls);
        Some(Seed { calls, test: passed, is_unit_test: test.kind == PropertyKind::UnitTest })
    }
}

impl Suite {
    /// Prepares the executor for this test contract. Returns the result of its `setUp()`, which is run once.
    fn set_up(&mut self, to: &Harness, executor: &mut Executor) -> Option<(Snapshot, Vec<RecordedCall>)> {
        let harness = &self.harness;
        harness.world.prepare(executor);
        if self.set_up.is_none() {
            // Not `get_or_init`: a long setup yields to other fuzzers on this thread, which may want it too.
            if harness.recorded_setup.get().is_none() {
                let mut trees = Vec::new();
                let (_, state) = harness.set_up(executor, &harness.setup, |step| {
                    let (now, nodes) = call_tree(step.executor);
                    trees.push((now, nodes.to_vec()));
                });
                let _ = harness.recorded_setup.set(state.map(|state| (state, trees)));
            }
            let (state, trees) = harness.recorded_setup.get()?.as_ref()?;
            let mut recording = Recording::new(harness, to, harness.world.genesis.moment());
            trees.iter().for_each(|(now, nodes)| recording.add(*now, nodes));
            self.set_up = Some((state.clone(), recording.calls));
        }
        self.set_up.clone()
    }
}

/// The block and the calls of the executor's last run.
fn call_tree(executor: &Executor) -> (Moment, &[CallNode]) {
    (executor.call().map_or(executor.before().moment(), |call| call.moment), executor.observation().calls.nodes())
}

/// The tests of one pass. A unit test does the same each time, and all invariants have the same handlers.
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

/// A call of a test with nothing chosen but its arguments.
pub(crate) fn as_forge_calls(test: Transaction) -> Transaction {
    Transaction { sender: DEFAULT_SENDER, value: U256::ZERO, env: EnvStep::default(), reaction: None, ..test }
}
