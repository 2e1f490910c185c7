//! Runs generated tests before the editor writes them. A separate compiler is used, so that builds on save are not
//! delayed.

use bellwether::{
    compile::{Compiler, Timeouts, Toolchain, cache_folder},
    finding::{Finding, GeneratedTest, TestFiles, Verified, VerifyError},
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
    /// The folder that trust applies to.
    workspace: PathBuf,
    trusted: bool,
    /// The last drafts and verdict for each finding. A client without `codeAction/resolve` asks on every cursor move.
    verdicts: Mutex<HashMap<String, (Vec<GeneratedTest>, Verdict)>>,
}

type Verdict = Result<(GeneratedTest, Verified), VerifyError>;

impl TestVerifier {
    pub(crate) fn new(workspace: PathBuf, trusted: bool) -> Self {
        Self { workspace, trusted, verdicts: Mutex::default() }
    }

    /// See [`TestFiles::verified`]. Verifies one test at a time.
    pub(crate) fn verify(
        &self,
        files: &TestFiles,
        drafts: Vec<GeneratedTest>,
        finding: &Finding,
        project: &Project,
    ) -> Verdict {
        let mut verdicts = self.verdicts.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, verdict)) = verdicts.get(&finding.id).filter(|(known, _)| *known == drafts) {
            return verdict.clone();
        }
        let verdict = files.verified(drafts.clone(), finding, project, &mut self.compiler(project));
        verdicts.insert(finding.id.clone(), (drafts, verdict.clone()));
        verdict
    }

    /// A separate compiler, which does not delay builds on save.
    pub(crate) fn compiler(&self, project: &Project) -> Compiler {
        let toolchain = Toolchain::waiting(Timeouts::default());
        Compiler::sharing(&toolchain, &cache_folder(project), &project.root, &self.workspace, self.trusted)
    }
}
