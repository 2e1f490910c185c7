//! [`Committed`] is what the upgradeable contracts of a project were in the last commit, compiled: the storage layouts that later ones are
//! compared with. It is compiled only if they differ from it.

use crate::repository::Repository;
use bellwether::{
    code::Layout,
    compile::{Build, Compiler},
    project::Project,
};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
};

/// A build that may still be compiling.
type Pending = Arc<OnceLock<Arc<Build>>>;

/// The last commit of a project, as far as it was read and compiled.
#[derive(Debug, Default)]
pub(crate) struct Committed {
    /// The commit, with the texts of its files by absolute path.
    texts: Option<(String, BTreeMap<PathBuf, Arc<str>>)>,
    /// What was compiled last, from these files of that commit.
    build: Option<(String, Vec<PathBuf>, Pending)>,
    /// Whether the last answer was given without the build that it needed.
    was_early: bool,
}

impl Committed {
    /// The upgradeable contracts of `build` as they were in the last commit: the same build, if they did not change. `None` if there is
    /// none, as outside of a repository. `compiler` makes one that knows no other build.
    ///
    /// `run` is given the compilation, if one is needed. Until it has run that, the answer is the same build.
    pub(crate) fn of(
        &mut self,
        project: &Project,
        build: &Arc<Build>,
        trusted: bool,
        compiler: impl FnOnce() -> Compiler + Send + 'static,
        run: impl FnOnce(Box<dyn FnOnce() + Send>),
    ) -> Option<Arc<Build>> {
        self.was_early = false;
        let contracts = Layout::upgradeable(build);
        if contracts.is_empty() {
            return None;
        }
        let (commit, texts) = self.read(&project.root, trusted)?;
        let sources = contracts.iter().flat_map(|(_, sources)| sources);
        let sources: Vec<_> = sources.map(|id| build.source(*id)).collect();
        let committed = |path: &Path| texts.get(path);
        if !sources.iter().any(|source| committed(&source.path).is_some_and(|text| *text != source.text)) {
            return Some(build.clone());
        }
        let mut files: Vec<PathBuf> = sources.iter().map(|source| source.path.clone()).collect();
        files.retain(|path| texts.contains_key(path));
        files.sort();
        files.dedup();
        self.build.take_if(|(of, known, _)| *of != commit || *known != files);
        let (.., pending) = self.build.get_or_insert_with(|| {
            let wanted = files.iter().map(|path| (path.clone(), texts[path].clone())).collect();
            let (pending, project) = (Pending::default(), project.clone());
            let result = pending.clone();
            run(Box::new(move || drop(result.set(Arc::new(compiler().build_texts(&project, &wanted))))));
            (commit, files, pending)
        });
        let before = pending.get().cloned();
        self.was_early = before.is_none();
        before.or_else(|| Some(build.clone()))
    }

    /// Whether the build that the last answer lacked is there now.
    pub(crate) fn has_arrived(&self) -> bool {
        self.was_early && self.build.as_ref().is_some_and(|(.., pending)| pending.get().is_some())
    }

    /// The last commit and the texts of its files. They are read once for each commit.
    fn read(&mut self, root: &Path, trusted: bool) -> Option<(String, BTreeMap<PathBuf, Arc<str>>)> {
        let repository = Repository { folder: root, trusted };
        let commit = repository.head().ok()?;
        if self.texts.as_ref().is_none_or(|(known, _)| *known != commit) {
            let sources = repository.texts_by_path(&commit);
            let sources =
                sources.inspect_err(|error| tracing::debug!("the last commit cannot be read: {error:#}")).ok()?;
            self.texts = Some((commit, sources));
        }
        self.texts.clone()
    }
}
