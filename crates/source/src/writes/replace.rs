//! A [`Replacement`] is the new text of a user's file, ready to take its place. If anything fails, the old text stays whole.

use std::{
    fs::File,
    io::{self, ErrorKind, Seek, Write},
    path::{Path, PathBuf},
};
use tempfile::NamedTempFile;

/// How the names of files begin that are still being written.
pub const HALF_WRITTEN: &str = ".bellwether-tmp-";

pub(super) struct Replacement<'a> {
    /// The file, after symlinks.
    path: PathBuf,
    text: &'a str,
    /// The text beside the file; `None` if it has to be written in place.
    staged: Option<NamedTempFile>,
}

impl<'a> Replacement<'a> {
    /// An existing file keeps its permissions.
    pub(super) fn prepare(path: &Path, text: &'a str) -> io::Result<Self> {
        let Ok(path) = path.canonicalize() else {
            // The target of a dangling link is created.
            let staged = if path.is_symlink() { None } else { Some(stage(path, text)?) };
            return Ok(Self { path: path.to_owned(), text, staged });
        };
        let old = path.metadata()?;
        // A pipe or a terminal has no contents to protect.
        if !old.is_file() {
            return Ok(Self { path, text, staged: None });
        }
        // Fail for a read-only file, which a rename would replace.
        File::options().write(true).open(&path)?;
        let staged = match stage(&path, text) {
            Ok(staged) => {
                staged.as_file().set_permissions(old.permissions())?;
                staged.as_file().sync_all()?;
                Some(staged)
            }
            // The file is writable, but its folder is not.
            Err(error) if matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem) => None,
            Err(error) => return Err(error),
        };
        Ok(Self { path, text, staged })
    }

    pub(super) fn commit(self) -> io::Result<()> {
        let Some(staged) = self.staged else { return overwrite(&self.path, self.text) };
        match staged.persist(&self.path) {
            Ok(_) => Ok(()),
            // A bind-mounted file, as in a container, cannot be renamed over.
            Err(failed) if failed.error.kind() == ErrorKind::ResourceBusy => overwrite(&self.path, self.text),
            Err(failed) => Err(failed.error),
        }
    }
}

/// Writes in place. The file grows first, so that a full disk fails before any old byte is lost.
fn overwrite(path: &Path, text: &str) -> io::Result<()> {
    let mut file = File::options().write(true).create(true).truncate(false).open(path)?;
    if !file.metadata()?.is_file() {
        return file.write_all(text.as_bytes());
    }
    let old_length = file.seek(io::SeekFrom::End(0))?;
    let (head, tail) = text.as_bytes().split_at(text.len().min(old_length as usize));
    if let Err(error) = file.write_all(tail) {
        file.set_len(old_length)?;
        return Err(error);
    }
    file.rewind()?;
    file.write_all(head)?;
    file.set_len(text.len() as u64)
}

/// A temporary file beside `path`, with the permissions of an ordinary one. Its lock shows that its process is alive.
pub(super) fn stage(path: &Path, text: &str) -> io::Result<NamedTempFile> {
    let mut file =
        tempfile::Builder::new().prefix(HALF_WRITTEN).make_in(folder_of(path), |path| File::create_new(path))?;
    // Some file systems have no locks.
    let _ = file.as_file().try_lock();
    file.as_file_mut().write_all(text.as_bytes())?;
    Ok(file)
}

fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Checks, without changing anything, that a file can be written.
pub fn check_writable(path: &Path) -> io::Result<()> {
    match path.metadata() {
        // Opening a pipe would wait for its reader.
        Ok(there) if !there.is_file() && !there.is_dir() => Ok(()),
        Ok(_) => File::options().write(true).open(path).map(drop),
        Err(_) => tempfile::tempfile_in(folder_of(path)).map(drop),
    }
}

/// Removes the temporary files below a folder that a killed process has left.
pub fn remove_half_written(folder: &Path) {
    for entry in walkdir::WalkDir::new(folder).into_iter().flatten() {
        let is_ours = entry.file_type().is_file() && entry.file_name().to_string_lossy().starts_with(HALF_WRITTEN);
        if is_ours && File::open(entry.path()).is_ok_and(|file| file.try_lock().is_ok()) {
            let _ = std::fs::remove_file(entry.path());
        }
    }
}
