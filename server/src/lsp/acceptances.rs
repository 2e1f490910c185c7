//! The edits that comments accept, and how an acceptance is undone.

use super::{
    client::{
        capabilities::Capabilities,
        edit::{CheckedEdit, SourceEdits, existing_text},
    },
    documents::Documents,
};
use bellwether_diff::Acceptance;
use std::{fmt, path::PathBuf, time::Instant};
use tower_lsp_server::ls_types::TextEdit;

/// The comments above one declaration.
#[derive(Debug, Clone)]
pub(super) struct AcceptedEdit {
    path: PathBuf,
    declaration: Option<String>,
    /// When a build first had one of them.
    pub(super) since: Instant,
}

impl AcceptedEdit {
    pub(super) fn of(acceptance: &Acceptance, since: Instant) -> Self {
        Self { path: acceptance.path.clone(), declaration: acceptance.declaration.clone(), since }
    }

    fn has(&self, acceptance: &Acceptance) -> bool {
        self.path == acceptance.path && self.declaration == acceptance.declaration
    }

    /// The edit that deletes its comments from the current text.
    pub(super) fn undo(&self, documents: &Documents, capabilities: Capabilities) -> Result<CheckedEdit, String> {
        if !capabilities.apply_edit {
            return Err("the editor applies no edits; delete the comment yourself".to_owned());
        }
        let text = existing_text(documents, &self.path)?.into();
        let own = Acceptance::all_in(&self.path, &text).into_iter().filter(|acceptance| self.has(acceptance));
        let deletion = |it: Acceptance| Some(TextEdit::new(documents.range(&text, it.removal?), String::new()));
        let edits: Vec<_> =
            own.map(deletion).collect::<Option<_>>().ok_or("its comment says more than that; edit it yourself")?;
        if edits.is_empty() {
            return Err("its comment is gone already; save the file".to_owned());
        }
        CheckedEdit::of_sources(documents, capabilities, [SourceEdits { path: &self.path, edits }])
    }
}

impl fmt::Display for AcceptedEdit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let subject = self.declaration.as_ref().map(|name| format!(" of {name}")).unwrap_or_default();
        write!(f, "the acceptance{subject} in {}", self.path.file_name().unwrap_or_default().display())
    }
}

/// A project's accepted edits, the oldest first.
#[derive(Debug, Default)]
pub(super) struct AcceptanceOrder(Vec<AcceptedEdit>);

impl AcceptanceOrder {
    /// Takes the comments of a build that its baseline lacks.
    pub(super) fn update(&mut self, live: &[Acceptance], now: Instant) {
        self.0.retain(|edit| live.iter().any(|acceptance| edit.has(acceptance)));
        for acceptance in live {
            if !self.0.iter().any(|edit| edit.has(acceptance)) {
                self.0.push(AcceptedEdit::of(acceptance, now));
            }
        }
    }

    pub(super) fn last(&self) -> Option<&AcceptedEdit> {
        self.0.last()
    }
}
