//! `textDocument/completion`: the keywords, names and common rules in annotations. Solidity itself is left to other extensions.

use crate::lsp::view::View;
use bellwether_source::compile::{NameKind, annotation_completions, annotation_snippets};
use std::path::Path;
use tower_lsp_server::ls_types::{
    CompletionItem, CompletionItemKind, CompletionResponse, CompletionTextEdit, InsertTextFormat, Position, Range,
    TextEdit,
};

pub(crate) fn completions(view: &View, path: &Path, at: Position) -> Option<CompletionResponse> {
    let (text, cursor) = view.documents.text_at(path, at)?;
    let (typed, names) = annotation_completions(&text, cursor, imported_texts(view, path))?;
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
    let snippets = annotation_snippets(&text, cursor).iter().filter(|_| view.capabilities.snippets);
    let snippets = snippets.map(|(title, snippet)| CompletionItem {
        label: (*title).to_owned(),
        kind: Some(CompletionItemKind::SNIPPET),
        insert_text_format: Some(InsertTextFormat::SNIPPET),
        text_edit: Some(CompletionTextEdit::Edit(TextEdit::new(range, (*snippet).to_owned()))),
        ..CompletionItem::default()
    });
    Some(CompletionResponse::Array(items.chain(snippets).collect()))
}

/// The compiled texts that may declare a name. The file's own imports come first, but it may have gained some since.
pub(super) fn imported_texts<'a>(view: &'a View, path: &'a Path) -> impl Iterator<Item = &'a str> {
    let builds = view.projects.iter().filter_map(|project| Some(&project.compiled.as_ref()?.build));
    builds.flat_map(move |build| {
        let own = build.source_at(path).into_iter().flat_map(|id| build.imported_by(id));
        own.map(|id| &*build.source(id).text).chain(build.sources.iter().map(|source| &*source.text))
    })
}
