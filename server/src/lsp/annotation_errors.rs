//! The errors in a file's annotations: the compiler's for those that are unchanged since the build, and for the others those
//! that show in the text.

use super::documents::Documents;
use bellwether_source::compile::{AnnotationFix, Build, Span, annotation_mistakes, wrong_word};
use std::{collections::BTreeSet, path::Path, sync::Arc};
use tower_lsp_server::ls_types::Range;

pub(super) struct AnnotationError {
    /// The text that `span` is in.
    pub(super) text: Arc<str>,
    /// The annotation.
    pub(super) span: Span,
    /// The current place of the wrong word.
    pub(super) range: Range,
    pub(super) message: String,
    /// Whether it may be an ordinary comment.
    pub(super) is_near_miss: bool,
}

pub(super) fn of_file(build: &Build, documents: &Documents, path: &Path) -> Vec<AnnotationError> {
    let mut errors = compiled(build, documents, path);
    let built = build.source_at(path).map(|id| &*build.source(id).text);
    let Some(text) = documents.get(path).map(|document| Arc::<str>::from(document.text())) else { return errors };
    // A file that has not compiled may import names that the build lacks.
    if built.is_none_or(|built| built == &*text) {
        return errors;
    }
    let others = build.sources.iter().filter(|source| source.path != path).map(|source| &*source.text);
    let near_misses = near_misses(&text);
    for (span, message) in annotation_mistakes(&text, others) {
        let is_near_miss = near_misses.contains(&span);
        let range = documents.range(&text, if is_near_miss { span } else { wrong_word(&text, span, &message) });
        if errors.iter().all(|known| known.range.start.line != range.start.line) {
            let message = format!("invalid annotation: {message}");
            errors.push(AnnotationError { text: text.clone(), span, range, message, is_near_miss });
        }
    }
    errors
}

fn near_misses(text: &str) -> BTreeSet<Span> {
    AnnotationFix::of_near_misses(text).iter().map(|fix| fix.span).collect()
}

fn compiled(build: &Build, documents: &Documents, path: &Path) -> Vec<AnnotationError> {
    let mut errors = build.annotation_errors();
    errors.retain(|((source, _), _)| build.source(*source).path == path);
    let Some(text) = errors.first().map(|((source, _), _)| &build.source(*source).text) else { return Vec::new() };
    let near_misses = near_misses(text);
    let tracker = documents.tracker(path, text, None);
    let placed = errors.into_iter().filter_map(|((_, span), message)| {
        let is_near_miss = near_misses.contains(&span);
        let whole = tracker.locate(span)?.unedited()?;
        let range = if is_near_miss { whole } else { tracker.locate(wrong_word(text, span, &message))?.range };
        Some(AnnotationError { text: text.clone(), span, range, message, is_near_miss })
    });
    placed.collect()
}
