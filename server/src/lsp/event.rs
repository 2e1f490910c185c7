//! [`ServerEvent`] lists everything that makes the server do work. Events are handled on the thread that owns the
//! state. Read-only requests are not events: they are answered from a view.

use super::{
    chosen_run::ChosenRun,
    client::command::Control,
    focus_tracker::ActiveEditor,
    project::{
        event::{ProjectEvent, ProjectId},
        mutation::Scope,
    },
};
use serde_json::Value;
use std::{
    path::PathBuf,
    sync::{Arc, mpsc::Sender},
};
use tokio::sync::oneshot;
use tower_lsp_server::{
    jsonrpc,
    ls_types::{
        DidChangeTextDocumentParams, DidOpenTextDocumentParams, InitializeParams, InitializeResult,
        TextDocumentIdentifier, Uri, WorkspaceFolder,
    },
};

/// The channel for a request's response. If it is dropped, the client gets an internal error.
pub(super) type Reply<T> = oneshot::Sender<jsonrpc::Result<T>>;

/// An input to the event loop.
#[derive(Debug)]
pub(super) enum ServerEvent {
    /// A client message. Both sender and receiver count these messages, so that later requests can wait for them.
    Client(ClientMessage),
    /// A request referred to this file. Only used to infer the active editor.
    Looked(PathBuf),
    /// A request that may compile and run code has started (`true`) or ended (`false`). The string is the progress
    /// title.
    Generating(&'static str, bool),
    /// The user asked for mutation testing.
    Mutate(Scope),
    /// Shuts the server down.
    Shutdown { reply: Reply<()> },

    // Responses from the client.
    /// The response to `workspace/configuration`; null if the client has no settings.
    Pulled(Value),
    /// The same for each workspace folder.
    PulledFolders(Vec<(PathBuf, Value)>),
    /// Whether the client accepted the progress token with this number.
    ProgressAllowed { number: u32, allowed: bool },
    /// Whether the user trusts a workspace; `None` if the prompt was not answered.
    TrustAnswered { workspace: PathBuf, answer: Option<bool> },

    // Events from the server's own threads.
    /// The projects in a folder of the workspace.
    Discovered { folder: PathBuf, roots: Vec<PathBuf> },
    /// The tests of the project with this root were recorded.
    Recorded(PathBuf),
    /// The causes of some failures have been found.
    Explained { has_panicked: bool },
    /// The facts of an edited function have been found.
    FactsFound,
    /// A compiler download finished or failed.
    Fetched,
    /// Records arrived from other machines.
    Received,
    /// A user-facing message: the shared store is unreachable, or some of its records are unusable.
    ExchangeWarning(String),
    /// An event from a project's threads.
    Project { project: ProjectId, event: ProjectEvent },

    /// Triggers a panic, to test recovery.
    #[cfg(test)]
    TriggerPanic,
}

/// A guard that sends [`ServerEvent::Generating`] on creation and on drop.
pub(super) struct Generating(Sender<ServerEvent>, &'static str);

impl Generating {
    pub(super) fn begin(events: Sender<ServerEvent>, work: &'static str) -> Self {
        // The receiver is gone once the server has shut down.
        let _ = events.send(ServerEvent::Generating(work, true));
        Self(events, work)
    }
}

impl Drop for Generating {
    fn drop(&mut self) {
        let _ = self.0.send(ServerEvent::Generating(self.1, false));
    }
}

/// A client notification, or a request that changes the state.
#[derive(Debug)]
pub(super) enum ClientMessage {
    Initialize {
        params: Box<InitializeParams>,
        reply: Reply<InitializeResult>,
    },
    Initialized,
    Opened(DidOpenTextDocumentParams),
    Changed(DidChangeTextDocumentParams),
    Saved(TextDocumentIdentifier),
    Closed(TextDocumentIdentifier),
    /// The file in the active editor.
    ActiveEditor(ActiveEditor),
    FilesChanged(Vec<Uri>),
    FoldersChanged {
        added: Vec<WorkspaceFolder>,
        removed: Vec<WorkspaceFolder>,
    },
    /// Settings from `workspace/didChangeConfiguration`.
    Configured(Value),
    /// The run through a line that the user has asked for.
    RunChosen(Arc<ChosenRun>),
    Control {
        control: Control,
        reply: Reply<Option<Value>>,
    },
}
