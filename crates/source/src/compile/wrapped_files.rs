//! Chooses the files that get generated wrappers.

use super::{closures::Closures, file::File};
use crate::project::{FileRole, Project};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

/// Which code of a file is wrapped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wrapped {
    /// Libraries and free functions.
    Libraries,
    /// Abstract contracts too.
    All,
}

/// The production files to wrap, by name. `edited` files are wrapped even if contracts use them.
pub(super) fn choose(
    files: &BTreeMap<String, File>,
    closures: &Closures,
    project: &Project,
    edited: &BTreeSet<PathBuf>,
) -> BTreeMap<String, Wrapped> {
    let (tests, others): (Vec<_>, Vec<_>) = files.iter().partition(|(_, file)| file.role == FileRole::Test);
    let [tested, used] =
        [tests, others].map(|files| BTreeSet::from_iter(files.into_iter().flat_map(|(_, file)| &file.imports)));
    let products = || files.iter().filter(|(name, file)| is_product(project, name, file));
    let deployed = closures.union(deployable(files, project).filter_map(|name| closures.id(name)));
    let chosen = products().filter_map(|(name, file)| {
        let is_edited = edited.contains(&file.path);
        if !used.contains(name) || is_edited && !deployed.contains(closures.id(name)?) {
            Some((name.clone(), Wrapped::All))
        } else {
            (is_edited || tested.contains(name)).then(|| (name.clone(), Wrapped::Libraries))
        }
    });
    chosen.collect()
}

/// The names of the production files that have a deployable contract.
pub(super) fn deployable<'a>(files: &'a BTreeMap<String, File>, project: &'a Project) -> impl Iterator<Item = &'a str> {
    let files =
        files.iter().filter(|(name, file)| !file.header.contracts.is_empty() && is_product(project, name, file));
    files.map(|(name, _)| name.as_str())
}

fn is_product(project: &Project, name: &str, file: &File) -> bool {
    file.role == FileRole::Contract && project.config.products().support(name, "").is_none()
}
