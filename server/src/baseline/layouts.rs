//! [`LayoutBaseline`] compiles a project's upgradeable contracts at the base revision, for storage layout comparison.
//! Nothing is compiled if they are unchanged.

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

/// The base revision of a project, read and compiled on demand.
#[derive(Debug, Default)]
pub(crate) struct LayoutBaseline {
    /// The revision; `HEAD` if none is set.
    pub(crate) revision: Option<String>,
    /// The commit id and its sources.
    read: Option<(String, Baseline)>,
    /// The last build and its root files.
    build: Option<(Vec<PathBuf>, Pending)>,
    /// Whether the last call of `of` returned before its build was ready.
    was_early: bool,
}

impl LayoutBaseline {
    pub(crate) fn at(revision: Option<String>) -> Self {
        Self { revision, ..Self::default() }
    }

    /// The revision's display name.
    pub(crate) fn name(&self) -> &'static str {
        if self.revision.as_deref().is_none_or(|revision| revision == "HEAD") {
            LAST_COMMIT
        } else {
            "the base revision"
        }
    }

    /// The parts of the revision that could not be reconstructed.
    pub(crate) fn missing(&self) -> &[String] {
        self.read.as_ref().map_or(&[], |(_, baseline)| &baseline.missing)
    }

    /// The base revision's build of the upgradeable contracts of `build`, or `build` itself if they are unchanged.
    /// `None` if there is no such revision, as outside a repository. `compiler` must create a fresh compiler.
    ///
    /// If a compilation is needed, it is passed to `run`. Until it has finished, this returns `build`.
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

    /// Whether the build that was pending at the last call of `of` has finished.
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
