//! Collects the files of a folder that cannot be used, for one warning of each kind.

use super::{folder::Listed, record::RecordError};
use std::path::{Path, PathBuf};

/// Each file with its problem.
#[derive(Default)]
pub(super) struct SkippedFiles {
    damaged: Vec<(PathBuf, String)>,
    newer: Vec<(PathBuf, String)>,
}

impl SkippedFiles {
    /// The text of a file; `None` if it vanished, or cannot be read.
    pub(super) fn read(&mut self, file: &Listed) -> Option<String> {
        match file.read() {
            Ok(text) => Some(text),
            // Another server has just deleted it.
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => None,
            Err(error) => {
                self.damaged.push((file.path.clone(), error.to_string()));
                None
            }
        }
    }

    pub(super) fn add(&mut self, file: &Listed, error: &RecordError) {
        let files = match error {
            RecordError::Newer(format) if format.is_whole_number() => &mut self.newer,
            RecordError::Newer(_) | RecordError::Damaged(_) => &mut self.damaged,
        };
        files.push((file.path.clone(), error.to_string()));
    }

    pub(super) fn warnings(&self, folder: &Path) -> impl Iterator<Item = String> {
        let damaged = warning(folder, &self.damaged, "damaged or not written by Bellwether");
        damaged.into_iter().chain(warning(folder, &self.newer, "from a later release"))
    }
}

fn warning(folder: &Path, files: &[(PathBuf, String)], reason: &str) -> Option<String> {
    let (path, problem) = files.first()?;
    let files = match files.len() {
        1 => "1 file that is".to_owned(),
        count => format!("{count} files that are"),
    };
    let first = path.strip_prefix(folder).unwrap_or(path).display();
    Some(format!("{} has {files} {reason}, and left alone; the first: {first}: {problem}", folder.display()))
}
