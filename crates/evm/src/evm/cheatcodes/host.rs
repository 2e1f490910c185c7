//! File system access control. A cheatcode reads a path only in a trusted workspace, and only within `fs_permissions`.

use super::{cheatcode::CheatCall, error::CheatError};
use bellwether_source::{
    project::{HostAccess, HostInput, decode_unicode, read_bytes},
    secrets,
};
use std::{
    io::ErrorKind,
    path::{Component, Path, PathBuf},
};

/// The gas per file system call, so that a loop of such calls terminates.
pub(super) const FILE_GAS: u64 = 2_000;

/// The test's host permissions.
pub(super) fn access<'a>(call: &'a CheatCall<'_>) -> Result<&'a HostAccess, CheatError> {
    let untrusted = || format!("files are read only in a trusted workspace{}", bellwether_fork::fork::TRUST_REMEDY);
    call.chain().host.as_deref().ok_or_else(|| CheatError::Unsupported(untrusted().into()))
}

/// The resolved form of a path, if it may be read.
pub(super) fn readable(call: &mut CheatCall<'_>, path: &str) -> Result<PathBuf, CheatError> {
    call.charge(FILE_GAS)?;
    let host = access(call)?;
    let resolved = allowed(host, Path::new(path))
        .ok_or_else(|| CheatError::new(format!("the path {path} is not allowed to be accessed for read operations")))?;
    host.reads.record(HostInput::Path(resolved.clone()));
    Ok(resolved)
}

/// The resolved path, if reading it is permitted. Symlinks are resolved first, so they cannot escape a permitted
/// directory.
pub(super) fn allowed(host: &HostAccess, path: &Path) -> Option<PathBuf> {
    let path = resolve(&host.root, path);
    let rules = host.permissions.iter().map(|(folder, readable)| (resolve(&host.root, folder), *readable));
    let (_, readable) = rules.filter(|(folder, _)| path.starts_with(folder)).max()?;
    readable.then_some(path)
}

/// An absolute path without links, `.` and `..`. It need not exist.
fn resolve(root: &Path, path: &Path) -> PathBuf {
    let path = root.join(path);
    dunce::canonicalize(&path).unwrap_or_else(|_| {
        path.components().fold(PathBuf::new(), |mut resolved, part| match part {
            Component::ParentDir => {
                resolved.pop();
                resolved
            }
            Component::Normal(_) => dunce::canonicalize(resolved.join(part)).unwrap_or_else(|_| resolved.join(part)),
            _ => resolved.join(part),
        })
    })
}

/// Reads a regular file.
pub(super) fn read(call: &mut CheatCall<'_>, path: &str) -> Result<Vec<u8>, CheatError> {
    let file = readable(call, path)?;
    let host = access(call)?;
    let bytes = read_bytes(&file).map_err(|error| match error.kind() {
        ErrorKind::NotFound if file.starts_with(resolve(&host.root, &host.out)) => {
            CheatError::Unsupported(format!("{path} is written by forge; run `forge build` first").into())
        }
        ErrorKind::FileTooLarge => CheatError::Unsupported(format!("{path}: {error}").into()),
        _ => CheatError::new(format!("failed to open file {path:?}: {error}")),
    })?;
    if let Ok(text) = decode_unicode(&bytes) {
        let build = call.build();
        let sources = build.into_iter().flat_map(|build| &build.sources).map(|source| &*source.text);
        secrets::record_file(&host.readable, &file, &text, build.map_or("", |build| &build.id), sources);
    }
    call.charge(bytes.len() as u64 / 32)?;
    Ok(bytes)
}

/// Reads a file of UTF-8.
pub(super) fn read_text(call: &mut CheatCall<'_>, path: &str) -> Result<String, CheatError> {
    String::from_utf8(read(call, path)?)
        .map_err(|_| CheatError::new(format!("{path} is not UTF-8; use readFileBinary")))
}

/// Reads a JSON file.
pub(super) fn read_json(call: &mut CheatCall<'_>, path: &str) -> Result<serde_json::Value, CheatError> {
    let text = decode_unicode(&read(call, path)?).map_err(CheatError::context(path))?;
    serde_json::from_str(&text).map_err(CheatError::context(path))
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn paths_cannot_leave_the_permitted_folders() {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().to_owned();
        std::fs::create_dir_all(root.join("data/private")).unwrap();
        std::os::unix::fs::symlink(&root, root.join("data/up")).unwrap();
        let permissions = vec![("./data".into(), true), ("data/private".into(), false)];
        let host = HostAccess { root, permissions, ..HostAccess::default() };
        for path in ["data", "data/a", "./data/private/../a", "data/up/data/a"] {
            assert!(allowed(&host, Path::new(path)).is_some(), "{path}");
        }
        for path in ["", "database", "data/../a", "data/private/a", "data/up/a", "data/missing/../up/a"] {
            assert_eq!(allowed(&host, Path::new(path)), None, "{path}");
        }
    }
}
