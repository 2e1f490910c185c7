//! A [`Suite`] is a contract with tests, invariants or annotations, and the [`Case`]s on which they pass without a mutant. Every
//! mutant gets the same inputs, so a failure is the mutant's doing.

use super::runner::{GasUse, Runner, TestEnd};
use crate::{fuzz::dictionary_of, tuning::overrides::search_rng};
use bellwether_evm::evm::{DEFAULT_SENDER, Snapshot};
use bellwether_fork::budget;
use bellwether_source::{compile::SourceRange, spec::AnnotationId};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, Generator, Omission, Property, PropertyKind, Transaction, Value},
    world::World,
};
use rand_chacha::ChaCha8Rng;
use std::{collections::BTreeSet, sync::Arc};

// These limits are heuristics.
/// The most inputs of a fuzz test, whatever the project's `fuzz.runs`.
const MAX_RUNS: u64 = 1_024;
/// The inputs that a fuzz test may reject for each of its runs.
const REJECTS_PER_RUN: u64 = 16;
/// The most contracts that are tried for each address parameter of a fuzz test.
const MAX_KNOWN: usize = 8;
/// The number and the length of the random sequences for invariants and annotations.
const SEQUENCES: usize = 32;
const DEPTH: usize = 50;
/// The basic blocks that a case may take on the original code: more than forge's gas limit pays for.
pub(super) const MAX_BLOCKS: u64 = 1 << 27;
/// A test gets no more inputs once they have taken this many basic blocks.
const BLOCKS_PER_TEST: u64 = 1 << 26;

/// A generator of calls with the fuzzer's dictionary.
pub(super) fn generator_of(harness: &Harness) -> Generator {
    let mut generator = Generator::new(harness.calls.clone(), harness.senders(), World::senders());
    generator.dictionary = dictionary_of(harness);
    generator
}

/// Calls that pass after the setup: a test with one input, or a sequence with the invariants after each call.
pub(super) struct Case {
    /// `None` for a sequence.
    pub(super) test: Option<CallId>,
    pub(super) calls: Vec<Transaction>,
    /// The number of earlier cases of its test.
    pub(super) ordinal: usize,
    /// The basic blocks that it takes.
    pub(super) blocks: u64,
    pub(super) steady_gas: bool,
    /// The watched ranges that it runs.
    pub(super) ranges: BTreeSet<usize>,
}

pub(super) struct Suite {
    pub(super) harness: Arc<Harness>,
    pub(super) cases: Vec<Case>,
    /// The watched ranges that the setup runs.
    pub(super) setup_ranges: BTreeSet<usize>,
    pub(super) setup_blocks: u64,
    /// The tests that are left out, each with the reason.
    pub(super) notes: Vec<String>,
    /// The annotations that its cases make false.
    pub(super) broken: BTreeSet<AnnotationId>,
}

impl Suite {
    /// Runs the tests that `is_wanted` accepts by name on the original code, and keeps those that pass.
    pub(super) fn record(
        harness: Arc<Harness>,
        watched: Arc<[SourceRange]>,
        seed: u64,
        is_wanted: &dyn Fn(&str) -> bool,
    ) -> Self {
        let (mut runner, began) = (Runner::tracing(harness.clone(), watched), budget::used());
        let (start, trace) = (runner.set_up(MAX_BLOCKS), runner.take_trace());
        let (cases, notes, setup_blocks) = (Vec::new(), Vec::new(), budget::used() - began);
        let mut suite = Self {
            harness: harness.clone(),
            cases,
            setup_ranges: trace.ranges,
            setup_blocks,
            notes,
            broken: trace.broken,
        };
        let start = match start {
            Ok(start) => start,
            Err(ending) => {
                suite.leave_out(&harness.compiled().name, &ending);
                return suite;
            }
        };
        let generator = generator_of(&harness);
        let mut recorder = Recorder { suite, runner, start, generator, rng: search_rng(seed) };
        let mut properties = harness.calls.rules().properties.clone();
        properties.retain(|property| is_wanted(&harness.calls.function(property.call).name));
        let (invariants, tests): (Vec<_>, Vec<_>) =
            properties.into_iter().partition(|property| property.kind.holds_in_all_states());
        tests.into_iter().for_each(|test| recorder.test(test));
        recorder.sequences(invariants);
        for (function, omission) in harness.calls.test_rules().iter().flat_map(|rule| &rule.omitted) {
            if let Omission::Invalid(why) = omission {
                let name = recorder.suite.name(Some(CallId::main(*function)));
                recorder.suite.leave_out(&name, &TestEnd::Unsupported(why.clone()));
            }
        }
        recorder.suite
    }

    /// `Contract.test`, or the invariants of the contract.
    pub(super) fn name(&self, test: Option<CallId>) -> String {
        let contract = &self.harness.compiled().name;
        match test {
            Some(test) => format!("{contract}.{}", self.harness.calls.function(test).name),
            None => format!("the call sequences of {contract}"),
        }
    }

    fn leave_out(&mut self, name: &str, ending: &TestEnd) {
        let why = match ending {
            TestEnd::Passed | TestEnd::Rejected => "it is skipped, or rejects every input",
            TestEnd::Failed(None) => "its setup fails before any mutation; run `bellwether fuzz` for the reason",
            TestEnd::Failed(_) | TestEnd::Broke(_) => "it fails before any mutation; fix it",
            TestEnd::Unsupported(why) => why,
            TestEnd::Loops => "it runs too long; split it",
        };
        self.notes.push(format!("{name} is left out: {why}"));
    }
}

struct Recorder {
    suite: Suite,
    runner: Runner,
    start: Snapshot,
    generator: Generator,
    rng: ChaCha8Rng,
}

impl Recorder {
    fn test(&mut self, Property { call: test, kind }: Property) {
        let (harness, name) = (self.suite.harness.clone(), self.suite.name(Some(test)));
        let (calls, rows) = (&harness.calls, harness.calls.rows(test));
        let runs = match (rows, harness.world.genesis.chain().filter(|_| kind.is_drawn())) {
            (Some(rows), _) => rows.len() as u64,
            (None, Some(chain)) => {
                let own = calls.function(test).selector.and_then(|selector| chain.fuzz_runs_overrides.get(&selector));
                own.copied().unwrap_or(chain.fuzz_runs).clamp(1, MAX_RUNS)
            }
            (None, None) => 1,
        };
        let (mut cases, began) = (Vec::<Case>::new(), budget::used());
        for attempt in 0..(if kind.is_drawn() { runs * REJECTS_PER_RUN } else { runs }) as usize {
            let mut call = self.generator.transaction(&mut self.rng, test);
            match rows {
                Some(rows) => call.arguments.clone_from(&rows[attempt]),
                None if attempt < calls.fixture_rows(test) => calls.set_fixture_row(&mut call, attempt),
                None => calls.draw_fixtures(&mut self.rng, &mut call),
            }
            match self.case(Some(test), [calls.prelude(&call), vec![call]].concat(), cases.len()) {
                Ok(case) => cases.push(case),
                Err(TestEnd::Rejected) => {}
                Err(ending) => return self.suite.leave_out(&name, &ending),
            }
            if cases.len() as u64 == runs || budget::used() - began > BLOCKS_PER_TEST {
                break;
            }
        }
        if kind.is_drawn() && rows.is_none() && !cases.is_empty() {
            self.add_known_addresses(test, &mut cases);
        }
        if cases.is_empty() {
            self.suite.leave_out(&name, &TestEnd::Rejected);
        } else if cases.iter().any(|case| case.steady_gas) {
            self.suite
                .notes
                .push(format!("{name} runs with a constant `gasleft()`, so that gas alone kills no mutant"));
        }
        self.suite.cases.extend(cases);
    }

    /// Adds cases whose address arguments are the world's contracts and forge's sender, which its dictionary has too. Many tests fail
    /// for these without a mutant, so such an input is only skipped.
    fn add_known_addresses(&mut self, test: CallId, cases: &mut Vec<Case>) {
        let calls = self.suite.harness.calls.clone();
        let known = calls.instances().iter().map(|instance| instance.address).take(MAX_KNOWN).chain([DEFAULT_SENDER]);
        for (address, index) in known.flat_map(|it| (0..calls.function(test).inputs.len()).map(move |at| (it, at))) {
            let mut call = self.generator.transaction(&mut self.rng, test);
            let Value::Address(argument) = &mut call.arguments[index] else { continue };
            *argument = address;
            cases.extend(self.case(Some(test), [calls.prelude(&call), vec![call]].concat(), cases.len()));
        }
    }

    fn sequences(&mut self, mut invariants: Vec<Property>) {
        invariants.retain(|invariant| invariant.kind != PropertyKind::Maximised);
        let (harness, mut cases) = (self.suite.harness.clone(), Vec::new());
        let depth = harness.calls.rules().max_calls.unwrap_or(DEPTH).min(DEPTH);
        while cases.len() < SEQUENCES && (harness.kind() == HarnessKind::Contract || !invariants.is_empty()) {
            let mut calls = Vec::new();
            for step in 0..=depth {
                if step > 0 {
                    calls.extend(match invariants.is_empty() {
                        true => self.generator.any_transaction(&mut self.rng),
                        false => self.generator.state_changing_transaction(&mut self.rng),
                    });
                }
                let due = invariants
                    .iter()
                    .filter(|invariant| invariant.kind != PropertyKind::AfterInvariant || step == depth);
                calls.extend(due.map(|it| self.generator.transaction(&mut self.rng, it.call)));
            }
            match self.case(None, calls, cases.len()) {
                Ok(case) => cases.push(case),
                Err(ending @ TestEnd::Failed(Some(failed)))
                    if invariants.iter().any(|invariant| invariant.call == failed) =>
                {
                    self.suite.leave_out(&self.suite.name(Some(failed)), &ending);
                    invariants.retain(|invariant| invariant.call != failed);
                    cases.clear();
                }
                Err(ending) => return self.suite.leave_out(&self.suite.name(None), &ending),
            }
        }
        self.suite.cases.extend(cases);
    }

    fn case(&mut self, test: Option<CallId>, calls: Vec<Transaction>, ordinal: usize) -> Result<Case, TestEnd> {
        let began = budget::used();
        let ending = self.runner.run(&self.start, &calls, MAX_BLOCKS, false);
        let (blocks, trace) = (budget::used() - began, self.runner.take_trace());
        self.suite.broken.extend(trace.broken);
        if ending != TestEnd::Passed {
            return Err(ending);
        }
        let steady_gas = trace.gas == GasUse::Gasleft;
        if trace.gas == GasUse::Cheatcode
            || steady_gas && self.runner.run(&self.start, &calls, MAX_BLOCKS, true) != ending
        {
            self.runner.take_trace();
            return Err(TestEnd::Unsupported(
                "it depends on gas; move its other assertions to a test of their own".into(),
            ));
        }
        self.runner.take_trace();
        Ok(Case { test, calls, ordinal, blocks, steady_gas, ranges: trace.ranges })
    }
}
