//! The behaviour diff in the editor: a diagnostic and a hover on each edit that changes behaviour.

use super::{documents::Documents, project::results::Results};
use bellwether_diff::Change;
use bellwether_finding::BEHAVIOUR;
use bellwether_source::project::Level;
use std::{path::Path, sync::Arc};
use tower_lsp_server::ls_types::{Diagnostic, DiagnosticSeverity, NumberOrString, Range};

/// The maximum number of changes that a hover shows in full.
const MAX_IN_HOVER: usize = 3;

/// The behaviour changes caused by one edit, located in the current document.
pub(super) struct Shown<'a> {
    /// The first changed line.
    pub(super) range: Range,
    /// The first line of the function.
    pub(super) head: Range,
    /// The changes, most severe first. Never empty.
    pub(super) changes: Vec<&'a Change>,
    baseline: &'a str,
}

/// A file's behaviour-changing edits, except where the text has been edited again since.
pub(super) fn shown<'a>(results: &'a Results, documents: &Documents, path: &Path) -> Vec<Shown<'a>> {
    let Some((baseline, report)) = results.behaviour.as_deref() else { return Vec::new() };
    let shown = report.edits.iter().filter(|edit| edit.edit.source.path == path).filter_map(|edit| {
        let locate =
            |span| documents.locate(path, &edit.edit.source.text, span, results.text_on_disk(path))?.unedited();
        let changes: Vec<&Change> = edit.changes.iter().map(Arc::as_ref).collect();
        changes.first()?;
        Some(Shown { range: locate(edit.edit.changed)?, head: locate(edit.edit.head)?, changes, baseline })
    });
    shown.collect()
}

impl Shown<'_> {
    /// Whether `lines` includes the changed line or the function's first line.
    pub(super) fn is_on(&self, lines: Range) -> bool {
        [self.range, self.head].iter().any(|own| (lines.start.line..=lines.end.line).contains(&own.start.line))
    }

    /// The diagnostic for the most severe change.
    pub(super) fn diagnostic(&self) -> Diagnostic {
        let change = self.changes[0];
        Diagnostic {
            range: self.range,
            severity: Some(if change.level == Level::Warning {
                DiagnosticSeverity::WARNING
            } else {
                DiagnosticSeverity::HINT
            }),
            code: Some(NumberOrString::String(BEHAVIOUR.to_owned())),
            source: Some("bellwether".to_owned()),
            message: format!("{}{}", change.prefix(), change.message.replace('`', "")),
            ..Diagnostic::default()
        }
    }

    pub(super) fn hover(&self, markdown: bool) -> String {
        let changes = self.changes.iter().enumerate().map(|(at, change)| {
            let details = if markdown { change.details_as_markdown() } else { change.details() };
            format!("{}\n\n{}", change.message, if at < MAX_IN_HOVER { &details } else { "" })
        });
        format!("Compared with {}: {}", self.baseline, changes.collect::<Vec<_>>().join("\n"))
    }
}
