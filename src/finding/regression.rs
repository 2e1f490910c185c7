//! Regression tests.

use crate::{
    compile::Compiler,
    convert::{IntoReleased, ToEngine, mirror},
    finding::{Finding, RegressionError, TestChange, Verified, VerifyError},
    project::Project,
};
use bellwether_finding as engine;
use std::path::{Path, PathBuf};

mirror! {
    /// A finding as a Solidity test.
    #[derive(Debug, Clone, PartialEq, Eq)]
    pub struct RegressionTest copies engine::RegressionTest {
        /// The file that it belongs to, absolute.
        pub path: PathBuf,
        /// The name of its function: `test_skim_doesNotPanic`.
        pub name: String,
        /// The change that the file needs.
        pub change: TestChange,
    }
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
        self.to_engine().verify(&finding.to_engine(), project, existing, compiler)
    }
}

/// The test file of a finding: `<Contract>.bellwether.t.sol` in the project's test folder, in a subfolder if contracts
/// share that name; `<Contract>In<TestContract>.bellwether.t.sol` in the world that a test contract sets up;
/// `<Contract>Upgrade` or `<Contract>Proxy` in a world that was made for a proxy.
pub fn regression_path(finding: &Finding, project: &Project) -> PathBuf {
    engine::regression_path(&finding.to_engine(), project)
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
    engine::regression_test(&finding.to_engine(), project, existing).into_released()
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
    engine::regression_test_at(path, &finding.to_engine(), project, existing).into_released()
}
