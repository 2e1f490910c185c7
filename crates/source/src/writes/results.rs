//! Writes the files that belong to Bellwether: the outputs that the user has asked for, and caches. Each is replaced atomically.

use super::{error::WriteError, replace::Replacement};
use crate::secrets::mask_document;
use std::{
    io::{self, Write},
    path::Path,
};

/// Writes a report or an export, with its secrets masked.
pub fn write_output(path: &Path, text: &str) -> Result<(), WriteError> {
    let masked = mask_document(text, &[]);
    let written = Replacement::prepare(path, &masked).and_then(Replacement::commit);
    written.map_err(|error| WriteError::Io { path: path.to_owned(), error })
}

/// Writes a file of a cache or a corpus, with its secrets masked. Creates its folder.
pub fn write_cache(path: &Path, text: &str) -> io::Result<()> {
    write_source_cache(path, &mask_document(text, &[]))
}

/// Like [`write_cache`], for sources and the compiler's output. A mask would change code, so the caller leaves out
/// the output of a source with a secret.
pub fn write_source_cache(path: &Path, text: &str) -> io::Result<()> {
    let folder = path.parent().unwrap_or(Path::new("."));
    std::fs::create_dir_all(folder)?;
    let mut file = tempfile::NamedTempFile::new_in(folder)?;
    file.write_all(text.as_bytes())?;
    file.persist(path)?;
    Ok(())
}
