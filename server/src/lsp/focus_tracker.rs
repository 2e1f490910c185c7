//! [`FocusTracker`] tracks the file in the active editor and the file that changed last. LSP does not report the active
//! editor, so it is inferred from requests until the client sends `bellwether/activeEditor`.

use super::uri::path_of;
use bellwether_campaign::Focus;
use serde::Deserialize;
use std::path::{Path, PathBuf};
use tower_lsp_server::ls_types::Uri;

/// The notification by which a client names the file in its active editor.
pub(super) const ACTIVE_EDITOR: &str = "bellwether/activeEditor";

/// The parameters of `bellwether/activeEditor`.
#[derive(Debug, Deserialize)]
pub(super) struct ActiveEditor {
    /// The file; `None` if no editor is active.
    #[serde(default)]
    uri: Option<Uri>,
}

/// The files that the user works on.
#[derive(Debug, Default)]
pub(super) struct FocusTracker {
    focus: Focus,
    /// Whether the client reports the active editor.
    is_reported: bool,
}

impl FocusTracker {
    /// The resulting focus.
    pub(super) fn focus(&self) -> &Focus {
        &self.focus
    }

    /// Records the active editor that the client reports. An editor without a file counts as none.
    pub(super) fn set_active(&mut self, editor: &ActiveEditor) {
        self.is_reported = true;
        self.focus.looked = editor.uri.as_ref().and_then(path_of);
    }

    /// Infers the active editor from a message that clients send only for visible files.
    pub(super) fn notice(&mut self, path: &Path) {
        if !self.is_reported && self.focus.looked.as_deref() != Some(path) {
            self.focus.looked = Some(path.to_owned());
        }
    }

    /// Replaces the path of the active editor's file with another spelling of it.
    pub(super) fn respell(&mut self, spelling: impl Fn(&Path) -> PathBuf) {
        self.focus.looked = self.focus.looked.as_deref().map(spelling);
    }

    /// Records that a file was closed.
    pub(super) fn closed(&mut self, path: &Path) {
        if !self.is_reported && self.focus.looked.as_deref() == Some(path) {
            self.focus.looked = None;
        }
    }

    /// Records that a file was written.
    pub(super) fn changed(&mut self, path: PathBuf) {
        self.focus.changed = Some(path);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn looked(focus_tracker: &FocusTracker) -> Option<&str> {
        focus_tracker.focus().looked.as_deref().and_then(Path::to_str)
    }

    fn set_active(focus_tracker: &mut FocusTracker, params: Value) {
        focus_tracker.set_active(&serde_json::from_value(params).unwrap());
    }

    #[test]
    fn active_editor_is_inferred_until_reported() {
        let (a, b) = (Path::new("/p/A.sol"), Path::new("/p/B.sol"));
        let mut focus_tracker = FocusTracker::default();
        assert_eq!(looked(&focus_tracker), None);
        focus_tracker.notice(a);
        focus_tracker.notice(b);
        assert_eq!(looked(&focus_tracker), Some("/p/B.sol"));
        focus_tracker.closed(a);
        assert_eq!(looked(&focus_tracker), Some("/p/B.sol"));
        focus_tracker.closed(b);
        assert_eq!(looked(&focus_tracker), None);

        set_active(&mut focus_tracker, json!({ "uri": "file:///p/A.sol" }));
        focus_tracker.notice(b);
        focus_tracker.closed(a);
        assert_eq!(looked(&focus_tracker), Some("/p/A.sol"));
        for nothing in [json!({ "uri": null }), json!({ "uri": "untitled:1" }), json!({})] {
            set_active(&mut focus_tracker, json!({ "uri": "file:///p/A.sol" }));
            set_active(&mut focus_tracker, nothing);
            assert_eq!(looked(&focus_tracker), None);
        }
    }
}
