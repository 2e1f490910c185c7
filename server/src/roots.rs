//! Resolves command line paths to projects, and projects to their folders in a corpus.

use anyhow::{Result, bail};
use bellwether_source::{
    compile::folder_of_spelling,
    project::{FileIdentity, Project},
};
use std::path::{Path, PathBuf};

/// The project roots for the given paths. A folder expands to all projects under it; a `.sol` file is its own root.
pub(crate) fn roots(given: &[PathBuf]) -> Result<Vec<PathBuf>> {
    let mut roots = Vec::new();
    for path in given {
        if !path.exists() {
            bail!("{}: no such file or folder; give a project's folder or a .sol file", path.display());
        }
        if path.is_file() {
            if path.extension().is_none_or(|extension| extension != "sol") {
                bail!("{}: not a .sol file; give a project's folder or a .sol file", path.display());
            }
            roots.push(path.clone());
            continue;
        }
        let base = std::path::absolute(path)?;
        let inside = Project::projects_under(&base);
        if inside.is_empty() {
            roots.push(path.clone());
        } else {
            roots.extend(inside.into_iter().map(|root| path.join(root.strip_prefix(&base).unwrap_or(&root))));
        }
    }
    Ok(roots)
}

/// The project's own path for a `.sol` file given on the command line; `None` for a folder.
///
/// # Errors
///
/// If the file is neither a source nor a test of the project.
pub(crate) fn given_file(given: &Path, project: &Project) -> Result<Option<PathBuf>> {
    let Some(identity) = given.is_file().then(|| FileIdentity::of(given)) else { return Ok(None) };
    let mut own = project.files_and_tests().into_iter();
    match own.find(|file| identity.is(file)) {
        Some(file) => Ok(Some(file)),
        None => bail!(
            "{}: not among the sources and tests of its project; check `exclude`, or give the project's folder",
            given.display()
        ),
    }
}

/// The root of a project as it was given: `fixtures/vault`.
pub(crate) fn project_name(given: &Path, project: &Project) -> String {
    let folder = if given.is_file() { given.parent().unwrap_or(Path::new(".")) } else { given };
    let same = FileIdentity::of(folder).is(&project.root);
    let shown =
        if same && !folder.as_os_str().is_empty() { folder.to_owned() } else { relative_to_here(&project.root) };
    shown.to_string_lossy().replace('\\', "/")
}

fn relative_to_here(path: &Path) -> PathBuf {
    let here = std::env::current_dir().unwrap_or_default();
    match path.strip_prefix(&here) {
        Ok(inside) if inside.as_os_str().is_empty() => PathBuf::from("."),
        Ok(inside) => inside.to_owned(),
        Err(_) => path.to_owned(),
    }
}

/// A project's subfolder in a corpus: its path relative to the current folder, which is the same on every machine.
pub(crate) fn folder_in_corpus(project: &Project, name: &str) -> PathBuf {
    let [here, root] = [Path::new("."), &project.root].map(FileIdentity::of);
    match root.path().strip_prefix(here.path()) {
        Ok(inside) => inside.to_owned(),
        // Projects outside the current folder may share a name.
        Err(_) => folder_of_spelling(Path::new(""), Path::new(name)),
    }
}

pub(crate) fn is_solidity(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension == "sol")
}
