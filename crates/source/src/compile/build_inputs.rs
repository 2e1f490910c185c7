//! [`BuildInputs`] are the Solidity files that a project's own tool compiles. Unlike a build, they include all scripts and
//! excluded files. Reading them compiles nothing.

use super::graph::Graph;
use crate::project::Project;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

#[derive(Debug)]
pub struct BuildInputs {
    /// The files that are compiled even if nothing imports them.
    pub roots: Vec<PathBuf>,
    graph: Graph,
}

impl BuildInputs {
    pub fn of(project: &Project, trusted: bool) -> Self {
        let mut whole = project.clone();
        whole.config.exclude = None;
        let roots = [whole.files_and_tests(), whole.script_files()].concat();
        Self { graph: Graph::follow(&whole, trusted, roots.clone(), &BTreeMap::new()), roots }
    }

    /// The roots and all that they import.
    pub fn files(&self) -> BTreeSet<&Path> {
        self.graph.files.values().map(|file| &file.path).chain(&self.roots).map(PathBuf::as_path).collect()
    }

    /// Whether every file and import could be read.
    pub fn are_whole(&self) -> bool {
        self.graph.broken.is_empty()
    }

    /// The selected files, those that cannot be read, and all that import one of these.
    pub fn dependents(&self, is_selected: impl Fn(&Path) -> bool) -> BTreeSet<&Path> {
        let Graph { files, closures, .. } = &self.graph;
        let selected = files.iter().filter(|(_, file)| is_selected(&file.path));
        let selected = Vec::from_iter(selected.filter_map(|(name, _)| closures.id(name)));
        let mut dependents = self.files();
        for (name, file) in files {
            let Some(id) = closures.id(name) else { continue };
            if self.graph.is_whole(name) && !selected.iter().any(|other| self.graph.depends_on(id, *other)) {
                dependents.remove(file.path.as_path());
            }
        }
        dependents
    }
}
