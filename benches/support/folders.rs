//! Copies of the projects that benchmarks change.

use std::{fs, path::Path};

/// Copies the wanted files and folders below `from`.
pub fn copy_folder(from: &Path, to: &Path, is_wanted: &dyn Fn(&Path) -> bool) -> std::io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let path = entry.path();
        if !is_wanted(&path) {
            continue;
        }
        if path.is_dir() {
            copy_folder(&path, &to.join(entry.file_name()), is_wanted)?;
        } else if path.is_file() {
            fs::copy(&path, to.join(entry.file_name()))?;
        }
    }
    Ok(())
}
