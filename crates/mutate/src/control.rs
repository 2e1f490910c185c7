//! The control of a [`Test`] is its run on the combined build with no mutant selected. It gives the [`Case`]s on which the test
//! passes, and the code that each reaches. A short sample comes first, so that long fuzz and invariant tests do not delay the first
//! results.

use super::{
    inputs::{Input, Subject},
    runner::{GasUse, Runner, TestEnd},
    suite::{FRAGILE, MAX_BLOCKS, Port, Reach, Suite, why},
};
use bellwether_fork::budget;
use bellwether_source::{compile::SourceRange, spec::AnnotationId};
use bellwether_world::input::Transaction;
use std::{
    collections::{BTreeSet, HashSet},
    sync::Arc,
};

// These limits are heuristics.
/// The inputs that a fuzz test may reject for each of its runs.
const REJECTS_PER_RUN: u64 = 16;
/// A sample ends after this many basic blocks or inputs, and gives up an input that takes longer.
const SAMPLE_BLOCKS: u64 = 1 << 17;
const SAMPLE_INPUTS: u64 = 32;
const SAMPLED_INPUT_BLOCKS: u64 = 1 << 21;
/// A sequence gets the basic blocks of one test for each so many calls.
const CALLS_PER_TEST: u64 = 1_000;

const DEPENDS_ON_GAS: &str = "it depends on gas; move its other assertions to a test of their own";

/// How much of a test is run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    Sample,
    Whole,
}

/// An input on which a test passes.
#[derive(Clone)]
pub(super) struct Case {
    pub(super) input: Input,
    /// The basic blocks that it takes.
    pub(super) blocks: u64,
    pub(super) steady_gas: bool,
    pub(super) reach: Arc<Reach>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TestState {
    /// It has inputs that have not run.
    Incomplete,
    Complete,
    /// It passes on the original code, and not on the combined build.
    Fragile,
    LeftOut,
}

/// A test function, or the sequences of a suite.
#[derive(Clone)]
pub(super) struct Test {
    /// The index of its suite.
    pub(super) suite: usize,
    pub(super) subject: Subject,
    pub(super) state: TestState,
    pub(super) cases: Vec<Case>,
    /// The number of cases that the sample gave.
    pub(super) sampled: usize,
    /// The code that any of its inputs has reached so far.
    pub(super) reach: Reach,
    /// The annotations that its cases make false.
    pub(super) broken: BTreeSet<AnnotationId>,
    pub(super) notes: Vec<String>,
    /// The number of the next input, and how many of the earlier ones have passed.
    next: u64,
    passed: u64,
}

impl Test {
    pub(super) fn new(suite: usize, subject: Subject) -> Self {
        let (cases, reach, broken, notes) = Default::default();
        Self {
            suite,
            subject,
            state: TestState::Incomplete,
            cases,
            sampled: 0,
            reach,
            broken,
            notes,
            next: 0,
            passed: 0,
        }
    }

    /// The test after more of its inputs have run.
    pub(super) fn continued(&self, suite: &Suite, watched: &Arc<[SourceRange]>, extent: Extent) -> Self {
        let port = Port::new(suite, Runner::tracing(suite.combined.harness.clone(), watched.clone()));
        let mut control = Control { test: self.clone(), suite, port, reaches: HashSet::new() };
        control.run(extent);
        if extent == Extent::Sample {
            control.test.sampled = control.test.cases.len();
        }
        control.test
    }
}

/// The basic blocks that these calls may take without a mutant.
pub(super) fn most_blocks(calls: &[Transaction]) -> u64 {
    MAX_BLOCKS * (calls.len() as u64).div_ceil(CALLS_PER_TEST).max(1)
}

struct Control<'a> {
    test: Test,
    suite: &'a Suite,
    port: Port,
    /// Most cases of a test reach the same code, and share one copy.
    reaches: HashSet<Arc<Reach>>,
}

impl Control<'_> {
    fn run(&mut self, extent: Extent) {
        let (inputs, began) = (&self.suite.inputs, budget::used());
        if extent == Extent::Sample && inputs.has_opening(&self.test.subject) {
            // A failure shows again in the first whole sequence.
            let _ = self.add_case(Input::Opening, Extent::Whole);
            return;
        }
        let runs = inputs.runs(&self.test.subject);
        let attempts = if inputs.are_random(&self.test.subject) { runs.saturating_mul(REJECTS_PER_RUN) } else { runs };
        while self.test.passed < runs && self.test.next < attempts {
            let is_sampled = self.test.next >= SAMPLE_INPUTS || budget::used() - began > SAMPLE_BLOCKS;
            if extent == Extent::Sample && is_sampled {
                return;
            }
            let input = Input::Drawn(self.test.next);
            match self.add_case(input, extent) {
                Ok(()) => (self.test.next, self.test.passed) = (self.test.next + 1, self.test.passed + 1),
                Err(TestEnd::Rejected) => self.test.next += 1,
                Err(TestEnd::Loops) if extent == Extent::Sample => return,
                Err(ending) => self.handle_failure(input, &ending),
            }
            if self.test.state != TestState::Incomplete {
                return;
            }
        }
        self.complete();
    }

    fn complete(&mut self) {
        if self.test.cases.is_empty() {
            return self.leave_out(TestState::LeftOut, &why(&TestEnd::Rejected));
        }
        for input in self.suite.inputs.known_addresses(&self.test.subject) {
            // Many tests fail for these addresses without a mutant, so such an input is only skipped.
            let _ = self.add_case(input, Extent::Whole);
        }
        if self.test.cases.iter().any(|case| case.steady_gas) {
            let name = self.suite.name(&self.test.subject);
            self.test.notes.push(format!("{name} runs with a constant `gasleft()`, so that gas alone kills no mutant"));
        }
        self.test.state = TestState::Complete;
    }

    fn add_case(&mut self, input: Input, extent: Extent) -> Result<(), TestEnd> {
        let (calls, start) = (self.suite.inputs.calls(&self.test.subject, input), &self.suite.combined.state);
        let most = if extent == Extent::Sample { SAMPLED_INPUT_BLOCKS } else { most_blocks(&calls) };
        let began = budget::used();
        let mut ending = self.port.run(start, &calls, most, false);
        let (blocks, trace) = (budget::used() - began, self.port.runner.take_trace());
        let reach = Reach { sites: self.port.runner.reached(), functions: trace.ranges };
        self.test.reach.sites.extend(&reach.sites);
        self.test.reach.functions.extend(&reach.functions);
        self.test.broken.extend(trace.broken);

        let steady_gas = trace.gas == GasUse::Gasleft;
        if steady_gas {
            // The schema uses more gas than the original, so only the run with a constant counts.
            ending = self.port.run(start, &calls, most, true);
            self.port.runner.take_trace();
        }
        match ending {
            TestEnd::Passed | TestEnd::Failed(_) if trace.gas == GasUse::Cheatcode => {
                return Err(TestEnd::Unsupported(DEPENDS_ON_GAS.to_owned()));
            }
            TestEnd::Failed(_) if steady_gas && self.on_original(input) == TestEnd::Passed => {
                return Err(TestEnd::Unsupported(DEPENDS_ON_GAS.to_owned()));
            }
            TestEnd::Passed => {}
            other => return Err(other),
        }
        let shared = self.reaches.get(&reach).cloned().unwrap_or_else(|| Arc::new(reach));
        self.reaches.insert(shared.clone());
        self.test.cases.push(Case { input, blocks, steady_gas, reach: shared });
        Ok(())
    }

    fn on_original(&self, input: Input) -> TestEnd {
        let (original, calls) = (&self.suite.original, self.suite.inputs.calls(&self.test.subject, input));
        Runner::tracing(original.harness.clone(), Arc::default()).run(
            &original.state,
            &calls,
            most_blocks(&calls),
            false,
        )
    }

    /// Leaves the test out. If only one of several invariants fails, the others start again without it.
    fn handle_failure(&mut self, input: Input, ending: &TestEnd) {
        if !matches!(ending, TestEnd::Failed(_)) {
            return self.leave_out(TestState::LeftOut, &why(ending));
        }
        let original = self.on_original(input);
        if let (TestEnd::Failed(Some(failed)), Subject::Sequences(invariants)) = (&original, &mut self.test.subject)
            && invariants.len() > 1
            && invariants.iter().any(|invariant| invariant.call == *failed)
        {
            invariants.retain(|invariant| invariant.call != *failed);
            self.test.notes.push(format!("{} is left out: {}", self.suite.name_of_call(*failed), why(&original)));
            (self.test.cases, self.test.sampled, self.test.next, self.test.passed) = (Vec::new(), 0, 0, 0);
        } else if original == TestEnd::Passed {
            self.leave_out(TestState::Fragile, FRAGILE);
        } else {
            self.leave_out(TestState::LeftOut, &why(&original));
        }
    }

    fn leave_out(&mut self, state: TestState, why: &str) {
        let name = match &self.test.subject {
            Subject::Sequences(invariants) if invariants.len() == 1 => self.suite.name_of_call(invariants[0].call),
            subject => self.suite.name(subject),
        };
        self.test.notes.push(format!("{name} is left out: {why}"));
        (self.test.state, self.test.cases, self.test.sampled) = (state, Vec::new(), 0);
    }
}
