//! Stores the sources whose behaviour the user accepted, so that their hints stay hidden after a restart.

use crate::baseline::Texts;
use bellwether_finding::NewerFormat;
use bellwether_source::{
    compile::{Build, cache_folder, project_folder},
    project::Project,
    writes::write_source_cache,
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
};

const FORMAT: u64 = 1;

#[derive(Serialize, Deserialize)]
struct Accepted {
    /// The commit that the accepted sources were compared with.
    commit: String,
    texts: BTreeMap<PathBuf, String>,
}

fn file(project: &Project) -> PathBuf {
    project_folder(&cache_folder(project), &project.root).join(format!("accepted-{FORMAT}.json"))
}

/// Returns a build's sources, excluding dependencies, and stores them if there is a commit. A failure is only logged: the
/// acceptance is then lost on restart.
pub(super) fn store(project: &Project, commit: Option<&str>, build: &Build) -> Texts {
    let own = build.sources.iter().filter(|source| !source.foreign && source.path.is_file());
    let sources = Texts::from_iter(own.map(|source| (source.path.clone(), source.text.clone())));
    let Some(commit) = commit else { return sources };
    let texts = sources.iter().map(|(path, text)| (path.clone(), text.to_string())).collect();
    let file = file(project);
    let accepted = Accepted { commit: commit.to_owned(), texts };
    let write = || write_source_cache(&file, &serde_json::to_string(&accepted)?);
    if let Err(error) = write() {
        tracing::warn!("cannot write {}: {error}; the behaviour is accepted until the server stops", file.display());
    }
    sources
}

/// Deletes the accepted sources, if any.
pub(super) fn forget(project: &Project) {
    let _ = fs::remove_file(file(project));
}

/// Loads the sources that were accepted on top of `commit`. Deletes sources that were accepted for a different commit.
pub(super) fn load(project: &Project, commit: &str) -> Option<Texts> {
    let file = file(project);
    warn_of_newer_formats(&file);
    let accepted: Accepted = serde_json::from_slice(&fs::read(&file).ok()?)
        .inspect_err(|error| tracing::warn!("cannot read {}: {error}; accept the behaviour again", file.display()))
        .ok()?;
    if accepted.commit != commit {
        forget(project);
        return None;
    }
    // The root may have had another spelling.
    Some(
        accepted
            .texts
            .into_iter()
            .map(|(path, text)| (project.root.join(project.relative(&path)), text.into()))
            .collect(),
    )
}

/// Each format has its own file beside ours, so that of a later release is never opened or replaced.
fn warn_of_newer_formats(own: &Path) {
    for file in own.with_file_name("").read_dir().into_iter().flatten().flatten() {
        if let Some(format) = format_of(&file.file_name().to_string_lossy())
            && format > FORMAT
        {
            tracing::warn!("{} {}", file.path().display(), NewerFormat { found: format.to_string(), newest: FORMAT });
        }
    }
}

fn format_of(file_name: &str) -> Option<u64> {
    file_name.strip_prefix("accepted-")?.strip_suffix(".json")?.parse().ok()
}
