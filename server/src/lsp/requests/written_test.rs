//! What follows the writing of a regression test: running it, and finishing it once its finding is fixed.

use crate::lsp::client::edit::{self, CheckedEdit};
use crate::{
    lsp::{
        client::{command::FINISH_TEST, outbox::Outgoing},
        project::{build::Compiled, results::Results},
        view::View,
    },
    written_tests::WrittenTest,
};
use bellwether_source::writes::FileChange;
use bellwether_testgen::{Behaviour, Finished, finish, run_test};
use bellwether_world::harness::Harness;
use serde_json::{Value, json};
use std::path::Path;
use tower_lsp_server::ls_types::{CodeAction, CodeActionKind, CodeActionOrCommand, Command, MessageType, Range};

/// A written test in the current build.
struct Located<'a> {
    results: &'a Results,
    compiled: &'a Compiled,
    world: &'a Harness,
    text: String,
}

fn locate<'a>(view: &'a View, test: &WrittenTest) -> Option<Located<'a>> {
    view.projects.iter().find_map(|results| {
        let compiled = results.compiled.as_deref().filter(|it| test.path.starts_with(&it.project.root))?;
        let mut worlds = results.survey().contracts.iter().map(|contract| &*contract.harness);
        let world = worlds.find(|it| it.compiled().name == test.contract && it.build.id == compiled.build.id)?;
        Some(Located { results, compiled, world, text: edit::text(&view.documents, &test.path).ok()?? })
    })
}

/// Whether a test is unedited, and the current build no longer has its finding.
pub(crate) fn is_due(view: &View, test: &WrittenTest) -> bool {
    let has_finding = |results: &Results| results.findings().any(|finding| finding.id == test.finding);
    !view.projects.iter().any(|results| has_finding(results))
        && locate(view, test).is_some_and(|it| !it.results.is_broken() && test.is_unedited_in(&it.text))
}

/// The result of a run, as a message.
pub(crate) fn run(view: &View, test: &WrittenTest) -> Outgoing {
    let name = &test.name;
    let result = locate(view, test).ok_or_else(|| "its project is being compiled".to_owned()).and_then(|it| {
        let Compiled { project, verifier, .. } = it.compiled;
        let ending = run_test(it.world, (&test.path, &it.text), name, project, &mut verifier.compiler(project))?;
        let outcome = ending.map_or_else(|| "passes".to_owned(), |ending| format!("fails: {ending}"));
        Ok(format!("{name} {outcome}. `{}` runs it too.", project.test_command(name)))
    });
    match result {
        Ok(words) => Outgoing::Show(MessageType::INFO, words),
        Err(why) => Outgoing::Show(MessageType::WARNING, format!("{name} was not run: {why}.")),
    }
}

/// The change that pins what the fixed code does.
pub(crate) struct FinishedTest {
    pub(crate) change: FileChange,
    pub(crate) behaviour: Behaviour,
}

/// `None` if the test passes as it is.
pub(crate) fn finished(view: &View, test: &WrittenTest) -> Result<Option<FinishedTest>, String> {
    let Located { compiled: Compiled { project, verifier, .. }, world, text, .. } =
        locate(view, test).filter(|_| is_due(view, test)).ok_or("it was edited, or its finding is not fixed")?;
    let others = test.others(project);
    Ok(match finish(world, (&test.path, &text), &test.name, &others, project, &mut verifier.compiler(project))? {
        Finished::AsItIs => None,
        Finished::Pinned { text: after, behaviour, .. } => {
            let change = FileChange { path: test.path.clone(), before: Some(text), after };
            Some(FinishedTest { change, behaviour })
        }
    })
}

/// Asks the client to make that change, unless the file has changed since.
pub(crate) fn apply(view: &View, change: FileChange) -> Result<Outgoing, String> {
    let edit = CheckedEdit::of_changes(&view.documents, view.capabilities, &[change])
        .map_err(|why| format!("{why} with “{TITLE}” on its first line"))?;
    Ok(Outgoing::ApplyEdit(Box::new(edit), None))
}

const TITLE: &str = "Finish this test with what the fixed code does";

fn records(view: &View) -> impl Iterator<Item = WrittenTest> {
    view.projects.iter().filter_map(|results| results.compiled.as_ref()).flat_map(|it| WrittenTest::all(&it.project))
}

/// The name of the test that was written for a finding, if its file still has it.
pub(super) fn name_for(view: &View, finding: &str) -> Option<String> {
    let is_there =
        |test: &WrittenTest| edit::text(&view.documents, &test.path).ok().flatten().is_some_and(|it| test.is_in(&it));
    records(view).find(|test| test.finding == finding && is_there(test)).map(|test| test.name)
}

/// The action on the first line of a test that can be finished.
pub(super) fn action(view: &View, path: &Path, range: Range) -> Option<CodeActionOrCommand> {
    let text = view.documents.get(path)?.text();
    let line = text.lines().nth(range.start.line as usize).filter(|line| line.contains("function test"))?;
    let test = records(view)
        .find(|test| test.path == path && line.contains(&format!(" {}(", test.name)) && is_due(view, test))?;
    let command = Command {
        title: TITLE.to_owned(),
        command: FINISH_TEST.to_owned(),
        arguments: Some(vec![json!(test.finding)]),
    };
    Some(CodeActionOrCommand::CodeAction(CodeAction {
        title: TITLE.to_owned(),
        kind: Some(CodeActionKind::QUICKFIX),
        command: Some(command),
        ..CodeAction::default()
    }))
}

/// Finishes the test of the finding with this id.
pub(super) fn finish_command(view: &View, arguments: &[Value]) -> Result<Outgoing, String> {
    let [Value::String(id)] = arguments else { return Err("the argument must be the id of one finding".to_owned()) };
    let test = records(view).find(|test| test.finding == *id).ok_or("no test was written for this finding")?;
    let done = finished(view, &test).and_then(|change| match change {
        Some(FinishedTest { change, .. }) => apply(view, change),
        None => Ok(Outgoing::Show(MessageType::INFO, format!("{} passes as it is.", test.name))),
    });
    done.map_err(|why| format!("{} cannot be finished: {why}", test.name))
}
