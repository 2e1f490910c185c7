//! `textDocument/hover`: shows the counterexample for a finding, the deployment for a fuzzed contract's name, and the
//! blocking branch for an uncovered line. Everything else is left to other language servers.

use crate::lsp::{
    behaviour,
    coverage::{UnreachedLine, unreached_at},
    documents::{Documents, TrackedRange},
    edit_marks::edits_behind,
    mutants,
    view::View,
};
use bellwether_diff::Edit;
use bellwether_finding::{CauseLine, Finding, StoryStep, escape_markdown, told_setup_calls};
use bellwether_report::counted;
use bellwether_source::compile::{Source, Span};
use bellwether_world::harness::{Harness, Member};
use std::{fmt::Write, path::Path};
use tower_lsp_server::ls_types::{Hover, HoverContents, MarkupContent, MarkupKind, Position, Range};

/// The note on a stale finding.
const STALE: &str = "Edited since this was found: the next build shows whether it still fails.";

/// The most edits that a hover names. Heuristic.
const MAX_EDITS: usize = 2;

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
        let mut changes = view.projects.iter().flat_map(|results| behaviour::shown(results, &view.documents, path));
        let changed = changes.find_map(|change| {
            let range =
                [change.range, change.head].into_iter().find(|range| (range.start..=range.end).contains(&position))?;
            Some(shown(markdown, change.hover(markdown), range))
        });
        let missed = view.projects.iter().flat_map(|results| mutants::missed(results, &view.documents, path));
        let missed = Vec::from_iter(missed.filter(|it| (it.range.start..=it.range.end).contains(&position)));
        let missed = missed.first().map(|first| {
            shown(markdown, Vec::from_iter(missed.iter().map(|it| it.hover(markdown))).join("\n"), first.range)
        });
        return worlds(view, path, position, markdown)
            .or(changed)
            .or(missed)
            .or_else(|| unreached(view, path, position, markdown));
    };
    let separator = if markdown { "\n---\n\n" } else { "\n" };
    // With several findings, each needs its heading.
    let is_beside = view.diagnostics_in_hover && view.capabilities.related_information && here.len() == 1;
    let render = |(finding, place): &(&Finding, TrackedRange)| {
        let detail = if is_beside && !place.edited { Detail::Beside } else { Detail::Whole { edited: place.edited } };
        render(finding, detail, markdown, view)
    };
    let texts: Vec<String> = here.iter().map(render).collect();
    Some(shown(markdown, texts.join(separator), *range))
}

fn shown(markdown: bool, value: String, range: Range) -> Hover {
    let kind = if markdown { MarkupKind::Markdown } else { MarkupKind::PlainText };
    Hover { contents: HoverContents::Markup(MarkupContent { kind, value }), range: Some(range) }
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

/// How much of a finding the hover shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Detail {
    /// The whole finding. `edited` is true if its lines were edited since the build.
    Whole { edited: bool },
    /// Only the parts missing from its diagnostic, which the client shows in the same pop-up.
    Beside,
}

/// Renders a finding: the compared values and the cause, the calls with their state changes, the explanation and the fix, and how it
/// was found.
fn render(finding: &Finding, detail: Detail, markdown: bool, view: &View) -> String {
    let (Finding { what, because, .. }, contract) = (finding, finding.contract_at_fault());
    let story = finding.summary();
    let mut parts: Vec<String> = Vec::new();
    if detail == (Detail::Whole { edited: true }) {
        parts.push(if markdown { format!("*{STALE}*") } else { STALE.to_owned() });
    }
    if detail != Detail::Beside {
        let oracle = finding.violation.oracle;
        parts.push(match markdown {
            true => format!("**{}** · `{contract}` · {oracle}", escape_markdown(what)),
            false => format!("{what} ({contract}, {oracle})"),
        });
    }
    let prose = |text: &str| if markdown { escape_markdown(text) } else { text.replace('`', "") };
    // A diagnostic beside the hover has the comparison, and the cause once that is known.
    let has_cause = detail != Detail::Beside || finding.known_cause().is_none();
    let compared = finding.comparison.told().filter(|_| detail != Detail::Beside).map(|compared| prose(&compared));
    let edits = edit_lines(finding, view);
    let traced = if has_cause { finding.cause() } else { &[] };
    let lines = traced.iter().chain(&edits).map(|line| match link_to(&line.source, line.span, &view.documents) {
        Some(address) if markdown => {
            format!("{}[{}](<{address}>){}", prose(&line.before), prose(&line.location()), prose(&line.after))
        }
        _ => prose(&line.to_string()),
    });
    let cause = Vec::from_iter(compared.into_iter().chain(lines));
    parts.extend((!cause.is_empty()).then(|| cause.join(if markdown { "  \n" } else { "\n" })));
    let layouts = if markdown { finding.layouts_as_markdown() } else { finding.layouts_as_text() };
    if let Some(table) = layouts {
        parts.push(table.trim_end().to_owned());
    } else if detail != Detail::Beside && !story.steps.is_empty() {
        parts.push(
            if markdown {
                story.to_linked_markdown(|step| link(finding, step, &view.documents))
            } else {
                story.to_text()
            }
            .trim_end()
            .to_owned(),
        );
    }
    let inside = finding.dependency_line().map(|(file, line)| format!("Fails in `{file}:{line}`. "));
    let mut suspects = view.projects.iter().flat_map(|results| results.measured().0.tests.causes());
    let suspect = suspects.find(|cause| cause.tests.iter().any(|test| test.finding() == Some(&finding.id)));
    let suspect = suspect.filter(|it| it.function().is_some()).map(|it| format!(" The {}.", it.title()));
    parts.push(prose(&format!("{}{because}{}", inside.unwrap_or_default(), suspect.unwrap_or_default())));
    let fix = finding.fix().filter(|_| detail != Detail::Beside);
    parts.extend(fix.map(|fix| format!("{} {}", if markdown { "**Fix:**" } else { "Fix:" }, prose(fix))));
    let how = found(finding);
    parts.push(if markdown { format!("*{how}*") } else { how });
    parts.join("\n\n") + "\n"
}

/// Where a new finding runs edited code. Many edits would not say which one is at fault, so they are left out.
fn edit_lines(finding: &Finding, view: &View) -> Vec<CauseLine> {
    let edits = Vec::from_iter(view.projects.iter().flat_map(|results| edits_behind(results, finding)));
    if edits.len() > MAX_EDITS {
        return Vec::new();
    }
    let line = |edit: &Edit| CauseLine {
        before: "runs the edit at ".to_owned(),
        source: edit.source.clone(),
        span: edit.changed,
        after: format!(", in `{}`", edit.function),
    };
    edits.into_iter().map(line).collect()
}

/// A link to the definition of a step's function or, for a deployment, its contract.
fn link(finding: &Finding, step: &StoryStep, documents: &Documents) -> Option<String> {
    let build = &finding.harness.build;
    let (source, span) =
        step.definition.map_or_else(|| build.shown_at(finding.harness.contract), |it| build.shown_range(it));
    link_to(build.source(source), span, documents).filter(|_| step.definition.is_some() || step.is_setup)
}

fn link_to(source: &Source, span: Span, documents: &Documents) -> Option<String> {
    let line = documents.locate(&source.path, &source.text, span, None)?.range.start.line + 1;
    Some(format!("{}#L{line}", documents.uri(&source.path)?.as_str()))
}

/// How a finding was found: `Found after 41,022 transactions, 0.1 s after the build, with seed 7.` The time is omitted
/// for findings from an earlier process. Adds a note while the finding is not shrunk.
fn found(finding: &Finding) -> String {
    let discovery = &finding.discovery;
    // A comparison of layouts, or a recording, needs no search.
    if discovery.executions == 0 {
        return "Found without fuzzing.".to_owned();
    }
    let time = match discovery.elapsed.map(|elapsed| (elapsed.as_millis(), elapsed.as_secs_f64())) {
        None => String::new(),
        Some((milliseconds @ 0..1_000, _)) => format!(" {milliseconds} ms after the build,"),
        Some((_, seconds)) => format!(" {seconds:.1} s after the build,"),
    };
    let pending = if finding.shrunk { "" } else { " Its calls are not shrunk yet." };
    format!(
        "Found after {},{time} with seed {}.{pending}",
        counted(discovery.executions, "transaction"),
        discovery.seed
    )
}
