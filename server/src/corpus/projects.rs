//! Maps projects to their subfolders in a corpus.

use crate::{
    roots::{folder_in_corpus, project_name, roots},
    trust,
};
use anyhow::Result;
use bellwether_search::corpus::store::FORM;
use bellwether_source::{
    compile::{Build, Compiler, cache_folder},
    project::Project,
};
use std::{
    path::{Path, PathBuf},
    slice,
    sync::Arc,
};

/// A project whose corpus is read or written.
pub(super) struct CorpusProject {
    pub(super) project: Project,
    /// The project root, as recorded in findings.
    pub(super) name: String,
    /// The project's subfolder in a corpus.
    pub(super) folder: PathBuf,
    /// Whether this is the only selected project.
    alone: bool,
}

impl CorpusProject {
    /// The projects under a path, resolved as by `bellwether fuzz`.
    pub(super) fn all(given: &PathBuf, trusted: bool) -> Result<Vec<Self>> {
        let roots = roots(slice::from_ref(given))?;
        roots.iter().map(|root| Self::open(root, roots.len() == 1, trusted)).collect()
    }

    fn open(root: &Path, alone: bool, trusted: bool) -> Result<Self> {
        let project = trust::open(root, trusted)?;
        trust::print_warnings(&project);
        let name = project_name(root, &project);
        let folder = folder_in_corpus(&project, &name);
        Ok(Self { project, name, folder, alone })
    }

    /// Compiles the project. The build may have errors.
    pub(super) fn compile(&self, trusted: bool) -> Arc<Build> {
        let Self { project, .. } = self;
        Arc::new(Compiler::new(&cache_folder(project), &project.root, trusted).build(project))
    }

    /// The project's folder in `corpus`. A fleet's corpus stores sequences at the top level, so a single project falls
    /// back to that. With several projects, top-level sequences belong to an enclosing project.
    pub(super) fn kept_in(&self, corpus: &Path) -> PathBuf {
        let own: PathBuf = corpus.join(&self.folder).components().collect();
        if !self.alone || own.join(FORM).is_dir() { own } else { corpus.to_owned() }
    }
}
