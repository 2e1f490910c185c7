//! `textDocument/inlayHint`: the values from a finding's failing call, at line ends. They are always shown on the
//! finding's line, and on other lines with `inlayValues`.

use crate::lsp::{documents::TrackedRange, view::View};
use bellwether_finding::Finding;
use std::{collections::BTreeMap, path::Path};
use tower_lsp_server::ls_types::{InlayHint, InlayHintLabel, Position, Range};

/// The inlay hints in a range. Edited lines have no hints until the next build.
pub(crate) fn inlay_hints(view: &View, path: &Path, range: Range) -> Vec<InlayHint> {
    let mut by_position: BTreeMap<Position, Vec<String>> = BTreeMap::new();
    for results in &view.projects {
        let shows_all = results.shows_all_values();
        for finding in results.findings() {
            let is_here = shows_all || finding.path == path;
            // Stale findings show no values.
            if !is_here || results.locate(finding, &view.documents).and_then(TrackedRange::unedited).is_none() {
                continue;
            }
            let build = &finding.harness.build;
            let Some(source) = build.source_at(path).map(|id| build.source(id)) else { continue };
            let tracker = view.documents.tracker(path, &source.text, results.text_on_disk(path));
            for (line, values) in values_in(finding, path, shows_all) {
                let end = source.code_on(line).and_then(|code| Some(tracker.locate(code)?.unedited()?.end));
                if let Some(end) = end.filter(|end| (range.start.line..=range.end.line).contains(&end.line)) {
                    let known = by_position.entry(end).or_default();
                    known.extend(values.into_iter().filter(|value| !known.contains(value)).collect::<Vec<_>>());
                }
            }
        }
    }
    by_position.into_iter().map(|(at, values)| hint(at, &values)).collect()
}

/// The values observed in a finding's failing call, by line of this file.
fn values_in(finding: &Finding, path: &Path, shows_all: bool) -> Vec<(u32, Vec<String>)> {
    let build = &finding.harness.build;
    // The values of a failing test belong to its assertion.
    let check = finding.failing_check().map(|(source, span)| (build.source(source), span));
    let check = check.filter(|(source, _)| source.path == path).map(|(source, span)| source.lines.line(span.end));
    let own = (finding.path == path).then(|| check.unwrap_or(finding.lines.end_line));
    let of_own = finding.comparison.told().filter(|_| own.is_some()).map(|compared| vec![compared.replace('`', "")]);
    if let (false, Some(line), Some(compared)) = (shows_all, own, &of_own) {
        // The compared values suffice, so skip the replay for line values.
        return vec![(line, compared.clone())];
    }
    let here = finding.line_values().iter().filter(|value| build.source(value.source).path == path);
    let mut found: BTreeMap<u32, Vec<String>> =
        here.filter(|it| shows_all || Some(it.line) == own).map(|it| (it.line, it.values.clone())).collect();
    found.extend(own.zip(of_own));
    found.into_iter().collect()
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
