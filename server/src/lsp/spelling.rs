//! Translates the client's path of a file into the path that the open projects use for it. The two differ if one goes through a
//! symbolic link or has another case. The way back is `Documents::uri`.

use super::project::results::Results;
use bellwether_source::project::FileIdentity;
use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

/// The path under which one of these projects compiled a file, or failed to.
pub(super) fn in_builds(projects: &[Arc<Results>], path: &Path) -> Option<PathBuf> {
    if projects.iter().any(|project| project.has_source(path)) {
        return Some(path.to_owned());
    }
    let builds = projects.iter().filter_map(|project| project.compiled.as_ref());
    let mut files =
        builds.flat_map(|build| build.build.sources.iter().map(|source| &source.path).chain(build.texts.keys()));
    let identity = FileIdentity::of(path);
    // Comparing names first saves the system calls for nearly all files.
    let names = [path, identity.path()].map(|it| it.file_name().unwrap_or_default());
    let has_name =
        |file: &Path| file.file_name().is_some_and(|name| names.iter().any(|it| it.eq_ignore_ascii_case(name)));
    files.find(|file| has_name(file) && identity.is(file)).cloned()
}

/// The path of a file under the innermost of these folders that it leads through, or else into.
pub(super) fn in_folders(folders: &[&Path], path: &Path) -> Option<PathBuf> {
    let identities = Vec::from_iter(folders.iter().map(|folder| FileIdentity::of(folder)));
    let through = |path: &Path| {
        path.ancestors().find_map(|above| {
            let identity = FileIdentity::of(above);
            let folder = folders[identities.iter().position(|it| *it == identity)?];
            Some(PathBuf::from_iter(folder.iter().chain(path.strip_prefix(above).ok()?)))
        })
    };
    through(path).or_else(|| through(FileIdentity::of(path).path()))
}
