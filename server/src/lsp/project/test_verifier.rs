//! Drafts and runs the generated tests of one build. A separate compiler is used, so that builds on save are not
//! delayed.

use bellwether_finding::Finding;
use bellwether_fuzzer::shrunk;
use bellwether_source::{
    compile::{Compiler, Timeouts, Toolchain, cache_folder},
    project::Project,
};
use bellwether_testgen::{GeneratedTest, RegressionError, TestFiles, Verified, VerifyError};
use bellwether_world::input::Sequence;
use parking_lot::Mutex;
use std::{collections::HashMap, path::PathBuf, sync::Arc};

/// Verifies the generated tests of one build.
#[derive(Debug)]
pub(crate) struct TestVerifier {
    /// The folder that trust applies to.
    workspace: PathBuf,
    trusted: bool,
    /// The findings that were shrunk for a test before the campaign had shrunk them.
    shrunk: Mutex<HashMap<String, Arc<Finding>>>,
    /// The last drafts for each finding, without and with a fuzz test, and what they were made from. Clients ask for actions on every cursor move.
    drafts: Mutex<HashMap<(String, bool), Drafted>>,
    /// The last drafts and verdict for each finding. A client without `codeAction/resolve` asks on every cursor move.
    verdicts: Mutex<HashMap<String, (Vec<GeneratedTest>, Verdict)>>,
}

type Drafted = (Sequence, TestFiles, Result<Vec<GeneratedTest>, RegressionError>);
type Verdict = Result<(GeneratedTest, Verified), VerifyError>;

impl TestVerifier {
    pub(crate) fn new(workspace: PathBuf, trusted: bool) -> Self {
        Self { workspace, trusted, shrunk: Mutex::default(), drafts: Mutex::default(), verdicts: Mutex::default() }
    }

    /// The finding with its shrunk sequence.
    pub(crate) fn shrunk(&self, finding: &Finding, project: &Project) -> Arc<Finding> {
        if finding.shrunk {
            return Arc::new(finding.clone());
        }
        let mut known = self.shrunk.lock();
        known.entry(finding.id.clone()).or_insert_with(|| shrunk(finding, &project.config)).clone()
    }

    /// See [`TestFiles::drafts`].
    pub(crate) fn drafts(
        &self,
        files: &TestFiles,
        finding: &Finding,
        project: &Project,
    ) -> Result<Vec<GeneratedTest>, RegressionError> {
        let key = (finding.id.clone(), files.adds_fuzz_test());
        if let Some((calls, own, drafts)) = self.drafts.lock().get(&key)
            && *calls == finding.sequence
            && own == files
        {
            return drafts.clone();
        }
        let drafts = files.drafts(finding, project);
        self.drafts.lock().insert(key, (finding.sequence.clone(), files.clone(), drafts.clone()));
        drafts
    }

    /// See [`TestFiles::verified`]. Verifies one test at a time.
    pub(crate) fn verify(
        &self,
        files: &TestFiles,
        drafts: Vec<GeneratedTest>,
        finding: &Finding,
        project: &Project,
    ) -> Verdict {
        let mut verdicts = self.verdicts.lock();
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
