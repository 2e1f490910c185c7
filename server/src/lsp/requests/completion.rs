//! `textDocument/completion`: the keywords of annotations. Solidity itself is left to other extensions.

use crate::lsp::view::View;
use bellwether::compile::annotation_completions;
use std::path::Path;
use tower_lsp_server::ls_types::{
    CompletionItem, CompletionItemKind, CompletionResponse, CompletionTextEdit, Position, Range, TextEdit,
};

pub(crate) fn completions(view: &View, path: &Path, at: Position) -> Option<CompletionResponse> {
    let (typed, words) = annotation_completions(&view.documents.line_before(path, at)?)?;
    let range = Range::new(Position::new(at.line, at.character.checked_sub(typed as u32)?), at);
    let item = |(word, detail): &(&str, &str)| CompletionItem {
        label: (*word).to_owned(),
        kind: Some(CompletionItemKind::KEYWORD),
        detail: Some((*detail).to_owned()),
        text_edit: Some(CompletionTextEdit::Edit(TextEdit::new(range, (*word).to_owned()))),
        ..CompletionItem::default()
    };
    Some(CompletionResponse::Array(words.iter().map(item).collect()))
}
