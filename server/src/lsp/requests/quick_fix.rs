//! Edits of a Solidity source that start from spans in a compiled text.

use crate::lsp::{
    client::edit::{CheckedEdit, SourceEdits, existing_text},
    view::View,
};
use bellwether_source::compile::Span;
use std::path::Path;
use tower_lsp_server::ls_types::{CodeAction, CodeActionKind, CodeActionOrCommand, Range, TextEdit};

/// The current range of a span in the compiled `text`; `None` if its lines were edited since, in the editor or on disk.
pub(super) fn unedited_range(view: &View, path: &Path, text: &str, span: Span) -> Option<Range> {
    let current = existing_text(&view.documents, path).ok()?;
    view.documents.locate(path, text, span, Some(&current))?.unedited()
}

pub(super) fn source_edit(view: &View, path: &Path, edits: Vec<TextEdit>) -> Result<CheckedEdit, String> {
    CheckedEdit::of_sources(&view.documents, view.capabilities, [SourceEdits { path, edits }])
}

/// `None` if the edit is refused.
pub(super) fn quick_fix(view: &View, path: &Path, title: String, edits: Vec<TextEdit>) -> Option<CodeActionOrCommand> {
    Some(CodeActionOrCommand::CodeAction(CodeAction {
        title,
        kind: Some(CodeActionKind::QUICKFIX),
        is_preferred: Some(true),
        edit: Some(source_edit(view, path, edits).ok()?.into()),
        ..CodeAction::default()
    }))
}
