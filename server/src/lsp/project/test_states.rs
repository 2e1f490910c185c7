//! The state of each test as the editor shows it. A test that cannot run is not left pending: it has an [`Obstacle`].

use super::{
    build::Compiled,
    measured::state,
    results::Results,
    test_obstacle::{DeclaredTest, Obstacle, TestSummary},
};
use crate::lsp::client::test_item::TestState;
use bellwether_fork::fork::TRUST_REMEDY;
use bellwether_fuzzer::verdict::Test;
use bellwether_source::{
    compile::{ContractKind, Severity},
    project::FileRole,
};
use bellwether_syntax::outline;
use bellwether_world::input::PropertyKind;
use std::{collections::BTreeSet, path::Path, sync::Arc};

impl Results {
    /// The tests that have a session, without those of deleted files.
    pub(crate) fn measured_tests(&self) -> impl Iterator<Item = &Test> {
        self.measured().0.tests.list.iter().filter(|test| !self.is_deleted(&test.location().0.path))
    }

    /// The other tests.
    pub(crate) fn declared_tests(&self) -> impl Iterator<Item = &DeclaredTest> {
        let measured = BTreeSet::from_iter(self.measured_tests().map(contract_file));
        self.declared_tests.iter().filter(move |test| !measured.contains(&*test.path))
    }

    /// The state of a test on the saved files, and what keeps it from running.
    pub(crate) fn test_state(&self, test: &Test) -> (TestState, Option<Obstacle>) {
        match state(test) {
            own if own == TestState::Pending || self.measured().1 => self.state_without_result(contract_file(test)),
            own => {
                let needs_trust = test.verdict.status.skip().is_some_and(|skip| skip.reason.contains(TRUST_REMEDY));
                (own, needs_trust.then_some(Obstacle::Untrusted))
            }
        }
    }

    /// The same for a test in a file that has not run on the saved files.
    pub(crate) fn state_without_result(&self, path: &Path) -> (TestState, Option<Obstacle>) {
        let obstacle = match () {
            () if self.failure.is_some() => Some(Obstacle::BrokenProject),
            // The next build decides.
            () if self.measured().1 => None,
            () if self.does_not_compile(path) => Some(Obstacle::DoesNotCompile),
            () if self.is_off() => Some(Obstacle::Off),
            () => self.halt,
        };
        (if obstacle.is_some() { TestState::NotRun } else { TestState::Pending }, obstacle)
    }

    /// The cause and the remedy, for a test in this file. A test that lacks trust has a reason of its own.
    pub(crate) fn explain(&self, obstacle: Obstacle, path: &Path) -> String {
        match obstacle {
            Obstacle::DoesNotCompile => {
                let error = self.compiled.as_deref().and_then(|compiled| first_error(compiled, path));
                format!("it does not compile{}", error.map(|error| format!(": {error}")).unwrap_or_default())
            }
            Obstacle::BrokenProject => self.problems().join("; "),
            Obstacle::Untrusted => "the workspace is not trusted".to_owned(),
            Obstacle::Off => "fuzzing is off; change the setting `run` to run it".to_owned(),
            Obstacle::Paused => "fuzzing is paused; resume it to run this test".to_owned(),
            Obstacle::OutOfTime => "the time for this save is spent; raise the setting `budget.seconds`".to_owned(),
        }
    }

    pub(crate) fn test_summary(&self) -> &TestSummary {
        self.test_summary.get_or_init(|| {
            let declared = self.declared_tests().map(|test| self.state_without_result(&test.path));
            let states = Vec::from_iter(self.measured_tests().map(|test| self.test_state(test)).chain(declared));
            TestSummary {
                counts: states.iter().map(|(state, _)| *state).collect(),
                obstacles: states.iter().filter_map(|(_, obstacle)| *obstacle).collect(),
            }
        })
    }

    /// Whether a program, a setting or a test is held back until the workspace is trusted.
    pub(crate) fn needs_trust(&self) -> bool {
        !self.held_back().is_empty() || self.test_summary().obstacles.contains(&Obstacle::Untrusted)
    }

    /// The tests in the test files that get no session with the last build.
    pub(super) fn find_declared_tests(&self) -> Vec<DeclaredTest> {
        let Some(Compiled { project, build, texts, .. }) = self.compiled.as_deref() else { return Vec::new() };
        let broken = texts.iter().filter(|(path, _)| self.does_not_compile(path));
        let broken = broken.map(|(path, text)| (path, Arc::from(text.as_str())));
        let idle = build.sources.iter().filter(|source| self.is_off() || self.does_not_compile(&source.path));
        let files = broken.chain(idle.map(|source| (&source.path, source.text.clone())));
        files
            .filter(|(path, _)| project.role(path) == FileRole::Test)
            .flat_map(|(path, text)| tests_in(path, &text))
            .collect()
    }
}

/// The file of a test's contract, which may inherit the test from another.
pub(crate) fn contract_file(test: &Test) -> &Path {
    &test.build.source(test.build.contract(test.contract).source).path
}

fn tests_in(path: &Path, text: &Arc<str>) -> Vec<DeclaredTest> {
    let mut tests = Vec::new();
    for contract in outline(text).into_iter().filter(|contract| contract.kind == ContractKind::Contract) {
        for member in contract.members.into_iter().filter(|member| PropertyKind::is_name_of_test(&member.name)) {
            let Some(span) = member.function else { continue };
            let (path, text, contract) = (path.to_owned(), text.clone(), contract.name.clone());
            tests.push(DeclaredTest { path, text, contract, name: member.name, span });
        }
    }
    tests
}

/// The first error in a file, or else in any other, with the name of its file.
fn first_error(Compiled { project, build, .. }: &Compiled, path: &Path) -> Option<String> {
    let errors = build.diagnostics.iter().filter(|diagnostic| diagnostic.severity == Severity::Error);
    let error = errors.min_by_key(|error| error.file != path)?;
    Some(format!("{}: {}", project.relative(&error.file), error.message.lines().next().unwrap_or_default()))
}
