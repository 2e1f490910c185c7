//! Quick fixes for a comment that is nearly an annotation, for a misspelt name or a missing `;` in one, and for one that follows `@inheritdoc`.

use super::quick_fix::quick_fix;
use crate::lsp::{annotation_errors, view::View};
use bellwether_source::compile::AnnotationFix;
use std::path::Path;
use tower_lsp_server::ls_types::{CodeActionOrCommand, Range, TextEdit};

/// The fixes for the annotations on the lines of a range.
pub(super) fn actions(view: &View, path: &Path, range: Range) -> Vec<CodeActionOrCommand> {
    let Some(document) = view.documents.get(path).filter(|_| view.capabilities.code_action_literals) else {
        return Vec::new();
    };
    let text = document.text();
    let mut fixes = AnnotationFix::of_near_misses(&text);
    fixes.extend(AnnotationFix::of_inherited_documentation(&text));
    let mut actions = offered(view, path, range, &text, fixes);
    for build in view.projects.iter().filter_map(|project| Some(&project.compiled.as_ref()?.build)) {
        for error in annotation_errors::of_file(build, &view.documents, path) {
            let fix = AnnotationFix::of_error(&error.text, error.span, &error.message);
            actions.extend(offered(view, path, range, &error.text, Vec::from_iter(fix)));
        }
    }
    actions
}

/// The actions for the fixes in a version of the text, unless their annotations were edited since.
fn offered(view: &View, path: &Path, range: Range, text: &str, fixes: Vec<AnnotationFix>) -> Vec<CodeActionOrCommand> {
    let tracker = view.documents.tracker(path, text, None);
    let action = |AnnotationFix { span, title, edits }| {
        tracker
            .locate(span)?
            .unedited()
            .filter(|at| at.start.line <= range.end.line && range.start.line <= at.end.line)?;
        let edits = edits.into_iter().map(|(span, new)| Some(TextEdit::new(tracker.locate(span)?.range, new)));
        quick_fix(view, path, title, edits.collect::<Option<_>>()?)
    };
    fixes.into_iter().filter_map(action).collect()
}
