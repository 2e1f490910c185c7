//! Merges two cache folders of one project. Files are moved, so that a finding that is cleared later does not return.

use std::{fs, io, path::Path};
use walkdir::WalkDir;

/// Moves everything but the compiled files, which are rebuilt. Links are not followed.
pub(super) fn merge(from: &Path, to: &Path) {
    let compiled = from.join("build");
    let entries = WalkDir::new(from).min_depth(1).into_iter().filter_entry(|it| it.path() != compiled);
    for file in entries.flatten().filter(|it| it.file_type().is_file()) {
        let Ok(name) = file.path().strip_prefix(from) else { continue };
        // Another process may be moving the same files.
        if let Err(error) = move_file(file.path(), &to.join(name))
            && error.kind() != io::ErrorKind::NotFound
        {
            tracing::warn!("{} cannot be moved to {}: {error}; make both writable", from.display(), to.display());
            return;
        }
    }
}

/// Of two files with one name, the newer stays.
fn move_file(from: &Path, to: &Path) -> io::Result<()> {
    let modified = |path: &Path| path.metadata().and_then(|it| it.modified()).ok();
    if modified(to) > modified(from) {
        return fs::remove_file(from);
    }
    fs::create_dir_all(to.parent().unwrap_or(to))?;
    fs::rename(from, to)
}
