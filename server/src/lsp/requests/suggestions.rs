//! The code action *Suggest annotations* on a contract's name. Its command fuzzes for a while, and then has the client insert the
//! suggestions as unsaved comments.

use crate::{
    lsp::{
        client::{command::SUGGEST, outbox::Outgoing},
        lenses::head,
        view::View,
    },
    seed::random_seed,
    suggestion_search::SuggestionSearch,
};
use bellwether::{
    compile::{Build, Span},
    fuzz::Options,
    harness::HarnessKind,
    project::{FileRole, Project},
    suggest::{Suggestion, Suggestions},
};
use serde::Deserialize;
use serde_json::{Value, json};
use std::{
    collections::HashMap,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tower_lsp_server::ls_types::{
    CodeAction, CodeActionKind, CodeActionOrCommand, Command, MessageType, Range, TextEdit, Uri, WorkspaceEdit,
};

/// The command's time budget. Heuristic: the user is waiting.
const TIME: Duration = Duration::from_secs(30);

/// A guard that stops the search on drop, such as when the client cancels the request.
#[derive(Debug, Default)]
pub(crate) struct Interrupt(pub(crate) Arc<AtomicBool>);

impl Drop for Interrupt {
    fn drop(&mut self) {
        self.0.store(true, Ordering::SeqCst);
    }
}

/// The action for each fuzzed contract whose name is on the lines of a range.
pub(super) fn actions(view: &View, path: &Path, range: Range) -> Vec<CodeActionOrCommand> {
    let harnesses = view.projects.iter().flat_map(|results| &results.survey().contracts).map(|it| &it.harness);
    let mut names = Vec::from_iter(harnesses.filter_map(|harness| {
        let (build, id) = (&harness.build, harness.contract);
        let source = build.source(build.contract(id).source);
        let is_own = source.path == path && HarnessKind::of(build, id) == HarnessKind::Contract;
        let name = (is_own && !build.is_wrapper(id)).then(|| head(source, build.name_span(id)))?;
        let line = view.documents.locate(path, &source.text, name, None)?.range.start.line;
        (range.start.line..=range.end.line).contains(&line).then(|| &build.contract(id).name)
    }));
    names.dedup();
    let action = |name: &String| {
        let title = format!("Suggest annotations for {name}");
        let arguments = Some(vec![json!(view.documents.uri(path)?), json!(name)]);
        Some(CodeActionOrCommand::CodeAction(CodeAction {
            command: Some(Command { title: title.clone(), command: SUGGEST.to_owned(), arguments }),
            title,
            kind: Some(CodeActionKind::REFACTOR_REWRITE),
            ..CodeAction::default()
        }))
    };
    names.into_iter().filter_map(action).collect()
}

/// Fuzzes the saved contract that the arguments name, with the tests that mention it.
pub(crate) fn search(
    view: &View,
    arguments: Vec<Value>,
    interrupted: Arc<AtomicBool>,
) -> Result<(Build, Suggestions), String> {
    let (uri, name) = <(Uri, String)>::deserialize(Value::Array(arguments))
        .map_err(|_| "the arguments must be a file and the name of a contract".to_owned())?;
    let path = view.path(&uri).ok_or_else(|| format!("{} is not a file", uri.as_str()))?;
    let mut builds = view.projects.iter().filter_map(|results| results.compiled.as_ref());
    let compiled = builds.find(|it| it.build.source_at(&path).is_some());
    let compiled = compiled.ok_or_else(|| format!("{} is not compiled; fix its errors and save it", path.display()))?;
    let project = Project::clone(&compiled.project);
    let is_its_test = |file: &PathBuf| {
        project.role(file) == FileRole::Test && std::fs::read_to_string(file).is_ok_and(|text| text.contains(&name))
    };
    let mut search = SuggestionSearch {
        compiler: compiled.verifier.compiler(&project),
        files: project.files_and_tests().into_iter().filter(is_its_test).chain([path.clone()]).collect(),
        workers: project.config.workers.unwrap_or(1),
        seed: project.config.seed.unwrap_or_else(random_seed),
        time: TIME,
        executions: None,
        interrupted,
        project,
    };
    let build = search.build();
    let mut contracts = Options::default().contracts_of(&build);
    contracts.retain(|id| build.contract(*id).name == name && build.source(build.contract(*id).source).path == path);
    if contracts.is_empty() {
        return Err(format!("{} has no deployable contract {name}; fix its errors and save it", path.display()));
    }
    let found = search.run(&build, &contracts, |_| ()).map_err(|error| format!("{error:#}"))?;
    Ok((build, found))
}

/// The edit that inserts the suggestions into the texts as they are now, and a message.
pub(crate) fn insert(view: &View, build: &Build, Suggestions { suggestions, notes }: &Suggestions) -> Vec<Outgoing> {
    let mut changes = HashMap::<_, Vec<_>>::new();
    let mut lost = String::new();
    for suggestion in suggestions {
        match insertion(view, build, suggestion) {
            Some((uri, edit)) => changes.entry(uri).or_default().push(edit),
            None => lost.extend([" Its declaration was edited, so this is not inserted: ", &suggestion.annotation]),
        }
    }
    let result = match suggestions.is_empty() {
        true => "No candidate held often enough. `bellwether suggest` can run longer.",
        false => "The inserted annotations held while they were fuzzed. Keep those that the code is meant to keep.",
    };
    let notes = String::from_iter(notes.iter().flat_map(|note| [" ", note, "."]));
    let edit = (!changes.is_empty()).then(|| Outgoing::ApplyEdit(Box::new(WorkspaceEdit::new(changes)), None));
    edit.into_iter().chain([Outgoing::Show(MessageType::INFO, format!("{result}{lost}{notes}"))]).collect()
}

fn insertion(view: &View, build: &Build, suggestion: &Suggestion) -> Option<(Uri, TextEdit)> {
    let source = build.source(build.source_at(&build.root.join(&suggestion.file))?);
    let first = Span::new(suggestion.offset, suggestion.offset + 1);
    let at = view.documents.locate(&source.path, &source.text, first, None)?.range.start;
    let line = source.text[..suggestion.offset as usize].rsplit('\n').next()?;
    let indent = &line[..line.len() - line.trim_start().len()];
    let end = if source.text.contains("\r\n") { "\r\n" } else { "\n" };
    let edit = TextEdit::new(Range::new(at, at), suggestion.comment.lines().flat_map(|it| [it, end, indent]).collect());
    Some((view.documents.uri(&source.path)?, edit))
}
