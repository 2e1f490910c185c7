//! Runs generated tests before the editor writes them. It starts its own compiler, so that a save never waits for it.

use bellwether::{
    compile::{Compiler, Timeouts, Toolchain, cache_folder},
    finding::{Finding, RegressionTest, Verified, VerifyError},
    project::Project,
};
use std::{
    collections::HashMap,
    path::PathBuf,
    sync::{Mutex, PoisonError},
};

/// Verifies the generated tests of one build.
#[derive(Debug)]
pub(crate) struct TestVerifier {
    /// The folder that is trusted or not.
    workspace: PathBuf,
    trusted: bool,
    /// The last file text and verdict for each finding. A client without `codeAction/resolve` asks on every cursor move.
    verdicts: Mutex<HashMap<String, (String, Verdict)>>,
}

type Verdict = Result<Verified, VerifyError>;

impl TestVerifier {
    pub(crate) fn new(workspace: PathBuf, trusted: bool) -> Self {
        Self { workspace, trusted, verdicts: Mutex::default() }
    }

    /// See [`RegressionTest::verify`]. Verifies one test at a time.
    pub(crate) fn verify(
        &self,
        test: &RegressionTest,
        finding: &Finding,
        project: &Project,
        existing: Option<&str>,
    ) -> Verdict {
        let text = test.change.apply(existing.unwrap_or_default());
        let mut verdicts = self.verdicts.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, verdict)) = verdicts.get(&finding.id).filter(|(known, _)| *known == text) {
            return verdict.clone();
        }
        let verdict = test.verify(finding, project, existing, &mut self.compiler(project));
        verdicts.insert(finding.id.clone(), (text, verdict.clone()));
        verdict
    }

    /// A compiler that no save waits for.
    pub(crate) fn compiler(&self, project: &Project) -> Compiler {
        let toolchain = Toolchain::waiting(Timeouts::default());
        Compiler::sharing(&toolchain, &cache_folder(project), &project.root, &self.workspace, self.trusted)
    }
}
