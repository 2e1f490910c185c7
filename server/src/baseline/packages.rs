//! The [`Manifests`] of a commit say which versions of npm packages it had. Git does not have the packages themselves.

use crate::repository::{Repository, top_of};
use anyhow::Result;
use bellwether_source::project::{FileIdentity, decode_unicode, read_unicode};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

const PACKAGE: &str = "package.json";
const LOCK_FILES: [&str; 5] = ["package-lock.json", "npm-shrinkwrap.json", "yarn.lock", "pnpm-lock.yaml", "bun.lock"];

/// The texts of `package.json` and the lock files, in a project's root and the folders above it.
#[derive(Debug, Default)]
pub(super) struct Manifests(BTreeMap<PathBuf, String>);

impl Manifests {
    pub(super) fn read(repository: Repository<'_>, commit: &str) -> Result<Self> {
        let root = FileIdentity::of(repository.folder());
        let top = top_of(root.path()).unwrap_or_default();
        let Some(whole) = repository.checked_out(&top) else { return Ok(Self::default()) };
        let is_wanted = |name: &str| {
            let file = top.join(name);
            is_manifest(&file) && file.parent().is_some_and(|folder| root.path().starts_with(folder))
        };
        let files = whole.tree(commit, is_wanted)?.files.into_iter();
        Ok(Self(files.map(|(name, bytes)| (top.join(name), decode_unicode(&bytes).unwrap_or_default())).collect()))
    }

    /// The folders of the packages that hold one of these files and had another version, each with the package's name.
    pub(super) fn changed<'a>(&self, files: impl IntoIterator<Item = &'a Path>) -> BTreeMap<PathBuf, String> {
        let installed = BTreeSet::from_iter(files.into_iter().filter_map(package_of));
        let mut changed = BTreeMap::new();
        for (file, then) in &self.0 {
            let now = read_unicode(file).ok();
            if now.as_ref() == Some(then) {
                continue;
            }
            let before = Manifest::parse(file, then);
            let after = now.as_deref().map(|now| Manifest::parse(file, now));
            for (folder, name) in &installed {
                // A workspace's package is a link to sources that git has.
                let is_in_git = package_of(&FileIdentity::of(folder).path().join(PACKAGE)).is_none();
                if !is_in_git && before.had_other_version(after.as_ref(), folder, name) {
                    changed.insert(folder.clone(), name.clone());
                }
            }
        }
        changed
    }
}

enum Manifest<'a> {
    Package(Value),
    NpmLock(Value),
    /// The lock file of Yarn, pnpm or Bun.
    OtherLock(&'a str),
    /// JSON that does not parse.
    Unreadable,
}

impl<'a> Manifest<'a> {
    fn parse(file: &Path, text: &'a str) -> Self {
        if file.extension().is_none_or(|extension| extension != "json") {
            return Self::OtherLock(text);
        }
        match serde_json::from_str(text) {
            Ok(json) if file.ends_with(PACKAGE) => Self::Package(json),
            Ok(json) => Self::NpmLock(json),
            Err(_) => Self::Unreadable,
        }
    }

    /// Whether the package in `folder` may have had another version. `now` is `None` if the file has been deleted.
    fn had_other_version(&self, now: Option<&Self>, folder: &Path, name: &str) -> bool {
        let Some(before) = self.versions(name) else { return true };
        if before.is_empty() {
            return false;
        }
        match now {
            Some(now) => now.versions(name) != Some(before),
            None if matches!(self, Self::Package(_)) => false,
            // A change of the package manager resolves all versions again.
            None => !is_installed(&before, folder),
        }
    }

    /// `None` if they are not known.
    fn versions(&self, name: &str) -> Option<BTreeSet<String>> {
        match self {
            Self::Package(package) => Some(declared_versions(package, name)),
            Self::NpmLock(lock) => Some(npm_versions(lock, name)),
            Self::OtherLock(text) => Some(locked_versions(text, name)),
            Self::Unreadable => None,
        }
    }
}

pub(super) fn is_manifest(file: &Path) -> bool {
    file.ends_with(PACKAGE) || LOCK_FILES.iter().any(|name| file.ends_with(name))
}

/// The folder and the name of the installed package that holds a file.
pub(super) fn package_of(file: &Path) -> Option<(PathBuf, String)> {
    let modules = file.ancestors().find(|folder| folder.ends_with("node_modules"))?;
    let mut parts = file.strip_prefix(modules).ok()?.iter().map(|part| part.to_string_lossy());
    let first = parts.next()?;
    let name = if first.starts_with('@') { format!("{first}/{}", parts.next()?) } else { first.into_owned() };
    Some((modules.join(&name), name))
}

/// Whether the text of one of the locked versions names that of the package in `folder`.
fn is_installed(locked: &BTreeSet<String>, folder: &Path) -> bool {
    let text = read_unicode(&folder.join(PACKAGE)).unwrap_or_default();
    let package: Value = serde_json::from_str(&text).unwrap_or_default();
    let mut words = locked.iter().flat_map(|version| version.split(['"', '\'', '@', '/', ':', '(', ' ']));
    words.any(|word| package["version"] == word)
}

fn declared_versions(package: &Value, name: &str) -> BTreeSet<String> {
    let lists = ["dependencies", "devDependencies", "optionalDependencies", "overrides", "resolutions"];
    lists.iter().filter_map(|list| package[list].get(name)).map(Value::to_string).collect()
}

/// The first format of npm's lock file lists packages by name, and the later ones by folder.
fn npm_versions(lock: &Value, name: &str) -> BTreeSet<String> {
    let by_folder = lock["packages"].as_object().into_iter().flatten();
    let by_folder = by_folder.filter(|(folder, _)| folder.rsplit_once("node_modules/").is_some_and(|it| it.1 == name));
    let mut versions = BTreeSet::new();
    for entry in by_folder.map(|(_, entry)| entry).chain(lock["dependencies"].get(name)) {
        // Only a git dependency's address tells its versions apart.
        let address = entry["resolved"].as_str().filter(|address| address.starts_with("git"));
        versions.insert(format!("{} {}", entry["version"], address.unwrap_or_default()));
    }
    versions
}

/// Each format starts a package's entry with its name. The version is on that line, or on the next ones.
fn locked_versions(text: &str, name: &str) -> BTreeSet<String> {
    let lines = Vec::from_iter(text.lines().map(|line| line.trim().trim_start_matches(['"', '\'', '/'])));
    let mut versions = BTreeSet::new();
    for (number, line) in lines.iter().enumerate() {
        let Some(rest) = line.strip_prefix(name) else { continue };
        if !["@", "/", "\": ["].iter().any(|separator| rest.starts_with(separator)) {
            continue;
        }
        let details = lines[number + 1..].iter().take(3);
        // Only a git dependency's address tells its versions apart.
        let is_version =
            |line: &&&str| line.starts_with("version") || line.starts_with("resol") && line.contains("git");
        let version = String::from_iter(details.filter(is_version).copied());
        versions.insert(if version.is_empty() { rest.to_owned() } else { version });
    }
    versions
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_file_changes_only_the_package_whose_entry_changes() {
        for entry in [
            "\"NAME@^1.0.0\":\n  version \"VERSION\"\n\n",
            "\"NAME@npm:^1.0.0\":\n  version: VERSION\n\n",
            "  'NAME@VERSION':\n    resolution: {}\n\n",
            "  /NAME/VERSION:\n    resolution: {}\n\n",
            "    \"NAME\": [\"NAME@VERSION\", \"\", {}],\n\n",
        ] {
            let versions = |own, other| {
                let entries = [("@a/b", own), ("@a/b-c", other)];
                let text = entries.map(|(name, version)| entry.replace("NAME", name).replace("VERSION", version));
                locked_versions(&text.concat(), "@a/b")
            };
            assert_ne!(versions("1.0.0", "1.0.0"), versions("1.1.0", "1.0.0"), "{entry}");
            assert_eq!(versions("1.0.0", "1.0.0"), versions("1.0.0", "1.1.0"), "{entry}");
        }
    }

    #[test]
    fn npms_lock_file_is_read_in_any_layout() {
        for lock in [
            r#"{"packages":{"node_modules/@a/b":{"dev":true,"version":"OWN"},"node_modules/@a/b-c":{"version":"OTHER"}}}"#,
            r#"{"dependencies":{"@a/b":{"version":"OWN"},"b":{"version":"OTHER"}}}"#,
        ] {
            let file = Path::new("package-lock.json");
            let before = lock.replace("OWN", "1.0.0");
            let differs = |now: &str| {
                Manifest::parse(file, &before).had_other_version(Some(&Manifest::parse(file, now)), file, "@a/b")
            };
            assert!(differs(&lock.replace("OWN", "1.1.0")), "{lock}");
            assert!(differs("<<<<<<< HEAD"), "{lock}");
            assert!(!differs(&before.replace("OTHER", "2.0.0")), "{lock}");
        }
    }
}
