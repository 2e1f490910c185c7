//! The quick fix for a finding that takes the base revision for a deployed version.

use super::world_actions::action;
use crate::lsp::client::edit::{self};
use crate::lsp::{project::results::Results, view::View};
use bellwether_finding::Finding;
use bellwether_source::project::CONFIG_FILE;
use bellwether_source::writes::FileChange;
use toml_edit::{DocumentMut, Table};
use tower_lsp_server::ls_types::CodeActionOrCommand;

/// `None` for another finding, and if the settings name the deployed revision.
pub(super) fn nothing_deployed(view: &View, results: &Results, finding: &Finding) -> Option<CodeActionOrCommand> {
    let project = &results.compiled.as_ref()?.project;
    let path = project.root.join(CONFIG_FILE);
    let applies = finding.proof.base.is_some() && project.config.upgrade_from.is_none();
    if !applies || !view.capabilities.code_action_literals || path.is_symlink() {
        return None;
    }
    let before = edit::text(&view.documents, &path).ok()?;
    let after = with_entry(before.as_deref().unwrap_or_default())?;
    action(view, "Nothing is deployed yet".to_owned(), &[FileChange { path, before, after }])
}

/// `None` if the text is not TOML or has the table already, as unsaved settings may.
fn with_entry(text: &str) -> Option<String> {
    // toml_edit writes only LF.
    let mut document: DocumentMut = text.replace("\r\n", "\n").parse().ok()?;
    if document.contains_key("upgrade") {
        return None;
    }
    let mut table = Table::from_iter([("from", "none")]);
    // Comments at the end stay with the table above them.
    let comments = document.trailing().as_str()?;
    table.decor_mut().set_prefix(if text.is_empty() { String::new() } else { format!("{comments}\n") });
    document.set_trailing("");
    document.insert("upgrade", table.into());
    Some(document.to_string().replace('\n', if text.contains("\r\n") { "\r\n" } else { "\n" }))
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
        assert_eq!(with_entry("\u{feff}upgrade.from = \"v1\""), None);
        assert_eq!(with_entry("[fuzz"), None);
    }

    #[test]
    fn comments_stay_in_place() {
        let text = "# Ours\n[b]\nx = 1 # One\n\n[a]\n# y = 2\n";
        assert_eq!(with_entry(text).unwrap(), format!("{text}\n[upgrade]\nfrom = \"none\"\n"));
    }
}
