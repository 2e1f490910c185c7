//! The code action *Suggest annotations* on a contract's name. Its command reads the running campaign, and has the client insert
//! the suggestions as unsaved comments.

use crate::lsp::client::edit::{CheckedEdit, SourceEdits, existing_text};
use crate::{
    lsp::{
        client::{command::SUGGEST, outbox::Outgoing},
        lenses::head,
        view::View,
    },
    seed::random_seed,
};
use bellwether_rules::{Suggestion, Suggestions};
use bellwether_source::compile::{Build, Span};
use bellwether_syntax::edits::comment_before;
use bellwether_world::harness::HarnessKind;
use serde::Deserialize;
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};
use tower_lsp_server::ls_types::{
    CodeAction, CodeActionKind, CodeActionOrCommand, Command, MessageType, Range, TextEdit, Uri,
};

/// The command's time budget. Heuristic: the user is waiting.
const TIME: Duration = Duration::from_secs(4);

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

/// The suggestions for the contract that the arguments name, and the build that they refer to.
pub(crate) fn search(
    view: &View,
    arguments: Vec<Value>,
    interrupted: Arc<AtomicBool>,
) -> Result<(Arc<Build>, Suggestions), String> {
    let (uri, name) = <(Uri, String)>::deserialize(Value::Array(arguments))
        .map_err(|_| "the arguments must be a file and the name of a contract".to_owned())?;
    let path = view.path(&uri).ok_or_else(|| format!("{} is not a file", uri.as_str()))?;
    let mut contracts =
        view.projects.iter().flat_map(|results| results.survey().contracts.iter().map(move |it| (results, it)));
    let found = contracts.find(|(_, it)| {
        it.harness.compiled().name == name && it.harness.build.source(it.harness.compiled().source).path == path
    });
    let (results, contract) = found.ok_or_else(|| {
        format!(
            "{} has no deployable contract {name} that is being fuzzed; fix its errors, save it and ask again",
            path.display()
        )
    })?;
    let seed = results.compiled.as_ref().and_then(|compiled| compiled.project.config.seed).unwrap_or_else(random_seed);
    let (mut found, start) = (Suggestions::default(), Instant::now());
    found.add(&contract.harness, &contract.explored(), seed, &|| {
        interrupted.load(Ordering::SeqCst) || start.elapsed() > TIME
    });
    Ok((contract.harness.build.clone(), found))
}

/// The edit that inserts the suggestions into the texts as they are now, and a message.
pub(crate) fn insert(view: &View, build: &Build, Suggestions { suggestions, notes }: &Suggestions) -> Vec<Outgoing> {
    let mut changes = BTreeMap::<_, Vec<_>>::new();
    let mut lost = String::new();
    for suggestion in suggestions {
        match insertion(view, build, suggestion) {
            Some((path, edit)) => changes.entry(path).or_default().push(edit),
            None => lost.extend([" Its declaration was edited, so this is not inserted: ", &suggestion.annotation]),
        }
    }
    let result = match suggestions.is_empty() {
        true => "No new rule across functions held often enough. Ask again when more code is covered.",
        false => "The inserted rules have held so far. Keep the intended ones, and save to fuzz them.",
    };
    let notes = String::from_iter(notes.iter().flat_map(|note| [" ", note, "."]));
    let message = Outgoing::Show(MessageType::INFO, format!("{result}{lost}{notes}"));
    if changes.is_empty() {
        return vec![message];
    }
    let sources = changes.into_iter().map(|(path, edits)| SourceEdits { path, edits });
    match CheckedEdit::of_sources(&view.documents, view.capabilities, sources) {
        Ok(edit) => vec![Outgoing::ApplyEdit(Box::new(edit), None), message],
        Err(why) => vec![Outgoing::Show(MessageType::WARNING, format!("No rule is inserted: {why}."))],
    }
}

pub(super) fn insertion<'a>(view: &View, build: &'a Build, suggestion: &Suggestion) -> Option<(&'a Path, TextEdit)> {
    let source = build.source(build.source_at(&build.root.join(&suggestion.file))?);
    let first = Span::new(suggestion.offset, suggestion.offset + 1);
    let current = existing_text(&view.documents, &source.path).ok()?;
    let at = view.documents.locate(&source.path, &source.text, first, Some(&current))?.range.start;
    Some((
        &source.path,
        TextEdit::new(
            Range::new(at, at),
            comment_before(&source.text, suggestion.offset as usize, &suggestion.comment),
        ),
    ))
}
