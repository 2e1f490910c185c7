//! `textDocument/completion`: the keywords and names in annotations. Solidity itself is left to other extensions.

use crate::lsp::view::View;
use bellwether_source::compile::{NameKind, annotation_completions};
use std::path::Path;
use tower_lsp_server::ls_types::{
    CompletionItem, CompletionItemKind, CompletionResponse, CompletionTextEdit, Position, Range, TextEdit,
};

pub(crate) fn completions(view: &View, path: &Path, at: Position) -> Option<CompletionResponse> {
    let (text, cursor) = view.documents.text_at(path, at)?;
    // The file's own imports come first, but it may have gained some since it last compiled.
    let builds = view.projects.iter().filter_map(|project| Some(&project.compiled.as_ref()?.build));
    let imported = builds.flat_map(|build| {
        let own = build.source_at(path).into_iter().flat_map(|id| build.imported_by(id));
        own.map(|id| &*build.source(id).text).chain(build.sources.iter().map(|source| &*source.text))
    });
    let (typed, names) = annotation_completions(&text, cursor, imported)?;
    let range = Range::new(Position::new(at.line, at.character.checked_sub(typed as u32)?), at);
    let items = names.into_iter().enumerate().map(|(rank, it)| CompletionItem {
        label: it.name.to_owned(),
        kind: Some(match it.kind {
            NameKind::Keyword => CompletionItemKind::KEYWORD,
            NameKind::Variable => CompletionItemKind::VARIABLE,
            NameKind::Function => CompletionItemKind::FUNCTION,
            NameKind::Type => CompletionItemKind::CLASS,
        }),
        detail: Some(it.detail).filter(|it| !it.is_empty()),
        sort_text: Some(format!("{rank:05}")),
        text_edit: Some(CompletionTextEdit::Edit(TextEdit::new(range, it.name.to_owned()))),
        ..CompletionItem::default()
    });
    Some(CompletionResponse::Array(items.collect()))
}
