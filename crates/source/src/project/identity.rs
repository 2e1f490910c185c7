//! A [`FileIdentity`] decides whether two paths name one file or folder. Paths keep the user's spelling everywhere else, and
//! are compared through this type where they come from different sources: an editor, an import, git or an earlier run.
//! It grants no access: the checks of an untrusted workspace resolve a path when they use it.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::OnceLock,
};

/// A path as the file system spells it: absolute, without symbolic links, in the stored case and with native separators.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileIdentity(PathBuf);

impl FileIdentity {
    /// The identity of a path. A part that does not exist, such as a file of the base revision, is kept as written.
    pub fn of(path: &Path) -> Self {
        let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
        let real = path
            .ancestors()
            .find_map(|ancestor| Some(joined(&ancestor.canonicalize().ok()?, path.strip_prefix(ancestor).ok()?)));
        let real = real.unwrap_or(path);
        Self(real.to_str().filter(|_| cfg!(windows)).map(|it| windows_spelling(it).into()).unwrap_or(real))
    }

    /// The path in the file system's spelling.
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Whether `path` names this file.
    pub fn is(&self, path: &Path) -> bool {
        self.0 == path || *self == Self::of(path)
    }

    /// The file's path under this spelling of a folder; `None` if the file is not in that folder.
    pub fn under(&self, folder: &Path) -> Option<PathBuf> {
        Some(joined(folder, self.0.strip_prefix(Self::of(folder).0).ok()?))
    }
}

/// Values by path, found under any spelling of it.
#[derive(Debug, Clone, Default)]
pub struct FileMap<T> {
    values: BTreeMap<PathBuf, T>,
    /// Built at the first miss, since it takes system calls for each key.
    keys: OnceLock<BTreeMap<FileIdentity, PathBuf>>,
}

impl<T> From<BTreeMap<PathBuf, T>> for FileMap<T> {
    fn from(values: BTreeMap<PathBuf, T>) -> Self {
        Self { values, keys: OnceLock::new() }
    }
}

impl<T> FileMap<T> {
    /// Sets the value of a path.
    pub fn insert(&mut self, path: PathBuf, value: T) {
        self.values.insert(path, value);
        self.keys.take();
    }

    /// The value of a file. The exact spelling wins: what is a link today may have been a file of its own.
    pub fn get(&self, path: &Path) -> Option<&T> {
        if self.values.is_empty() {
            return None;
        }
        let index = || self.keys().map(|key| (FileIdentity::of(key), key.clone())).collect();
        self.values.get(path).or_else(|| self.values.get(self.keys.get_or_init(index).get(&FileIdentity::of(path))?))
    }

    /// Whether a file has a value.
    pub fn contains_key(&self, path: &Path) -> bool {
        self.get(path).is_some()
    }

    /// The paths, as they were inserted.
    pub fn keys(&self) -> impl Iterator<Item = &PathBuf> {
        self.values.keys()
    }

    /// The paths, as they were inserted, with their values.
    pub fn iter(&self) -> impl Iterator<Item = (&PathBuf, &T)> + Clone {
        self.values.iter()
    }
}

/// Like `Path::join`, but without a trailing separator if `rest` is empty.
fn joined(folder: &Path, rest: &Path) -> PathBuf {
    folder.components().chain(rest.components()).collect()
}

/// A Windows path as a terminal shows it: with backslashes, an upper-case drive and no `\\?\`.
fn windows_spelling(path: &str) -> String {
    let path = path.replace('/', r"\");
    if let Some(share) = path.strip_prefix(r"\\?\UNC\") {
        return format!(r"\\{share}");
    }
    drive_spellings(path.strip_prefix(r"\\?\").unwrap_or(&path)).map_or(path, |[upper, _]| upper)
}

/// A path with its drive in upper case, and in lower case as VS Code sends it; `None` if it has no drive.
pub(crate) fn drive_spellings(path: &str) -> Option<[String; 2]> {
    let (drive, rest) = path.split_at_checked(1).filter(|(drive, rest)| *drive != "/" && rest.starts_with(':'))?;
    Some([drive.to_uppercase() + rest, drive.to_lowercase() + rest])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_spellings_of_one_path_agree() {
        for (one, spellings) in [
            (r"C:\Work\é", &[r"c:\Work\é", "c:/Work/é", r"C:\Work/é", r"\\?\C:\Work\é", "//?/c:/Work/é"][..]),
            (r"\\host\share\a", &["//host/share/a", r"\\?\UNC\host\share\a"]),
            (r"\\?\Volume{1}\a", &[]),
            ("é", &[]),
        ] {
            for spelling in spellings.iter().chain([&one]) {
                assert_eq!(windows_spelling(spelling), one);
            }
        }
        assert_eq!(drive_spellings(r"C:\Work").unwrap(), [r"C:\Work", r"c:\Work"]);
        assert_eq!(drive_spellings("/:a"), None);
    }

    #[cfg(unix)]
    #[test]
    fn a_file_is_found_through_a_link_even_if_it_is_gone() {
        let folder = tempfile::tempdir().unwrap();
        let [real, link] = ["real", "link"].map(|name| folder.path().join(name));
        std::fs::create_dir(&real).unwrap();
        std::os::unix::fs::symlink(&real, &link).unwrap();
        assert_eq!(FileIdentity::of(&real.join("")).under(&link).unwrap().as_os_str(), link.as_os_str());
        assert_eq!(FileIdentity::of(folder.path()).under(&link), None);

        let mut files = FileMap::from(BTreeMap::from([(real.join("gone/A.sol"), 1)]));
        assert_eq!([files.get(&link.join("gone/A.sol")), files.get(&link.join("B.sol"))], [Some(&1), None]);
        files.insert(real.join("B.sol"), 2);
        files.insert(link.join("gone/A.sol"), 3);
        assert_eq!([files.get(&link.join("gone/A.sol")), files.get(&link.join("B.sol"))], [Some(&3), Some(&2)]);
    }
}
