//! Drafts and runs the generated tests of one build. A separate compiler is used, so that builds on save are not
//! delayed.

use bellwether_finding::Finding;
use bellwether_fuzzer::shrunk;
use bellwether_source::{
    compile::{Compiler, Timeouts, Toolchain, cache_folder},
    project::Project,
};
use bellwether_testgen::{GeneratedTest, RegressionError, Subject, TestFiles, Verified, VerifyError};
use parking_lot::Mutex;
use std::{collections::HashMap, path::PathBuf, sync::Arc};

/// Verifies the generated tests of one build.
#[derive(Debug)]
pub(crate) struct TestVerifier {
    /// The folder that trust applies to.
    workspace: PathBuf,
    trusted: bool,
    /// What the test of each finding is written from.
    subjects: Mutex<HashMap<String, Arc<Subject>>>,
    /// The last drafts for each finding, without and with a fuzz test, and what they were made from. Clients ask for actions on every cursor move.
    drafts: Mutex<HashMap<(String, bool), Drafted>>,
    /// The last drafts and verdict for each finding. A client without `codeAction/resolve` asks on every cursor move.
    verdicts: Mutex<HashMap<String, (Vec<GeneratedTest>, Verdict)>>,
}

type Drafted = (Arc<Subject>, TestFiles, Result<Vec<GeneratedTest>, RegressionError>);
type Verdict = Result<(GeneratedTest, Verified), VerifyError>;

impl TestVerifier {
    pub(crate) fn new(workspace: PathBuf, trusted: bool) -> Self {
        Self { workspace, trusted, subjects: Mutex::default(), drafts: Mutex::default(), verdicts: Mutex::default() }
    }

    /// The edit of the nearest test for a finding, which is shrunk first if the campaign has not done that yet.
    pub(crate) fn subject(&self, finding: &Finding, project: &Project) -> Arc<Subject> {
        let find = || match finding.shrunk {
            true => Subject::nearest(finding, project),
            false => Subject::nearest(&shrunk(finding, &project.config), project),
        };
        self.subjects.lock().entry(finding.id.clone()).or_insert_with(|| Arc::new(find())).clone()
    }

    /// The same if it is known already, and otherwise the finding's own calls.
    pub(crate) fn quick_subject(&self, finding: &Finding) -> Arc<Subject> {
        let known = self.subjects.try_lock().and_then(|subjects| subjects.get(&finding.id).cloned());
        known.unwrap_or_else(|| Arc::new(Subject::plain(finding)))
    }

    /// See [`TestFiles::drafts`].
    pub(crate) fn drafts(
        &self,
        files: &TestFiles,
        subject: &Arc<Subject>,
        project: &Project,
    ) -> Result<Vec<GeneratedTest>, RegressionError> {
        let finding = &subject.finding;
        let key = (finding.id.clone(), files.adds_fuzz_test());
        if let Some((known, own, drafts)) = self.drafts.lock().get(&key)
            && known.is_like(subject)
            && own == files
        {
            return drafts.clone();
        }
        let drafts = files.drafts(subject, project);
        self.drafts.lock().insert(key, (subject.clone(), files.clone(), drafts.clone()));
        drafts
    }

    /// See [`TestFiles::verified`]. Verifies one test at a time.
    pub(crate) fn verify(
        &self,
        files: &TestFiles,
        drafts: Vec<GeneratedTest>,
        subject: &Subject,
        project: &Project,
    ) -> Verdict {
        let mut verdicts = self.verdicts.lock();
        if let Some((_, verdict)) = verdicts.get(&subject.finding.id).filter(|(known, _)| *known == drafts) {
            return verdict.clone();
        }
        let verdict = files.verified(drafts.clone(), subject, project, &mut self.compiler(project));
        verdicts.insert(subject.finding.id.clone(), (drafts, verdict.clone()));
        verdict
    }

    /// A separate compiler, which does not delay builds on save.
    pub(crate) fn compiler(&self, project: &Project) -> Compiler {
        let toolchain = Toolchain::waiting(Timeouts::default());
        Compiler::sharing(&toolchain, &cache_folder(project), &project.root, &self.workspace, self.trusted)
    }
}
