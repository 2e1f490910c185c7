//! [`Differences`] are the files in which a commit or the index differs from the work tree, as far as a project may read them.

use super::outer;
use crate::{
    repository::{Repository, Version, is_inside, names, top_of},
    roots::is_solidity,
};
use anyhow::{Context, Result};
use bellwether_source::{
    compile::BuildInputs,
    project::{FileIdentity, Project, read_bytes},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

/// The files of a library that decide how its imports resolve.
const LIBRARY_SETTINGS: [&str; 3] = ["foundry.toml", "remappings.txt", "package.json"];
const LFS_POINTER: &str = "version https://git-lfs";

/// All paths start with `top`.
#[derive(Debug, Default)]
pub(crate) struct Differences {
    pub(crate) top: PathBuf,
    /// The version's content of each file that differs; `None` if it has no such file.
    pub(crate) files: BTreeMap<PathBuf, Option<Vec<u8>>>,
    /// The submodules and links that differ, and whose content in the version is not at hand.
    pub(crate) unknown: BTreeSet<PathBuf>,
}

impl Differences {
    pub(crate) fn of(project: &Project, inputs: &BuildInputs, version: &Version, trusted: bool) -> Result<Self> {
        let missing = || format!("{} is in no git repository; run `git init`", project.root.display());
        let top = top_of(&project.root).with_context(missing)?;
        let repository = Repository::of(project, trusted).checked_out(&top).with_context(missing)?;
        let mut differences = Self { top: top.clone(), ..Self::default() };
        differences.add(repository, version, &Scope::of(project, inputs))?;
        Ok(differences)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.files.is_empty() && self.unknown.is_empty()
    }

    fn add(&mut self, repository: Repository<'_>, version: &Version, scope: &Scope) -> Result<()> {
        let folder = repository.folder();
        let mut listing = repository.list(version)?;
        let present = Present::of(repository, scope)?;
        let is_wanted = |name: &String| scope.has_file(&folder.join(name)) && !present.left_out.contains(name);

        for name in present.names.iter().filter(|name| !listing.files.contains_key(*name) && is_wanted(name)) {
            if !listing.links.contains_key(name) && folder.join(name).is_file() {
                self.files.insert(folder.join(name), None);
            }
        }
        listing.files.retain(|name, _| is_wanted(name));
        self.add_changed(repository, listing.files)?;

        listing.links.retain(|name, _| is_wanted(name));
        for (name, target) in listing.links.keys().zip(repository.texts(listing.links.values())?) {
            let link = folder.join(name);
            let target = link.with_file_name(&*String::from_utf8_lossy(&target));
            let is_same = FileIdentity::of(&target).is(&link) || link.is_symlink() != link.exists();
            if !is_same {
                self.unknown.insert(link);
            }
        }
        for (name, pinned) in listing.submodules.into_iter().filter(|(name, _)| scope.has_part_of(&folder.join(name))) {
            let path = folder.join(&name);
            let is_known = match repository.checked_out(&path) {
                Some(submodule) => self.add(submodule, &Version::Commit(pinned), scope).is_ok(),
                None => path.exists() || present.left_out.contains(&name),
            };
            if !is_known {
                self.unknown.insert(path);
            }
        }
        Ok(())
    }

    fn add_changed(&mut self, repository: Repository<'_>, mut blobs: BTreeMap<String, String>) -> Result<()> {
        let folder = repository.folder();
        let on_disk = blobs.keys().filter(|name| !name.contains(['\n', '\r']) && folder.join(name).is_file());
        let on_disk = Vec::from_iter(on_disk);
        let hashes = BTreeMap::from_iter(on_disk.iter().copied().cloned().zip(repository.hash_files(&on_disk)?));
        blobs.retain(|name, hash| hashes.get(name) != Some(hash));
        for (name, content) in blobs.keys().zip(repository.texts(blobs.values())?) {
            let path = folder.join(name);
            if !is_checkout_of(&path, &content) {
                self.files.insert(path, Some(content));
            }
        }
        Ok(())
    }
}

/// Whether a file differs from a blob only as git would make it: in its line endings, or through Git LFS.
fn is_checkout_of(file: &Path, blob: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(blob) else { return false };
    if text.starts_with(LFS_POINTER) {
        return file.metadata().is_ok_and(|metadata| text.contains(&format!("\nsize {}\n", metadata.len())));
    }
    read_bytes(file).is_ok_and(|now| String::from_utf8_lossy(&now).replace("\r\n", "\n") == text.replace("\r\n", "\n"))
}

/// The entries of a work tree that git does not ignore.
#[derive(Default)]
struct Present {
    names: BTreeSet<String>,
    /// Those that a sparse checkout leaves out.
    left_out: BTreeSet<String>,
}

impl Present {
    fn of(repository: Repository<'_>, scope: &Scope) -> Result<Self> {
        let folder = repository.folder();
        let mut present = Self::default();
        for entry in names(&repository.ask(&["ls-files", "-t", "-z"])?) {
            match entry.split_once(' ') {
                Some(("S", name)) if !folder.join(name).exists() => present.left_out.insert(name.to_owned()),
                Some((_, name)) if is_inside(name) => present.names.insert(name.to_owned()),
                _ => continue,
            };
        }
        // The repository may be much larger than the project.
        let root = scope.root.strip_prefix(folder).ok().and_then(Path::to_str).filter(|root| !root.is_empty());
        let others =
            ["ls-files", "--others", "--exclude-standard", "--exclude=node_modules", "-z", "--", root.unwrap_or(".")];
        present.names.extend(names(&repository.ask(&others)?));
        Ok(present)
    }
}

/// The part of a repository that a project may read.
struct Scope {
    root: PathBuf,
    libraries: Vec<PathBuf>,
    outputs: Vec<PathBuf>,
    own_outputs: Vec<PathBuf>,
    readable: Vec<PathBuf>,
    /// The folders outside of the root that it imports from.
    outer: BTreeSet<PathBuf>,
    /// Whether an import is missing, so that any deleted source may be its file.
    lacks_import: bool,
}

impl Scope {
    fn of(project: &Project, inputs: &BuildInputs) -> Self {
        let root = FileIdentity::of(&project.root).path().to_owned();
        let respell = |paths: &[PathBuf]| Vec::from_iter(paths.iter().map(|path| in_real_root(project, path)));
        let imported = inputs.files().into_iter().filter(|file| !file.starts_with(&project.root));
        let mut outer = outer::folders(project);
        outer.extend(imported.filter_map(Path::parent).map(|folder| in_real_root(project, folder)));
        Self {
            root,
            libraries: respell(&project.libraries),
            outputs: respell(&project.outputs),
            own_outputs: respell(project.own_outputs()),
            readable: respell(project.readable_paths()),
            outer,
            lacks_import: !inputs.are_whole(),
        }
    }

    fn has_file(&self, file: &Path) -> bool {
        let is_in = |folders: &[PathBuf]| folders.iter().any(|folder| file.starts_with(folder));
        // Only the project's own tool rebuilds its output. Another tool's may be committed for the tests to read.
        if is_in(&self.own_outputs) {
            return false;
        }
        if is_in(&self.readable) {
            return true;
        }
        if is_in(&self.outputs) {
            return false;
        }
        if is_solidity(file) || LIBRARY_SETTINGS.iter().any(|name| file.ends_with(name)) {
            return self.lacks_import || file.parent().is_some_and(|folder| self.has_part_of(folder));
        }
        // Lock files and pinned versions may be in a folder above.
        file.starts_with(&self.root) && !is_in(&self.libraries)
            || file.parent().is_some_and(|it| self.root.starts_with(it))
    }

    fn has_part_of(&self, folder: &Path) -> bool {
        let mut folders = self.outer.iter().chain(&self.readable).chain([&self.root]);
        folders.any(|own| own.starts_with(folder) || folder.starts_with(own))
    }
}

/// A project's path, with the links resolved that it shares with the root's path.
pub(super) fn in_real_root(project: &Project, path: &Path) -> PathBuf {
    let shared = project.root.ancestors().find_map(|folder| Some((folder, path.strip_prefix(folder).ok()?)));
    let Some((folder, rest)) = shared else { return path.to_owned() };
    FileIdentity::of(folder).path().components().chain(rest.components()).collect()
}
