//! The behaviour diff in the editor: diagnostics and a hover on each edit that changes behaviour, and a hint on each comment that
//! accepts nothing.

use super::{
    documents::Documents,
    facts::{FactStore, Subject},
    project::results::Results,
};
use bellwether_diff::{Acceptance, Change, StaleAcceptance};
use bellwether_finding::BEHAVIOUR;
use bellwether_source::project::Level;
use std::{path::Path, sync::Arc};
use tower_lsp_server::ls_types::{Diagnostic, DiagnosticSeverity, DiagnosticTag, NumberOrString, Range};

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
    /// The summary of the function's changed facts, once they are known.
    facts: Option<String>,
}

/// A file's behaviour-changing edits, except where the text has been edited again since.
pub(super) fn shown<'a>(results: &'a Results, documents: &Documents, facts: &FactStore, path: &Path) -> Vec<Shown<'a>> {
    let Some((baseline, report)) = results.behaviour.as_deref() else { return Vec::new() };
    let shown = report.edits.iter().filter(|edit| edit.edit.source.path == path).filter_map(|edit| {
        let locate =
            |span| documents.locate(path, &edit.edit.source.text, span, results.text_on_disk(path))?.unedited();
        let changes: Vec<&Change> = edit.changes.iter().map(Arc::as_ref).collect();
        changes.first()?;
        let subject = edit.edit.definition().and_then(|(_, span)| Subject::of(results, &edit.edit.source, span));
        let known = subject.and_then(|subject| facts.known(subject)).filter(|(_, facts)| facts.has_changes());
        let facts = known.and_then(|(_, facts)| facts.summary());
        Some(Shown { range: locate(edit.edit.changed)?, head: locate(edit.edit.head)?, changes, baseline, facts })
    });
    shown.collect()
}

/// A file's comments that accept nothing, each with its diagnostic.
pub(super) fn stale<'a>(results: &'a Results, documents: &Documents, path: &Path) -> Vec<(&'a Acceptance, Diagnostic)> {
    let in_file = results.stale_acceptances.iter().filter(|stale| stale.acceptance.path == path);
    let located = in_file.filter_map(|StaleAcceptance { acceptance, message }| {
        let range =
            documents.locate(path, &acceptance.text, acceptance.comment, results.text_on_disk(path))?.unedited()?;
        let shown = diagnostic(range, DiagnosticSeverity::HINT, message.replace('`', ""));
        Some((acceptance, Diagnostic { tags: Some(vec![DiagnosticTag::UNNECESSARY]), ..shown }))
    });
    located.collect()
}

/// A diagnostic about behaviour.
pub(super) fn diagnostic(range: Range, severity: DiagnosticSeverity, message: String) -> Diagnostic {
    Diagnostic {
        range,
        severity: Some(severity),
        code: Some(NumberOrString::String(BEHAVIOUR.to_owned())),
        source: Some("bellwether".to_owned()),
        message,
        ..Diagnostic::default()
    }
}

impl Shown<'_> {
    /// Whether `lines` includes the changed line or the function's first line.
    pub(super) fn is_on(&self, lines: Range) -> bool {
        [self.range, self.head].iter().any(|own| (lines.start.line..=lines.end.line).contains(&own.start.line))
    }

    /// The changes that get a diagnostic: each warning, or else the first hint. Accepted ones get none.
    pub(super) fn marked(&self) -> Vec<&Change> {
        let mut open = self.changes.iter().copied().filter(|change| change.ignored.is_none());
        let warnings = Vec::from_iter(open.clone().filter(|change| change.level == Level::Warning));
        if warnings.is_empty() { Vec::from_iter(open.next()) } else { warnings }
    }

    pub(super) fn diagnostics(&self) -> Vec<Diagnostic> {
        self.marked().into_iter().map(|change| self.diagnostic(change)).collect()
    }

    pub(super) fn diagnostic(&self, change: &Change) -> Diagnostic {
        let severity =
            if change.level == Level::Warning { DiagnosticSeverity::WARNING } else { DiagnosticSeverity::HINT };
        let facts = self.facts.clone().filter(|_| change.level == Level::Hint);
        diagnostic(
            self.range,
            severity,
            format!("{}{}", change.prefix(), facts.unwrap_or_else(|| change.message.replace('`', ""))),
        )
    }

    /// The first change in one line.
    pub(super) fn headline(&self) -> String {
        format!("Compared with {}: {}", self.baseline, self.changes[0].message)
    }

    pub(super) fn hover(&self, markdown: bool) -> String {
        let changes = self.changes.iter().enumerate().map(|(at, change)| {
            let details = if at >= MAX_IN_HOVER {
                change.ignored.as_ref().map(|reason| format!("ignored: {reason}\n")).unwrap_or_default()
            } else if markdown {
                change.details_as_markdown()
            } else {
                change.details()
            };
            format!("{}\n\n{details}", change.message)
        });
        format!("Compared with {}: {}", self.baseline, changes.collect::<Vec<_>>().join("\n"))
    }
}
