//! The download cache of the tests: `BELLWETHER_TEST_CACHE`, or else a folder in the platform's cache.

use bellwether_source::compile::default_cache;
use std::{
    fs::File,
    path::{Path, PathBuf},
};

/// The cache folder, created if it is missing.
pub fn cache() -> PathBuf {
    let cache = std::env::var_os("BELLWETHER_TEST_CACHE").map_or_else(|| default_cache().join("tests"), PathBuf::from);
    std::fs::create_dir_all(&cache).unwrap();
    cache
}

/// Takes a lock across all test processes, until the file is dropped.
pub fn lock(name: &str) -> File {
    let file = File::create(cache().join(format!("{name}.lock"))).unwrap();
    file.lock().unwrap();
    file
}

/// The folder in which tests store solc's outputs, by a hash of the compiler and the input.
pub fn solc_outputs() -> PathBuf {
    cache().join("solc-outputs")
}

/// Writes an executable unless it is up to date. It is renamed into place, so that it never runs while open for
/// writing.
pub fn provide_script(path: &Path, text: &str) {
    let _lock = lock("scripts");
    if std::fs::read_to_string(path).is_ok_and(|present| present == text) {
        return;
    }
    let folder = path.parent().unwrap();
    std::fs::create_dir_all(folder).unwrap();
    let file = tempfile::NamedTempFile::new_in(folder).unwrap().into_temp_path();
    std::fs::write(&file, text).unwrap();
    #[cfg(unix)]
    std::fs::set_permissions(&file, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    file.persist(path).unwrap();
}
