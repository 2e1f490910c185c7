//! [`Tests`] lists the tests, invariants and properties of a campaign at one moment.

use crate::session::verdicts::TestVerdict;
use bellwether_evm::{code::ProgramId, evm::BlockSet};
use bellwether_finding::{Finding, trace_of_calls};
use bellwether_source::compile::{Build, ContractId, Source, SourceRange, Span};
use bellwether_world::{
    harness::Harness,
    input::{
        Sequence,
        print::{counted, listed},
    },
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// A test, an invariant or a property.
#[derive(Debug, Clone)]
pub struct Test {
    /// The build that it ran on.
    pub build: Arc<Build>,
    /// Its test contract or harness.
    pub contract: ContractId,
    /// Its result.
    pub verdict: TestVerdict,
    /// Whether the result is from older code, because the test's file is not compiled in the newest build.
    pub is_stale: bool,
    pub(super) definition: SourceRange,
    pub(super) suspects: Suspects,
    /// Whether it must hold after every sequence of calls.
    pub is_invariant: bool,
    pub(super) checked: Arc<CheckedCode>,
    /// The blocks that it has entered. For an invariant, those of the calls before it.
    pub entered: Arc<BlockSet>,
    /// The finding that it fails with, in its own world.
    pub failing: Option<Arc<Finding>>,
    pub(super) first_run: Option<(Arc<Harness>, Arc<Sequence>)>,
}

/// The code that a test ran without failing, apart from its `setUp()`. For an invariant, the code of the calls before it.
#[derive(Debug, Default)]
pub(super) struct CheckedCode {
    pub(super) programs: BTreeSet<ProgramId>,
    pub(super) functions: BTreeSet<SourceRange>,
    /// The functions that it ran only in calls that reverted, as it expected.
    pub(super) reverting: BTreeSet<SourceRange>,
}

/// The production functions that keep a test from passing, by their definitions in the newest build.
#[derive(Debug, Clone, Default)]
pub(super) struct Suspects {
    /// The functions edited since the test last passed.
    pub(super) edited: BTreeSet<SourceRange>,
    /// The functions that the test runs. Set only if `edited` is empty.
    pub(super) run: BTreeSet<SourceRange>,
    /// The functions in `run` that the most failing and the fewest passing tests execute.
    pub(super) likely: BTreeSet<SourceRange>,
}

impl Test {
    /// An id that holds across builds: `test/Vault.t.sol:VaultTest:test_deposit()`.
    pub fn id(&self) -> String {
        let (file, name) = self.build.qualified_name(self.contract);
        format!("{file}:{name}:{}", self.verdict.signature)
    }

    /// The test's definition, which may be in a base contract. Falls back to the location of its contract.
    pub fn location(&self) -> (&Source, Span) {
        (self.build.source(self.definition.0), self.definition.1)
    }

    /// The id of the finding that the test fails with.
    pub fn finding(&self) -> Option<&str> {
        self.verdict.failure().map(|it| it.finding.as_str())
    }

    /// Runs the test again, with its counterexample or else its first input. Returns the trace with its `console.log`,
    /// and why it fails; `None` if it has not run.
    pub fn output(&self) -> Option<String> {
        let Some(finding) = &self.failing else {
            return self.first_run.as_ref().map(|(harness, sequence)| trace_of_calls(harness, sequence));
        };
        let compared = finding.comparison.told().map(|it| format!("{it}\n")).unwrap_or_default();
        let cause = String::from_iter(finding.cause().iter().map(|line| format!("{line}\n")));
        Some(format!("{}{compared}{cause}{}\n", trace_of_calls(&finding.harness, &finding.sequence), finding.because))
    }

    /// Its first run that `vm.assume` did not reject.
    pub fn first_run(&self) -> Option<(&Arc<Harness>, &Sequence)> {
        self.first_run.as_ref().map(|(harness, sequence)| (harness, &**sequence))
    }

    /// Whether the test passed on the newest build.
    pub(super) fn has_passed(&self) -> bool {
        self.verdict.status.is_held() && !self.is_stale
    }

    /// Whether the test has run a function of the newest build without failing, outside of its `setUp()`.
    pub fn has_run(&self, function: SourceRange) -> bool {
        self.checked.functions.contains(&function) || self.definition == function && self.verdict.runs > 0
    }

    /// Whether the test has yet to run on the newest build.
    pub fn is_pending(&self) -> bool {
        self.is_stale || self.verdict.is_queued()
    }
}

/// The tests of a campaign.
#[derive(Debug, Clone, Default)]
pub struct Tests {
    /// The tests, sorted by file, contract and function.
    pub list: Vec<Test>,
    /// The newest build.
    pub(super) build: Option<Arc<Build>>,
}

/// Failing tests that point to the same functions.
#[derive(Debug)]
pub struct Cause<'a> {
    /// The suspected functions, such as `Vault.withdraw`, in source order.
    pub functions: Vec<String>,
    /// The tests.
    pub tests: Vec<&'a Test>,
}

impl Cause<'_> {
    /// The function that the evidence singles out, if there is one.
    pub fn function(&self) -> Option<&str> {
        if let [only] = &self.functions[..] { Some(only) } else { None }
    }

    /// `` likely cause of 13 failing tests: `Vault.withdraw` ``, or the functions that they share.
    pub fn title(&self) -> String {
        let (tests, functions) = (counted(self.tests.len() as u64, "failing test"), listed(&self.functions));
        match self.function() {
            Some(_) => format!("likely cause of {tests}: {functions}"),
            None => format!("{functions} run in {tests}"),
        }
    }
}

impl Tests {
    /// The tests that do not pass and may depend on this function of a build.
    pub fn pointing_to<'a>(&'a self, build: &Arc<Build>, function: SourceRange) -> impl Iterator<Item = &'a Test> {
        let points =
            move |test: &&Test| [&test.suspects.edited, &test.suspects.run].iter().any(|it| it.contains(&function));
        self.on(build).iter().filter(points)
    }

    /// All tests, if their suspects are functions of this build.
    pub(super) fn on(&self, build: &Arc<Build>) -> &[Test] {
        if self.build.as_ref().is_some_and(|newest| Arc::ptr_eq(newest, build)) { &self.list } else { &[] }
    }

    /// The failing tests by the functions that they point to, the largest group first.
    pub fn causes(&self) -> Vec<Cause<'_>> {
        let mut groups: BTreeMap<&BTreeSet<SourceRange>, Vec<&Test>> = BTreeMap::new();
        for test in self.list.iter().filter(|test| test.finding().is_some()) {
            if let Some(functions) =
                [&test.suspects.edited, &test.suspects.likely].into_iter().find(|it| !it.is_empty())
            {
                groups.entry(functions).or_default().push(test);
            }
        }
        let names = |functions: &BTreeSet<SourceRange>| {
            self.build
                .iter()
                .flat_map(|build| functions.iter().map(|function| function_name(build, *function)))
                .collect()
        };
        let mut causes = Vec::from_iter(groups.into_iter().map(|(it, tests)| Cause { functions: names(it), tests }));
        causes.sort_by_key(|cause| std::cmp::Reverse(cause.tests.len()));
        causes
    }
}

/// A function's qualified name, such as `Vault.withdraw`.
pub(super) fn function_name(build: &Build, (source, span): SourceRange) -> String {
    let semantics = &build.source(source).semantics;
    let name =
        semantics.function_at(span).map(|it| it.name.as_str()).filter(|it| !it.is_empty()).unwrap_or("constructor");
    semantics.contract_at(span).map_or_else(|| name.to_owned(), |contract| format!("{}.{name}", contract.name))
}
