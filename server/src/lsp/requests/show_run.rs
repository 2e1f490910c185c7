//! "Show a run through this line": finds calls that reach a covered line, and traces them for their values.

use crate::lsp::{
    chosen_run::ChosenRun,
    client::command::{Control, SHOW_RUN},
    project::results::Results,
    view::View,
};
use bellwether_finding::{TracedRun, example_through, summarise};
use bellwether_fuzzer::BlockState;
use bellwether_trace::{DebugBuild, Replay};
use serde::Deserialize;
use serde_json::{Value, json};
use std::path::Path;
use tower_lsp_server::ls_types::{CodeAction, CodeActionKind, CodeActionOrCommand, Command, Range, Uri};

/// The action on a covered line, and the one that hides the values again.
pub(super) fn actions(view: &View, path: &Path, range: Range) -> Vec<CodeActionOrCommand> {
    let mut commands = Vec::new();
    if let Some(uri) = view.documents.uri(path).filter(|_| covered_line(view, path, range.start.line).is_some()) {
        commands.push(("Show a run through this line", SHOW_RUN, Some(vec![json!(uri), json!(range.start.line)])));
    }
    if view.current_run().is_some_and(|run| run.has_values_in(path)) {
        commands.push(("Hide the values of the run", Control::HideRun.name(), None));
    }
    let action = |(title, command, arguments): (&str, &str, _)| {
        let command = Command { title: title.to_owned(), command: command.to_owned(), arguments };
        let kind = Some(CodeActionKind::SOURCE);
        CodeActionOrCommand::CodeAction(CodeAction {
            title: title.to_owned(),
            kind,
            command: Some(command),
            ..CodeAction::default()
        })
    };
    commands.into_iter().map(action).collect()
}

/// The run, and a message with its calls. The arguments are a file and a line, from 0.
pub(crate) fn find(view: &View, arguments: &[Value]) -> Result<(ChosenRun, String), String> {
    let (uri, place) = <(Uri, u32)>::deserialize(Value::from(arguments))
        .map_err(|error| format!("the arguments must be a file and a line: {error}"))?;
    let path = view.path(&uri).ok_or_else(|| format!("{} is not a file", uri.as_str()))?;
    let (results, line) = covered_line(view, &path, place).ok_or("no run has reached this line yet")?;
    let compiled = results.compiled.as_ref().ok_or("the project is not compiled yet")?;

    // A finding's calls are the shortest, and the likeliest to be meant.
    let is_through = |(source, passed): &(_, u32), build: &bellwether_source::compile::Build| {
        *passed == line && build.source(*source).path == path
    };
    let findings =
        results.findings().filter(|finding| finding.passed.iter().any(|it| is_through(it, &finding.harness.build)));
    let findings = findings.map(|finding| (finding.harness.clone(), finding.sequence.clone()));
    let others = results.survey().runs_through(&path, line);
    for (harness, sequence) in findings.chain(others) {
        let Some(plain) = through_line(Replay::new(&harness, &sequence), &path, line) else { continue };
        let mut compiler = compiled.verifier.compiler(&compiled.project);
        let debug_build = DebugBuild::of(&harness, &sequence, &compiled.project, &mut compiler);
        let replay = Replay {
            debug_build: debug_build.as_ref().ok().and_then(Option::as_ref),
            ..Replay::new(&harness, &sequence)
        };
        let example = example_through(replay, &path, line);
        let (chosen, shown) = match through_line(Replay { sequence: &example, ..replay }, &path, line) {
            Some(chosen) => (chosen, &example),
            None => (plain, &sequence),
        };
        let note = debug_build.err().map(|why| format!(". Locals are left out, since {why}.")).unwrap_or_default();
        let calls = summarise(&harness, shown).calls(" → ");
        return Ok((chosen, format!("Bellwether: these values are from {calls}{note}")));
    }
    Err("the calls that reached this line are no longer in the corpus; try again after more fuzzing".to_owned())
}

fn through_line(replay: Replay<'_>, path: &Path, line: u32) -> Option<ChosenRun> {
    let run = TracedRun::of(replay, 0);
    let end = run.end_of_run_through(run.trace.build.source_at(path)?, line)?;
    Some(ChosenRun { build: run.trace.build.clone(), values: run.line_values(end) })
}

/// The compiled line, from 1, that a document's line is, if it is unedited and has been reached.
fn covered_line<'a>(view: &'a View, path: &Path, place: u32) -> Option<(&'a Results, u32)> {
    view.projects.iter().find_map(|results| {
        let file = results.survey().files(|it| it == path).pop()?;
        let tracker = view.documents.tracker(path, &file.source.text, results.text_on_disk(path));
        let is_here = |line: u32| {
            let range = file.source.code_on(line).and_then(|code| tracker.locate(code)?.unedited());
            range.is_some_and(|range| range.start.line == place)
        };
        let (line, _) = file.lines.iter().find(|(line, state)| **state == BlockState::Reached && is_here(**line))?;
        Some((&**results, *line))
    })
}
