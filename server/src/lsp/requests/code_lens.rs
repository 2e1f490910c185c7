//! `textDocument/codeLens`: verdicts and coverage above contracts and functions. A click shows the lens's finding if
//! the client supports `window/showDocument`, and an explanation otherwise.

use crate::lsp::{
    client::command::{EXPLAIN, SHOW_FINDING},
    documents::Tracker,
    lenses::{self, Lens},
    project::results::Results,
    view::View,
};
use serde_json::Value;
use std::{collections::HashMap, path::Path, sync::Arc};
use tower_lsp_server::ls_types::{CodeLens, Command};

const STALE: &str =
    "This result is for an earlier version of the code. It is updated once the code is saved and compiles.";

/// A file's lenses, at their current ranges.
pub(crate) fn code_lenses(view: &View, path: &Path) -> Vec<CodeLens> {
    let mut placed = Vec::new();
    for results in &view.projects {
        let mut trackers: HashMap<*const str, Tracker<'_>> = HashMap::new();
        for lens in lenses::of_file(results, path) {
            let text = &lens.source.text;
            let tracker = || view.documents.tracker(path, text, results.text_on_disk(path));
            placed.extend(place(view, results, trackers.entry(Arc::as_ptr(text)).or_insert_with(tracker), lens));
        }
    }
    placed
}

fn place(view: &View, results: &Results, tracker: &Tracker<'_>, lens: Lens<'_>) -> Option<CodeLens> {
    let range = tracker.locate(lens.span)?.range;
    let is_stale = lens.is_stale || tracker.locate(lens.subject).is_none_or(|subject| subject.edited);
    let (command, argument) = match lens.finding.filter(|_| view.capabilities.show_document) {
        Some(finding) => (SHOW_FINDING, finding.to_owned()),
        None if is_stale => (EXPLAIN, STALE.to_owned()),
        None => (EXPLAIN, lens.explanation.replace('`', "")),
    };
    let title = if is_stale { lenses::stale_title(results, &lens.source.path, &lens.title) } else { lens.title };
    let command = Command { title, command: command.to_owned(), arguments: Some(vec![Value::String(argument)]) };
    Some(CodeLens { range, command: Some(command), data: None })
}
