//! [`Trust`] decides whether programs named by a workspace may run. The client's `trusted` option takes precedence,
//! then the user's stored answer; the default is untrusted. The user is asked once for each workspace that needs trust,
//! and the answer arrives as an event.

use bellwether_source::compile;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

/// The advice on how to grant trust.
pub(super) const REMEDY: &str = "To allow it, trust the workspace.";
/// The same for a client that cannot be asked.
const REMEDY_WITHOUT_PROMPT: &str =
    "If the editor has no such setting, set `trusted` to `true` in its `initializationOptions`.";

/// The possible answers.
pub(super) const YES: &str = "Trust";
pub(super) const NO: &str = "Don't Trust";

/// The trust decisions for all workspaces.
#[derive(Debug)]
pub(super) struct Trust {
    /// The client's `trusted` option, which applies to all workspaces.
    client_trust: Option<bool>,
    /// The folder of stored answers. A workspace cannot configure it.
    folder: PathBuf,
    answers: BTreeMap<PathBuf, bool>,
    /// The workspaces that the user has been asked or warned about since startup.
    raised: BTreeSet<PathBuf>,
}

impl Default for Trust {
    fn default() -> Self {
        Self {
            client_trust: None,
            folder: compile::default_cache().join("trust"),
            answers: BTreeMap::new(),
            raised: BTreeSet::new(),
        }
    }
}

impl Trust {
    /// Sets the `trusted` option from `initialize`.
    pub(super) fn set_client_trust(&mut self, client_trust: Option<bool>) {
        self.client_trust = client_trust;
    }

    pub(super) fn is_decided_by_client(&self) -> bool {
        self.client_trust.is_some()
    }

    /// Whether a workspace is trusted.
    pub(super) fn is_trusted(&mut self, workspace: &Path) -> bool {
        self.client_trust.or_else(|| self.answer_of(workspace)) == Some(true)
    }

    /// Whether to prompt the user about a workspace. True at most once per workspace.
    pub(super) fn raise(&mut self, workspace: &Path) -> bool {
        let is_open = self.client_trust.is_none() && self.answer_of(workspace).is_none();
        is_open && self.raised.insert(workspace.to_owned())
    }

    /// Remembers an answer.
    pub(super) fn set_answer(&mut self, workspace: &Path, trusted: bool) {
        self.answers.insert(workspace.to_owned(), trusted);
        let file = self.file_of(workspace);
        let text = json!({ "workspace": workspace, "trusted": trusted }).to_string();
        if let Err(error) = bellwether_source::writes::write_cache(&file, &text) {
            tracing::warn!("the answer cannot be kept in {}, so the question comes again: {error}", file.display());
        }
    }

    fn answer_of(&mut self, workspace: &Path) -> Option<bool> {
        if let Some(answer) = self.answers.get(workspace) {
            return Some(*answer);
        }
        let kept: Value = serde_json::from_str(&std::fs::read_to_string(self.file_of(workspace)).ok()?).ok()?;
        let answer = kept["trusted"].as_bool().filter(|_| kept["workspace"] == json!(workspace))?;
        self.answers.insert(workspace.to_owned(), answer);
        Some(answer)
    }

    /// The file for a workspace's answer. Separate files let several servers store answers concurrently.
    fn file_of(&self, workspace: &Path) -> PathBuf {
        // An answer covers only the path that the question named.
        let key = compile::folder_of_spelling(Path::new(""), workspace);
        self.folder.join(key.file_name().unwrap_or_default()).with_extension("json")
    }
}

/// The user's stored answer about a workspace, if any.
pub(crate) fn remembered_trust(workspace: &Path) -> Option<bool> {
    Trust::default().answer_of(workspace)
}

/// The trust prompt, which lists the blocked programs and settings.
pub(super) fn question(workspace: &Path, held_back: &[String]) -> String {
    format!(
        "Bellwether: do you trust the authors of {}? Until you do, its programs are not run, and its tests read no files, variables or forks. {}",
        workspace.display(),
        held_back.join(" ")
    )
}

/// The warning for an untrusted workspace, which lists the blocked programs and settings.
pub(super) fn warning<'a>(workspace: &Path, held_back: impl Iterator<Item = &'a String>) -> String {
    // Several projects may report the same item.
    let held_back: BTreeSet<&str> = held_back.map(String::as_str).collect();
    let held_back: Vec<&str> = held_back.into_iter().collect();
    format!("Bellwether: {} is not trusted. {} {REMEDY_WITHOUT_PROMPT}", workspace.display(), held_back.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trust(folder: &Path) -> Trust {
        Trust { folder: folder.to_owned(), ..Trust::default() }
    }

    #[test]
    fn workspace_is_untrusted_by_default() {
        let folder = tempfile::tempdir().unwrap();
        let (a, b) = (Path::new("/w/a"), Path::new("/w/b"));
        let mut trust = trust(folder.path());
        assert!(!trust.is_trusted(a));
        assert_eq!((trust.raise(a), trust.raise(a), trust.raise(b)), (true, false, true), "once for each");
        for (client_trust, trusted) in [(Some(true), true), (Some(false), false)] {
            trust.set_client_trust(client_trust);
            assert_eq!((trust.is_trusted(a), trust.raise(Path::new("/w/c"))), (trusted, false), "nobody is asked");
        }
    }

    #[test]
    fn answers_persist_and_the_client_overrides_them() {
        let folder = tempfile::tempdir().unwrap();
        let (a, b) = (Path::new("/w/a"), Path::new("/w/b"));
        let mut first = trust(folder.path());
        first.set_answer(a, true);
        first.set_answer(b, false);
        let mut next = trust(folder.path());
        assert_eq!((next.is_trusted(a), next.is_trusted(b), next.is_trusted(Path::new("/w"))), (true, false, false));
        assert_eq!((next.raise(a), next.raise(b)), (false, false));
        next.set_client_trust(Some(true));
        assert!(next.is_trusted(b));
        next.set_client_trust(Some(false));
        assert!(!next.is_trusted(a));
    }

    #[test]
    fn unreadable_answer_is_ignored() {
        let folder = tempfile::tempdir().unwrap();
        let workspace = Path::new("/w/a");
        let mut trust = trust(folder.path());
        for text in ["", "{\"trusted\":true}", "{\"workspace\":\"/w/b\",\"trusted\":true}", "[true]"] {
            std::fs::write(trust.file_of(workspace), text).unwrap();
            assert!(!trust.is_trusted(workspace), "{text}");
        }
    }
}
