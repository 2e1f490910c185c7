//! [`Committed`] is what the upgradeable contracts of a project were in the base revision, compiled: the storage layouts that later ones
//! are compared with. It is compiled only if they differ from it.

use super::revision::{Baseline, commit};
use bellwether::{
    code::may_be_upgraded,
    compile::{Build, Compiler},
    finding::LAST_COMMIT,
    project::Project,
};
use std::{
    path::PathBuf,
    sync::{Arc, OnceLock},
};

/// A build that may still be compiling.
type Pending = Arc<OnceLock<Arc<Build>>>;

/// The base revision of a project, as far as it was read and compiled.
#[derive(Debug, Default)]
pub(crate) struct Committed {
    /// The revision; `HEAD` if none is set.
    pub(crate) revision: Option<String>,
    /// Its commit, and what that holds.
    read: Option<(String, Baseline)>,
    /// What was compiled last, from these files of that commit.
    build: Option<(Vec<PathBuf>, Pending)>,
    /// Whether the last answer was given without the build that it needed.
    was_early: bool,
}

impl Committed {
    pub(crate) fn at(revision: Option<String>) -> Self {
        Self { revision, ..Self::default() }
    }

    /// The revision in words.
    pub(crate) fn name(&self) -> &'static str {
        if self.revision.as_deref().is_none_or(|revision| revision == "HEAD") {
            LAST_COMMIT
        } else {
            "the base revision"
        }
    }

    /// What could not be reconstructed of it.
    pub(crate) fn missing(&self) -> &[String] {
        self.read.as_ref().map_or(&[], |(_, baseline)| &baseline.missing)
    }

    /// The upgradeable contracts of `build` as they were: the same build, if they did not change. `None` if there is no such revision,
    /// as outside of a repository. `compiler` makes one that knows no other build.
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
        let contracts = Some(may_be_upgraded(build)).filter(|contracts| !contracts.is_empty())?;
        let files = contracts.into_iter().map(|id| build.contract(id).source).collect();
        let job = self.baseline(project, trusted)?.job(project, build, &files);
        let Some(job) = job.filter(|job| !job.files.is_empty()) else { return Some(build.clone()) };
        self.build.take_if(|(known, _)| *known != job.files);
        let (_, pending) = self.build.get_or_insert_with(|| {
            let (files, pending) = (job.files.clone(), Pending::default());
            let result = pending.clone();
            run(Box::new(move || drop(result.set(job.run(compiler())))));
            (files, pending)
        });
        let before = pending.get().cloned();
        self.was_early = before.is_none();
        before.or_else(|| Some(build.clone()))
    }

    /// Whether the build that the last answer lacked is there now.
    pub(crate) fn has_arrived(&self) -> bool {
        self.was_early && self.build.as_ref().is_some_and(|(_, pending)| pending.get().is_some())
    }

    /// The revision's files. They are read once for each commit.
    fn baseline(&mut self, project: &Project, trusted: bool) -> Option<&Baseline> {
        let revision = self.revision.as_deref().unwrap_or("HEAD");
        let commit = commit(project, revision, trusted).ok()?;
        if self.read.as_ref().is_none_or(|(known, _)| *known != commit) {
            let read = Baseline::read(project, revision, &commit, trusted);
            let read = read.inspect_err(|error| tracing::warn!("storage layouts are not compared: {error:#}")).ok()?;
            (self.read, self.build) = (Some((commit, read)), None);
        }
        self.read.as_ref().map(|(_, baseline)| baseline)
    }
}
