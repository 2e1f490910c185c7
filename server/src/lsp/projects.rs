//! [`Projects`] holds the open projects and their shared resources: fuzzing threads and memory, compilers, settings and
//! pause state. Project discovery happens elsewhere.

use super::{
    acceptances::AcceptedEdit,
    client::{
        settings::ClientSettings,
        status::{Counts, ServerState, StatusParams},
        test_item::TestCounts,
    },
    documents::Documents,
    event::ServerEvent,
    exchange::EditorExchange,
    memory::MemoryWatch,
    power::Power,
    problems::ProblemCounts,
    project::{
        FuzzedProject, SETTINGS_CHANGED, Throughput,
        build::{Enclosing, Extent},
        builder::Builder,
        event::{EventSink, ProjectEvent, ProjectId},
        results::Results,
    },
    spelling,
};
use bellwether_campaign::{Focus, Pool};
use bellwether_source::{
    compile::Toolchain,
    project::{Config, FileIdentity},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::{Arc, mpsc::Sender},
    time::{Duration, Instant},
};

/// How long shutdown waits for the builders and the final corpus sync. Heuristic. A longer compilation ends with the
/// process.
const CLOSING_TIMEOUT: Duration = Duration::from_millis(1_500);

/// All projects.
#[derive(Debug)]
pub(super) struct Projects {
    open: BTreeMap<ProjectId, FuzzedProject>,
    next: usize,
    pool: Pool,
    toolchain: Toolchain,
    exchange: EditorExchange,
    settings: ClientSettings,
    /// Whether the user paused fuzzing.
    paused: bool,
    power: Power,
    pub(super) memory: MemoryWatch,
    /// Whether the machine was on battery at the last check.
    on_battery: bool,
    focus: Focus,
    /// The messages already shown about compilers that are still unresponsive.
    unanswered: BTreeSet<String>,
    /// Whether the user has been told of a compiler from npm.
    knows_of_slow_compiler: bool,
}

impl Projects {
    /// An empty set of projects. Corpus sync events go to `events`.
    pub(super) fn new(toolchain: Toolchain, events: Sender<ServerEvent>) -> Self {
        Self {
            open: BTreeMap::new(),
            next: 0,
            pool: Pool::new(true),
            toolchain,
            exchange: EditorExchange::new(events),
            settings: ClientSettings::default(),
            paused: false,
            power: Power::default(),
            memory: MemoryWatch::default(),
            on_battery: false,
            focus: Focus::default(),
            unanswered: BTreeSet::new(),
            knows_of_slow_compiler: false,
        }
    }

    /// All open projects.
    pub(super) fn iter(&self) -> impl Iterator<Item = &FuzzedProject> {
        self.open.values()
    }

    /// A project, unless it has been closed.
    pub(super) fn get(&self, id: ProjectId) -> Option<&FuzzedProject> {
        self.open.get(&id)
    }

    /// The current results of each project.
    pub(super) fn results(&self) -> Vec<Arc<Results>> {
        self.iter().map(|project| project.results().clone()).collect()
    }

    /// The path that the projects use for the client's `path`, or will use once one is opened in the `workspace` folders.
    pub(super) fn spelling(&self, workspace: &[PathBuf], path: &Path) -> PathBuf {
        let folders = self.iter().map(FuzzedProject::path).chain(workspace.iter().map(PathBuf::as_path));
        spelling::in_builds(&self.results(), path)
            .or_else(|| spelling::in_folders(&Vec::from_iter(folders), path))
            .unwrap_or_else(|| path.to_owned())
    }

    /// Opens a project, unless it is open under any spelling, and requests a build. Its events go to `events`.
    pub(super) fn open(&mut self, extent: Extent, enclosing: Enclosing, trusted: bool, events: &Sender<ServerEvent>) {
        let identity = FileIdentity::of(extent.path());
        if self.iter().any(|project| project.is(&extent) || identity.is(project.path())) {
            return;
        }
        let id = ProjectId(self.next);
        self.next += 1;
        let events = events.clone();
        // The receiver is gone once the server has shut down.
        let sink = EventSink::new(move |event| drop(events.send(ServerEvent::Project { project: id, event })));
        let workspace = enclosing.trusted_as.clone();
        let (toolchain, pool, exchange) = (self.toolchain.clone(), self.pool.clone(), self.exchange.mailbox());
        match Builder::start(id, extent.clone(), enclosing, toolchain, pool, exchange, sink) {
            Ok(builder) => {
                tracing::info!("project {}", extent.path().display());
                let mut project = FuzzedProject::new(id, extent, workspace, trusted, builder);
                project.focus(&self.focus, Instant::now());
                project.request("opened", &self.settings, self.paused);
                self.open.insert(id, project);
            }
            Err(error) => tracing::error!("cannot start the thread that builds {}: {error}", extent.path().display()),
        }
    }

    /// Closes the projects that are gone. Their threads end by themselves.
    pub(super) fn close_gone(&mut self, is_gone: impl Fn(&Path) -> bool) {
        for (_, project) in self.open.extract_if(.., |_, project| is_gone(project.path())) {
            drop(project.close());
        }
    }

    /// Stops all threads, and waits up to `CLOSING_TIMEOUT` for them to exit.
    pub(super) fn close(&mut self) {
        // This also stops unresponsive compilers, which unblocks the builders.
        self.toolchain.stop();
        let builders = std::mem::take(&mut self.open).into_values().map(FuzzedProject::close);
        let threads: Vec<_> = builders.chain(self.exchange.dismiss()).collect();
        let end = Instant::now() + CLOSING_TIMEOUT;
        while threads.iter().any(|thread| !thread.is_finished()) && Instant::now() < end {
            std::thread::sleep(Duration::from_millis(2));
        }
    }

    /// Applies the ignore comments of open documents. Returns whether that hides or shows a finding.
    pub(super) fn apply_typed_ignores(&mut self, documents: &Documents) -> bool {
        self.open.values_mut().fold(false, |changed, project| project.apply_typed_ignores(documents) | changed)
    }

    /// Handles an event of a project's threads. Returns whether the shown results may have changed.
    pub(super) fn handle(&mut self, id: ProjectId, event: ProjectEvent, now: Instant) -> bool {
        self.open.get_mut(&id).is_some_and(|project| project.handle(event, now))
    }

    /// The settings for builds from now on.
    pub(super) fn settings(&self) -> &ClientSettings {
        &self.settings
    }

    /// Sets the settings without rebuilding. Returns a warning if the `exchange` address is invalid.
    pub(super) fn set_settings(&mut self, settings: ClientSettings) -> Option<String> {
        self.settings = settings;
        self.exchange.configure(&self.settings.user)
    }

    /// Sets the settings of the workspace folders, and rebuilds the projects whose own have changed.
    pub(super) fn set_folder_settings(&mut self, folders: BTreeMap<PathBuf, Config>) {
        let before = self.settings.clone();
        self.settings.folders = folders;
        for project in self.open.values_mut() {
            if before.at(project.path()) != self.settings.at(project.path()) {
                project.request(SETTINGS_CHANGED, &self.settings, self.paused);
            }
        }
    }

    /// Runs the records that other machines shared.
    pub(super) fn receive(&self) {
        self.iter().for_each(FuzzedProject::receive);
    }

    /// Requests a build of all projects.
    pub(super) fn rebuild_all(&mut self, reason: &'static str) {
        self.rebuild(reason, |_, _| true);
    }

    /// Requests a build of the projects that wait for a compiler.
    pub(super) fn rebuild_waiting(&mut self) {
        self.rebuild("a compiler was fetched", |_, project| project.awaits_compiler());
    }

    /// Rebuilds the innermost project that contains this file, and every project that compiled it.
    pub(super) fn rebuild_for(&mut self, path: &Path, reason: &'static str) {
        let around = self.open.iter().filter(|(_, project)| path.starts_with(project.path()));
        let innermost = around.max_by_key(|(_, project)| project.path().components().count()).map(|(id, _)| *id);
        let compiles = |it: &FuzzedProject| spelling::in_builds(std::slice::from_ref(it.results()), path).is_some();
        self.rebuild(reason, |id, project| Some(id) == innermost || compiles(project));
    }

    /// Queues mutation testing in the innermost project that compiles the scope's file.
    pub(super) fn mutate(&mut self, scope: super::project::mutation::Scope) {
        let compiling = self.open.values_mut().filter(|project| project.builds(&scope.file));
        let depth = |it: &&mut FuzzedProject| (scope.file.starts_with(it.path()), it.path().components().count());
        if let Some(project) = compiling.max_by_key(depth) {
            project.ask_to_mutate(scope);
        }
    }

    /// Rebuilds the projects that had sources in a deleted folder.
    pub(super) fn rebuild_without(&mut self, folder: &Path) {
        self.rebuild("a folder is gone", |_, project| project.builds_below(folder));
    }

    /// Passes the unsaved texts to the projects. Returns whether any project fuzzes unsaved text.
    pub(super) fn typed(&mut self, documents: &Documents) -> bool {
        for project in self.open.values_mut() {
            project.typed(documents, &self.settings, self.paused || self.on_battery);
        }
        self.iter().any(FuzzedProject::runs_on_type)
    }

    /// Forgets the unsaved text of a file. Returns whether a build used it.
    pub(super) fn forget_unsaved(&mut self, path: &Path) -> bool {
        self.open.values_mut().fold(false, |was_used, project| project.forget_unsaved(path) | was_used)
    }

    /// Records the files that the user works on, for the first build of a project that is opened next.
    pub(super) fn focus(&mut self, focus: &Focus) {
        self.focus.clone_from(focus);
    }

    fn rebuild(&mut self, reason: &'static str, matters: impl Fn(ProjectId, &FuzzedProject) -> bool) {
        for (id, project) in &mut self.open {
            if matters(*id, project) {
                project.request(reason, &self.settings, self.paused);
            }
        }
    }

    /// Sets whether a workspace is trusted. If that changed, its projects are built again.
    pub(super) fn set_trusted(&mut self, workspace: &Path, trusted: bool) {
        for project in self.open.values_mut().filter(|project| project.workspace == workspace) {
            if project.set_trusted(trusted) {
                project.request("the workspace is trusted now", &self.settings, self.paused);
            }
        }
    }

    /// Pauses fuzzing.
    pub(super) fn pause(&mut self) {
        self.paused = true;
    }

    /// Resumes fuzzing, and starts it in manual mode.
    pub(super) fn resume(&mut self) {
        self.paused = false;
        self.forget_power();
        self.open.values_mut().for_each(FuzzedProject::ask_to_fuzz);
    }

    /// Clears the cached power state.
    pub(super) fn forget_power(&mut self) {
        self.power.forget();
    }

    /// Forgets corpus and findings, and builds all projects again.
    pub(super) fn clear(&mut self) {
        self.open.values_mut().for_each(FuzzedProject::forget);
        self.rebuild_all("findings and corpus are cleared");
    }

    /// Makes the current build of each project its baseline.
    pub(super) fn accept_behaviour(&mut self, accepts: bool) {
        self.open.values_mut().for_each(|project| project.accept_behaviour(accepts));
        self.rebuild_all("the accepted behaviour changed");
    }

    /// Whether the hints of all edits are accepted.
    pub(super) fn has_accepted_hints(&self) -> bool {
        self.iter().any(FuzzedProject::has_accepted_behaviour)
    }

    /// The edit that a comment has accepted last.
    pub(super) fn last_accepted_edit(&self) -> Option<&AcceptedEdit> {
        self.iter().filter_map(FuzzedProject::last_accepted_edit).max_by_key(|edit| edit.since)
    }

    /// Shows or hides the targets of all projects. Returns whether that changed.
    pub(super) fn show_targets(&mut self, shows: bool) -> bool {
        let mut changed = false;
        for project in self.open.values_mut() {
            changed |= shows != project.shown_targets().is_some();
            project.show_targets(shows);
        }
        changed
    }

    /// The number of targets of all projects by outcome, if there are any.
    pub(super) fn target_counts(&self) -> Option<Counts> {
        self.iter().filter_map(FuzzedProject::target_counts).reduce(Counts::with)
    }

    /// New messages about unresponsive compilers.
    pub(super) fn newly_unanswered(&mut self) -> Vec<String> {
        let unanswered = self.iter().flat_map(|project| project.results().unanswered());
        let now: BTreeSet<String> = unanswered.map(str::to_owned).collect();
        let new = now.difference(&self.unanswered).cloned().collect();
        self.unanswered = now;
        new
    }

    /// The message about a slow compiler, once in a session.
    pub(super) fn first_slow_compiler(&mut self) -> Option<String> {
        if self.knows_of_slow_compiler {
            return None;
        }
        let compiled = self.iter().filter_map(|project| project.results().compiled.as_ref());
        let message = compiled.flat_map(|compiled| compiled.build.slow_compilers()).next().cloned();
        self.knows_of_slow_compiler = message.is_some();
        message
    }

    /// Runs all scheduled work that is due. Returns whether any project was measured.
    pub(super) fn settle(&mut self, now: Instant) -> bool {
        // Check the battery only if it could pause a project.
        let asks = !self.paused && self.iter().any(|project| project.is_active() && project.pauses_on_battery());
        if !asks {
            self.power.forget();
        }
        self.on_battery = asks && self.power.is_battery(now);
        let mut measured = false;
        for project in self.open.values_mut() {
            project.focus(&self.focus, now);
            project.order(&self.settings, self.paused, now);
            if project.spend(now) {
                tracing::info!(project = %project.path().display(), "the time for this save is over");
                measured = true;
            }
            let paused = self.paused || self.on_battery && project.pauses_on_battery();
            measured |= project.set_paused(paused);
            project.mutate(paused);
            if project.trickles_at().is_some_and(|at| now >= at) {
                project.trickle(self.power.is_battery(now), now);
            }
            if project.measured_again_at().is_some_and(|at| now >= at) {
                project.measure(now);
                measured = true;
            }
        }
        let is_at_rest = self.work().is_none() && !self.iter().any(FuzzedProject::is_active);
        if self.memory.poll(&self.pool, is_at_rest, now) {
            self.iter().for_each(FuzzedProject::drop_previous_build);
        }
        measured
    }

    /// The time of the next scheduled work.
    pub(super) fn due(&self) -> Option<Instant> {
        let projects = self.iter().flat_map(|project| {
            let measured = project.measured_again_at().filter(|_| !self.is_project_paused(project));
            [project.spent_at(), measured, project.ordered_at(), project.trickles_at()]
        });
        projects.chain([self.power.due()]).flatten().min()
    }

    /// Whether a project that could be fuzzed is paused.
    fn is_project_paused(&self, project: &FuzzedProject) -> bool {
        self.paused || self.on_battery && project.pauses_on_battery()
    }

    /// The title of the work that the user waits for, if there is any.
    pub(super) fn work(&self) -> Option<&'static str> {
        let deploying = || self.iter().any(FuzzedProject::is_deploying).then_some("Deploying contracts");
        let mutating = || self.iter().any(FuzzedProject::is_mutating).then_some("Testing mutants");
        self.is_compiling().then_some("Compiling Solidity").or_else(deploying).or_else(mutating)
    }

    /// Whether a build is being made.
    fn is_compiling(&self) -> bool {
        self.iter().any(FuzzedProject::is_compiling)
    }

    fn state(&self) -> ServerState {
        let any = |is: fn(&FuzzedProject) -> bool| self.iter().any(is);
        let is_fuzzed = |project: &&FuzzedProject| project.is_active() && !self.is_project_paused(project);
        let has_begun = |project: &FuzzedProject| project.throughput().is_some_and(|throughput| throughput.has_begun);
        let is_paused = |project: &FuzzedProject| {
            !project.results().is_off() && (self.is_project_paused(project) || project.waits_to_be_asked())
        };
        if self.is_compiling() {
            ServerState::Compiling
        } else if self.iter().any(|project| is_fuzzed(&project)) {
            // Before the first contract is deployed nothing is fuzzed.
            let begun = self.iter().filter(is_fuzzed).any(has_begun);
            if begun { ServerState::Fuzzing } else { ServerState::Compiling }
        } else if any(|project| project.results().is_broken()) {
            ServerState::Error
        } else if self.iter().any(is_paused) {
            ServerState::Paused
        } else if any(|project| !project.results().is_off() && project.awaits_results()) {
            ServerState::Fuzzing
        } else if !self.open.is_empty() && self.iter().all(|project| project.results().is_off()) {
            ServerState::Off
        } else {
            ServerState::Quiet
        }
    }

    /// The status, with these counts; `None` until a project has been opened.
    pub(super) fn status(&self, counts: ProblemCounts) -> Option<StatusParams> {
        let state = self.state();
        let throughputs: Vec<Throughput> = self.iter().filter_map(FuzzedProject::throughput).collect();
        let rate = throughputs.iter().map(|throughput| throughput.per_second).sum();
        let problems = self.iter().flat_map(|project| project.results().problems());
        let mut messages: Vec<String> = self.iter().filter_map(FuzzedProject::compiling).chain(problems).collect();
        messages.extend(bellwether_fork::fork::usage().iter().map(ToString::to_string));
        let off = self.iter().filter(|project| project.results().is_off() && state != ServerState::Off);
        messages.extend(off.map(|project| format!("fuzzing is off in {}", project.path().display())));
        let tests = || self.iter().map(|project| project.results().test_summary());
        let obstacles = BTreeSet::from_iter(tests().flat_map(|tests| &tests.obstacles));
        if self.on_battery {
            messages.insert(0, "on battery".to_owned());
        }
        let status = StatusParams {
            state,
            contracts: throughputs.iter().map(|throughput| throughput.contracts).sum(),
            not_fuzzed: throughputs.iter().map(|throughput| throughput.not_fuzzed).sum(),
            executions_per_second: if state == ServerState::Fuzzing { rate } else { 0 },
            findings: counts.listed + counts.hidden_findings,
            listed_findings: counts.listed,
            has_accepted_behaviour: self.has_accepted_hints() || self.last_accepted_edit().is_some(),
            tests: Some(tests().map(|tests| tests.counts).sum()).filter(|it| *it != TestCounts::default()),
            obstacles: obstacles.into_iter().map(|obstacle| obstacle.label().to_owned()).collect(),
            targets: self.target_counts(),
            message: (!messages.is_empty()).then(|| messages.join("; ")),
        };
        (self.next > 0).then_some(status)
    }
}
