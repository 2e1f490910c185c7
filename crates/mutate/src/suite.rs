//! A [`Suite`] is a contract with tests, invariants or annotations, on the original and on the combined build.

use super::{
    inputs::{Inputs, Subject},
    runner::{Runner, TestEnd},
};
use bellwether_evm::evm::Snapshot;
use bellwether_fork::budget;
use bellwether_source::{compile::SourceRange, spec::AnnotationId};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{Adaptation, CallId, Omission, PropertyKind, Transaction},
};
use std::{collections::BTreeSet, sync::Arc};

/// The basic blocks that a test or a setup may take without a mutant: more than forge's gas limit pays for.
pub(super) const MAX_BLOCKS: u64 = 1 << 27;

pub(super) const FRAGILE: &str = "it fails if code only grows, so it depends on gas or on the size or hash of code";

/// A suite on one build, with the state after its setup.
pub(super) struct Started {
    pub(super) harness: Arc<Harness>,
    pub(super) state: Snapshot,
}

/// The code that a run executes.
#[derive(Default, Clone, PartialEq, Eq, Hash)]
pub(super) struct Reach {
    /// The sites of the schema.
    pub(super) sites: BTreeSet<u32>,
    /// The watched functions, by index.
    pub(super) functions: BTreeSet<usize>,
}

pub(super) struct Suite {
    pub(super) original: Started,
    pub(super) combined: Started,
    pub(super) inputs: Inputs,
    /// The names of the sources that it may run.
    pub(super) visible: BTreeSet<String>,
    pub(super) setup_reach: Reach,
    pub(super) setup_blocks: u64,
    /// The annotations that its setup makes false.
    pub(super) broken: BTreeSet<AnnotationId>,
}

impl Suite {
    /// Runs the setup on both builds. `combined` is `None` if the contract cannot be deployed there.
    ///
    /// # Errors
    ///
    /// Why the suite is left out.
    pub(super) fn start(
        (original, combined): (Arc<Harness>, Option<Arc<Harness>>),
        visible: BTreeSet<String>,
        watched: &Arc<[SourceRange]>,
        seed: u64,
    ) -> Result<Self, String> {
        let state = Runner::tracing(original.clone(), Arc::default()).set_up(MAX_BLOCKS).map_err(|end| why(&end))?;
        let combined = combined.ok_or(FRAGILE)?;
        let (mut runner, began) = (Runner::tracing(combined.clone(), watched.clone()), budget::used());
        let combined = Started { state: runner.set_up(MAX_BLOCKS).map_err(|_| FRAGILE)?, harness: combined };
        let (setup_blocks, trace) = (budget::used() - began, runner.take_trace());
        Ok(Self {
            inputs: Inputs::new(original.clone(), seed),
            original: Started { harness: original, state },
            combined,
            visible,
            setup_reach: Reach { sites: runner.reached(), functions: trace.ranges },
            setup_blocks,
            broken: trace.broken,
        })
    }

    /// What its tests run, as far as `is_wanted` accepts their names.
    pub(super) fn subjects(&self, is_wanted: &dyn Fn(&str) -> bool) -> Vec<Subject> {
        let harness = &self.original.harness;
        let mut properties = harness.calls.rules().properties.clone();
        properties.retain(|property| {
            property.kind != PropertyKind::Maximised && is_wanted(&harness.calls.function(property.call).name)
        });
        let (invariants, tests): (Vec<_>, Vec<_>) =
            properties.into_iter().partition(|property| property.kind.holds_in_all_states());
        let has_sequences = harness.kind() == HarnessKind::Contract || !invariants.is_empty();
        tests
            .into_iter()
            .map(Subject::Function)
            .chain(has_sequences.then_some(Subject::Sequences(invariants)))
            .collect()
    }

    /// Notes on the functions that look like tests, and cannot be run.
    pub(super) fn invalid_tests(&self) -> Vec<String> {
        let omitted = self.original.harness.calls.test_rules().into_iter().flat_map(|rules| &rules.omitted);
        let notes = omitted.filter_map(|(function, omission)| {
            let Omission::Invalid(why) = omission else { return None };
            Some(format!("{} is left out: {why}", self.name_of_call(CallId::main(*function))))
        });
        notes.collect()
    }

    /// `Contract.test`, or the sequences of the contract.
    pub(super) fn name(&self, subject: &Subject) -> String {
        match subject {
            Subject::Function(test) => self.name_of_call(test.call),
            Subject::Sequences(_) => format!("the call sequences of {}", self.original.harness.compiled().name),
        }
    }

    pub(super) fn name_of_call(&self, call: CallId) -> String {
        let harness = &self.original.harness;
        format!("{}.{}", harness.compiled().name, harness.calls.function(call).name)
    }
}

/// A runner of a suite on another build than the original.
pub(super) struct Port {
    pub(super) runner: Runner,
    adaptation: Adaptation,
}

impl Port {
    pub(super) fn new(suite: &Suite, runner: Runner) -> Self {
        Self { adaptation: Adaptation::between(&suite.original.harness.calls, &runner.harness.calls), runner }
    }

    pub(super) fn run(&mut self, start: &Snapshot, calls: &[Transaction], blocks: u64, steady_gas: bool) -> TestEnd {
        let calls = Vec::from_iter(calls.iter().filter_map(|call| self.adaptation.transaction(call)));
        self.runner.run(start, &calls, blocks, steady_gas)
    }
}

/// Why a test that ends this way without a mutant is left out.
pub(super) fn why(ending: &TestEnd) -> String {
    match ending {
        TestEnd::Passed | TestEnd::Rejected => "it is skipped, or rejects every input",
        TestEnd::Failed(None) => "its setup fails before any mutation; run `bellwether fuzz` for the reason",
        TestEnd::Failed(_) | TestEnd::Broke(_) => "it fails before any mutation; fix it",
        TestEnd::Unsupported(why) => why,
        TestEnd::Loops => "it runs too long; split it",
    }
    .to_owned()
}
