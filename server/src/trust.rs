//! Trust on the command line: what a project names itself is executed and followed only with `--trust`. What else is given on the
//! command line is the user's own word.

use crate::output;
use anyhow::Result;
use bellwether::{
    compile::{cache_folder, programs_in, project_folder},
    corpus::store::CorpusStore,
    project::{Project, ProjectWarning},
};
use std::path::Path;

/// How a user allows it.
pub(crate) const REMEDY: &str = "Give --trust to allow it.";

/// Opens the project of a file or folder. Without trust, what only a trusted project may name is left out, and what is not run for
/// that reason is told.
pub(crate) fn open(path: &Path, trusted: bool) -> Result<Project> {
    let mut project = Project::open(path, None)?;
    if trusted {
        return Ok(project);
    }
    project.distrust(REMEDY);
    for program in programs_in(&[&project.root]) {
        output::note(&format!(
            "warning: {} is on PATH and in the project, which is not trusted, so it is not run. {REMEDY}",
            program.display()
        ));
    }
    Ok(project)
}

/// Warns of mistakes in a project's configuration, of settings that are not followed, and of a cache that cannot be written.
pub(crate) fn tell_warnings(project: &Project) {
    project.warnings.iter().for_each(tell_warning);
    let cache = project_folder(&cache_folder(project), &project.root);
    if let Err(error) = CorpusStore::check_folder(&cache) {
        output::note(&format!(
            "warning: the cache {} cannot be written ({error}), so the next run compiles everything again; make it writable",
            cache.display()
        ));
    }
}

/// Says what is wrong with a configuration.
pub(crate) fn tell_warning(warning: &ProjectWarning) {
    output::note(&format!("warning: {warning}"));
}
