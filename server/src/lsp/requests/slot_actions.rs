//! The quick fix for a slot constant that does not match its ERC-7201 id.

use super::quick_fix::quick_fix;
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
    let range = view.documents.tracker(&finding.path, text, None).locate(value)?.unedited()?;
    quick_fix(view, &finding.path, "Use the slot of the namespace's id".to_owned(), vec![TextEdit::new(range, literal)])
}
