//! Reads and atomically replaces files that belong to the user, such as test files and reports. Cache files are written
//! elsewhere.

use bellwether_source::secrets::mask_document;
use std::{
    fs::File,
    io::{self, ErrorKind, Write},
    path::Path,
};
use tempfile::NamedTempFile;

/// How the names of files begin that are still being written.
const HALF_WRITTEN: &str = ".bellwether-tmp-";

/// The text of a file; `None` if it does not exist.
///
/// # Errors
///
/// On any other failure, since a caller that took the file for empty would overwrite it. The message is phrased to
/// follow the file's name.
pub(crate) fn read(path: &Path) -> Result<Option<String>, String> {
    let bytes = match std::fs::read(path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(format!("cannot be read ({error})")),
    };
    String::from_utf8(bytes).map(Some).map_err(|error| {
        let line =
            1 + error.as_bytes()[..error.utf8_error().valid_up_to()].iter().filter(|byte| **byte == b'\n').count();
        format!("is not UTF-8 (line {line})")
    })
}

/// Checks, without changing anything, that the file which `option` names can be written.
pub(crate) fn check_output(option: &str, path: &Path) -> anyhow::Result<()> {
    let opened = match path.metadata() {
        // Opening a pipe would wait for its reader.
        Ok(there) if !there.is_file() && !there.is_dir() => return Ok(()),
        Ok(_) => File::options().write(true).open(path),
        Err(_) => {
            tempfile::tempfile_in(path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new(".")))
        }
    };
    let remedy = "give a writable file in an existing folder";
    opened
        .map(drop)
        .map_err(|error| anyhow::anyhow!("{option} {}: cannot be written: {error}; {remedy}", path.display()))
}

/// [Writes](write) a report, with its secrets masked.
pub(crate) fn write_report(path: &Path, text: &str) -> io::Result<()> {
    write(path, &mask_document(text, &[]))
}

/// Writes a file. An existing one is replaced atomically and keeps its permissions. Symlinks are followed.
///
/// # Errors
///
/// If the file cannot be written. The old text is then intact.
pub(crate) fn write(path: &Path, text: &str) -> io::Result<()> {
    let Ok(path) = path.canonicalize() else { return create(path, text) };
    // Fail for a read-only file, which the rename below would otherwise replace.
    let mut there = File::options().write(true).open(&path)?;
    let old = there.metadata()?;
    if !old.is_file() {
        // A pipe or a terminal has no contents to protect, so write directly.
        return there.write_all(text.as_bytes());
    }
    // Windows cannot rename over a file that is open.
    drop(there);
    let folder = path.parent().unwrap_or(Path::new("."));
    let mut new = match temporary_file(folder) {
        Ok(new) => new,
        // The file is writable, but its folder is not.
        Err(error) if matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem) => {
            return std::fs::write(&path, text);
        }
        Err(error) => return Err(error),
    };
    new.write_all(text.as_bytes())?;
    new.as_file().set_permissions(old.permissions())?;
    new.as_file().sync_all()?;
    match new.persist(&path) {
        Ok(_) => Ok(()),
        // A bind-mounted file, as in a container, cannot be renamed over. The temporary file showed that the text fits.
        Err(error) if error.error.kind() == ErrorKind::ResourceBusy => std::fs::write(&path, text),
        Err(error) => Err(error.error),
    }
}

/// Writes a new file, which appears only when it is complete.
fn create(path: &Path, text: &str) -> io::Result<()> {
    // The target of a dangling link is created.
    if path.is_symlink() {
        return std::fs::write(path, text);
    }
    let mut new =
        temporary_file(path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new(".")))?;
    new.write_all(text.as_bytes())?;
    new.persist(path).map(drop).map_err(|error| error.error)
}

/// A temporary file with the permissions of an ordinary one. Its lock shows that its process is alive.
fn temporary_file(folder: &Path) -> io::Result<NamedTempFile> {
    let file = tempfile::Builder::new().prefix(HALF_WRITTEN).make_in(folder, |path| File::create_new(path))?;
    // Some file systems have no locks.
    let _ = file.as_file().try_lock();
    Ok(file)
}

/// Removes the temporary files below a folder that a killed process has left.
pub(crate) fn remove_half_written(folder: &Path) {
    for entry in walkdir::WalkDir::new(folder).into_iter().flatten() {
        let is_ours = entry.file_type().is_file() && entry.file_name().to_string_lossy().starts_with(HALF_WRITTEN);
        if is_ours && File::open(entry.path()).is_ok_and(|file| file.try_lock().is_ok()) {
            let _ = std::fs::remove_file(entry.path());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_missing_file_reads_as_none() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("A.t.sol");
        assert_eq!(read(&file), Ok(None));
        std::fs::write(&file, "").unwrap();
        assert_eq!(read(&file), Ok(Some(String::new())));
        std::fs::write(&file, b"// one\n// caf\xe9\n").unwrap();
        assert_eq!(read(&file), Err("is not UTF-8 (line 2)".to_owned()));
        let why = read(folder.path()).unwrap_err();
        assert!(why.starts_with("cannot be read ("), "{why}");
    }

    #[test]
    fn write_creates_or_replaces_and_leaves_no_temporary_file() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("A.t.sol");
        for text in ["one", "two"] {
            write(&file, text).unwrap();
            assert_eq!(read(&file), Ok(Some(text.to_owned())));
        }
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1);
    }

    #[test]
    fn only_the_temporary_files_of_dead_processes_are_removed() {
        let folder = tempfile::tempdir().unwrap();
        let (dead, own) = (folder.path().join(format!("{HALF_WRITTEN}a")), folder.path().join(".tmp-of-the-user"));
        [&dead, &own].iter().for_each(|path| std::fs::write(path, "").unwrap());
        let alive = temporary_file(folder.path()).unwrap();
        remove_half_written(folder.path());
        assert_eq!([dead.as_path(), own.as_path(), alive.path()].map(Path::exists), [false, true, true]);
    }

    #[cfg(unix)]
    #[test]
    fn write_keeps_permissions_and_symlinks_and_respects_read_only() {
        use std::os::unix::fs::{PermissionsExt, symlink};
        let folder = tempfile::tempdir().unwrap();
        let (file, link) = (folder.path().join("A.t.sol"), folder.path().join("link"));
        std::fs::write(&file, "old").unwrap();
        std::fs::set_permissions(&file, PermissionsExt::from_mode(0o640)).unwrap();
        symlink(&file, &link).unwrap();
        write(&link, "new").unwrap();
        assert!(link.is_symlink());
        assert_eq!(read(&file), Ok(Some("new".to_owned())));
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o640);

        std::fs::set_permissions(&file, PermissionsExt::from_mode(0o440)).unwrap();
        // Root can write it regardless.
        let may = File::options().write(true).open(&file).is_ok();
        assert_eq!(write(&file, "newer").is_ok(), may);
        assert_eq!(read(&file), Ok(Some(if may { "newer" } else { "new" }.to_owned())));
    }
}
