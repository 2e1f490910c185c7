//! A [`RegressionTest`] is a finding as a Solidity test: it runs under `forge test` as it is, fails while the defect
//! exists, and passes once it is gone. Changes to the test file are returned; no file is written.

mod abi;
mod artifacts;
mod calls;
mod error;
mod existing;
mod inheriting;
mod layout;
mod pin;
mod plan;
mod replay;
mod test_steps;
mod verify;
mod write;

use super::model::Finding;
use crate::{compile::Compiler, harness::Harness, input::Sequence, project::Project, syntax::tokens::renamed};
pub use error::RegressionError;
use existing::Existing;
pub(crate) use pin::Assertion;
use plan::Plan;
use std::path::{Path, PathBuf};
pub(crate) use verify::verify_pin;
pub use verify::{Verified, VerifyError};
use write::{Suite, Test};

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
            // Its imports do not resolve as part of this project, so the same test is run in a file of its own at the root.
            let path = project.root.join("Outside.bellwether.t.sol");
            let inside = regression_test_at(&path, finding, project, None)
                .map_err(|error| VerifyError::OtherFailure(error.to_string()))?;
            return inside.verify(finding, project, None, compiler);
        }
        let text = self.change.apply(existing.unwrap_or_default());
        verify::verify(finding, project, compiler, (&self.path, &text), &self.name)
    }
}

/// The change that adds a test to a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TestChange {
    /// The file is absent or empty; this is its whole text.
    Create(String),
    /// Insert a text at an offset.
    Insert {
        /// Bytes of the existing text before the insertion.
        offset: usize,
        /// The inserted text.
        text: String,
    },
    /// The file already has an equivalent test.
    Present,
}

impl TestChange {
    /// The file's text with the change made.
    pub fn apply(&self, existing: &str) -> String {
        match self {
            Self::Create(text) => text.clone(),
            Self::Insert { offset, text } => [&existing[..*offset], text, &existing[*offset..]].concat(),
            Self::Present => existing.to_owned(),
        }
    }
}

/// The test file of a finding: `<Contract>.bellwether.t.sol` in the project's test folder, in a subfolder if contracts
/// share that name; `<Contract>In<TestContract>.bellwether.t.sol` in the world that a test contract sets up.
pub fn regression_path(finding: &Finding, project: &Project) -> PathBuf {
    test_path(&finding.harness, project)
}

/// The file for the generated tests of a world.
pub(crate) fn test_path(harness: &Harness, project: &Project) -> PathBuf {
    let (build, contract) = (&harness.build, harness.compiled());
    let suite = harness.suite().map(|suite| format!("In{}", suite.name)).unwrap_or_default();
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
/// If a test cannot see the defect, the file cannot take the test, or the file is outside of the workspace.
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
    add_test(path, Plan::new(path, finding, project)?, existing)
}

/// A test that makes the calls of a sequence and checks `assertions` after the last. `titles` are its name and what it expects.
pub(crate) fn pinning_test(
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
    add_test(&path, Plan::pinning(&path, calls, titles, assertions, project)?, existing)
}

fn add_test(
    path: &Path,
    Plan { suite, mut test }: Plan,
    existing: Option<&str>,
) -> Result<RegressionTest, RegressionError> {
    let change = match existing.filter(|text| !text.trim().is_empty()) {
        None => TestChange::Create(suite.file(&test)),
        Some(text) => {
            append(text, &suite, &mut test).map_err(|why| RegressionError::Existing { path: path.to_owned(), why })?
        }
    };
    Ok(RegressionTest { path: path.to_owned(), name: test.name, change })
}

/// Adds a test to a file, under a name that is still free.
fn append(text: &str, suite: &Suite, test: &mut Test) -> Result<TestChange, String> {
    let existing = Existing::read(text, &suite.name)?;
    // A declaration gets another name if the file has a different one of that name.
    let (mut renames, mut declarations) = (Vec::new(), String::new());
    let rename = |text: String, renames: &[(String, String)]| {
        renames.iter().fold(text, |text, (from, to)| renamed(&text, from, to))
    };
    for mut declaration in test.abi.declarations() {
        declaration.members = declaration.members.into_iter().map(|member| rename(member, &renames)).collect();
        let name = existing.name_for(&declaration);
        renames.push((std::mem::replace(&mut declaration.name, name.clone()), name));
        if !existing.mentions(&declaration.name) {
            declarations += &format!("\n{}", declaration.text());
        }
    }
    let function = rename(suite.function(test), &renames);
    if let Some(twin) = existing.twin_test(&function) {
        test.name = twin;
        return Ok(TestChange::Present);
    }
    let (interface, vm) = suite.vm();
    if !existing.declares(vm) && (suite.parent.is_some() || !existing.inherits()) {
        return Err(format!("has a contract without `{vm}`"));
    }
    if let Some(cheatcode) = test.cheatcodes().find(|cheatcode| existing.lacks(interface, cheatcode)) {
        return Err(format!("has an interface {interface} without `{cheatcode}`"));
    }
    if let Some(import) = &suite.import
        && !existing.knows(&import.alias, &import.path)
    {
        return Err(format!("does not import {} from \"{}\"", import.alias, import.path));
    }
    if let Some(path) = suite.artifacts.iter().find(|path| !existing.mentions(&layout::path_string(path))) {
        return Err(format!("does not import \"{path}\", which `vm.getCode` needs"));
    }
    test.name = existing.free_name(&test.name);
    let mut members = rename(suite.members(test, |name| existing.declares(name)), &renames);
    if let Some(open) = declarations.strip_suffix("}\n") {
        // One insertion does both: it closes the contract, whose old brace then closes the last declaration.
        members += &format!("}}\n{open}");
    }
    let (offset, text) = existing.insertion(&members);
    Ok(TestChange::Insert { offset, text })
}

#[cfg(test)]
mod tests;
