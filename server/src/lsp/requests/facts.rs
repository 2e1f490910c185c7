//! The facts of a function in requests: its hover, the line beside an edited one, and the actions that keep or debug a fact.

use super::{quick_fix::source_edit, regression_test::verified, suggestions::insertion};
use crate::lsp::{
    client::{
        command::{DEBUG, KEEP_FACT, PIN_FACT},
        outbox::Outgoing,
    },
    facts::Subject,
    lenses::head,
    view::View,
};
use bellwether_finding::escape_markdown;
use bellwether_rules::{Fact, Facts, Suggestion};
use bellwether_source::compile::{NodeKind, Span};
use bellwether_testgen::{Assertion, pinning_test, test_path, verify_pin};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use std::{fmt::Write, path::Path, sync::Arc};
use tower_lsp_server::ls_types::{CodeAction, CodeActionKind, CodeActionOrCommand, Command, Position, Range};

/// The function whose first line is at a line of a document, with the current range of that line. It must be unedited.
fn subject_on<'a>(view: &'a View, path: &Path, line: u32) -> Option<(Subject<'a>, Range)> {
    view.projects.iter().find_map(|results| {
        let build = &results.compiled.as_ref()?.build;
        let source = build.source(build.source_at(path)?);
        let tracker = view.documents.tracker(path, &source.text, results.text_on_disk(path));
        let functions = source.semantics.nodes.iter().filter(|node| node.kind == NodeKind::Function && !source.is_test);
        let mut located =
            functions.filter_map(|node| Some((node.span, tracker.locate(head(source, node.span))?.range)));
        let (span, range) = located.find(|(_, range)| range.start.line == line)?;
        tracker.locate(span)?.unedited()?;
        Some((Subject::of(results, source, span)?, range))
    })
}

/// The hover on the start of a function, up to its parameters.
pub(super) fn hover(view: &View, path: &Path, position: Position) -> Option<(String, Range)> {
    let (subject, _) = subject_on(view, path, position.line)?;
    let text = subject.span.text(&subject.source.text);
    let name = Span::new(subject.span.start, subject.span.start + text.find('(').unwrap_or(0) as u32);
    let range = view.documents.locate(path, &subject.source.text, name, None)?.range;
    if !(range.start..=range.end).contains(&position) {
        return None;
    }
    let (number, facts) = view.facts.current(subject)?;
    Some((if view.capabilities.hover_markdown { markdown(view, number, &facts) } else { plain(&facts) }, range))
}

/// The facts of an edited function, if some differ from the baseline's.
pub(super) fn of_edit(view: &View, path: &Path, line: u32) -> Option<String> {
    let (number, facts) = view.facts.known(subject_on(view, path, line)?.0)?;
    let text = || if view.capabilities.hover_markdown { markdown(view, number, &facts) } else { plain(&facts) };
    facts.has_changes().then(text)
}

fn plain(facts: &Facts) -> String {
    let text = facts.to_text("");
    text.lines().skip(1).flat_map(|line| [line.trim_start(), "\n"]).collect()
}

fn markdown(view: &View, number: u64, facts: &Facts) -> String {
    let mut text = String::from_iter(facts.surprises().map(|it| format!("**Confirm:** {}  \n", escape_markdown(it))));
    if !text.is_empty() {
        text.push('\n');
    }
    if !facts.call.is_empty() {
        let _ = writeln!(text, "Example: {}  ", escape_markdown(&facts.example()));
    }
    for fact in &facts.facts {
        let (topic, id) = (fact.topic.name(), id(number, fact));
        let link = |label: &str, command: &str, argument: Value| {
            format!(
                "[{label}](command:{command}?{})",
                utf8_percent_encode(&json!([argument]).to_string(), NON_ALPHANUMERIC)
            )
        };
        let label = if view.command_links { link(topic, DEBUG, json!({ "fact": id })) } else { topic.to_owned() };
        let keep = fact
            .annotation
            .as_ref()
            .filter(|_| view.command_links)
            .map(|_| format!(" · {}", link("keep", KEEP_FACT, json!(id))));
        let _ = writeln!(text, "**{label}** {}{}  ", escape_markdown(&fact.with_change()), keep.unwrap_or_default());
    }
    if !facts.left_out.is_empty() {
        let _ = writeln!(text, "*Left out: {}.*", escape_markdown(&facts.left_out.join("; ")));
    }
    text
}

/// The summary of each new or edited function of a file, at the end of its first line.
pub(super) fn summaries(view: &View, path: &Path) -> Vec<(Position, String)> {
    let edited = view.projects.iter().flat_map(|results| Subject::edited(results, path));
    let located = edited.filter_map(|subject| {
        let tracker = view.documents.tracker(path, &subject.source.text, None);
        tracker.locate(subject.span)?.unedited()?;
        let end = tracker.locate(head(subject.source, subject.span))?.range.end;
        Some((end, view.facts.known(subject)?.1.summary()?))
    });
    located.collect()
}

fn id(number: u64, fact: &Fact) -> String {
    format!("{number}/{}", fact.topic.name())
}

/// The facts that have the one with an id, and its index.
pub(super) fn find(view: &View, id: &str) -> Result<(Arc<Facts>, usize), String> {
    let found = id.split_once('/').and_then(|(number, topic)| {
        let facts = view.facts.numbered(number.parse().ok()?)?;
        let index = facts.facts.iter().position(|fact| fact.topic.name() == topic)?;
        Some((facts, index))
    });
    found.ok_or_else(|| "this fact is out of date; hover over the function again".to_owned())
}

/// The actions on the first line of a function whose facts are known.
pub(super) fn actions(view: &View, path: &Path, range: Range, kind: &CodeActionKind) -> Vec<CodeActionOrCommand> {
    let Some((number, facts)) = subject_on(view, path, range.start.line).and_then(|(it, _)| view.facts.known(it))
    else {
        return Vec::new();
    };
    let offers = facts.facts.iter().flat_map(|fact| {
        let (topic, id) = (fact.topic.name(), id(number, fact));
        if *kind == CodeActionKind::SOURCE {
            let pin = view
                .capabilities
                .apply_edit
                .then(|| (format!("Write a test for the fact “{topic}”"), PIN_FACT, json!(id)));
            [view.debug_command.then(|| (format!("Debug the fact “{topic}”"), DEBUG, json!({ "fact": id }))), pin]
        } else {
            [
                fact.annotation.as_ref().map(|text| (format!("Keep as an annotation: {text}"), KEEP_FACT, json!(id))),
                None,
            ]
        }
    });
    let actions = offers.flatten().map(|(title, command, argument)| {
        let command = Command { title: title.clone(), command: command.to_owned(), arguments: Some(vec![argument]) };
        CodeActionOrCommand::CodeAction(CodeAction {
            title,
            kind: Some(kind.clone()),
            command: Some(command),
            ..CodeAction::default()
        })
    });
    actions.collect()
}

/// Asks the client to insert the annotation of the fact with this id.
pub(super) fn keep(view: &View, arguments: &[Value]) -> Result<Outgoing, String> {
    let [Value::String(id)] = arguments else { return Err("the argument must be the id of one fact".to_owned()) };
    let (facts, index) = find(view, id)?;
    let annotation = facts.facts[index].annotation.clone().ok_or("no annotation can state this fact")?;
    let build = &facts.harness.build;
    let suggestion = Suggestion::new(build, facts.definition, "fact", annotation, 0);
    let (path, edit) = suggestion
        .and_then(|it| insertion(view, build, &it))
        .ok_or("the function was edited; save it and try again")?;
    Ok(Outgoing::ApplyEdit(Box::new(source_edit(view, path, vec![edit])?), None))
}

/// Compiles and runs a test that pins the fact with this id, then asks the client to write it.
pub(super) fn pin(view: &View, arguments: &[Value]) -> Result<Outgoing, String> {
    let [Value::String(id)] = arguments else { return Err("the argument must be the id of one fact".to_owned()) };
    let (facts, index) = find(view, id)?;
    let (harness, fact) = (&facts.harness, &facts.facts[index]);
    let mut projects = view.projects.iter().filter_map(|results| results.compiled.as_deref());
    let compiled = projects.find(|it| it.build.root == harness.build.root).ok_or("the project is closed")?;
    let (project, sequence) = (&compiled.project, &fact.runs.first().ok_or("this fact has no run")?.sequence);
    let titles = (format!("test_{}_{}", facts.function(), fact.topic.name()), fact.text.clone());
    let (calls, path) = ((&**harness, sequence), test_path(harness, project));
    let test = verified(
        view,
        &path,
        project,
        |existing| pinning_test(calls, titles, &Assertion::of_run(harness, sequence), project, existing),
        |test, existing| {
            let text = test.change.apply(existing.unwrap_or_default());
            verify_pin(calls, project, &mut compiled.verifier.compiler(project), (&path, &text), &test.name, true)
        },
    )?;
    Ok(test.apply(view))
}
