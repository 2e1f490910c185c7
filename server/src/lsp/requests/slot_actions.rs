//! The quick fixes for a slot constant that does not match its ERC-7201 id, and for a variable that shifts stored ones.

use super::quick_fix::{quick_fix, unedited_range};
use crate::lsp::view::View;
use bellwether_finding::Finding;
use bellwether_upgrade::LayoutChecks;
use tower_lsp_server::ls_types::{CodeActionOrCommand, TextEdit};

/// `None` for another finding, and if the constant was edited since.
pub(super) fn right_constant(view: &View, finding: &Finding) -> Option<CodeActionOrCommand> {
    if !view.capabilities.code_action_literals {
        return None;
    }
    let (value, literal) = LayoutChecks::right_constant(finding)?;
    let text = &finding.harness.build.source(finding.violation.place.source).text;
    let range = unedited_range(view, &finding.path, text, value)?;
    quick_fix(view, &finding.path, "Use the slot of the namespace's id".to_owned(), vec![TextEdit::new(range, literal)])
}

/// `None` for another finding, and if one of the lines was edited since.
pub(super) fn move_to_end(view: &View, finding: &Finding) -> Option<CodeActionOrCommand> {
    let insertion = finding.proof.layout()?.insertion.as_ref().filter(|_| view.capabilities.code_action_literals)?;
    let source = finding.harness.build.source(insertion.source);
    let range = |span| unedited_range(view, &source.path, &source.text, span);
    let edits = insertion.edits.iter().map(|(span, new)| Some(TextEdit::new(range(*span)?, new.clone())));
    quick_fix(view, &source.path, format!("Move {} to the end", insertion.name), edits.collect::<Option<_>>()?)
}
