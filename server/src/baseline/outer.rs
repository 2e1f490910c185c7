//! The folders outside of a project's root that it imports from, such as the other packages of a monorepo. They belong to the
//! base revision too.

use bellwether_source::project::{FileIdentity, Project};
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

/// The real paths of the outer folders that the project configures or links as packages. Installed packages are left out.
pub(super) fn folders(project: &Project) -> BTreeSet<PathBuf> {
    let root = FileIdentity::of(&project.root);
    let configured = project.sources.iter().chain(&project.libraries).chain(&project.include_paths).cloned();
    let remapped = project.remappings.iter().map(|remapping| PathBuf::from(&remapping.path));
    let linked = project.libraries.iter().flat_map(|library| linked_packages(library));
    let real = configured.chain(remapped).chain(linked).map(|it| FileIdentity::of(&it).path().to_owned());
    real.filter(|it| !it.starts_with(root.path()) && it.iter().all(|part| part != "node_modules")).collect()
}

/// The links in a library folder and in its npm scopes.
fn linked_packages(library: &Path) -> Vec<PathBuf> {
    let mut links = Vec::new();
    for entry in std::fs::read_dir(library).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_symlink()) {
            links.push(entry.path());
        } else if entry.file_name().to_string_lossy().starts_with('@') {
            links.extend(linked_packages(&entry.path()));
        }
    }
    links
}
