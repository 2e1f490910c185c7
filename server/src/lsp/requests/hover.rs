//! `textDocument/hover`: shows the counterexample for a finding, the deployment for a fuzzed contract's name, the meaning
//! of a word in an annotation, the facts of a function, and the blocking branch for an uncovered line. Everything else is left to other language servers.

mod finding;

use super::{completion::imported_texts, facts};
use crate::lsp::{
    behaviour,
    coverage::{UnreachedLine, unreached_at},
    documents::TrackedRange,
    mutants,
    view::View,
};
use bellwether_finding::{Finding, escape_markdown, told_setup_calls};
use bellwether_source::{
    compile::{NameKind, annotation_word},
    project::Level,
};
use bellwether_world::harness::{Harness, Member};
use finding::FindingHover;
use std::{fmt::Write, path::Path};
use tower_lsp_server::ls_types::{Hover, HoverContents, MarkupContent, MarkupKind, Position, Range};

/// The hover at a position.
pub(crate) fn hover(view: &View, path: &Path, position: Position) -> Option<Hover> {
    let is_here = |place: &TrackedRange| (place.range.start..=place.range.end).contains(&position);
    let is_on_line = |place: &TrackedRange| (place.range.start.line..=place.range.end.line).contains(&position.line);
    let mut here = Vec::from_iter(findings_in(view, path).filter(|(_, place)| is_on_line(place)));
    if !view.hovers_on_line || here.iter().any(|(_, place)| is_here(place)) {
        here.retain(|(_, place)| is_here(place));
    }
    let markdown = view.capabilities.hover_markdown;
    let Some((_, TrackedRange { range, .. })) = here.first() else {
        let mut changes =
            view.projects.iter().flat_map(|results| behaviour::shown(results, &view.documents, &view.facts, path));
        let changed = changes.find_map(|change| {
            let range =
                [change.range, change.head].into_iter().find(|range| (range.start..=range.end).contains(&position))?;
            // The changed facts say it in fewer words than the calls of both versions.
            let is_hint = change.changes.iter().all(|it| it.level == Level::Hint);
            let facts = facts::of_edit(view, path, change.head.start.line).filter(|_| is_hint);
            Some(shown(
                markdown,
                facts.map_or_else(|| change.hover(markdown), |facts| format!("{}\n\n{facts}", change.headline())),
                range,
            ))
        });
        let missed = view.projects.iter().flat_map(|results| mutants::missed(results, &view.documents, path));
        let missed = Vec::from_iter(missed.filter(|it| (it.range.start..=it.range.end).contains(&position)));
        let missed = missed.first().map(|first| {
            shown(markdown, Vec::from_iter(missed.iter().map(|it| it.hover(markdown))).join("\n"), first.range)
        });
        return worlds(view, path, position, markdown)
            .or_else(|| in_annotation(view, path, position, markdown))
            .or(changed)
            .or(missed)
            .or_else(|| facts::hover(view, path, position).map(|(text, range)| shown(markdown, text, range)))
            .or_else(|| unreached(view, path, position, markdown));
    };
    let separator = if markdown { "\n---\n\n" } else { "\n" };
    // With several findings, each needs its heading.
    let is_beside = view.diagnostics_in_hover && view.capabilities.related_information && here.len() == 1;
    let render = |(finding, place): &(&Finding, TrackedRange)| {
        FindingHover { finding, view, has_title: !is_beside || place.edited, is_edited: place.edited }.text()
    };
    let texts: Vec<String> = here.iter().map(render).collect();
    Some(shown(markdown, texts.join(separator), *range))
}

fn shown(markdown: bool, value: String, range: Range) -> Hover {
    let kind = if markdown { MarkupKind::Markdown } else { MarkupKind::PlainText };
    Hover { contents: HoverContents::Markup(MarkupContent { kind, value }), range: Some(range) }
}

/// The hover on a word of an annotation: what a keyword means, or the declaration of a name.
fn in_annotation(view: &View, path: &Path, position: Position, markdown: bool) -> Option<Hover> {
    let (text, cursor) = view.documents.text_at(path, position)?;
    let (span, word) = annotation_word(&text, cursor, imported_texts(view, path))?;
    let value = match word.kind {
        NameKind::Keyword => format!("{}: {}", word.name, word.detail),
        _ if markdown => format!("```solidity\n{}\n```", word.detail),
        _ => word.detail,
    };
    Some(shown(markdown, value, view.documents.range(&text, span)))
}

/// The hover on a contract's name: the deployments that it is fuzzed in.
fn worlds(view: &View, path: &Path, position: Position, markdown: bool) -> Option<Hover> {
    let fuzzed = view.projects.iter().flat_map(|results| results.fuzzed_in(path, &view.documents));
    let here = fuzzed.filter(|(_, place)| (place.range.start..=place.range.end).contains(&position));
    let (mut text, mut range) = (String::new(), None);
    for (harness, place) in here {
        let start = if range.is_none() { "Fuzzed as" } else { "\nAnd as" };
        write_world(harness, start, markdown, &mut text);
        range = range.or(Some(place.range));
    }
    range.map(|range| shown(markdown, text, range))
}

/// Describes one deployment: the contract, the other instances, and the setup calls.
fn write_world(harness: &Harness, start: &str, markdown: bool, text: &mut String) {
    let quote = if markdown { "`" } else { "" };
    // Writing to a string cannot fail.
    let _ = writeln!(text, "{start} {quote}{}{quote}", harness.told_world());
    let mut list = |title: &str, lines: &[String]| {
        if !lines.is_empty() {
            let _ = writeln!(text, "\n{title}\n");
            for line in lines {
                let _ = writeln!(text, "- {quote}{line}{quote}");
            }
        }
    };
    let others: Vec<String> = harness.members().iter().skip(1).map(Member::to_string).collect();
    list("with", &others);
    list("after", &told_setup_calls(harness));
}

/// The hover on an uncovered line: the branch that blocks it.
fn unreached(view: &View, path: &Path, position: Position, markdown: bool) -> Option<Hover> {
    let UnreachedLine { results, line, range } = unreached_at(&view.projects, &view.documents, path, position.line)?;
    let why = results.survey().why_not_reached(path, line)?;
    Some(shown(markdown, if markdown { escape_markdown(&why) } else { why.replace('`', "") }, range))
}

/// A file's displayed findings, with their current ranges.
fn findings_in<'a>(view: &'a View, path: &'a Path) -> impl Iterator<Item = (&'a Finding, TrackedRange)> {
    let findings = view.projects.iter().flat_map(|results| results.findings().map(move |finding| (results, finding)));
    findings
        .filter(move |(_, finding)| finding.path == path)
        .filter_map(|(results, finding)| Some((&**finding, results.locate(finding, &view.documents)?)))
}
