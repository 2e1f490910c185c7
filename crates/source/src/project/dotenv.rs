//! Reads dotenv files. Those of a snapshot are [`DotenvFiles`] in memory, so that a killed process leaves no copy on disk.

use super::document;
use parking_lot::Mutex;
use std::{
    collections::BTreeMap,
    io,
    path::{Path, PathBuf},
};

/// The texts of all [`DotenvFiles`], by path.
static IN_MEMORY: Mutex<BTreeMap<PathBuf, String>> = Mutex::new(BTreeMap::new());

/// Dotenv files that projects read as if they were on disk, until this is dropped.
#[derive(Debug, Default)]
pub struct DotenvFiles(Vec<PathBuf>);

impl DotenvFiles {
    /// Whether a file is named like `.env`, `.env.local`, `.envrc` or `prod.env`.
    pub fn is_dotenv(file: &Path) -> bool {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        name.starts_with(".env") || name.ends_with(".env")
    }

    /// Adds a file at an absolute path.
    pub fn add(&mut self, file: PathBuf, text: String) {
        IN_MEMORY.lock().insert(file.clone(), text);
        self.0.push(file);
    }
}

impl Drop for DotenvFiles {
    fn drop(&mut self) {
        IN_MEMORY.lock().retain(|file, _| !self.0.contains(file));
    }
}

/// The text of a dotenv file; `None` if there is no such file.
pub(super) fn read(file: &Path) -> io::Result<Option<String>> {
    match in_memory(file) {
        Some(text) => Ok(Some(text)),
        None => file.is_file().then(|| document::read(file)).transpose(),
    }
}

pub(super) fn in_memory(file: &Path) -> Option<String> {
    IN_MEMORY.lock().get(file).cloned()
}
