//! A [`TestCheck`] compiles and runs a regression test after the client has got its edit. If the test does not work, a plainer one
//! replaces it, or it is removed. A file that the user has changed since is left alone.

use crate::lsp::client::edit::{self, CheckedEdit};
use crate::{
    lsp::{client::outbox::Outgoing, project::build::Compiled, view::View},
    written_tests::WrittenTest,
};
use bellwether_source::writes::FileChange;
use bellwether_testgen::{GeneratedTest, Subject, TestFiles, Verified, VerifyError};
use std::sync::Arc;
use tower_lsp_server::ls_types::MessageType;

/// The drafts of a test, of which the client has the first.
pub(crate) struct TestCheck {
    pub(super) compiled: Arc<Compiled>,
    pub(super) subject: Arc<Subject>,
    pub(super) files: TestFiles,
    pub(super) drafts: Vec<GeneratedTest>,
}

/// The result of a check.
pub(crate) struct CheckedTest {
    written: GeneratedTest,
    verdict: Result<(GeneratedTest, Verified), VerifyError>,
    /// The test that works.
    pub(crate) record: Option<WrittenTest>,
    /// Why it is no edit of another test.
    note: Option<String>,
    /// The command that runs it with the project's own tool.
    command: String,
    /// Set if that tool cannot.
    pub(crate) runner_note: Option<&'static str>,
}

impl TestCheck {
    /// Compiles and runs the drafts in turn, which takes as long as solc does.
    pub(crate) fn run(self) -> CheckedTest {
        let (Compiled { verifier, project, .. }, written) = (&*self.compiled, self.drafts[0].clone());
        let verdict = verifier.verify(&self.files, self.drafts, &self.subject, project);
        let record = verdict.as_ref().ok().map(|(test, _)| {
            WrittenTest::new(&self.subject.finding, test.changes[0].path.clone(), &test.name, &test.changes[0].after)
        });
        record.iter().for_each(|record| record.store(project));
        let note = verdict.as_ref().ok().and_then(|(test, _)| self.subject.note(test.is_edit));
        let (command, runner_note) = (project.test_command(&written.name), project.test_runner_note());
        CheckedTest { written, verdict, record, note, command, runner_note }
    }
}

impl CheckedTest {
    /// The first draft that works.
    pub(super) fn working(self) -> Result<(GeneratedTest, Verified), VerifyError> {
        self.verdict
    }

    /// Whether the client has applied the edit. It may also have only previewed it.
    pub(crate) fn is_applied(&self, view: &View) -> bool {
        let text = edit::text(&view.documents, &self.written.changes[0].path);
        text.ok().flatten().is_some_and(|text| text.contains(&format!(" {}(", self.written.name)))
    }

    /// What the client is sent once it has applied the edit.
    pub(crate) fn messages(&self, view: &View) -> Vec<Outgoing> {
        let (name, undone) = (&self.written.name, Vec::new());
        let (changes, message) = match &self.verdict {
            Ok((test, Verified::NotRun(why))) if *test == self.written => {
                return vec![Outgoing::Log(
                    MessageType::WARNING,
                    format!("{name} was not run: {why}; check it with `{}`", self.command),
                )];
            }
            Ok((test, _)) if *test == self.written => {
                return vec![Outgoing::Log(
                    MessageType::INFO,
                    format!(
                        "{name} compiles, and fails because of the finding{}",
                        self.note.as_ref().map(|note| format!("; {note}")).unwrap_or_default()
                    ),
                )];
            }
            Ok((test, _)) => (
                &test.changes,
                format!("{name} did not show the bug as first written, so a longer version replaces it."),
            ),
            Err(error) => (&undone, format!("{name} is removed again: {}.", error.reason())),
        };
        let edit = self
            .replaced_by(view, changes)
            .and_then(|it| CheckedEdit::of_changes(&view.documents, view.capabilities, &it).ok());
        match edit.filter(|_| view.capabilities.apply_edit) {
            Some(edit) => {
                vec![Outgoing::Show(MessageType::WARNING, message), Outgoing::ApplyEdit(Box::new(edit), None)]
            }
            None => {
                let advice = match &self.verdict {
                    Ok(_) => "Delete it, and run `bellwether test` on the finding for a version that does.".to_owned(),
                    Err(error) => format!("Delete it: {}.", error.reason()),
                };
                vec![Outgoing::Show(
                    MessageType::WARNING,
                    format!("{name} did not show the bug as it was written. {advice}"),
                )]
            }
        }
    }

    /// The changes from the written test to other changes of the original files, or to no test at all. `None` if the user has edited
    /// one of those files.
    fn replaced_by(&self, view: &View, wanted: &[FileChange]) -> Option<Vec<FileChange>> {
        let test = &self.written.changes[0];
        let removal = [FileChange { after: test.before.clone().unwrap_or_default(), ..test.clone() }];
        let change = |FileChange { path, before, after }: &FileChange| {
            let written = self.written.changes.iter().find(|change| change.path == *path).map(|change| &change.after);
            let now = edit::text(&view.documents, path).ok()?;
            // Editors differ in line ends, and in the blank line at the end of a new file.
            let is_untouched = now.as_ref().map(|now| now.trim_end().lines()).into_iter().flatten().eq(written
                .or(before.as_ref())
                .map(|it| it.trim_end().lines())
                .into_iter()
                .flatten());
            is_untouched.then(|| FileChange { path: path.clone(), before: now, after: after.clone() })
        };
        if wanted.is_empty() { &removal[..] } else { wanted }.iter().map(change).collect()
    }
}
