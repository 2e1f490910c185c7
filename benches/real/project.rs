//! A project's list of bugs, and copies of the project with some of the list's lines.

use crate::support::folders::copy_folder;
use serde::Deserialize;
use std::{cmp::Reverse, error::Error, fs, path::Path};

#[derive(Deserialize)]
pub(super) struct Project {
    pub(super) held_out: bool,
    /// The files and folders of its Solidity tests.
    pub(super) tests: Vec<String>,
    pub(super) bugs: Vec<Bug>,
}

#[derive(Deserialize)]
pub(super) struct Bug {
    pub(super) id: String,
    pub(super) contract: String,
    pub(super) rule: Edit,
    pub(super) fix: Vec<Edit>,
}

/// Replaces `delete` lines, from `line` of the original file on.
#[derive(Deserialize)]
pub(super) struct Edit {
    pub(super) file: String,
    line: usize,
    #[serde(default)]
    delete: usize,
    pub(super) insert: Option<String>,
}

/// Makes `copy` a copy of `original` with these edits, and without the paths in `left_out`.
pub(super) fn stage(
    original: &Path,
    copy: &Path,
    left_out: &[String],
    mut edits: Vec<&Edit>,
) -> Result<(), Box<dyn Error>> {
    if copy.exists() {
        fs::remove_dir_all(copy)?;
    }
    let is_wanted = |path: &Path| left_out.iter().all(|part| original.join(part) != path);
    copy_folder(original, copy, &is_wanted).map_err(|error| format!("{}: {error}", original.display()))?;
    edits.sort_by_key(|edit| Reverse((edit.line, edit.delete)));
    for edit in edits {
        let path = copy.join(&edit.file);
        let text = fs::read_to_string(&path).map_err(|error| format!("{}: {error}", edit.file))?;
        let mut lines = Vec::from_iter(text.split('\n'));
        let replaced = edit.line - 1..edit.line - 1 + edit.delete;
        if replaced.end > lines.len() {
            return Err(format!("{} is too short; check out the listed commit", edit.file).into());
        }
        lines.splice(replaced, edit.insert.as_deref());
        fs::write(path, lines.join("\n"))?;
    }
    Ok(())
}
