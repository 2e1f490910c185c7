//! Generates a test with the changes to its files. The most readable draft comes first; plainer ones replace it if it does not work.

use super::{
    assertion::Assertion,
    draft::{Draft, Target},
    error::RegressionError,
    inheriting::host_of,
    library,
    nearest::Subject,
    old_version::{self, OldForm},
    placement::{file, place},
    plan::Plan,
    verify::{Verified, VerifyError, verify},
    world_file,
};
use bellwether_finding::Finding;
use bellwether_source::writes::FileChange;
use bellwether_source::{compile::Compiler, project::Project};
use bellwether_world::{
    harness::Harness,
    input::{Sequence, Setup},
};
use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

/// The file name used to verify a test whose destination is outside the project.
pub(super) const OUTSIDE: &str = "Outside.bellwether.t.sol";

const NO_FUZZ_TEST: RegressionError = RegressionError::NotVisible {
    why: "a fuzz test needs forge-std, and an amount that can vary while the rest of the test stays the same",
};

/// The current contents of the test file, its support file, its wrapper file and its old versions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TestFiles {
    /// The test file.
    path: PathBuf,
    text: Option<String>,
    support_path: PathBuf,
    support: Option<String>,
    wrapper: Option<String>,
    old_versions: Vec<String>,
    adds_fuzz_test: bool,
}

/// The request for a test that replays a sequence, and checks `assertions` after the last call.
pub struct Pin<'a> {
    pub calls: (&'a Arc<Harness>, &'a Sequence),
    /// The wanted name, and a description of the behaviour.
    pub titles: (String, String),
    pub assertions: &'a [Assertion],
    /// Whether it leaves out what the current code does not need for the same result.
    pub is_shrunk: bool,
}

/// A finding as a Solidity test.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GeneratedTest {
    /// The name of its function.
    pub name: String,
    /// The test file, then each other file that changes. Empty if the file has the test already.
    pub changes: Vec<FileChange>,
    /// The number of its last statements at which it may fail, if that is known.
    pub checked: Option<usize>,
    /// Whether it is an edit of one of the project's tests.
    pub is_edit: bool,
}

/// The project's own test file that sets up the world of a finding, if its test can join the contract there.
pub fn host_path(finding: &Finding, project: &Project) -> Option<PathBuf> {
    host_of(&finding.harness, project).filter(|_| finding.proof.shared_slot().is_none())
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
        let support_path = library::support_path(path, project);
        let (text, wrapper) = (read(path)?, read(&library::wrapper_path(path))?);
        let mut old_versions = Vec::new();
        while let Some(text) = read(&old_version::path_of(path, old_versions.len() + 1))? {
            old_versions.push(text);
        }
        let support = read(&support_path)?;
        Ok(Self { path: path.to_owned(), text, support, support_path, wrapper, old_versions, adds_fuzz_test: false })
    }

    /// Makes each draft add a fuzz test beside the fixed one.
    #[must_use]
    pub fn with_fuzz_test(self) -> Self {
        Self { adds_fuzz_test: true, ..self }
    }

    pub fn adds_fuzz_test(&self) -> bool {
        self.adds_fuzz_test
    }

    /// The edit of the nearest test, then the shrunk test of the finding, then that with an old version as bytecode, then the same in all
    /// of the fuzzer's world, then one that imports nothing, then one that checks effects in place of an annotation. None has been compiled. If the file has one of them already, that is the only result.
    ///
    /// # Errors
    ///
    /// If a test cannot see the bug, or the file cannot take one.
    pub fn drafts(&self, subject: &Subject, project: &Project) -> Result<Vec<GeneratedTest>, RegressionError> {
        let mut drafts = Vec::from_iter(self.in_each_style(subject, project)?.into_iter().flatten());
        drafts.dedup();
        Ok(drafts.iter().find(|draft| draft.changes.is_empty()).cloned().map_or(drafts, |present| vec![present]))
    }

    /// The six [`drafts`](Self::drafts), as far as they can be written.
    fn in_each_style(
        &self,
        Subject { finding, edit, .. }: &Subject,
        project: &Project,
    ) -> Result<[Option<GeneratedTest>; 6], RegressionError> {
        let model = edit.as_ref().and_then(|edit| edit.model.as_ref());
        if let Some(model) = model.filter(|model| model.fails_alike && finding.proof.annotation().is_none()) {
            return Err(RegressionError::AlreadyFails { test: model.name.clone() });
        }
        let target = self.target(Some(&finding.harness), project);
        let whole = Plan::new(finding)?.or_by_effects(target);
        let shrunk = self.shrunk(&whole, finding, target)?;
        let edits = edit
            .iter()
            .filter(|_| !self.adds_fuzz_test)
            .flat_map(|edit| [Some(edit.clone()), edit.with_last_unrolled().map(Arc::new)]);
        let edited = edits.flatten().find_map(|edit| self.placed(&whole.edited(edit).draft(target).ok()?).ok());
        let edited = edited.map(|test| GeneratedTest { is_edit: model.is_some(), ..test });
        let old_form = if target.old_form == OldForm::Source { OldForm::Bytecode } else { target.old_form };
        let target = Target { old_form, ..target };
        let as_bytecode = finding.harness.upgraded_from().and_then(|_| self.shrunk(&whole, finding, target).ok()?);
        if self.adds_fuzz_test {
            let drafts = [edited, shrunk, as_bytecode, None, None, None];
            return if drafts.iter().any(Option::is_some) { Ok(drafts) } else { Err(NO_FUZZ_TEST) };
        }
        let by_effects = whole.by_effects().and_then(|plan| self.shrunk(&plan, finding, target).ok()?);

        let [typed, plain] = [target, Target { imports_types: false, uses_framework: false, ..target }]
            .map(|target| whole.draft(target).and_then(|it| self.placed(&it)).ok());
        Ok([edited, shrunk, as_bytecode, typed, plain, by_effects])
    }

    /// The shrunk test of a plan. `None` if a fuzz test is wanted beside it, and there is none.
    fn shrunk(
        &self,
        plan: &Plan<'_>,
        finding: &Finding,
        target: Target<'_>,
    ) -> Result<Option<GeneratedTest>, RegressionError> {
        let (draft, shrunk) = plan.shrunk_with_plan(target)?;
        let mut test = self.placed(&draft)?;
        if !self.adds_fuzz_test {
            return Ok(Some(test));
        }
        let Some(fuzz) = shrunk.as_ref().unwrap_or(plan).fuzz_draft(finding, target) else { return Ok(None) };
        let mut files = self.clone();
        files.apply(&test);
        for change in files.placed(&Draft { old_version: None, ..fuzz })?.changes {
            match test.changes.iter_mut().find(|earlier| earlier.path == change.path) {
                Some(earlier) => earlier.after = change.after,
                None => test.changes.push(change),
            }
        }
        Ok(Some(test))
    }

    fn target<'a>(&'a self, harness: Option<&Harness>, project: &'a Project) -> Target<'a> {
        let is_self_contained = !self.path.starts_with(&project.root) || !project.may_write_test(&self.support_path);
        let may_write_old = project.may_write_test(&old_version::path_of(&self.path, self.old_versions.len() + 1));
        Target {
            project,
            old_form: if is_self_contained || !may_write_old { OldForm::Inline } else { OldForm::Source },
            old_versions: &self.old_versions,
            path: &self.path,
            is_in_place: harness.and_then(|harness| host_of(harness, project)).is_some_and(|it| it == self.path),
            is_self_contained,
            imports_types: true,
            uses_framework: true,
        }
    }

    fn placed(&self, draft: &Draft) -> Result<GeneratedTest, RegressionError> {
        let (name, after) = match self.text.as_deref().filter(|text| !text.trim().is_empty()) {
            None => (draft.test.as_ref().map(|test| test.name.clone()).unwrap_or_default(), file(draft)),
            Some(text) => {
                let placed = place(text, draft, false);
                let placed = placed.map_err(|why| RegressionError::Existing { path: self.path.clone(), why })?;
                if placed.insertions.is_empty() {
                    return Ok(GeneratedTest { name: placed.name, ..GeneratedTest::default() });
                }
                (placed.name.clone(), placed.apply(text))
            }
        };
        let mut changes = self.changes(after, &draft.mocks);
        let path = library::wrapper_path(&self.path);
        match (&self.wrapper, draft.wrapper.clone()) {
            (None, Some(after)) => changes.push(FileChange { path, before: None, after }),
            (Some(existing), Some(wanted)) if !existing.lines().eq(wanted.lines()) => {
                return Err(RegressionError::Existing { path, why: "differs from the current wrapper".to_owned() });
            }
            _ => {}
        }
        if let Some(file) = &draft.old_version {
            changes.extend(file.text.clone().map(|after| FileChange { path: file.path.clone(), before: None, after }));
        }
        if changes.iter().any(|change| change.added_secret().is_some()) {
            return Err(RegressionError::NotVisible { why: "it would contain a part of a secret" });
        }
        Ok(GeneratedTest { name, changes, checked: draft.checked, is_edit: false })
    }

    /// Takes over the changes of a test.
    fn apply(&mut self, test: &GeneratedTest) {
        for FileChange { path, after, .. } in test.changes.iter().cloned() {
            match path {
                _ if path == self.path => self.text = Some(after),
                _ if path == self.support_path => self.support = Some(after),
                _ if path == library::wrapper_path(&self.path) => self.wrapper = Some(after),
                _ => self.old_versions.push(after),
            }
        }
    }

    /// The change of the test file, then that of the support file if it lacks some of these mocks.
    fn changes(&self, after: String, mocks: &[String]) -> Vec<FileChange> {
        let support = (!mocks.is_empty()).then(|| library::support_file(self.support.as_deref(), mocks));
        let support = support.filter(|it| self.support.as_ref() != Some(it));
        let support =
            support.map(|after| FileChange { path: self.support_path.clone(), before: self.support.clone(), after });
        [FileChange { path: self.path.clone(), before: self.text.clone(), after }].into_iter().chain(support).collect()
    }

    /// Adds a test that pins a behaviour. It has not been compiled.
    ///
    /// # Errors
    ///
    /// If the calls cannot be written, or the file cannot take a test.
    pub fn pin(&mut self, pin: Pin<'_>, project: &Project) -> Result<GeneratedTest, RegressionError> {
        let (plan, target) = (
            Plan::pinning((pin.calls.0, pin.calls.1), pin.titles, pin.assertions)?,
            self.target(Some(pin.calls.0), project),
        );
        let draft = match pin.is_shrunk {
            true => {
                let (plain, shrunk) = plan.shrunk_with_plan(target)?;
                let quoted = shrunk.and_then(|plan| plan.with_quotes(pin.calls.0)?.draft(target).ok());
                quoted.unwrap_or(plain)
            }
            false => plan.draft(target)?,
        };
        let test = self.placed(&draft)?;
        self.apply(&test);
        Ok(test)
    }

    /// A new file whose `setUp()` builds an inferred world, then the support file if that changes. `None` if the
    /// project's compiler is too old, or the file may not be written.
    pub fn world(&self, harness: &Harness, setup: &Setup, project: &Project) -> Option<Vec<FileChange>> {
        let draft = world_file::draft(self.target(None, project), harness, setup)?;
        project.may_write_test(&self.path).then(|| self.changes(file(&draft), &draft.mocks))
    }

    /// The first of the [`drafts`](Self::drafts) that compiles and fails because of the finding. One that does so only at its own addresses comes last.
    ///
    /// # Errors
    ///
    /// The last draft's error, if all drafts are rejected.
    pub fn verified(
        &self,
        drafts: Vec<GeneratedTest>,
        subject: &Subject,
        project: &Project,
        compiler: &mut Compiler,
    ) -> Result<(GeneratedTest, Verified), VerifyError> {
        // Imports do not resolve from a file outside the project, so each draft's twin at its root is verified.
        let mut twins = Vec::new();
        if !self.path.starts_with(&project.root) {
            let inside = Self::read(&project.root.join(OUTSIDE), project, |_| Ok::<_, VerifyError>(None))?;
            let inside = Self { adds_fuzz_test: self.adds_fuzz_test, ..inside };
            let styles = [self, &inside].map(|files| files.in_each_style(subject, project));
            let [outside, inside] =
                styles.map(|style| style.map_err(|error| VerifyError::OtherFailure(error.to_string())));
            twins.extend(outside?.into_iter().zip(inside?).filter_map(|(outside, inside)| outside.zip(inside)));
        }
        let old_paths = Vec::from_iter((1..=self.old_versions.len()).map(|it| old_version::path_of(&self.path, it)));
        let (mut error, mut brittle) = (VerifyError::Green, None);
        for draft in drafts {
            let checked = twins.iter().find(|(outside, _)| *outside == draft).map_or(&draft, |(_, inside)| inside);
            let mut files = Vec::from_iter(checked.changes.iter().map(|change| (&*change.path, &*change.after)));
            // An unsaved support file is not on disk.
            let has_support = files.is_empty() || files.iter().any(|(path, _)| *path == self.support_path);
            files.extend(self.support.as_deref().filter(|_| !has_support).map(|text| (&*self.support_path, text)));
            let old_versions = old_paths.iter().zip(&self.old_versions).map(|(path, text)| (&**path, &**text));
            if !files.is_empty() && twins.is_empty() {
                files.extend(old_versions);
            }
            let wrapper_path = library::wrapper_path(&self.path);
            let wrapper = self.wrapper.as_deref().filter(|_| !files.is_empty() && twins.is_empty());
            files.extend(wrapper.map(|text| (&*wrapper_path, text)));
            let verified = if files.is_empty() {
                Ok(Verified::Red)
            } else {
                verify(&subject.finding, project, compiler, &files, (&checked.name, checked.checked))
            };
            match verified {
                Ok(Verified::RedAtTheseAddresses) => brittle = brittle.or(Some((draft, Verified::RedAtTheseAddresses))),
                Ok(verified) => return Ok((draft, verified)),
                Err(rejected) => {
                    tracing::debug!(test = draft.name, "a draft is rejected: {rejected}");
                    error = rejected;
                }
            }
        }
        brittle.ok_or(error)
    }
}
