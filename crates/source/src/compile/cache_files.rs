//! Removes the temporary files that killed processes have left in a cache.

use std::{path::Path, time::Duration};

/// The prefix of the folder that an interrupted install leaves behind.
pub(super) const STAGED: &str = "install-";
/// The prefix of files that an interrupted write leaves behind.
const HALF_WRITTEN: &str = ".tmp";
/// The age at which a temporary file counts as abandoned. A heuristic.
const ABANDONED: Duration = Duration::from_secs(60 * 60);

/// Removes abandoned temporary files from a cache folder. Recent ones may still be in use.
pub fn sweep(folder: &Path) {
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        let name = entry.file_name();
        let name = name.to_string_lossy();
        let age = entry.metadata().and_then(|metadata| metadata.modified()).map(|at| at.elapsed().unwrap_or_default());
        if !(name.starts_with(STAGED) || name.starts_with(HALF_WRITTEN)) || !age.is_ok_and(|age| age > ABANDONED) {
            continue;
        }
        let path = entry.path();
        let removed = if path.is_dir() { std::fs::remove_dir_all(&path) } else { std::fs::remove_file(&path) };
        if let Err(error) = removed {
            tracing::debug!(path = %path.display(), %error, "cannot be removed");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn only_abandoned_temporary_files_are_removed() {
        let folder = tempfile::tempdir().unwrap();
        let long_ago = std::time::SystemTime::now() - std::time::Duration::from_secs(24 * 60 * 60);
        for (name, modified) in [
            (".tmpOld", Some(long_ago)),
            (".tmpNew", None),
            ("old.json", Some(long_ago)),
            ("install-1", Some(long_ago)),
        ] {
            let file = std::fs::File::create(folder.path().join(name)).unwrap();
            modified.map_or(Ok(()), |at| file.set_modified(at)).unwrap();
        }
        sweep(folder.path());
        let left = std::fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().file_name());
        assert_eq!(left.collect::<BTreeSet<_>>(), [".tmpNew", "old.json"].map(Into::into).into());
    }
}
