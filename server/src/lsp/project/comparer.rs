//! A [`Comparer`] is the thread that reads and compiles a project's baseline and starts the behaviour diff. It has its own
//! compiler, so a save never waits for it.

use super::{
    accepted,
    event::{EventSink, ProjectEvent},
    learner::{EditedContracts, Learner, Lesson},
};
use crate::baseline::{self, Baseline, RuleCache, Texts};
use anyhow::{Result, anyhow};
use bellwether_campaign::Campaign;
use bellwether_diff::StaleAcceptance;
use bellwether_source::{
    compile::{Build, Compiler, Source, Timeouts, Toolchain, cache_folder},
    project::Project,
};
use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    path::PathBuf,
    sync::{
        Arc, Weak,
        mpsc::{Receiver, RecvTimeoutError, Sender, channel},
    },
    time::Duration,
};

/// How often to poll for a new commit while there are edits. Committing changes no watched file.
const POLL: Duration = Duration::from_secs(3);

/// How long a comparison waits after a rebase, so that the tests answer first. Heuristic.
const HEAD_START: Duration = Duration::from_millis(200);

/// A build to compare.
pub(super) struct Job {
    pub(super) project: Arc<Project>,
    pub(super) build: Arc<Build>,
    pub(super) campaign: Weak<Campaign>,
    pub(super) trusted: bool,
    /// Whether the campaign was rebased, which ends its comparison.
    pub(super) rebased: bool,
    /// `Some(true)` accepts the hints of all edits in this build; `Some(false)` undoes that.
    pub(super) accept: Option<bool>,
}

/// The state of the thread.
pub(super) struct Comparer {
    /// The folder that trust applies to.
    workspace: PathBuf,
    events: EventSink,
    learner: Sender<Lesson>,
    /// The baseline, with the commit that the revision resolved to at the time.
    baseline: Option<(Option<String>, Baseline)>,
    /// The sources whose hints the user has accepted, until the revision moves.
    accepted: Option<Arc<Texts>>,
    /// The comments that were last reported as covering nothing.
    stale: Vec<StaleAcceptance>,
    /// The files that were last reported as new.
    new_files: Vec<PathBuf>,
    /// The id of the baseline build in use, or the error that prevents comparison.
    current: Result<Option<String>, String>,
}

impl Comparer {
    /// Starts the thread, which exits when the returned sender is dropped.
    pub(super) fn start(workspace: PathBuf, events: EventSink) -> std::io::Result<Sender<Job>> {
        let (send, jobs) = channel();
        let comparer = Self {
            workspace,
            events,
            learner: Learner::start()?,
            baseline: None,
            accepted: None,
            stale: Vec::new(),
            new_files: Vec::new(),
            current: Ok(None),
        };
        std::thread::Builder::new().name("baseline".to_owned()).spawn(move || comparer.work(&jobs))?;
        Ok(send)
    }

    fn work(mut self, jobs: &Receiver<Job>) {
        let Ok(mut job) = jobs.recv() else { return };
        loop {
            self.compare(&job);
            // A commit also ends an acceptance that no edit has followed.
            let depends_on_commit = self.current != Ok(None) || self.accepted.is_some();
            let may_move = depends_on_commit && matches!(self.baseline, Some((Some(_), _)));
            job = match jobs.recv_timeout(if may_move { POLL } else { Duration::MAX }) {
                Ok(next) => next,
                Err(RecvTimeoutError::Timeout) => Job { rebased: false, accept: None, ..job },
                Err(RecvTimeoutError::Disconnected) => return,
            };
            if job.rebased {
                std::thread::sleep(HEAD_START);
            }
            while let Some(next) = job.accept.is_none().then(|| jobs.try_recv().ok()).flatten() {
                job = Job { rebased: job.rebased || next.rebased, ..next };
            }
        }
    }

    fn compare(&mut self, job: &Job) {
        let was_accepted = self.accepted.clone();
        let started = catch_unwind(AssertUnwindSafe(|| self.restart(job)));
        if self.accepted.as_ref().map(Arc::as_ptr) != was_accepted.as_ref().map(Arc::as_ptr) {
            self.events.emit(ProjectEvent::Accepted(self.accepted.clone()));
        }
        self.report_stale_acceptances(&job.build);
        self.report_new_files(&job.build);
        let started = started.unwrap_or_else(|_| Err(anyhow!("internal error; see the log")));
        let now = started.map_err(|error| format!("{error:#}"));
        if now != self.current
            && let Err(why) = &now
        {
            tracing::warn!("behaviour is not compared: {why}");
        }
        if now != self.current || job.rebased && now != Ok(None) {
            let name = self.baseline.as_ref().filter(|_| matches!(now, Ok(Some(_)))).map(|(_, it)| it.name.clone());
            if let (None, Some(campaign)) = (&name, job.campaign.upgrade()) {
                campaign.stop_comparing();
            }
            self.events.emit(ProjectEvent::Comparing { build: job.build.id.clone(), baseline: name });
        }
        self.current = now;
    }

    fn report_stale_acceptances(&mut self, build: &Build) {
        let stale = self.baseline.as_ref().map(|(_, baseline)| baseline.stale_acceptances(build)).unwrap_or_default();
        if stale != self.stale {
            self.events.emit(ProjectEvent::StaleAcceptances(stale.clone()));
            self.stale = stale;
        }
    }

    fn report_new_files(&mut self, build: &Build) {
        let is_new = |source: &Source| self.baseline.as_ref().is_some_and(|(_, baseline)| baseline.lacks(source));
        let new_files = Vec::from_iter(build.sources.iter().filter(|it| is_new(it)).map(|it| it.path.clone()));
        if new_files != self.new_files {
            self.events.emit(ProjectEvent::NewFiles(new_files.clone()));
            self.new_files = new_files;
        }
    }

    /// Starts a comparison unless an up-to-date one is running. Returns the baseline build's id; `None` if nothing was
    /// edited.
    fn restart(&mut self, job: &Job) -> Result<Option<String>> {
        if job.project.config.diff_enabled == Some(false) {
            return Ok(None);
        }
        let Job { project, build, .. } = job;
        let (compiler, last_id) = (self.compiler(job), self.current.clone());
        let (events, learner) = (self.events.clone(), self.learner.clone());
        let baseline = self.choose(job)?;
        let before = baseline.build_for(project, build, &compiler)?;
        let id = before.as_ref().map(|before| before.id.clone());
        let Some(campaign) = job.campaign.upgrade().filter(|_| job.rebased || last_id.as_ref() != Ok(&id)) else {
            return Ok(id);
        };
        let base = before.map(|before| {
            let base = baseline.rules(project, build, &before);
            campaign.compare(before, build, move || events.emit(ProjectEvent::BehaviourChanged));
            let missing = base.check_cached(&campaign);
            EditedContracts { base, missing }
        });
        let lesson = Lesson {
            campaign: job.campaign.clone(),
            build: build.clone(),
            cache: RuleCache::of(project),
            edited: baseline.changed_in(build),
            base,
            compiler: Box::new(compiler),
        };
        // The learner runs until this sender is dropped.
        let _ = learner.send(lesson);
        Ok(id)
    }

    fn compiler(&self, job: &Job) -> impl Fn() -> Compiler + Send + use<> {
        let (project, workspace, trusted) = (job.project.clone(), self.workspace.clone(), job.trusted);
        move || {
            let toolchain = Toolchain::waiting(Timeouts::default());
            Compiler::sharing(&toolchain, &cache_folder(&project), &project.root, &workspace, trusted)
        }
    }

    /// Chooses the baseline: the revision, or else the first build. Also brings the accepted sources up to date.
    fn choose(&mut self, job: &Job) -> Result<&mut Baseline> {
        let Job { project, build, trusted, accept, .. } = job;
        let revision = project.config.diff_base.as_deref().unwrap_or("HEAD");
        let commit = baseline::commit(project, revision, *trusted);
        let key = commit.as_ref().ok().cloned();
        let known = self.baseline.take().filter(|(known, _)| *known == key && (key.is_some() || revision == "HEAD"));
        match accept {
            Some(true) => self.accepted = Some(Arc::new(accepted::store(project, key.as_deref(), build))),
            Some(false) => {
                accepted::forget(project);
                self.accepted = None;
            }
            None if known.is_none() => {
                self.accepted = key.as_ref().and_then(|commit| accepted::load(project, commit)).map(Arc::new);
            }
            None => {}
        }
        let chosen = match known {
            Some((_, baseline)) => baseline,
            None => match commit.and_then(|commit| Baseline::of_commit(project, revision, &commit, *trusted)) {
                Err(_) if revision == "HEAD" => Baseline::of_build("the project as it was opened", build),
                read => read?,
            },
        };
        Ok(&mut self.baseline.insert((key, chosen)).1)
    }
}
