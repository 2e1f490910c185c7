//! The [`Manifests`] of a commit say which versions of npm packages it had. Git does not have the packages themselves.

use crate::repository::{Repository, top_of};
use anyhow::Result;
use bellwether_source::project::{FileIdentity, read_any_encoding};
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
        Ok(Self(files.map(|(name, text)| (top.join(name), String::from_utf8_lossy(&text).into_owned())).collect()))
    }

    /// The folders of the packages that hold one of these files and had another version, each with the package's name.
    pub(super) fn changed<'a>(&self, files: impl IntoIterator<Item = &'a Path>) -> BTreeMap<PathBuf, String> {
        let installed = BTreeSet::from_iter(files.into_iter().filter_map(package_of));
        let mut changed = BTreeMap::new();
        for (file, then) in &self.0 {
            let Some(now) = read_any_encoding(file).ok().filter(|now| now != then) else { continue };
            let versions = if file.ends_with(PACKAGE) { declared_versions } else { locked_versions };
            for (folder, name) in &installed {
                let before = versions(then, name);
                // A workspace's package is a link to sources that git has.
                let is_in_git = package_of(&FileIdentity::of(folder).path().join(PACKAGE)).is_none();
                if !before.is_empty() && before != versions(&now, name) && !is_in_git {
                    changed.insert(folder.clone(), name.clone());
                }
            }
        }
        changed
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

fn declared_versions(text: &str, name: &str) -> BTreeSet<String> {
    let package: Value = serde_json::from_str(text).unwrap_or_default();
    let lists = ["dependencies", "devDependencies", "optionalDependencies", "overrides", "resolutions"];
    lists.iter().filter_map(|list| package[list].get(name)).map(Value::to_string).collect()
}

/// Each format starts a package's entry with its name. The version is on that line, or on the next ones.
fn locked_versions(text: &str, name: &str) -> BTreeSet<String> {
    let lines = Vec::from_iter(text.lines().map(|line| line.trim().trim_start_matches(['"', '\'', '/'])));
    let mut versions = BTreeSet::new();
    for (number, line) in lines.iter().enumerate() {
        let Some(rest) = line.rsplit("node_modules/").next().and_then(|key| key.strip_prefix(name)) else { continue };
        if !["@", "/", "\": {", "\": ["].iter().any(|separator| rest.starts_with(separator)) {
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
            "    \"node_modules/NAME\": {\n      \"version\": \"VERSION\",\n      \"dev\": true\n    },\n",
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
}
