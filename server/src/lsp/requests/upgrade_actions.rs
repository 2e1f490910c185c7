//! The quick fix for a finding that takes the base revision for a deployed version.

use super::world_actions::action;
use crate::lsp::{project::results::Results, requests::file_edits, view::View};
use bellwether_finding::{FileChange, Finding};
use bellwether_source::project::CONFIG_FILE;
use tower_lsp_server::ls_types::CodeActionOrCommand;

const TABLE: &str = "[upgrade]";
const ENTRY: &str = "from = \"none\"";

/// `None` for another finding, and if the settings name the deployed revision.
pub(super) fn nothing_deployed(view: &View, results: &Results, finding: &Finding) -> Option<CodeActionOrCommand> {
    let project = &results.compiled.as_ref()?.project;
    let path = project.root.join(CONFIG_FILE);
    let applies = finding.witness.base.is_some() && project.config.upgrade_from.is_none();
    if !applies || !view.capabilities.code_action_literals || path.is_symlink() {
        return None;
    }
    let before = file_edits::text(&view.documents, &path).ok()?;
    let after = with_entry(before.as_deref().unwrap_or_default())?;
    action(view, "Nothing is deployed yet".to_owned(), &[FileChange { path, before, after }])
}

/// `None` if the text has the table already, as unsaved settings may.
fn with_entry(text: &str) -> Option<String> {
    if text.lines().any(|line| line.trim_start_matches(['\u{feff}', ' ', '\t', '[']).starts_with("upgrade")) {
        return None;
    }
    let end = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let blank_lines = if text.is_empty() { 0 } else { 2 - usize::from(text.ends_with('\n')) };
    Some(format!("{text}{}{TABLE}{end}{ENTRY}{end}", end.repeat(blank_lines)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_is_appended_once() {
        assert_eq!(with_entry("").unwrap(), "[upgrade]\nfrom = \"none\"\n");
        assert_eq!(with_entry("seed = 1").unwrap(), "seed = 1\n\n[upgrade]\nfrom = \"none\"\n");
        assert_eq!(with_entry("seed = 1\r\n").unwrap(), "seed = 1\r\n\r\n[upgrade]\r\nfrom = \"none\"\r\n");
        assert_eq!(with_entry("[upgrade]\nfrom = \"v1\""), None);
    }
}
