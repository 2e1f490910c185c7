//! A [`View`] is an immutable snapshot of the state. The state thread publishes one after each batch of events.
//! Read-only requests are answered from the newest one, on their own tasks, even while that thread is busy.
//!
//! Invariants:
//!
//! - **A request sees all earlier client messages.** Messages are counted when sent and when handled, and a view
//!   carries the handled count. A request waits only for that count, not for events from our own threads or for
//!   follow-up work.
//! - **A view is at least as new as the diagnostics.** It is published before the diagnostics from its events are sent.
//! - **A view keeps nothing running.** It holds plain data, without threads or campaigns.

use super::{
    chosen_run::ChosenRun, client::capabilities::Capabilities, diagnostics::DiagnosticsContext, documents::Documents,
    facts::FactStore, project::results::Results, spelling, uri::path_of,
};
use std::{path::PathBuf, sync::Arc};
use tokio::sync::watch;
use tower_lsp_server::ls_types::Uri;

/// A snapshot of the state.
#[derive(Debug, Default)]
pub(super) struct View {
    /// The number of client messages that this view reflects.
    pub(super) messages_handled: u64,
    /// The client's capabilities.
    pub(super) capabilities: Capabilities,
    /// Whether the client shows diagnostics and their related information inside hovers.
    pub(super) diagnostics_in_hover: bool,
    /// Whether the client has commands that show a finding's trace and copy it.
    pub(super) finding_commands: bool,
    /// Whether the client has a command that starts the debugger.
    pub(super) debug_command: bool,
    /// Whether the client runs the commands that a hover links to.
    pub(super) command_links: bool,
    /// The facts of functions. Requests add to it.
    pub(super) facts: Arc<FactStore>,
    /// The run through a line that the user has asked for.
    pub(super) chosen_run: Option<Arc<ChosenRun>>,
    /// Whether a hover anywhere on a finding's line shows it.
    pub(super) hovers_on_line: bool,
    /// Whether a project is being compiled or deployed.
    pub(super) is_working: bool,
    /// The open documents.
    pub(super) documents: Arc<Documents>,
    /// The results of each project.
    pub(super) projects: Vec<Arc<Results>>,
}

impl View {
    /// The chosen run, unless a save has changed its code.
    pub(super) fn current_run(&self) -> Option<&ChosenRun> {
        let mut builds = self.projects.iter().filter_map(|results| results.compiled.as_ref());
        self.chosen_run.as_deref().filter(|run| builds.any(|compiled| run.is_current(&compiled.build)))
    }

    pub(super) fn diagnostics_context(&self) -> DiagnosticsContext<'_> {
        DiagnosticsContext {
            facts: &self.facts,
            documents: &self.documents,
            capabilities: &self.capabilities,
            is_beside_hover: self.diagnostics_in_hover,
        }
    }

    /// The path that documents and results use for the client's file; `None` if the URI is not a file's.
    pub(super) fn path(&self, uri: &Uri) -> Option<PathBuf> {
        let path = path_of(uri)?;
        Some(self.documents.key(&path).or_else(|| spelling::in_builds(&self.projects, &path)).unwrap_or(path))
    }
}

/// Publishes views. Dropping it ends all requests.
pub(super) type ViewSender = watch::Sender<Arc<View>>;

/// Receives views.
#[derive(Debug, Clone)]
pub(super) struct Views(watch::Receiver<Arc<View>>);

impl Views {
    /// Creates the sender and the receiver. The initial view is empty.
    pub(super) fn new() -> (ViewSender, Self) {
        let (showing, seen) = watch::channel(Arc::default());
        (showing, Self(seen))
    }

    /// The newest view, once it reflects this number of messages; `None` if it never will.
    pub(super) async fn with(self, messages_sent: u64) -> Option<Arc<View>> {
        self.when(|view| view.messages_handled >= messages_sent).await
    }

    /// The first view, from the current one on, for which a condition holds.
    pub(super) async fn when(mut self, holds: impl Fn(&View) -> bool) -> Option<Arc<View>> {
        self.0.wait_for(|view| holds(view)).await.ok().map(|view| view.clone())
    }
}
