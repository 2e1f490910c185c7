//! [`GlobalState`] is the server's mutable state. One thread owns it and changes it only by handling events, one at a
//! time. This module depends on neither the event loop nor the request handlers, which read a [`View`].

use super::{
    chosen_run::ChosenRun,
    client::{
        capabilities::Capabilities,
        command::Control,
        outbox::{Outbox, Outgoing, Question},
        progress::WorkProgress,
        settings::ClientSettings,
        status::{StatusParams, StatusThrottle},
    },
    coverage_updates::CoverageUpdates,
    diagnostics::DiagnosticsContext,
    documents::Documents,
    event::{ClientMessage, ServerEvent},
    explainer::Explainer,
    facts::FactFinder,
    focus_tracker::FocusTracker,
    hint_refresh::HintRefresh,
    lens_refresh::LensRefresh,
    project::{
        SETTINGS_CHANGED,
        build::Extent,
        event::{ProjectEvent, ProjectId},
    },
    projects::Projects,
    publish::Publisher,
    test_items::TestUpdates,
    trust::{self, Trust},
    uri::path_of,
    view::View,
    workspace::{self, Workspace},
};
use bellwether_source::compile::{Timeouts, Toolchain};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::{Arc, mpsc::Sender},
    time::{Duration, Instant},
};
use tower_lsp_server::ls_types::{
    DidChangeTextDocumentParams, DidOpenTextDocumentParams, InitializeParams, InitializeResult, MessageType, Uri,
    WorkspaceFolder,
};

/// The idle time after which unsaved text is compiled. Heuristic: longer than the gap between keystrokes.
const TYPING_PAUSE: Duration = Duration::from_millis(400);

/// The mutable state of the server.
#[derive(Debug)]
pub(super) struct GlobalState {
    /// The event sender for threads spawned here.
    events: Sender<ServerEvent>,
    outbox: Outbox,
    capabilities: Capabilities,
    /// The latest settings warnings, whether already shown or pending.
    settings_warnings: Vec<String>,
    /// The warnings about the settings of folders that were shown.
    folder_warnings: BTreeSet<String>,
    documents: Arc<Documents>,
    workspace: Workspace,
    projects: Projects,
    trust: Trust,
    focus_tracker: FocusTracker,
    publisher: Publisher,
    progress: WorkProgress,
    throttle: StatusThrottle,
    lenses: LensRefresh,
    hints: HintRefresh,
    coverage: CoverageUpdates,
    tests: TestUpdates,
    explainer: Explainer,
    facts: FactFinder,
    chosen_run: Option<Arc<ChosenRun>>,
    /// The time at which typing will count as paused, while the user is typing.
    pause: Option<Instant>,
    /// The progress titles of in-flight requests that may compile and run code.
    generating: Vec<&'static str>,
}

impl GlobalState {
    /// The state before the first message.
    pub(super) fn new(events: Sender<ServerEvent>, outbox: Outbox) -> Self {
        let fetched = events.clone();
        let shared = events.clone();
        let toolchain = Toolchain::telling(Timeouts::default(), move || drop(fetched.send(ServerEvent::Fetched)));
        Self {
            events,
            outbox,
            capabilities: Capabilities::default(),
            settings_warnings: Vec::new(),
            folder_warnings: BTreeSet::new(),
            documents: Arc::default(),
            workspace: Workspace::default(),
            projects: Projects::new(toolchain, shared),
            trust: Trust::default(),
            focus_tracker: FocusTracker::default(),
            publisher: Publisher::default(),
            progress: WorkProgress::new(false),
            throttle: StatusThrottle::default(),
            lenses: LensRefresh::default(),
            hints: HintRefresh::default(),
            coverage: CoverageUpdates::default(),
            tests: TestUpdates::default(),
            explainer: Explainer::default(),
            facts: FactFinder::default(),
            chosen_run: None,
            pause: None,
            generating: Vec::new(),
        }
    }

    /// A snapshot of the state after `messages_handled` client messages. The data is shared, not copied.
    pub(super) fn view(&self, messages_handled: u64) -> View {
        View {
            messages_handled,
            capabilities: self.capabilities,
            diagnostics_in_hover: self.projects.settings().diagnostics_in_hover,
            hovers_on_line: self.projects.settings().hovers_on_line,
            finding_commands: self.projects.settings().finding_commands,
            debug_command: self.projects.settings().debug_command,
            command_links: self.projects.settings().command_links,
            facts: self.facts.store.clone(),
            chosen_run: self.chosen_run.clone(),
            is_working: self.projects.work().is_some(),
            documents: self.documents.clone(),
            projects: self.projects.results(),
        }
    }

    /// Handles an event. Follow-up work runs in [`Self::settle`], and client updates are sent in
    /// [`Self::notify_client`].
    pub(super) fn handle(&mut self, event: ServerEvent) {
        match event {
            ServerEvent::Client(message) => self.handle_client_message(message),
            ServerEvent::Looked(path) => self.focus_tracker.notice(&self.spelling(&path)),
            ServerEvent::Generating(work, true) => self.generating.push(work),
            ServerEvent::Generating(work, false) => {
                if let Some(at) = self.generating.iter().position(|it| *it == work) {
                    self.generating.remove(at);
                }
            }
            ServerEvent::Mutate(scope) => self.projects.mutate(scope),
            ServerEvent::Explained { has_panicked } => {
                self.explainer.finish(has_panicked);
                self.publisher.touch_all();
            }
            ServerEvent::FactsFound => {
                self.facts.finish();
                self.publisher.touch_all();
                self.hints.invalidate();
            }
            ServerEvent::Pulled(settings) => self.pulled(&settings),
            ServerEvent::PulledFolders(answers) => self.pulled_folders(answers),
            ServerEvent::ProgressAllowed { number, allowed } => self.progress.answered(number, allowed, &self.outbox),
            ServerEvent::TrustAnswered { workspace, answer } => self.trust_answered(&workspace, answer),
            ServerEvent::Discovered { folder, roots } => self.discovered(&folder, roots),
            ServerEvent::Recorded(root) => self.projects.rebuild_for(&root, "the tests were recorded"),
            ServerEvent::Fetched => self.projects.rebuild_waiting(),
            ServerEvent::Received => self.projects.receive(),
            ServerEvent::ExchangeWarning(words) => {
                self.show(MessageType::WARNING, format!("Bellwether: `bellwether.exchange`: {words}"));
            }
            ServerEvent::Project { project, event } => self.handle_project_event(project, event),
            ServerEvent::Shutdown { reply } => {
                self.projects.close();
                let _ = reply.send(Ok(()));
            }
            #[cfg(test)]
            ServerEvent::TriggerPanic => panic!("on purpose"),
        }
    }

    /// Runs the work that follows from the handled events or is due. Returns whether the view has changed.
    pub(super) fn settle(&mut self, now: Instant) -> bool {
        self.projects.focus(self.focus_tracker.focus());
        let fuzzes_unsaved =
            self.pause.take_if(|pause| now >= *pause).is_some() && self.projects.typed(&self.documents);
        if fuzzes_unsaved {
            Arc::make_mut(&mut self.documents).keep_unsaved();
        }
        let measured = self.projects.settle(now);
        if let Some(words) = self.projects.memory.take_warning() {
            self.show(MessageType::WARNING, format!("Bellwether: {words}"));
        }
        let ignored = self.projects.apply_typed_ignores(&self.documents);

        if self.capabilities.inlay_hint_refresh {
            self.facts.poll(self.projects.results(), self.documents.paths().cloned().collect(), &self.events);
        }
        let has_other_marks = self.explainer.poll(self.projects.results(), &self.documents, &self.events);
        if ignored
            || has_other_marks
            || (measured && self.projects.iter().any(|project| project.shown_targets().is_some()))
        {
            self.publisher.touch_all();
        }
        measured || ignored || fuzzes_unsaved
    }

    /// Sends the client its pending updates.
    pub(super) fn notify_client(&mut self, now: Instant) {
        let context = DiagnosticsContext {
            facts: &self.facts.store,
            documents: &self.documents,
            capabilities: &self.capabilities,
            is_beside_hover: self.projects.settings().diagnostics_in_hover,
        };
        self.publisher.publish(&self.projects, context, &self.outbox);
        let generating = self.generating.first().copied();
        self.progress.update(generating.or_else(|| self.projects.work()), now, &self.outbox);
        if let Some(status) = self.status().and_then(|status| self.throttle.poll(now, status)) {
            self.outbox.send(Outgoing::Status(status));
        }
        if self.capabilities.code_lens_refresh && self.lenses.poll(now, self.projects.results(), &self.documents) {
            self.outbox.send(Outgoing::RefreshLenses);
        }
        if self.capabilities.inlay_hint_refresh && self.hints.poll(now, self.projects.results()) {
            self.outbox.send(Outgoing::RefreshHints);
        }
        for coverage in self.coverage.poll(now, self.projects.results(), &self.documents) {
            self.outbox.send(Outgoing::Coverage(coverage));
        }
        if self.projects.settings().live_tests
            && let Some(tests) = self.tests.poll(now, self.projects.results(), &self.documents)
        {
            self.outbox.send(Outgoing::Tests(tests));
        }
    }

    /// The time of the next scheduled work.
    pub(super) fn due(&self) -> Option<Instant> {
        let status = self.status().and_then(|status| self.throttle.due(&status));
        [self.projects.due(), status, self.progress.due(), self.lenses.due(), self.hints.due(), self.coverage.due()]
            .into_iter()
            .chain([self.tests.due(), self.pause])
            .flatten()
            .min()
    }

    fn status(&self) -> Option<StatusParams> {
        self.projects.status(self.publisher.counts())
    }

    fn handle_client_message(&mut self, message: ClientMessage) {
        // A reply is dropped if its request was cancelled.
        match message {
            ClientMessage::Initialize { params, reply } => drop(reply.send(Ok(self.initialize(&params)))),
            ClientMessage::Initialized => self.initialized(),
            ClientMessage::Opened(params) => self.opened(params),
            ClientMessage::Changed(params) => self.changed(params),
            ClientMessage::Saved(document) => self.saved(&document.uri),
            ClientMessage::Closed(document) => self.closed(&document.uri),
            ClientMessage::ActiveEditor(editor) => {
                self.focus_tracker.set_active(&editor);
                self.respell();
            }
            ClientMessage::FilesChanged(uris) => self.files_changed(&uris),
            ClientMessage::FoldersChanged { added, removed } => self.folders_changed(&added, &removed),
            ClientMessage::Configured(settings) => self.configure(&settings, true),
            ClientMessage::RunChosen(run) => self.choose_run(Some(run)),
            ClientMessage::Control { control, reply } => {
                self.control(control);
                let _ = reply.send(Ok(None));
            }
        }
    }

    fn initialize(&mut self, params: &InitializeParams) -> InitializeResult {
        self.capabilities = Capabilities::resolve(&params.capabilities);
        Arc::make_mut(&mut self.documents).encoding = self.capabilities.encoding;
        self.progress = WorkProgress::new(self.capabilities.progress);
        let (mut settings, settings_warnings) = ClientSettings::from_options(params.initialization_options.clone());
        settings.watches_files = self.capabilities.watched_files;
        let trusted = settings.trusted;
        self.settings_warnings = settings_warnings;
        self.trust.set_client_trust(trusted);
        self.settings_warnings.extend(self.projects.set_settings(settings));
        self.workspace = Workspace::of(params);
        if let Some(client) = &params.client_info {
            let version = client.version.as_deref().unwrap_or("of unknown version");
            tracing::info!(encoding = ?self.capabilities.encoding, trusted, "client: {} {version}", client.name);
        }
        self.capabilities.offer()
    }

    fn initialized(&mut self) {
        self.show_settings_warnings();
        if self.capabilities.watched_files {
            self.outbox.send(Outgoing::Register(vec![workspace::watchers()]));
        }
        if self.capabilities.configuration && !self.workspace.has_options {
            // Wait for the user's settings before the first build.
            self.workspace.awaits_settings = true;
            self.outbox.send(Outgoing::PullConfiguration);
        } else {
            self.begin();
        }
    }

    /// Opens the projects. Of several folders, each may have settings of its own, which come first.
    fn begin(&mut self) {
        self.pull_folder_settings();
        self.workspace.awaits_settings = self.capabilities.configuration && self.workspace.folders().len() > 1;
        if !self.workspace.awaits_settings {
            self.discover_all();
        }
    }

    fn pulled(&mut self, settings: &Value) {
        self.configure(settings, false);
        if self.workspace.awaits_settings { self.begin() } else { self.pull_folder_settings() }
    }

    fn pull_folder_settings(&self) {
        if self.capabilities.configuration && !self.workspace.folders().is_empty() {
            self.outbox.send(Outgoing::PullFolderSettings(self.workspace.folders().to_vec()));
        }
    }

    fn pulled_folders(&mut self, answers: Vec<(PathBuf, Value)>) {
        let (folders, warnings) = self.projects.settings().read_folders(answers);
        self.projects.set_folder_settings(folders);
        for warning in warnings {
            if !self.settings_warnings.contains(&warning) && self.folder_warnings.insert(warning.clone()) {
                self.show(MessageType::WARNING, format!("Bellwether settings: {warning}"));
            }
        }
        if std::mem::take(&mut self.workspace.awaits_settings) {
            self.discover_all();
        }
    }

    /// Applies settings. If pushed settings have no section for this server, pulls them instead.
    fn configure(&mut self, options: &Value, pushed: bool) {
        let mut settings = self.projects.settings().clone();
        match settings.update(options) {
            Some(settings_warnings) => {
                let changes = settings != *self.projects.settings();
                let of_exchange = self.projects.set_settings(settings);
                let settings_warnings: Vec<String> = settings_warnings.into_iter().chain(of_exchange).collect();
                if settings_warnings != self.settings_warnings {
                    self.settings_warnings = settings_warnings;
                    self.show_settings_warnings();
                }
                if changes {
                    self.projects.rebuild_all(SETTINGS_CHANGED);
                }
                if pushed {
                    self.pull_folder_settings();
                }
            }
            None if pushed && self.capabilities.configuration => self.outbox.send(Outgoing::PullConfiguration),
            None => {}
        }
    }

    fn show_settings_warnings(&self) {
        for warning in &self.settings_warnings {
            self.show(MessageType::WARNING, format!("Bellwether settings: {warning}"));
        }
    }

    /// The path that the projects use for the client's `path`.
    fn spelling(&self, path: &Path) -> PathBuf {
        self.projects.spelling(self.workspace.folders(), path)
    }

    /// Gives the open documents the paths that the projects use. Needed whenever either has changed.
    fn respell(&mut self) {
        let spelling = |path: &Path| self.projects.spelling(self.workspace.folders(), path);
        self.focus_tracker.respell(spelling);
        for left in Arc::make_mut(&mut self.documents).respell(spelling) {
            self.projects.forget_unsaved(&left);
            self.publisher.touch_all();
        }
    }

    fn opened(&mut self, params: DidOpenTextDocumentParams) {
        let document = params.text_document;
        let Some(path) = path_of(&document.uri) else { return };
        let documents = Arc::make_mut(&mut self.documents);
        documents.open(path.clone(), document.uri, document.version, document.text);
        self.respell();
        let path = self.spelling(&path);
        self.focus_tracker.notice(&path);
        self.projects.focus(self.focus_tracker.focus());
        self.ensure_project(&path);
        self.publisher.touch(path);
    }

    /// Applies an edit and moves the diagnostics with it. The text is compiled once typing pauses.
    fn changed(&mut self, params: DidChangeTextDocumentParams) {
        let document = params.text_document;
        let Some(path) = path_of(&document.uri) else { return };
        let path = self.documents.key(&path).unwrap_or(path);
        self.focus_tracker.notice(&path);
        let documents = Arc::make_mut(&mut self.documents);
        if !documents.change(&path, document.version, &params.content_changes) {
            tracing::warn!("{} was changed, but it is not open", path.display());
        }
        self.pause = Some(Instant::now() + TYPING_PAUSE);
        self.publisher.touch(path);
    }

    fn saved(&mut self, uri: &Uri) {
        let Some(path) = path_of(uri) else { return };
        if let Some(key) = self.documents.key(&path) {
            Arc::make_mut(&mut self.documents).save(&key);
            self.projects.forget_unsaved(&key);
        }
        let path = self.spelling(&path);
        self.focus_tracker.notice(&path);
        self.focus_tracker.changed(path.clone());
        self.projects.forget_power();
        self.projects.forget_unsaved(&path);
        self.show_targets(false);
        tracing::debug!(file = %path.display(), "saved");
        self.rebuild_for(&path, "a file was saved");
        self.ensure_project(&path);
        self.publisher.touch(path);
    }

    fn closed(&mut self, uri: &Uri) {
        let Some(path) = path_of(uri) else { return };
        let path = self.documents.key(&path).unwrap_or(path);
        Arc::make_mut(&mut self.documents).close(&path);
        self.respell();
        self.focus_tracker.closed(&path);
        if self.projects.forget_unsaved(&path) {
            self.rebuild_for(&path, "unsaved text was discarded");
        }
        self.publisher.touch(path);
    }

    fn files_changed(&mut self, uris: &[Uri]) {
        for path in uris.iter().filter_map(path_of) {
            // An install changes thousands of files, so the usual case takes no system call.
            let is_in_project = self.projects.iter().any(|project| path.starts_with(project.path()));
            let path = if is_in_project { path } else { self.spelling(&path) };
            self.rebuild_for(&path, "a file changed on disk");
            self.focus_tracker.changed(path);
        }
    }

    fn folders_changed(&mut self, added: &[WorkspaceFolder], removed: &[WorkspaceFolder]) {
        self.projects.close_gone(self.workspace.remove(removed));
        self.workspace.discover_aliases(removed, &self.events);
        self.workspace.add(added, &self.events);
        self.pull_folder_settings();
        self.respell();
        self.publisher.touch_all();
    }

    fn control(&mut self, control: Control) {
        match control {
            Control::Pause => self.projects.pause(),
            Control::Resume => self.projects.resume(),
            Control::Clear => self.projects.clear(),
            Control::ShowTargets => self.toggle_targets(),
            Control::AcceptBehaviour => self.projects.accept_behaviour(true),
            Control::UndoAcceptance => self.undo_acceptance(),
            Control::AskForTrust => self.ask_for_trust_again(),
            Control::HideRun => self.choose_run(None),
        }
    }

    /// Shows the hints of all edits again if they are accepted, and otherwise deletes the latest acceptance comments.
    fn undo_acceptance(&mut self) {
        let Some(edit) = self.projects.last_accepted_edit().filter(|_| !self.projects.has_accepted_hints()) else {
            return self.projects.accept_behaviour(false);
        };
        match edit.undo(&self.documents, self.capabilities) {
            Ok(deletion) => {
                self.outbox.send(Outgoing::ApplyEdit(Box::new(deletion), None));
                self.show(
                    MessageType::INFO,
                    format!("Bellwether: {edit} is deleted. Save the file to see the change."),
                );
            }
            Err(why) => self.show(MessageType::WARNING, format!("Bellwether: {edit} cannot be deleted: {why}.")),
        }
    }

    fn choose_run(&mut self, run: Option<Arc<ChosenRun>>) {
        self.chosen_run = run;
        self.hints.invalidate();
    }

    /// Shows or hides targets. If there are none to show, a message explains why.
    fn toggle_targets(&mut self) {
        let shows = !self.projects.iter().any(|project| project.shown_targets().is_some());
        self.show_targets(shows);
        let words = match self.projects.target_counts() {
            _ if !shows => return,
            Some(counts) if counts.open + counts.unreachable > 0 => return,
            Some(counts) if counts.reached == 1 => "Bellwether: the only target is reached.".to_owned(),
            Some(counts) => format!("Bellwether: all {} targets are reached.", counts.reached),
            None => "Bellwether: there are no targets: the last save changed no line that a transaction can reach."
                .to_owned(),
        };
        self.show(MessageType::INFO, words);
    }

    fn show_targets(&mut self, shows: bool) {
        if self.projects.show_targets(shows) {
            self.publisher.touch_all();
        }
    }

    /// Discovers projects in all workspace folders, and opens the projects of open files.
    fn discover_all(&mut self) {
        self.workspace.discover_all(&self.events);
        self.ensure_projects();
    }

    fn discovered(&mut self, folder: &Path, roots: Vec<PathBuf>) {
        if self.workspace.discovered(folder) {
            roots.into_iter().for_each(|root| self.open_project(Extent::Folder(root)));
        }
        self.ensure_projects();
    }

    /// Opens the projects of all open files.
    fn ensure_projects(&mut self) {
        self.respell();
        let open: Vec<PathBuf> = self.documents.paths().cloned().collect();
        open.iter().for_each(|path| self.ensure_project(path));
    }

    /// Opens the project of a file, unless it is open already.
    fn ensure_project(&mut self, path: &Path) {
        let is_known = self.projects.iter().any(|project| project.builds(path));
        if let Some(extent) = (!is_known).then(|| self.workspace.extent_of(path)).flatten() {
            self.open_project(extent);
        }
    }

    fn open_project(&mut self, extent: Extent) {
        let enclosing = self.workspace.enclosing(&extent);
        let trusted = self.trust.is_trusted(&enclosing.trusted_as);
        self.projects.open(extent, enclosing, trusted, &self.events);
    }

    /// Rebuilds the projects that depend on a file, or on a deleted folder. A new configuration file may define a new
    /// project.
    fn rebuild_for(&mut self, path: &Path, reason: &'static str) {
        if !workspace::is_input(path) {
            if !path.exists() {
                self.projects.rebuild_without(path);
            }
            return;
        }
        self.projects.rebuild_for(path, reason);
        let is_root = |folder: &Path| self.projects.iter().any(|project| project.path() == folder);
        if workspace::is_configuration(path) && path.parent().is_some_and(|folder| !is_root(folder)) {
            self.workspace.discover_around(path, &self.events);
        }
    }

    fn handle_project_event(&mut self, id: ProjectId, event: ProjectEvent) {
        let is_build = matches!(event, ProjectEvent::Built(_));
        if let ProjectEvent::Mutated(mutated) = &event
            && mutated.is_asked
            && mutated.is_current()
        {
            let (kind, words) = super::mutants::message(mutated);
            self.show(kind, words);
        }
        if self.projects.handle(id, event, Instant::now()) {
            self.publisher.touch_all();
        }
        if is_build {
            if self.chosen_run.is_some() && self.view(0).current_run().is_none() {
                self.choose_run(None);
            }
            self.respell();
            self.ask_for_trust(id);
            for words in self.projects.newly_unanswered() {
                self.show(MessageType::ERROR, format!("Bellwether: {words}"));
            }
            if let Some(words) = self.projects.first_slow_compiler() {
                self.show(MessageType::WARNING, format!("Bellwether: {words}"));
            }
        }
    }

    /// Prompts for workspace trust if the project's last build blocked a program or setting. Shows a warning instead if
    /// the client does not support prompts.
    fn ask_for_trust(&mut self, id: ProjectId) {
        let Some(project) = self.projects.get(id) else { return };
        let held_back = project.results().held_back();
        if held_back.is_empty() {
            return;
        }
        if !self.trust.raise(&project.workspace) {
            return held_back.iter().for_each(|words| tracing::info!("{words}"));
        }
        self.prompt_for_trust(&project.workspace, held_back);
    }

    /// Prompts for each workspace that needs trust, whatever the user has answered before.
    fn ask_for_trust_again(&self) {
        let untrusted = self.projects.iter().filter(|project| project.results().needs_trust());
        let held_back = BTreeMap::from_iter(untrusted.map(|it| (&it.workspace, it.results().held_back())));
        for (workspace, held_back) in held_back {
            self.prompt_for_trust(workspace, held_back);
        }
    }

    fn prompt_for_trust(&self, workspace: &Path, held_back: &[String]) {
        if self.capabilities.questions && !self.trust.is_decided_by_client() {
            let words = trust::question(workspace, held_back);
            self.outbox.send(Outgoing::Ask(Question { workspace: workspace.to_owned(), words }));
        } else {
            self.warn_of_distrust(workspace);
        }
    }

    /// Handles the user's answer; `None` if the question was dismissed or could not be shown.
    fn trust_answered(&mut self, workspace: &Path, answer: Option<bool>) {
        let Some(trusted) = answer else { return self.warn_of_distrust(workspace) };
        tracing::info!(workspace = %workspace.display(), trusted, "trust");
        self.trust.set_answer(workspace, trusted);
        self.projects.set_trusted(workspace, trusted);
    }

    fn warn_of_distrust(&self, workspace: &Path) {
        let projects = self.projects.iter().filter(|project| project.workspace == workspace);
        let words = trust::warning(workspace, projects.flat_map(|project| project.results().held_back()));
        self.show(MessageType::WARNING, words);
    }

    fn show(&self, kind: MessageType, words: String) {
        self.outbox.send(Outgoing::Show(kind, words));
    }
}
