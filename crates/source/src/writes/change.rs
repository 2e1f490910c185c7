//! A [`FileChange`] is the new text of a user's file, with the text that it was made from.

use super::{error::WriteError, replace::Replacement};
use crate::secrets;
use bellwether_syntax::{Span, parses};
use std::{
    collections::BTreeSet,
    io::{self, ErrorKind},
    path::{Path, PathBuf},
};

/// A new or changed file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileChange {
    pub path: PathBuf,
    /// The text that was read, if the file exists.
    pub before: Option<String>,
    pub after: String,
}

impl FileChange {
    /// Applies replacements to a Solidity source. They must not overlap.
    ///
    /// # Errors
    ///
    /// If the source parses and the result does not.
    pub fn of_edits(path: &Path, before: &str, edits: &[(Span, String)]) -> Result<Self, WriteError> {
        let mut in_order = Vec::from_iter(edits);
        in_order.sort_by_key(|(span, _)| (span.start, span.end));
        let mut after = before.to_owned();
        for (span, new) in in_order.into_iter().rev() {
            after.replace_range(span.start as usize..span.end as usize, new);
        }
        if !parses(&after) && parses(before) {
            return Err(WriteError::Syntax(path.to_owned()));
        }
        Ok(Self { path: path.to_owned(), before: Some(before.to_owned()), after })
    }

    /// Checks that the change may be made to a file whose text is `current`.
    ///
    /// # Errors
    ///
    /// If that is not the text which the change was made from, or if the change adds a secret.
    pub fn check(&self, current: Option<&str>) -> Result<(), WriteError> {
        if current != self.before.as_deref() {
            let path = self.path.clone();
            return Err(if current.is_none() { WriteError::Deleted(path) } else { WriteError::Changed(path) });
        }
        match self.added_secret() {
            Some(label) => Err(WriteError::Secret { path: self.path.clone(), label }),
            None => Ok(()),
        }
    }

    /// The label of a secret on a new line. One that the user has written into the file is theirs to keep.
    pub fn added_secret(&self) -> Option<String> {
        if !secrets::is_in(&self.after) {
            return None;
        }
        let old_lines = BTreeSet::from_iter(self.before.iter().flat_map(|text| text.lines()));
        self.after.lines().filter(|line| !old_lines.contains(line)).find_map(secrets::label_in)
    }

    fn check_on_disk(&self) -> Result<(), WriteError> {
        // It was readable when the change was made.
        let current = read(&self.path).map_err(|_| WriteError::Changed(self.path.clone()))?;
        self.check(current.as_deref())
    }

    fn prepare(&self) -> io::Result<Replacement<'_>> {
        if let Some(folder) = self.path.parent() {
            std::fs::create_dir_all(folder)?;
        }
        Replacement::prepare(&self.path, &self.after)
    }

    fn failure(&self, error: io::Error) -> WriteError {
        WriteError::Io { path: self.path.clone(), error }
    }
}

/// Makes changes on disk, the last one first: a test needs its support file, which follows it.
///
/// # Errors
///
/// If one of them is [refused](FileChange::check) or cannot be written. Its file keeps its text.
pub fn save(changes: &[FileChange]) -> Result<(), WriteError> {
    changes.iter().try_for_each(FileChange::check_on_disk)?;
    let mut replacements = Vec::new();
    for change in changes.iter().rev() {
        replacements.push((change, change.prepare().map_err(|error| change.failure(error))?));
    }
    for (change, replacement) in replacements {
        // Preparing waits for the disk, and the user may save meanwhile.
        change.check_on_disk()?;
        replacement.commit().map_err(|error| change.failure(error))?;
    }
    Ok(())
}

/// The text of a file; `None` if it does not exist.
///
/// # Errors
///
/// On any other failure, since a caller that took the file for empty would overwrite it. The message is phrased to
/// follow the file's name.
pub fn read(path: &Path) -> Result<Option<String>, String> {
    let bytes = match std::fs::read(path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(format!("cannot be read ({error})")),
    };
    String::from_utf8(bytes).map(Some).map_err(|error| {
        let valid = &error.as_bytes()[..error.utf8_error().valid_up_to()];
        format!("is not UTF-8 (line {})", 1 + valid.iter().filter(|byte| **byte == b'\n').count())
    })
}
