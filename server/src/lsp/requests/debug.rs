//! `bellwether/debugConfiguration`: the arguments with which `bellwether dap` launches a finding or a test, and the code actions that
//! ask the client to start it.

use super::finding;
use crate::lsp::{client::command::DEBUG, lenses::head, project::results::Results, test_items, view::View};
use bellwether_finding::Finding;
use serde::Deserialize;
use serde_json::{Value, json};
use std::path::Path;
use tower_lsp_server::ls_types::{CodeAction, CodeActionKind, CodeActionOrCommand, Command, Range};

pub(crate) const METHOD: &str = "bellwether/debugConfiguration";

/// The id of what is debugged.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum DebugParams {
    Finding(String),
    Test(String),
    Fact(String),
}

pub(crate) fn configuration(view: &View, params: &DebugParams) -> Result<Value, String> {
    let id = match params {
        DebugParams::Finding(id) => {
            return finding::find(view, id).and_then(|(results, finding, _)| of_finding(results, finding));
        }
        DebugParams::Fact(id) => return of_fact(view, id),
        DebugParams::Test(id) => id,
    };
    let found = view.projects.iter().find_map(|results| {
        Some((results, results.measured().0.tests.list.iter().find(|test| test_items::id(test) == *id)?))
    });
    let (results, test) = found.ok_or_else(|| format!("there is no test {id} any more"))?;
    if let Some(finding) = &test.failing {
        return of_finding(results, finding);
    }
    let mut configuration = launch(results, test.verdict.name())?;
    configuration["test"] = test.id().into();
    if let Some((harness, sequence)) = test.first_run().filter(|_| !test.is_stale) {
        configuration["calls"] = sequence.to_json(&harness.calls);
    }
    Ok(configuration)
}

fn of_fact(view: &View, id: &str) -> Result<Value, String> {
    let (facts, index) = super::facts::find(view, id)?;
    let (fact, root) = (&facts.facts[index], &facts.harness.build.root);
    let results = view.projects.iter().find(|it| it.compiled.as_ref().is_some_and(|it| it.build.root == *root));
    let name = format!("{}: {}", facts.function(), fact.topic.name());
    let mut configuration = launch(results.ok_or("the project is closed")?, &name)?;
    configuration["run"] = facts.run_to_json(fact.runs.first().ok_or("this fact has no run")?);
    Ok(configuration)
}

fn of_finding(results: &Results, finding: &Finding) -> Result<Value, String> {
    let mut configuration = launch(results, &finding.what)?;
    configuration["finding"] = finding.to_json(&finding.harness.build.root.to_string_lossy());
    Ok(configuration)
}

/// `trusted` is for the client, which starts the adapter with `--trust` or without.
fn launch(results: &Results, name: &str) -> Result<Value, String> {
    let compiled = results.compiled.as_ref().ok_or("the project is not compiled yet")?;
    let project = compiled.project.root.to_string_lossy();
    Ok(
        json!({ "type": "bellwether", "request": "launch", "name": name, "project": project, "trusted": compiled.trusted }),
    )
}

pub(super) fn finding_action(finding: &Finding) -> CodeActionOrCommand {
    action("Debug this finding", CodeActionKind::QUICKFIX, json!({ "finding": finding.id }))
}

/// The action on the first line of a test.
pub(super) fn test_action(view: &View, path: &Path, range: Range) -> Option<CodeActionOrCommand> {
    view.projects.iter().find_map(|results| {
        let mut tests = results.measured_in(path).0.tests.list.iter().filter(|test| test.location().0.path == path);
        let test = tests.find(|test| {
            let (source, span) = test.location();
            let place = view.documents.locate(path, &source.text, head(source, span), results.text_on_disk(path));
            place.is_some_and(|place| place.range.start.line == range.start.line)
        })?;
        Some(action("Debug this test", CodeActionKind::EMPTY, json!({ "test": test_items::id(test) })))
    })
}

fn action(title: &str, kind: CodeActionKind, argument: Value) -> CodeActionOrCommand {
    let command = Command { title: title.to_owned(), command: DEBUG.to_owned(), arguments: Some(vec![argument]) };
    let kind = Some(kind).filter(|kind| *kind != CodeActionKind::EMPTY);
    CodeActionOrCommand::CodeAction(CodeAction {
        title: title.to_owned(),
        kind,
        command: Some(command),
        ..CodeAction::default()
    })
}
