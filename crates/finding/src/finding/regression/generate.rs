//! Generates the most readable test that works. Each [`Style`] is compiled and run in turn, down to one that imports no types.

use super::{
    append::{TestChange, add_test},
    error::RegressionError,
    existing::Existing,
    inheriting,
    plan::Plan,
    style::Style,
    support_file,
    verify::{Verified, VerifyError, verify},
    world_file::WorldFile,
    write::Suite,
};
use crate::{
    compile::Compiler, finding::model::Finding, harness::Harness, input::Setup, project::Project,
    syntax::tokens::tokens,
};
use std::path::{Path, PathBuf};

/// The file name used to verify a test whose destination is outside the project.
pub(super) const OUTSIDE: &str = "Outside.bellwether.t.sol";

/// The current contents of the test file and its support file.
#[derive(Debug)]
pub struct TestFiles {
    /// The test file.
    path: PathBuf,
    text: Option<String>,
    support_path: PathBuf,
    support: Option<String>,
}

/// A new or changed file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileChange {
    /// The absolute path.
    pub path: PathBuf,
    /// The current text, if the file exists.
    pub before: Option<String>,
    /// The text after adding the test.
    pub after: String,
}

/// A finding as a Solidity test.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GeneratedTest {
    /// The name of its function.
    pub name: String,
    /// The test file, then the support file if that changes. Empty if the file has the test already.
    pub changes: Vec<FileChange>,
}

impl TestFiles {
    /// Reads the test file at `path` and its support file with `read`, which returns `None` for a missing file.
    ///
    /// # Errors
    ///
    /// If `read` fails.
    pub fn read<E>(
        path: &Path,
        project: &Project,
        read: impl Fn(&Path) -> Result<Option<String>, E>,
    ) -> Result<Self, E> {
        let support_path = support_file::path(path, project);
        Ok(Self { path: path.to_owned(), text: read(path)?, support: read(&support_path)?, support_path })
    }

    /// The test of a finding in each style that the files allow, the most readable first. None has been compiled.
    ///
    /// # Errors
    ///
    /// If a test cannot see the bug, or the file cannot take one.
    pub fn drafts(&self, finding: &Finding, project: &Project) -> Result<Vec<GeneratedTest>, RegressionError> {
        let mut drafts = Vec::new();
        for style in self.styles(finding, project) {
            let draft = self.draft(finding, project, style)?;
            if draft.changes.is_empty() {
                return Ok(vec![draft]);
            }
            if !drafts.contains(&draft) {
                drafts.push(draft);
            }
        }
        Ok(drafts)
    }

    fn existing(&self) -> Option<&str> {
        self.text.as_deref().filter(|text| !text.trim().is_empty())
    }

    fn styles(&self, finding: &Finding, project: &Project) -> Vec<Style> {
        let parent = inheriting::parent(&finding.harness);
        let may_share = parent.unwrap_or(finding.harness.compiled()).solc.minor >= 8
            && self.path.starts_with(&project.root)
            && project.may_write_test(&self.support_path)
            && self.existing().is_none_or(support_file::is_used_by);
        if !may_share {
            return vec![Style::default()];
        }
        let has_forge_std = support_file::has_forge_std(self.support.as_deref(), project);
        let mut styles = Vec::from(Style::shared(has_forge_std));
        // The project's forge-std may be too old, or its test contract may use another framework.
        if has_forge_std && (parent.is_some() || self.support.is_none()) {
            styles.splice(2.., Style::shared(false));
        }
        styles.extend(self.existing().is_none().then(Style::default));
        styles
    }

    fn draft(&self, finding: &Finding, project: &Project, style: Style) -> Result<GeneratedTest, RegressionError> {
        let plan = Plan::new((&self.path, style), finding, project)?;
        let mocks = Vec::from_iter(
            plan.test.imports.iter().filter(|(_, path)| **path == plan.suite.support).map(|it| it.0.clone()),
        );
        let existing = self.existing().map(|text| with_imports(text, &plan));
        let (name, change) = add_test(&self.path, plan, existing.as_deref())?;
        if change == TestChange::Present {
            return Ok(GeneratedTest { name, changes: Vec::new() });
        }
        let after = change.apply(existing.as_deref().unwrap_or_default());
        let mut changes = vec![FileChange { path: self.path.clone(), before: self.text.clone(), after }];
        if style.shares_support {
            changes.extend(self.support_with(&mocks, style.has_forge_std));
        }
        Ok(GeneratedTest { name, changes })
    }

    /// The change that creates the support file or adds these mocks to it, if one is needed.
    fn support_with(&self, mocks: &[String], has_forge_std: bool) -> Option<FileChange> {
        let new = || support_file::text(has_forge_std, &Suite::base_members());
        let after =
            support_file::with_imported(self.support.clone().unwrap_or_else(new), mocks.iter().map(String::as_str));
        (self.support.as_ref() != Some(&after)).then(|| FileChange {
            path: self.support_path.clone(),
            before: self.support.clone(),
            after,
        })
    }

    /// A new file whose `setUp()` builds an inferred world, then the support file if that changes. `None` if the
    /// project's compiler is too old, or the support file may not be written.
    pub fn world(&self, harness: &Harness, setup: &Setup, project: &Project) -> Option<Vec<FileChange>> {
        let WorldFile { text, mocks } = WorldFile::of(&self.path, harness, setup, project)?;
        let has_forge_std = support_file::has_forge_std(self.support.as_deref(), project);
        let support = (!mocks.is_empty()).then(|| self.support_with(&mocks, has_forge_std)).flatten();
        let world = FileChange { path: self.path.clone(), before: self.text.clone(), after: text };
        let changes = Vec::from_iter([world].into_iter().chain(support));
        changes.iter().all(|it| project.may_write_test(&it.path)).then_some(changes)
    }

    /// The first of the [`drafts`](Self::drafts) that compiles and fails because of the finding.
    ///
    /// # Errors
    ///
    /// The last draft's error, if all drafts are rejected.
    pub fn verified(
        &self,
        drafts: Vec<GeneratedTest>,
        finding: &Finding,
        project: &Project,
        compiler: &mut Compiler,
    ) -> Result<(GeneratedTest, Verified), VerifyError> {
        let mut error = VerifyError::Green;
        for draft in drafts {
            let mut files = Vec::from_iter(draft.changes.iter().map(|it| (&*it.path, &*it.after)));
            // An unsaved support file is not on disk.
            files.extend(self.support.as_deref().filter(|_| files.len() == 1).map(|text| (&*self.support_path, text)));
            let verified = match &draft.changes[..] {
                [] => Ok(Verified::Red),
                [_] if !self.path.starts_with(&project.root) => self.verify_at_root(finding, project, compiler),
                _ => verify(finding, project, compiler, &files, &draft.name),
            };
            match verified {
                // The draft was not run, and the bug may depend on the original addresses.
                Ok(Verified::NotRun(_)) if moves_contracts(&draft, finding) => {}
                Ok(verified) => return Ok((draft, verified)),
                Err(rejected) => {
                    tracing::debug!(test = draft.name, "a draft is rejected: {rejected}");
                    error = rejected;
                }
            }
        }
        Err(error)
    }

    /// Verifies the test at the project root, since imports do not resolve from a file outside the project.
    fn verify_at_root(
        &self,
        finding: &Finding,
        project: &Project,
        compiler: &mut Compiler,
    ) -> Result<Verified, VerifyError> {
        let (path, support_path) = (project.root.join(OUTSIDE), self.support_path.clone());
        let inside = Self { path, text: None, support_path, support: None };
        let draft = inside
            .draft(finding, project, Style::default())
            .map_err(|error| VerifyError::OtherFailure(error.to_string()))?;
        verify(finding, project, compiler, &[(&inside.path, &draft.changes[0].after)], &draft.name)
    }
}

/// Whether a test deploys several contracts without fixing their addresses.
fn moves_contracts(test: &GeneratedTest, finding: &Finding) -> bool {
    inheriting::parent(&finding.harness).is_none()
        && finding.sequence.setup.deployments().count() > 1
        && !test.changes[0].after.contains("setNonceUnsafe(")
}

/// Adds the imports that a test needs after the file's existing imports.
fn with_imports(text: &str, Plan { suite, test }: &Plan) -> String {
    let Some(existing) = Existing::read(text, &suite.name).ok().filter(|_| suite.style.shares_support) else {
        return text.to_owned();
    };
    let tokens = tokens(text);
    let last = tokens.iter().rposition(|token| token.depth == 0 && token.text == "import").unwrap_or_default();
    let end = tokens[last..].iter().find(|token| token.text == ";").map_or(0, |token| token.end());
    let at = text[end..].find('\n').map_or(text.len(), |length| end + length + 1);
    let imports = suite.imports(test, |name| existing.mentions(name));
    let imports = if text.contains("\r\n") { imports.replace('\n', "\r\n") } else { imports };
    [&text[..at], &imports, &text[at..]].concat()
}
