//! Builds the edit that suppresses a finding: a comment on the line above, with a placeholder for the reason. Until the
//! placeholder is replaced, the comment suppresses nothing and gets a warning.

use super::quick_fix::{source_edit, unedited_range};
use crate::lsp::{
    client::edit::{CheckedEdit, existing_text},
    view::View,
};
use bellwether_finding::Finding;
use bellwether_source::compile::Source;
use bellwether_syntax::edits::comment_above;
use ropey::Rope;
use tower_lsp_server::ls_types::{Position, Range, TextEdit, Uri};

/// The placeholder for the reason.
pub(super) const PLACEHOLDER: &str = "<why this is intended>";

/// An ignore comment, ready to be inserted.
pub(crate) struct WrittenIgnore {
    pub(crate) edit: CheckedEdit,
    pub(crate) uri: Uri,
    /// The placeholder after the edit. The client selects it, so that typing replaces it.
    pub(crate) reason: Range,
}

/// Builds the edit that suppresses a finding.
pub(crate) fn ignore(view: &View, finding: &Finding) -> Result<WrittenIgnore, String> {
    let source = finding.harness.build.source(finding.place().source);
    let oracle = finding.violation.oracle;
    let Source { path, text: compiled, .. } = &**source;
    let range = unedited_range(view, path, compiled, finding.span);
    let range = range.ok_or("the finding's lines were edited: save the file first")?;
    let text = existing_text(&view.documents, path)?;
    let start = Rope::from_str(&text).line_to_byte(range.start.line as usize);
    let new_text = comment_above(&text, start, &format!("// bellwether-ignore {oracle}: {PLACEHOLDER}"))
        .ok_or("the finding's line begins within a comment: write the ignore comment at the end of the line")?;
    let at = Position::new(range.start.line, 0);
    let uri = view.documents.uri(path).ok_or("the finding's file has no URI")?;
    let reason_end = new_text.trim_end().len();
    let column = |byte: usize| Position::new(at.line, byte as u32);
    let reason = Range::new(column(reason_end - PLACEHOLDER.len()), column(reason_end));
    let edit = TextEdit { range: Range::new(at, at), new_text };
    let edit = source_edit(view, path, vec![edit])?;
    Ok(WrittenIgnore { edit, uri, reason })
}
