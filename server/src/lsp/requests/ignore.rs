//! Builds the edit that suppresses a finding: a comment on the line above, with a placeholder for the reason. Until the
//! placeholder is replaced, the comment suppresses nothing and gets a warning.

use super::file_edits::insertion;
use crate::lsp::{client::capabilities::Capabilities, documents::Documents, project::results::Results};
use bellwether_finding::Finding;
use bellwether_source::compile::{Comments, Source, Span};
use ropey::Rope;
use tower_lsp_server::ls_types::{Position, Range, TextEdit, Uri, WorkspaceEdit};

/// The placeholder for the reason.
pub(super) const PLACEHOLDER: &str = "<why this is intended>";

/// An ignore comment, ready to be inserted.
pub(crate) struct WrittenIgnore {
    pub(crate) edit: WorkspaceEdit,
    pub(crate) uri: Uri,
    /// The placeholder after the edit. The client selects it, so that typing replaces it.
    pub(crate) reason: Range,
}

/// Builds the edit that suppresses a finding.
pub(crate) fn ignore(
    documents: &Documents,
    capabilities: Capabilities,
    results: &Results,
    finding: &Finding,
) -> Result<WrittenIgnore, String> {
    let source = finding.harness.build.source(finding.place().source);
    let oracle = finding.violation.oracle;
    let Source { path, text: compiled, .. } = &**source;
    let range =
        documents.locate(path, compiled, finding.span, results.text_on_disk(path)).and_then(|place| place.unedited());
    let range = range.ok_or("the finding's lines were edited: save the file first")?;
    let document = documents.get(path);
    let on_disk = || results.text_on_disk(path).unwrap_or(compiled).to_owned();
    let text = document.map_or_else(on_disk, |document| document.text());
    let rope = Rope::from_str(&text);
    let start = rope.line_to_byte(range.start.line as usize);
    // A comment cannot be inserted inside a multi-line comment.
    let is_inside = |comment: Span| (comment.start as usize) < start && start < comment.end as usize;
    if Comments::of(&text).spans().any(is_inside) {
        return Err(
            "the finding's line begins within a comment: write the ignore comment at the end of the line".to_owned()
        );
    }
    let line = text[start..].split(['\n', '\r']).next().unwrap_or_default();
    let indent = &line[..line.len() - line.trim_start().len()];
    let end = ["\r\n", "\r"].into_iter().find(|end| text[start + line.len()..].starts_with(end)).unwrap_or("\n");
    let new_text = format!("{indent}// bellwether-ignore {oracle}: {PLACEHOLDER}{end}");
    let at = Position::new(range.start.line, 0);
    let uri = documents.uri(path).ok_or("the finding's file has no URI")?;
    let reason_end = new_text.trim_end().len();
    let column = |byte: usize| Position::new(at.line, byte as u32);
    let reason = Range::new(column(reason_end - PLACEHOLDER.len()), column(reason_end));
    let edit = TextEdit { range: Range::new(at, at), new_text };
    let edit = insertion(uri.clone(), document.map(|document| document.version), edit, false, capabilities);
    Ok(WrittenIgnore { edit, uri, reason })
}
