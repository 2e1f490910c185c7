//! A [`RegressionTest`] is a finding as a Solidity test: it runs under `forge test` as it is, fails while the bug
//! exists, and passes once it is gone. Changes to the test file are returned; no file is written.

mod abi;
mod annotation;
mod append;
mod artifacts;
mod calls;
mod deployments;
mod error;
mod existing;
mod generate;
mod inheriting;
mod layout;
mod pin;
mod plan;
mod replay;
mod reserved;
mod source_types;
mod style;
mod support;
mod support_file;
mod test_steps;
mod verify;
mod world_file;
mod write;

use super::model::Finding;
use crate::{compile::Compiler, harness::Harness, input::Sequence, project::Project};
pub use append::TestChange;
use append::add_test;
pub use error::RegressionError;
#[doc(hidden)]
pub use generate::{FileChange, GeneratedTest, TestFiles};
pub use pin::Assertion;
use plan::Plan;
pub(crate) use plan::import_path;
pub(crate) use source_types::source_type;
use std::path::{Path, PathBuf};
use style::Style;
pub use verify::verify_pin;
pub use verify::{Verified, VerifyError};

/// A finding as a Solidity test.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegressionTest {
    /// The file that it belongs to, absolute.
    pub path: PathBuf,
    /// The name of its function: `test_regression_assertion_skim`.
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
        verify::verify(finding, project, compiler, &[(&self.path, &text)], &self.name)
    }
}

/// The test file of a finding: `<Contract>.bellwether.t.sol` in the project's test folder, in a subfolder if contracts
/// share that name; `<Contract>In<TestContract>.bellwether.t.sol` in the world that a test contract sets up.
pub fn regression_path(finding: &Finding, project: &Project) -> PathBuf {
    test_path(&finding.harness, project)
}

/// The file for the generated tests of a world.
pub fn test_path(harness: &Harness, project: &Project) -> PathBuf {
    let (build, contract) = (&harness.build, harness.compiled());
    let suite = harness.suite().map(|suite| suite.name.as_str()).or(harness.recorded().map(|_| "Recording"));
    let suite = suite.map(|name| format!("In{name}")).unwrap_or_default();
    let file = format!("{}{suite}.bellwether.t.sol", contract.name);
    let shares = |other: &&std::sync::Arc<crate::compile::Contract>| {
        let source = build.source(other.source);
        other.name == contract.name && other.is_deployable() && (!source.foreign || source.is_test)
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
    let (name, change) = add_test(path, Plan::new((path, plain_style(existing)), finding, project)?, existing)?;
    Ok(RegressionTest { path: path.to_owned(), name, change })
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
    let plan = Plan::pinning((&path, plain_style(existing)), calls, titles, assertions, project)?;
    let (name, change) = add_test(&path, plan, existing)?;
    Ok(RegressionTest { path, name, change })
}

/// The style that needs no new import and no other file.
fn plain_style(existing: Option<&str>) -> Style {
    let shares_support = existing.is_some_and(support_file::is_used_by);
    // The support file's base contract may inherit forge-std's `vm`, and always has its own cheatcode constant.
    let has_forge_std = existing.is_some_and(|text| shares_support && !text.contains(support_file::HELPERS));
    Style { shares_support, has_forge_std, ..Style::default() }
}

#[cfg(test)]
mod tests;
