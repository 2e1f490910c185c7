//! `textDocument/inlayHint`: values at line ends. Each finding has its compared values on its own line. All other values are from one
//! run: the one that the user has chosen, or with `inlayValues` the failing call of one finding. A new or edited function has its facts.

use crate::lsp::{documents::TrackedRange, project::results::Results, view::View};
use bellwether_finding::{Finding, LineValues};
use bellwether_source::compile::Build;
use std::{collections::BTreeMap, path::Path};
use tower_lsp_server::ls_types::{InlayHint, InlayHintLabel, Position, Range};

/// The values by line of the compiled text.
type Values = BTreeMap<u32, Vec<String>>;

/// The inlay hints in a range. Edited lines have no hints until the next build.
pub(crate) fn inlay_hints(view: &View, path: &Path, range: Range) -> Vec<InlayHint> {
    let mut hints = Hints { view, path, by_position: BTreeMap::new() };
    match view.current_run().filter(|run| run.has_values_in(path)) {
        Some(run) => hints.add(&run.build, None, in_file(&run.values, &run.build, path)),
        None => view.projects.iter().for_each(|results| hints.add_findings(results)),
    }
    for (at, summary) in super::facts::summaries(view, path) {
        hints.by_position.entry(at).or_insert_with(|| vec![summary]);
    }
    let wanted = hints.by_position.into_iter().filter(|(at, _)| (range.start.line..=range.end.line).contains(&at.line));
    wanted.map(|(at, values)| hint(at, &values)).collect()
}

struct Hints<'a> {
    view: &'a View,
    path: &'a Path,
    by_position: BTreeMap<Position, Vec<String>>,
}

impl Hints<'_> {
    fn add_findings(&mut self, results: &Results) {
        let path = self.path;
        // Stale findings show no values.
        let is_current = |finding: &&Finding| {
            results.locate(finding, &self.view.documents).and_then(TrackedRange::unedited).is_some()
        };
        let findings = Vec::from_iter(results.findings().map(|finding| &**finding).filter(is_current));
        let runs_file = |finding: &&&Finding| {
            finding.passed.iter().any(|(source, _)| finding.harness.build.source(*source).path == path)
        };
        let chosen = findings.iter().filter(runs_file).min_by_key(|finding| (finding.path != path, finding.level));
        if let Some(finding) = chosen.filter(|_| results.shows_all_values()) {
            let mut values = in_file(finding.line_values(), &finding.harness.build, path);
            values.extend(on_own_line(finding, path));
            return self.add(&finding.harness.build, results.text_on_disk(path), values);
        }
        for finding in findings {
            self.add(&finding.harness.build, results.text_on_disk(path), Values::from_iter(on_own_line(finding, path)));
        }
    }

    /// A line keeps the values that it has, which are from another run.
    fn add(&mut self, build: &Build, on_disk: Option<&str>, values: Values) {
        let Some(source) = build.source_at(self.path).filter(|_| !values.is_empty()).map(|id| build.source(id)) else {
            return;
        };
        let tracker = self.view.documents.tracker(self.path, &source.text, on_disk);
        for (line, values) in values {
            if let Some(code) = source.code_on(line).and_then(|code| tracker.locate(code)?.unedited()) {
                self.by_position.entry(code.end).or_insert(values);
            }
        }
    }
}

fn in_file(values: &[LineValues], build: &Build, path: &Path) -> Values {
    let here = values.iter().filter(|line| build.source(line.source).path == path);
    here.map(|line| (line.line, line.values.clone())).collect()
}

/// The values on a finding's line. Those of a failing test belong to its assertion.
fn on_own_line(finding: &Finding, path: &Path) -> Option<(u32, Vec<String>)> {
    if finding.path != path {
        return None;
    }
    let build = &finding.harness.build;
    let check = finding.failing_check.map(|(source, span)| (build.source(source), span));
    let check = check.filter(|(source, _)| source.path == path).map(|(source, span)| source.lines.line(span.end));
    let line = check.unwrap_or(finding.lines.end_line);
    // The compared values need no replay.
    let compared = finding.comparison.told().map(|compared| vec![compared.replace('`', "")]);
    Some((line, compared.or_else(|| in_file(finding.line_values(), build, path).remove(&line))?))
}

fn hint(position: Position, values: &[String]) -> InlayHint {
    InlayHint {
        position,
        label: InlayHintLabel::String(values.join(" · ")),
        kind: None,
        text_edits: None,
        tooltip: None,
        padding_left: Some(true),
        padding_right: None,
        data: None,
    }
}
