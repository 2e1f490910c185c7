//! A [`RegressionTest`] is a finding as a Solidity test: it runs under `forge test` as it is, fails while the bug
//! exists, and passes with the likely fix. For another fix, [`finish`] completes it. Changes to the test file are returned; no file is written.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod abi;
mod artifacts;
mod assertion;
mod check;
mod draft;
mod effects;
mod error;
mod existing;
mod finish;
mod framework;
mod fuzzed_amount;
mod generate;
mod inheriting;
mod last_step;
mod law;
mod library;
mod model;
mod nearest;
mod observed;
mod old_version;
mod outcome;
mod own_proxy;
mod placement;
mod plan;
mod print;
mod progress;
mod replay;
mod restate;
pub mod scaffold;
mod script;
mod secrets;
mod shrink;
mod slot_getter;
mod source_types;
mod spelling;
mod transient;
mod verify;
mod world_file;
mod write;

pub use assertion::Assertion;
use bellwether_finding::Finding;
use bellwether_source::{compile::Compiler, project::Project};
use bellwether_world::{harness::Harness, input::Sequence};
use draft::Target;
pub use error::RegressionError;
pub use finish::{Behaviour, Finished, finish, run_test};
pub use generate::{GeneratedTest, Pin, TestFiles, host_path};
pub use inheriting::host_of;
pub use nearest::Subject;
pub use placement::TestChange;
use plan::Plan;
use std::path::{Path, PathBuf};
pub use verify::verify_pin;
pub use verify::{Verified, VerifyError};

/// A finding as a Solidity test.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegressionTest {
    /// The file that it belongs to, absolute.
    pub path: PathBuf,
    /// The name of its function: `test_skim_doesNotPanic`.
    pub name: String,
    /// The change that the file needs.
    pub change: TestChange,
}

impl RegressionTest {
    /// Compiles the file with this test added to its `existing` text, and runs the test in Bellwether's EVM. Writes nothing into the project.
    ///
    /// # Errors
    ///
    /// If the file does not compile, or the test does not fail because of the finding.
    pub fn verify(
        &self,
        finding: &Finding,
        project: &Project,
        existing: Option<&str>,
        compiler: &mut Compiler,
    ) -> Result<Verified, VerifyError> {
        if !self.path.starts_with(&project.root) {
            // Imports do not resolve from outside the project, so verify a copy of the test at the project root.
            let path = project.root.join(generate::OUTSIDE);
            let inside = regression_test_at(&path, finding, project, None)
                .map_err(|error| VerifyError::OtherFailure(error.to_string()))?;
            return inside.verify(finding, project, None, compiler);
        }
        let text = self.change.apply(existing.unwrap_or_default());
        verify::verify(finding, project, compiler, &[(&self.path, &text)], (&self.name, None))
    }
}

/// The test file of a finding: `<Contract>.bellwether.t.sol` in the project's test folder, in a subfolder if contracts
/// share that name; `<Contract>In<TestContract>.bellwether.t.sol` in the world that a test contract sets up;
/// `<Contract>Upgrade` or `<Contract>Proxy` in a world that was made for a proxy.
pub fn regression_path(finding: &Finding, project: &Project) -> PathBuf {
    test_path(&finding.harness, project)
}

/// The file for the generated tests of a world.
pub fn test_path(harness: &Harness, project: &Project) -> PathBuf {
    let (build, contract) = (&harness.build, harness.compiled());
    let suite = harness.suite().map(|suite| suite.name.as_str()).or(harness.recorded().map(|_| "Recording"));
    let proxy = harness.proxied().map(|proxied| if proxied.old.is_some() { "Upgrade" } else { "Proxy" }.to_owned());
    let suite = suite.map(|name| format!("In{name}")).or(proxy).unwrap_or_default();
    let file = format!("{}{suite}.bellwether.t.sol", contract.name);
    let shares = |other: &&std::sync::Arc<bellwether_source::compile::Contract>| {
        let source = build.source(other.source);
        other.name == contract.name && other.is_deployable() && !source.is_dependency()
    };
    if build.contracts.iter().filter(shares).count() < 2 {
        return project.tests.join(file);
    }
    let source = project.relative(&build.source(contract.source).path);
    project.tests.join(source.trim_start_matches('/').trim_end_matches(".sol")).join(file)
}

/// The test of a finding, for the file at [`regression_path`]. `existing` is that file's text, if it is there.
///
/// # Errors
///
/// If a test cannot see the bug, the file cannot take the test, or the file is outside of the workspace.
pub fn regression_test(
    finding: &Finding,
    project: &Project,
    existing: Option<&str>,
) -> Result<RegressionTest, RegressionError> {
    let path = regression_path(finding, project);
    if !project.may_write_test(&path) {
        return Err(RegressionError::Outside { path });
    }
    regression_test_at(&path, finding, project, existing)
}

/// Like [`regression_test`], for a file that the user has named, anywhere. `path` is absolute.
///
/// # Errors
///
/// As [`regression_test`].
pub fn regression_test_at(
    path: &Path,
    finding: &Finding,
    project: &Project,
    existing: Option<&str>,
) -> Result<RegressionTest, RegressionError> {
    self_contained((path, existing), Plan::new(finding)?, project, false)
}

/// A test that replays a sequence and checks `assertions` after the last call. `titles` holds the test's name and a
/// description of the expected behaviour.
pub fn pinning_test(
    calls: (&Harness, &Sequence),
    titles: (String, String),
    assertions: &[Assertion],
    project: &Project,
    existing: Option<&str>,
) -> Result<RegressionTest, RegressionError> {
    let path = test_path(calls.0, project);
    if !project.may_write_test(&path) {
        return Err(RegressionError::Outside { path });
    }
    self_contained((&path, existing), Plan::pinning(calls, titles, assertions)?, project, true)
}

/// A test that needs no other file, and is one insertion into an existing file.
fn self_contained(
    (path, existing): (&Path, Option<&str>),
    plan: Plan<'_>,
    project: &Project,
    uses_framework: bool,
) -> Result<RegressionTest, RegressionError> {
    let target = Target {
        project,
        path,
        is_in_place: false,
        is_self_contained: true,
        imports_types: true,
        uses_framework,

        old_form: old_version::OldForm::Inline,
        old_versions: &[],
    };
    let draft = plan.or_by_effects(target).draft(target)?;
    if draft.wrapper.is_some() {
        return Err(RegressionError::NotVisible { why: "before solc 0.6.8, a wrapper needs a file of its own" });
    }
    let (name, change) = match existing.filter(|text| !text.trim().is_empty()) {
        None => (
            draft.test.as_ref().map(|test| test.name.clone()).unwrap_or_default(),
            TestChange::Create(placement::file(&draft)),
        ),
        Some(text) => {
            let placed = placement::place(text, &draft, true);
            let mut placed = placed.map_err(|why| RegressionError::Existing { path: path.to_owned(), why })?;
            (
                placed.name,
                placed
                    .insertions
                    .pop()
                    .map_or(TestChange::Present, |(offset, text)| TestChange::Insert { offset, text }),
            )
        }
    };
    Ok(RegressionTest { path: path.to_owned(), name, change })
}
