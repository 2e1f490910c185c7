//! A [`Builder`] is the thread that loads and compiles one project and rebases its campaign, one request at a time. It
//! does not schedule builds or present their results.

use super::{
    build::{BuildFailure, BuildOrder, Built, Compiled, Enclosing, Extent, Success},
    comparer::{Comparer, Job},
    event::{EventSink, ProjectEvent, ProjectId},
    measured::Measured,
    stamps::{RecordingStamps, Stamps, matches_disk},
    test_verifier::TestVerifier,
};
use crate::{
    baseline::LayoutBaseline,
    lsp::{client::phases::Clock, trust::REMEDY},
    seed::random_seed,
};
use bellwether_campaign::{Campaign, Pool};
use bellwether_finding::ignore_mistakes;
use bellwether_fork::panics::contain;
use bellwether_fuzzer::{Options, Techniques};
use bellwether_search::corpus::{exchange::Exchange, store::CorpusStore};
use bellwether_source::{
    compile::{self, Build, Compiler, CompilerEvent, IncrementalCompiler, Timeouts, Toolchain, Unsaved, programs_in},
    project::{Config, FileRole, HostReads, Project, ProjectWarning, Run, record_reads_in},
};
use bellwether_world::world::{unknown_contracts, unknown_harness_names, unmatched_prefixes};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::{Receiver, RecvTimeoutError, Sender, channel},
    },
    thread::JoinHandle,
    time::{Duration, Instant},
};

/// How long deployment planning may run for a build that a save has outdated. Heuristic: the next build reuses the
/// plans.
const STALE_REBASE_GRACE: Duration = Duration::from_secs(1);

/// The minimum interval between polls of the files on disk, and its minimum ratio to the duration of a poll.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const POLL_RATIO: u32 = 50;

/// The least time that the fuzzers get to answer a save before its worlds are planned afresh. Heuristic.
const REPLAN_DELAY: Duration = Duration::from_secs(2);

/// The CPU time without a discovery after which the search rests. Heuristic.
const PLATEAU: Duration = Duration::from_secs(5);

enum Order {
    Build(Box<BuildOrder>),
    /// Compiles unsaved texts before they are saved.
    Draft(Unsaved),
}

/// A handle to the builder thread. After the handle is dropped, the thread finishes its current work and exits.
#[derive(Debug)]
pub(crate) struct Builder {
    orders: Sender<Order>,
    stale: Arc<AtomicBool>,
    is_needed: Arc<AtomicBool>,
    /// Times the thread's work.
    pub(super) clock: Clock,
    /// The sink that the project's other threads share with this one.
    pub(super) events: EventSink,
    thread: JoinHandle<()>,
}

impl Builder {
    /// Starts the thread.
    ///
    /// # Errors
    ///
    /// If the thread cannot be spawned.
    pub(crate) fn start(
        id: ProjectId,
        extent: Extent,
        enclosing: Enclosing,
        toolchain: Toolchain,
        pool: Pool,
        exchange: Arc<dyn Exchange>,
        events: EventSink,
    ) -> std::io::Result<Self> {
        let (orders, receiver) = channel();
        let stale = Arc::new(AtomicBool::new(false));
        let (is_needed, clock) = (Arc::new(AtomicBool::new(false)), Clock::default());
        let builds = BuildLoop {
            comparer: Comparer::start(enclosing.trusted_as.clone(), events.clone())?,
            extent,
            enclosing,
            toolchain,
            pool,
            exchange,
            events: events.clone(),
            stale: stale.clone(),
            is_needed: is_needed.clone(),
            clock: clock.clone(),
            replans_at: None,
            superseded: false,
            forgets: false,
            compiler: None,
            campaign: None,
            last: None,
            committed: LayoutBaseline::default(),
            project: None,
            stamps: None,
            recordings: RecordingStamps::default(),
            reads: None,
        };
        let thread =
            std::thread::Builder::new().name(format!("build-{}", id.0)).spawn(move || builds.work(&receiver))?;
        Ok(Self { orders, stale, is_needed, clock, events, thread })
    }

    /// Queues a build.
    pub(crate) fn order(&self, order: BuildOrder) {
        self.stale.store(false, Ordering::SeqCst);
        self.send(Order::Build(Box::new(order)));
    }

    /// Queues unsaved texts to be compiled ahead of their save.
    pub(crate) fn draft(&self, unsaved: Unsaved) {
        self.send(Order::Draft(unsaved));
    }

    fn send(&self, order: Order) {
        // The thread runs until the last sender is dropped.
        let _ = self.orders.send(order);
        self.is_needed.store(true, Ordering::SeqCst);
    }

    /// Marks the current build as outdated.
    pub(crate) fn mark_stale(&self) {
        self.stale.store(true, Ordering::SeqCst);
    }

    /// Asks the thread to exit and returns its join handle.
    pub(crate) fn dismiss(self) -> JoinHandle<()> {
        self.is_needed.store(true, Ordering::SeqCst);
        self.thread
    }
}

/// The compiler's parameters. The compiler is recreated when they change.
#[derive(PartialEq, Eq)]
struct CompilerKey {
    cache: PathBuf,
    root: PathBuf,
    trusted: bool,
}

/// The state of the thread.
struct BuildLoop {
    extent: Extent,
    enclosing: Enclosing,
    toolchain: Toolchain,
    /// The threads that fuzz all projects.
    pool: Pool,
    /// Corpus sync with other machines.
    exchange: Arc<dyn Exchange>,
    events: EventSink,
    stale: Arc<AtomicBool>,
    /// Set by each order, to interrupt the work of an idle builder.
    is_needed: Arc<AtomicBool>,
    clock: Clock,
    /// When the worlds that the last rebase carried over are planned afresh.
    replans_at: Option<Instant>,
    /// Whether the last build was abandoned. Two builds in a row are never abandoned, so continuous saving still gets
    /// results.
    superseded: bool,
    /// Whether the findings and the corpus still have to be cleared.
    forgets: bool,
    compiler: Option<(CompilerKey, IncrementalCompiler)>,
    /// The configured seed and the campaign that uses it.
    campaign: Option<(Option<u64>, Arc<Campaign>)>,
    /// Id and settings of the build that the campaign runs.
    last: Option<(String, Config)>,
    /// The base revision, for storage layout comparison.
    committed: LayoutBaseline,
    comparer: Sender<Job>,
    /// The project, as it was last read.
    project: Option<Arc<Project>>,
    /// The timestamps of the project's files, if the client does not watch them.
    stamps: Option<Stamps>,
    recordings: RecordingStamps,
    /// The files that tests have read. No watcher knows them, so they are polled. `None` until tests may read any.
    reads: Option<HostReads>,
}

impl BuildLoop {
    /// Waits for the next build request, meanwhile compiling unsaved texts, replanning, and polling for changes on disk.
    fn next_order(&mut self, orders: &Receiver<Order>) -> Option<Box<BuildOrder>> {
        let mut interval = POLL_INTERVAL;
        loop {
            self.is_needed.store(false, Ordering::SeqCst);
            let has_work = self.stamps.is_some() || self.reads.is_some() || self.replans_at.is_some();
            let first = match orders.recv_timeout(if has_work { interval } else { Duration::MAX }) {
                Ok(order) => order,
                Err(RecvTimeoutError::Disconnected) => return None,
                Err(RecvTimeoutError::Timeout) => {
                    let started = Instant::now();
                    let inputs = self.stamps.as_mut().zip(self.project.as_deref());
                    let has_other_inputs = inputs.is_some_and(|(stamps, project)| stamps.refresh(project));
                    let has_other_data = self.reads.as_mut().is_some_and(HostReads::refresh);
                    if has_other_inputs || has_other_data {
                        self.events.emit(ProjectEvent::FilesChanged);
                    }
                    interval = POLL_INTERVAL.max(started.elapsed() * POLL_RATIO);
                    self.replan();
                    continue;
                }
            };
            let mut unsaved = Unsaved::new();
            for order in std::iter::once(first).chain(orders.try_iter()) {
                match order {
                    Order::Build(order) => return Some(order),
                    Order::Draft(newer) => unsaved = newer,
                }
            }
            if let Some(((_, compiler), project)) = self.compiler.as_mut().zip(self.project.as_deref())
                && let Err(panic) = contain(|| compiler.draft(project, &unsaved))
            {
                tracing::error!("internal error: compiling unsaved text panicked: {panic}");
                self.compiler = None;
            }
        }
    }

    /// Plans the worlds that were carried over afresh, once that is due and the edit has been searched. Requests a
    /// rebase if one turns out differently.
    fn replan(&mut self) {
        let Some((_, campaign)) = &self.campaign else { return };
        if campaign.is_searching_edit() || campaign.has_unconfirmed_states() {
            return;
        }
        let Some(due) = self.replans_at.take_if(|due| *due <= Instant::now()) else {
            return;
        };
        let is_needed = self.is_needed.clone();
        match contain(|| campaign.replan(Arc::new(move || is_needed.load(Ordering::SeqCst)))) {
            Ok(true) => {
                self.last = None;
                self.events.emit(ProjectEvent::Compiler(CompilerEvent::Ready));
            }
            Ok(false) => self.replans_at = self.is_needed.load(Ordering::SeqCst).then_some(due),
            Err(panic) => tracing::error!("internal error: planning panicked: {panic}"),
        }
    }

    fn work(mut self, orders: &Receiver<Order>) {
        self.clock.attach();
        while let Some(order) = self.next_order(orders) {
            let generation = order.generation;
            let (started, was_superseded) = (Instant::now(), self.superseded);
            let outcome = contain(|| self.compile(&order)).unwrap_or_else(|panic| {
                // The compiler's state may be inconsistent.
                self.compiler = None;
                Err(BuildFailure::Panic(panic.to_string()))
            });
            let rebase = outcome.as_ref().ok().filter(|success| success.rebases).and_then(|success| {
                let Compiled { build, project, .. } = &success.compiled;
                Some((success.campaign.clone()?, build.clone(), project.clone()))
            });
            let job = outcome.as_ref().ok().and_then(|Success { compiled, campaign, rebases, .. }| {
                Some(Job {
                    project: compiled.project.clone(),
                    build: compiled.build.clone(),
                    campaign: Arc::downgrade(campaign.as_ref()?),
                    trusted: order.trusted,
                    rebased: *rebases,
                    accept: order.accept,
                })
            });
            let built =
                Built { generation, outcome, took: started.elapsed(), cpu: cpu_time::ProcessTime::now().as_duration() };
            self.events.emit(ProjectEvent::Built(Box::new(built)));
            if let Some((campaign, build, project)) = rebase {
                // `Built` was sent above, so it precedes all campaign events of this generation.
                let started = Instant::now();
                let (stale, may_stop) = (self.stale.clone(), !was_superseded);
                let stop = Arc::new(move || {
                    may_stop && stale.load(Ordering::SeqCst) && started.elapsed() > STALE_REBASE_GRACE
                });
                let rebase = || campaign.rebase_until(&build, &project.config, generation, stop.clone());
                let turned = contain(|| {
                    let has_turned = tracing::trace_span!(target: "phase", "plan").in_scope(rebase);
                    has_turned.then(|| (started.elapsed(), Box::new(Measured::of(&campaign))))
                });
                if stop() {
                    // Force the next build to finish the interrupted planning, even if the code is unchanged.
                    (self.last, self.superseded) = (None, true);
                }
                match turned {
                    Ok(None) => {}
                    Ok(Some((took, measured))) => {
                        tracing::debug!(generation, ?took, "turned");
                        // Files from the background may change the plans again.
                        self.replans_at = build.later.is_empty().then(|| Instant::now() + REPLAN_DELAY);
                        let (findings, harnesses) = (campaign.findings(), campaign.harnesses());
                        self.events.emit(ProjectEvent::Replayed { generation, findings, harnesses, measured });
                    }
                    Err(panic) => {
                        tracing::error!("internal error: switching to a new build panicked: {panic}");
                        self.last = None;
                    }
                }
            }
            if let Some(job) = job.filter(|_| !self.superseded) {
                // The comparer thread runs until this sender is dropped.
                let _ = self.comparer.send(job);
            }
            self.events.emit(ProjectEvent::BuilderIdle);
        }
    }

    fn compile(&mut self, order: &BuildOrder) -> Result<Success, BuildFailure> {
        let _phase = tracing::trace_span!(target: "phase", "compile").entered();
        self.forgets |= order.forget;
        let mut project = match &self.extent {
            Extent::Folder(root) => Project::load_in(root, self.enclosing.folder.as_deref()),
            Extent::File(file) => Project::open(file, self.enclosing.folder.as_deref()),
        }
        .map_err(BuildFailure::Project)?;
        let held_back = if order.trusted { Vec::new() } else { self.distrust(&mut project) };
        project.configure(order.settings.user.clone());
        if order.trusted {
            let reads = self.reads.get_or_insert_default();
            reads.refresh();
            record_reads_in(&mut project, reads);
        }

        self.stamps = (!order.settings.watches_files).then(|| Stamps::of(&project));
        let unsaved = if project.config.run == Some(Run::OnType) { order.unsaved.clone() } else { Unsaved::new() };

        let cache = compile::cache_folder(&project);
        let key = CompilerKey { cache, root: project.root.clone(), trusted: order.trusted };
        // Drop a mismatched compiler first: its trust rules may differ.
        let mut compiler = match self.compiler.take().filter(|(of, _)| *of == key) {
            Some((_, compiler)) => compiler,
            None => self.new_compiler(&key)?,
        };
        compiler.confirm(order.to_confirm.clone());
        compiler.focus(order.open.clone());
        compiler.overlay(unsaved.clone());
        let is_superseded = || !self.superseded && self.stale.load(Ordering::SeqCst);
        let build = Arc::new(compiler.build(&project, &is_superseded));
        if self.stamps.as_mut().is_some_and(|stamps| stamps.refresh(&project)) {
            self.events.emit(ProjectEvent::FilesChanged);
            self.stale.store(true, Ordering::SeqCst);
        }
        // A file watcher reports the save that started this build, too.
        if unsaved.is_empty() && self.stale.swap(false, Ordering::SeqCst) && !matches_disk(&build) {
            self.stale.store(true, Ordering::SeqCst);
        }
        self.superseded = is_superseded();
        let in_background = compiler.in_background().map(str::to_owned);
        self.compiler = Some((key, compiler));
        if self.superseded {
            return Err(BuildFailure::Superseded);
        }
        project.warnings.extend(unknown_contracts(&build, &project.config));
        project.warnings.extend(unknown_harness_names(&build));
        project.warnings.extend(unmatched_prefixes(&build));
        let mistakes = mistaken_ignores(&project, &build);
        project.warnings.extend(mistakes);
        let texts = texts_outside(&build, &unsaved);
        self.stamps.iter_mut().for_each(|stamps| stamps.add_imports(&build));
        if std::mem::take(&mut self.forgets) {
            self.forget(&project, order.generation);
        }
        let campaign = self.campaign(&project, order.paused);
        // A user who sets a time gets all of it at full speed.
        let rests = project.config.budget_seconds.unwrap_or(0) == 0;
        campaign.iter().for_each(|campaign| campaign.rest_after(rests.then_some(PLATEAU)));
        let rebases = campaign.as_ref().is_some_and(|campaign| {
            let is_recorded = self.recordings.refresh(&project);
            let has_other_base = self.committed.configure(&project, None) || self.committed.has_arrived();
            self.apply_config(campaign, &build, &project.config) || has_other_base || is_recorded
        });
        if let Some(campaign) = campaign.as_ref().filter(|_| rebases) {
            campaign.keep_plans_in(&compile::project_folder(&compile::cache_folder(&project), &project.root));
            let before = self.committed(&project, &build, order.trusted);
            self.committed.apply(before, campaign);
        }
        let verifier = TestVerifier::new(self.enclosing.trusted_as.clone(), order.trusted);
        let project = self.project.insert(Arc::new(project)).clone();
        let compiled = Compiled { project, build, texts, held_back, trusted: order.trusted, verifier };
        Ok(Success { compiled, campaign, rebases, in_background })
    }

    fn new_compiler(&self, key: &CompilerKey) -> Result<IncrementalCompiler, BuildFailure> {
        let compiler =
            Compiler::sharing(&self.toolchain, &key.cache, &key.root, &self.enclosing.trusted_as, key.trusted);
        let events = self.events.clone();
        IncrementalCompiler::new(compiler, move |event| events.emit(ProjectEvent::Compiler(event)))
            .map_err(|error| BuildFailure::Panic(format!("cannot start a thread: {error}")))
    }

    /// The base revision's build of the upgradeable contracts.
    fn committed(&mut self, project: &Project, build: &Arc<Build>, trusted: bool) -> Option<Arc<Build>> {
        let cache = compile::cache_folder(project);
        let (root, trusted_as, events) = (project.root.clone(), self.enclosing.trusted_as.clone(), self.events.clone());
        // Use a separate solc and thread, so that builds on save are not delayed.
        let compiler =
            move || Compiler::sharing(&Toolchain::waiting(Timeouts::default()), &cache, &root, &trusted_as, trusted);
        self.committed.of(project, build, trusted, compiler, |compile| {
            let started = std::thread::Builder::new().name("last-commit".to_owned()).spawn(move || {
                compile();
                events.emit(ProjectEvent::Compiler(CompilerEvent::Ready));
            });
            if let Err(error) = started {
                tracing::error!(
                    "storage layouts are not compared with the last commit: cannot start a thread: {error}"
                );
            }
        })
    }

    /// Removes the settings that need trust. Returns messages about them, and about workspace programs on PATH.
    fn distrust(&self, project: &mut Project) -> Vec<String> {
        let before = project.warnings.len();
        project.distrust(REMEDY);
        let mut held_back: Vec<String> =
            project.warnings[before..].iter().map(|warning| warning.message.clone()).collect();
        held_back.extend(programs_in(&[&project.root, &self.enclosing.trusted_as]).into_iter().map(|program| {
            format!(
                "{} is on PATH, and is not run because it is in the workspace, which is not trusted. {REMEDY}",
                program.display()
            )
        }));
        held_back
    }

    /// Forgets findings and corpus, so that the next build starts without them.
    fn forget(&mut self, project: &Project, generation: u64) {
        tracing::info!(project = %project.root.display(), "findings and corpus are cleared");
        self.last = None;
        match &self.campaign {
            Some((_, campaign)) => campaign.forget(generation),
            // Without a campaign, clear the store that an earlier server left.
            None => drop(archive(&compile::cache_folder(project), &project.root).map(|archive| archive.clear())),
        }
    }

    /// Applies the settings to the campaign. Returns whether the settings or the build require a rebase.
    fn apply_config(&mut self, campaign: &Campaign, build: &Build, config: &Config) -> bool {
        let now = (build.id.clone(), config.clone());
        // Force a rebase after an RPC failure, since the endpoint may have recovered.
        let last =
            self.last.replace(now).filter(|_| bellwether_fork::fork::usage().iter().all(|it| it.failure.is_none()));
        match last {
            Some((id, before)) if id == build.id && !Campaign::needs_rebase(&before, config) => {
                campaign.configure(config);
                false
            }
            _ => true,
        }
    }

    /// Returns a campaign for these settings, reusing the running campaign if there is one.
    fn campaign(&mut self, project: &Project, paused: bool) -> Option<Arc<Campaign>> {
        let run = project.config.run.unwrap_or(Run::OnSave);
        if run == Run::Off {
            // The campaign keeps its state while paused, and is rebased when fuzzing is switched on again.
            if let Some((_, campaign)) = &self.campaign {
                campaign.set_paused(true);
            }
            self.last = None;
            return None;
        }
        let workers = project.config.workers.unwrap_or_else(half_of_the_cores);
        let seed = project.config.seed;
        let no_threads = |error| {
            tracing::error!(
                "cannot start the fuzzing threads: {error}; close other programs, or set `bellwether.workers` to less than {workers}"
            );
        };
        let cache = compile::cache_folder(project);
        if let Some((of_seed, campaign)) = &mut self.campaign {
            let options = campaign.options();
            if let Some(archive) = &options.archive {
                archive.move_to(&cache, &project.root);
            }
            if options.workers != workers {
                // On failure the campaign keeps its current workers.
                campaign.set_workers(workers).unwrap_or_else(no_threads);
            }
            if *of_seed != seed {
                *of_seed = seed;
                campaign.set_seed(seed.unwrap_or_else(random_seed));
                self.last = None;
            }
            return Some(campaign.clone());
        }
        let events = self.events.clone();
        let notice = move |event| events.emit(ProjectEvent::Fuzzed(event));
        let options = Options {
            workers,
            seed: seed.unwrap_or_else(random_seed),
            until_quiet: true,
            techniques: techniques(),
            // A quarter of the default: the editor shares the machine, and the next save resumes fuzzing.
            quiet_after: Options::default().quiet_after / 4,
            archive: archive(&cache, &project.root),
            exchange: Some(self.exchange.clone()),
            ..Options::default()
        };
        match Campaign::start_in(&self.pool, options, Arc::new(notice)) {
            Ok(campaign) => {
                let stale = self.stale.clone();
                let campaign = campaign.hurried_when(Arc::new(move || stale.load(Ordering::SeqCst)));
                let campaign = Arc::new(campaign.reporting_improvements().keeping_states().timing_edits());
                campaign.set_paused(paused || run == Run::Manual);
                self.campaign = Some((seed, campaign.clone()));
                self.last = None;
                Some(campaign)
            }
            Err(error) => {
                no_threads(error);
                None
            }
        }
    }
}

/// The store that persists the corpus and findings across restarts.
fn archive(cache: &Path, root: &Path) -> Option<Arc<CorpusStore>> {
    let archive = CorpusStore::in_cache(cache, root, Box::new(|words| tracing::warn!("{words}")));
    archive
        .inspect_err(|error| tracing::error!("cannot start the thread that writes the corpus: {error}"))
        .ok()
        .map(Arc::new)
}

/// The texts of files missing from the build, which are needed to locate their diagnostics and earlier findings.
fn texts_outside(build: &Build, unsaved: &Unsaved) -> BTreeMap<PathBuf, String> {
    let placed = build.diagnostics.iter().filter(|diagnostic| diagnostic.span.is_some());
    let failed = build.failed.iter().map(|name| build.root.join(name));
    let files: BTreeSet<PathBuf> = placed.map(|diagnostic| diagnostic.file.clone()).chain(failed).collect();
    let outside = files.into_iter().filter(|file| build.source_at(file).is_none());
    let text = |file: &Path| unsaved.get(file).map(ToString::to_string).or_else(|| std::fs::read_to_string(file).ok());
    outside.filter_map(|file| text(&file).map(|text| (file, text))).collect()
}

/// Warnings for malformed ignore comments in the project's own files.
fn mistaken_ignores(project: &Project, build: &Build) -> Vec<ProjectWarning> {
    let warnings = ignore_mistakes(build).into_iter().map(|(source, mistake)| ProjectWarning {
        file: Some(build.source(source).path.clone()),
        line: Some(mistake.line as usize),
        message: mistake.message,
    });
    let is_own = |file: &Path| project.role(file) != FileRole::Dependency;
    warnings.filter(|warning| warning.file.as_deref().is_some_and(is_own)).collect()
}

fn half_of_the_cores() -> usize {
    std::thread::available_parallelism().map_or(1, |cores| cores.get() / 2).max(1)
}

/// All techniques but the one that `BELLWETHER_WITHOUT` names, for ablations in the editor.
fn techniques() -> Techniques {
    let mut techniques = Techniques::default();
    if let Ok(name) = std::env::var("BELLWETHER_WITHOUT")
        && !techniques.switch_off(&name)
    {
        tracing::warn!("BELLWETHER_WITHOUT={name}: no such technique; give one of {}", Techniques::NAMES.join(", "));
    }
    techniques
}
