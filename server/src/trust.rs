//! Trust on the command line: programs and paths that a project configures are used only with `--trust`. Command line
//! options are always trusted.

use crate::output;
use anyhow::Result;
use bellwether_search::corpus::store::CorpusStore;
use bellwether_source::{
    compile::{cache_folder, programs_in, project_folder},
    project::{Project, ProjectWarning},
};
use std::path::Path;

/// The advice on how to grant trust.
pub(crate) const REMEDY: &str = "Give --trust to allow it.";

/// Opens the project of a file or folder. Without trust, drops the settings that need it and warns about the project's
/// programs on PATH.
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

/// Warns about invalid or ignored settings, and about an unwritable cache.
pub(crate) fn print_warnings(project: &Project) {
    project.warnings.iter().for_each(print_warning);
    if let Some(warning) = cache_warning(project) {
        output::note(&warning);
    }
}

/// The cause and the remedy, if a project's cache cannot be written.
pub(crate) fn cache_warning(project: &Project) -> Option<String> {
    let cache = project_folder(&cache_folder(project), project.original_root());
    CorpusStore::check_folder(&cache).err().map(|error| unwritable_cache(&cache, &error))
}

pub(crate) fn unwritable_cache(cache: &Path, error: &std::io::Error) -> String {
    format!(
        "warning: the cache {} cannot be written ({error}), so the next run compiles everything again; make it writable",
        cache.display()
    )
}

/// Prints a configuration warning.
pub(crate) fn print_warning(warning: &ProjectWarning) {
    output::note(&format!("warning: {warning}"));
}
