//! [`Stamps`] notice changes on disk for a client that does not watch files: a checkout, a move, an installed dependency.

use bellwether_source::{
    compile::Build,
    project::{CONFIG_FILE, Project, read_text},
};
use bellwether_world::recording;
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    time::SystemTime,
};

const CONFIGURATION: [&str; 4] = [CONFIG_FILE, "foundry.toml", "remappings.txt", ".env"];

/// The modification time and the size of a file or folder, if it exists.
type Stamp = Option<(SystemTime, u64)>;

/// The state of the inputs of a build.
#[derive(Debug)]
pub(super) struct Stamps {
    /// The project's own files, its configuration, its recordings and the folders of its dependencies.
    own: BTreeMap<PathBuf, Stamp>,
    /// The other files that were compiled.
    imported: BTreeMap<PathBuf, Stamp>,
}

impl Stamps {
    /// Call this before a build reads any file, so that changes during the build are detected.
    pub(super) fn of(project: &Project) -> Self {
        let packages = project.libraries.iter().flat_map(|folder| fs::read_dir(folder).into_iter().flatten().flatten());
        let configuration = CONFIGURATION.iter().chain(&Project::HARDHAT_CONFIGS).map(|name| project.root.join(name));
        let paths =
            project.files_and_tests().into_iter().chain(configuration).chain(packages.map(|entry| entry.path()));
        let paths = paths.chain(recording::files(&project.root));
        Self { own: paths.map(|path| (path.clone(), stamp(&path))).collect(), imported: BTreeMap::new() }
    }

    pub(super) fn add_imports(&mut self, build: &Build) {
        let imported = build.sources.iter().filter(|source| !self.own.contains_key(&source.path));
        self.imported = imported.map(|source| (source.path.clone(), stamp(&source.path))).collect();
    }

    /// Whether an input has changed since the last call.
    pub(super) fn refresh(&mut self, project: &Project) -> bool {
        let own = Self::of(project).own;
        let mut has_changed = std::mem::replace(&mut self.own, own) != self.own;
        for (path, known) in &mut self.imported {
            has_changed |= std::mem::replace(known, stamp(path)) != *known;
        }
        has_changed
    }
}

/// The state of a project's recordings, which change its worlds but not its build.
#[derive(Debug, Default)]
pub(super) struct RecordingStamps(Vec<(Stamp, PathBuf)>);

impl RecordingStamps {
    /// Whether a recording was written or deleted since the last call.
    pub(super) fn refresh(&mut self, project: &Project) -> bool {
        let now = recording::files(&project.root).into_iter().map(|path| (stamp(&path), path)).collect();
        std::mem::replace(&mut self.0, now) != self.0
    }
}

/// Whether a build compiled all files, and the project's own still have its texts.
pub(super) fn matches_disk(build: &Build) -> bool {
    let own = build.sources.iter().filter(|source| !source.is_dependency());
    // Generated wrappers have no file.
    let mut files = own.filter(|it| it.name.ends_with(".sol"));
    !build.has_errors()
        && build.failed.is_subset(&build.later)
        && files.all(|file| read_text(&file.path).is_ok_and(|text| *text == *file.text))
}

fn stamp(path: &Path) -> Stamp {
    let metadata = fs::metadata(path).ok()?;
    Some((metadata.modified().ok()?, metadata.len()))
}
