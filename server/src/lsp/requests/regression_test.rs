//! Makes the edit that writes a regression test, in a form that this client can apply. The engine writes the text, and only the
//! client writes the file.

use super::test_check::TestCheck;
use crate::lsp::client::edit::{self, CheckedEdit};
use crate::{
    lsp::{
        client::{command::SHOW_TEST, outbox::Outgoing},
        project::build::Compiled,
        view::View,
    },
    written_tests,
};
use bellwether_finding::Finding;
use bellwether_source::project::Project;
use bellwether_source::writes::FileChange;
use bellwether_testgen::{
    GeneratedTest, RegressionError, RegressionTest, Subject, TestChange, TestFiles, Verified, VerifyError, host_path,
    regression_path,
};
use ropey::Rope;
use serde_json::json;
use std::{
    path::{Path, PathBuf},
    sync::Arc,
};
use tower_lsp_server::ls_types::{CodeAction, Command, Range, ShowDocumentParams, Uri};

const NO_URI: &str = "the test file has no URI";
const NOT_COMPILED: &str = "the project is not compiled";

/// Which tests an action writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TestKind {
    Fixed,
    WithFuzzTest,
}

/// The edit that writes a test, and the test's location.
pub(crate) struct WrittenTest {
    pub(crate) edit: CheckedEdit,
    /// The file.
    pub(crate) uri: Uri,
    /// An empty range at the test function's name after the edit.
    pub(crate) function: Range,
}

impl WrittenTest {
    /// The command that opens the test. The client runs it after applying the edit.
    pub(super) fn show(&self) -> Command {
        let arguments = Some(vec![json!(self.uri), json!(self.function)]);
        Command { title: "Open regression test".to_owned(), command: SHOW_TEST.to_owned(), arguments }
    }

    /// The request that writes the test and opens it.
    pub(super) fn apply(self, view: &View) -> Outgoing {
        let document = view.capabilities.show_document.then(|| shown(self.uri, self.function));
        Outgoing::ApplyEdit(Box::new(self.edit), document)
    }
}

/// The request to open a file at a range. An empty range marks a test, which takes a while to write and so must not take the focus.
pub(crate) fn shown(uri: Uri, selection: Range) -> ShowDocumentParams {
    ShowDocumentParams {
        uri,
        external: None,
        take_focus: Some(selection.start != selection.end),
        selection: Some(selection),
    }
}

/// The text of a test file, if the file exists.
fn read(view: &View, path: &Path, project: &Project) -> Result<Option<String>, String> {
    edit::text(&view.documents, path).map_err(|why| {
        format!("{} {why}, so no test can be added to it; fix it, or move it away", project.relative(path))
    })
}

fn exists_already(name: &str, path: &Path, project: &Project) -> String {
    format!("{name} in {} already tests this", project.relative(path))
}

/// The files of a finding's test: the test file of its world if that can be written, and otherwise a file of its own.
fn files(view: &View, finding: &Finding, project: &Project) -> Result<(PathBuf, TestFiles), String> {
    let is_writable = |path: &PathBuf| !path.metadata().is_ok_and(|it| it.permissions().readonly());
    let path = host_path(finding, project).filter(is_writable).unwrap_or_else(|| regression_path(finding, project));
    if !project.may_write_test(&path) {
        return Err(RegressionError::Outside { path }.to_string());
    }
    if !is_writable(&path) {
        return Err(format!(
            "{} is read-only, so no test can be added to it; make it writable",
            project.relative(&path)
        ));
    }
    let files = TestFiles::read(&path, project, |path| read(view, path, project))?;
    Ok((path, files))
}

/// The edit for the test that `generate` makes from the current text of the file at `path`, if `verify` accepts it.
pub(super) fn verified(
    view: &View,
    path: &Path,
    project: &Project,
    generate: impl FnOnce(Option<&str>) -> Result<RegressionTest, RegressionError>,
    verify: impl FnOnce(&RegressionTest, Option<&str>) -> Result<Verified, VerifyError>,
) -> Result<WrittenTest, String> {
    let before = read(view, path, project)?;
    let test = generate(before.as_deref()).map_err(|error| error.to_string())?;
    if test.change == TestChange::Present {
        return Err(exists_already(&test.name, path, project));
    }
    log_not_run(project, &test.name, &verify(&test, before.as_deref()).map_err(|error| error.to_string())?);
    let after = test.change.apply(before.as_deref().unwrap_or_default());
    written(
        view,
        &GeneratedTest {
            name: test.name,
            changes: vec![FileChange { path: test.path, before, after }],
            ..GeneratedTest::default()
        },
    )
}

/// The edit that writes the test of finding `id` from its shrunk sequence, and its check, which is still to run.
pub(super) fn draft_test(view: &View, id: &str, kind: TestKind) -> Result<(WrittenTest, TestCheck), String> {
    let (results, finding, project) = super::finding::find(view, id)?;
    let compiled = results.compiled.clone().ok_or(NOT_COMPILED)?;
    let subject = compiled.verifier.subject(finding, project);
    draft(view, compiled, subject, project, kind)
}

/// Like `draft_test`, but from the sequence so far. It shows quickly whether a test can be written, and where.
pub(super) fn preview_test(view: &View, id: &str, kind: TestKind) -> Result<WrittenTest, String> {
    let (results, finding, project) = super::finding::find(view, id)?;
    let compiled = results.compiled.clone().ok_or(NOT_COMPILED)?;
    let subject = compiled.verifier.quick_subject(finding);
    Ok(draft(view, compiled, subject, project, kind)?.0)
}

fn draft(
    view: &View,
    compiled: Arc<Compiled>,
    subject: Arc<Subject>,
    project: &Project,
    kind: TestKind,
) -> Result<(WrittenTest, TestCheck), String> {
    let mut earlier =
        written_tests::WrittenTest::all(project).into_iter().filter(|test| test.finding == subject.finding.id);
    let is_there = |test: &written_tests::WrittenTest| {
        read(view, &test.path, project).is_ok_and(|text| text.is_some_and(|text| test.is_in(&text)))
    };
    if let Some(test) = earlier.find(is_there).filter(|_| kind == TestKind::Fixed) {
        return Err(exists_already(&test.name, &test.path, project));
    }
    let (path, files) = files(view, &subject.finding, project)?;
    let files = if kind == TestKind::WithFuzzTest { files.with_fuzz_test() } else { files };
    let drafts = compiled.verifier.drafts(&files, &subject, project).map_err(|error| error.to_string())?;
    if drafts[0].changes.is_empty() {
        return Err(exists_already(&drafts[0].name, &path, project));
    }
    Ok((written(view, &drafts[0])?, TestCheck { compiled, subject, files, drafts }))
}

/// The edit for a test that was compiled and run, for a client that does not say when it applies an edit.
pub(super) fn checked_test(view: &View, id: &str, kind: TestKind) -> Result<WrittenTest, String> {
    let (_, check) = draft_test(view, id, kind)?;
    let project = check.compiled.project.clone();
    let (test, verified) = check.run().working().map_err(|error| error.to_string())?;
    log_not_run(&project, &test.name, &verified);
    written(view, &test)
}

fn log_not_run(project: &Project, name: &str, verified: &Verified) {
    if let Verified::NotRun(why) = verified {
        tracing::warn!("{name} was not run: {why}; check it with `{}`", project.test_command(name));
    }
}

/// Adds the edit to *Generate regression test*, whose data is the id of the finding.
pub(super) fn resolve(view: &View, action: CodeAction) -> Result<(CodeAction, Option<TestCheck>), String> {
    let Some(id) = action.data.as_ref().and_then(|data| data["regressionTest"].as_str()) else {
        return Ok((action, None));
    };
    let is_fuzzed = action.data.as_ref().is_some_and(|data| data["fuzz"] == true);
    let (written, check) = draft_test(view, id, if is_fuzzed { TestKind::WithFuzzTest } else { TestKind::Fixed })?;
    let command = action.command.as_ref().map(|_| written.show());
    Ok((CodeAction { command, edit: Some(written.edit.into()), ..action }, Some(check)))
}

pub(super) fn written(view: &View, GeneratedTest { name, changes, .. }: &GeneratedTest) -> Result<WrittenTest, String> {
    let FileChange { path, after, .. } = &changes[0];
    let at = after.find(&format!(" {name}(")).map_or(0, |at| at + 1);
    let function = view.documents.encoding.range(&Rope::from_str(after), at..at);
    let edit = CheckedEdit::of_changes(&view.documents, view.capabilities, changes)?;
    Ok(WrittenTest { edit, uri: view.documents.uri(path).ok_or(NO_URI)?, function })
}
