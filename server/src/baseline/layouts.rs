//! [`LayoutBaseline`] compiles a project's upgradeable contracts at the base revision, for storage layout comparison.
//! Nothing is compiled if they are unchanged.

use super::revision::{Baseline, commit_before};
use crate::repository::Repository;
use bellwether_campaign::Campaign;
use bellwether_evm::code::may_be_upgraded;
use bellwether_fuzzer::verdict::Skip;
use bellwether_source::{
    compile::{Build, Compiler, Timeouts, Toolchain},
    project::{FileRole, Project, read_text},
};
use bellwether_upgrade::{LAST_COMMIT, LayoutChecks};
use std::{
    path::PathBuf,
    sync::{Arc, OnceLock},
};

/// The value of `upgrade.from` that names no revision.
const NOTHING_DEPLOYED: &str = "none";

/// A build that may still be compiling.
type Pending = Arc<OnceLock<Arc<Build>>>;

/// The base revision of a project, read and compiled on demand.
#[derive(Debug, Default)]
pub(crate) struct LayoutBaseline {
    /// The revision; `HEAD` if none is set.
    revision: Option<String>,
    /// The commit that is compared with it, unless that is the work tree's.
    pub(crate) end: Option<String>,
    /// Whether `upgrade.from` names it.
    pub(crate) is_deployed: bool,
    /// The commit id and its sources.
    read: Option<(String, Baseline)>,
    /// The last build and its root files.
    build: Option<(Vec<PathBuf>, Pending)>,
    /// Whether the last call of `of` returned before its build was ready.
    was_early: bool,
    /// Why the last call of `of` could not read the revision.
    error: Option<String>,
}

impl LayoutBaseline {
    /// The revision that a project's settings name. `requested` comes before `diff.base`, but not before `upgrade.from`.
    pub(crate) fn configured(project: &Project, requested: Option<&str>) -> Self {
        let mut baseline = Self::default();
        baseline.configure(project, requested);
        baseline
    }

    /// Follows a project's settings. Returns whether they name another revision than before.
    pub(crate) fn configure(&mut self, project: &Project, requested: Option<&str>) -> bool {
        let deployed = project.config.upgrade_from.as_deref().filter(|revision| !revision.is_empty());
        let revision = deployed.or(requested).or(project.config.diff_base.as_deref()).map(str::to_owned);
        self.is_deployed = deployed.is_some();
        std::mem::replace(&mut self.revision, revision) != self.revision
    }

    /// Whether the user has said that nothing is deployed.
    pub(crate) fn is_undeployed(&self) -> bool {
        self.is_deployed && self.revision.as_deref() == Some(NOTHING_DEPLOYED)
    }

    /// The revision's display name.
    pub(crate) fn name(&self) -> String {
        match self.revision.as_deref() {
            None | Some("HEAD") => LAST_COMMIT.to_owned(),
            Some(revision) if self.is_deployed => format!("revision {}", revision.escape_debug()),
            Some(_) => "the base revision".to_owned(),
        }
    }

    /// Gives a campaign the result of [`of`](Self::of).
    pub(crate) fn apply(&self, base: Option<Arc<Build>>, campaign: &Campaign) {
        campaign.set_base(base, &self.name());
        campaign.set_base_gap(self.gap());
        campaign.set_undeployed(self.is_undeployed());
        campaign.set_base_deployed(self.is_deployed);
    }

    /// Compiles the revision's build, and gives it to a campaign.
    pub(crate) fn give_to(&mut self, campaign: &Campaign, project: &Project, build: &Arc<Build>, trusted: bool) {
        let owned = project.clone();
        let compiler = move || Compiler::of_project(&Toolchain::waiting(Timeouts::default()), &owned, trusted);
        let before = self.of(project, build, trusted, compiler, |compile| compile());
        self.apply(before, campaign);
    }

    /// The parts of the revision that could not be reconstructed.
    pub(crate) fn missing(&self, build: &Build) -> Vec<String> {
        self.read.as_ref().map(|(_, baseline)| baseline.missing(build)).unwrap_or_default()
    }

    /// Why the last call of `of` did not return the revision's build, although there should be one.
    pub(crate) fn gap(&self) -> Option<Skip> {
        let pending = || Skip::pending(format!("{} is compiling", self.name()), "");
        let unread = self.error.as_ref().map(|error| Skip::new(LayoutChecks::NOT_COMPARED, error, ""));
        unread.or_else(|| self.was_early.then(pending))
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
        (self.was_early, self.error) = (false, None);
        if self.is_undeployed() {
            return None;
        }
        let contracts = Some(may_be_upgraded(build)).filter(|contracts| !contracts.is_empty())?;
        let files = contracts.into_iter().map(|id| build.contract(id).source).collect();
        let baseline = self.baseline(project, trusted)?;
        let job = baseline.job(project, build, &files).map(|mut job| {
            job.files.extend(former_files(baseline, project, build));
            job.files.sort();
            job.files.dedup();
            job
        });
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
        // A project need not have a commit, but a revision that was asked for must exist.
        let commit = match commit_before(project, revision, self.end.as_deref(), trusted) {
            Ok(commit) => commit,
            Err(error) => {
                let error =
                    if revision == "HEAD" { Repository::of(project, trusted).has_commit().err() } else { Some(error) };
                self.error = error.map(|error| format!("{error:#}"));
                return None;
            }
        };
        if self.read.as_ref().is_none_or(|(known, _)| *known != commit) {
            let read = Baseline::read(project, revision, &commit, trusted);
            let read =
                read.inspect_err(|error| self.error = Some(format!("{error:#}; fetch `{revision}` again"))).ok()?;
            (self.read, self.build) = (Some((commit, read)), None);
        }
        self.read.as_ref().map(|(_, baseline)| baseline)
    }
}

/// The revision's production files that have lost a contract since, which may now be in another file.
fn former_files(baseline: &Baseline, project: &Project, build: &Build) -> Vec<PathBuf> {
    let has_lost = |path: &PathBuf, before: &str| match build.source_at(path) {
        Some(id) => LayoutChecks::has_lost_contract(before, &build.source(id).text),
        None => LayoutChecks::has_lost_contract(before, &read_text(path).unwrap_or_default()),
    };
    let files =
        baseline.texts.iter().filter(|(path, text)| project.role(path) == FileRole::Contract && has_lost(path, text));
    files.map(|(path, _)| path.clone()).collect()
}
