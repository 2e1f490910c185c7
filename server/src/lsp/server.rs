//! The [`Server`] implements the protocol. Each handler acts before its first await, which preserves the order of the
//! client's messages. A message that changes the state becomes an event for the state thread; if it is a request, it
//! waits for the reply. A read-only request runs on its own thread, on the newest view that reflects all earlier client
//! messages, and waits for no other events.

use super::{
    client::{
        command::{Control, MUTATE, RECORD, SHOW_RUN, SUGGEST, WRITE_TEST},
        coverage::FileCoverage,
        outbox::{Outbox, Outgoing},
        test_item::TestItems,
    },
    event::{ClientMessage, Generating, Reply, ServerEvent},
    focus_tracker::ActiveEditor,
    panics::PanicReporter,
    parent,
    requests::{
        code_action::{code_actions, resolve},
        code_lens::code_lenses,
        completion::completions,
        coverage::{CoverageParams, coverage},
        debug::{self, DebugParams},
        execute_command::{execute_command, write_test},
        finding::{self, FindingParams, Trace},
        hover::hover,
        inlay_hint::inlay_hints,
        mutant_actions,
        overview::{Overview, overview},
        pull_diagnostics,
        record::TestRun,
        run_test::{RunTestParams, TestOutput, run_test},
        show_run,
        suggestions::{self, Interrupt},
        test_check::TestCheck,
    },
    test_items,
    uri::path_of,
    view::{View, Views},
};
use bellwether_fork::panics::{Panic, contain};
use parking_lot::Mutex;
use serde_json::Value;
use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
    mpsc::Sender,
};
use tokio::sync::oneshot;
use tower_lsp_server::{
    LanguageServer,
    jsonrpc::{Error, Result},
    ls_types::{
        CodeAction, CodeActionParams, CodeActionResponse, CodeLens, CodeLensParams, CompletionParams,
        CompletionResponse, DidChangeConfigurationParams, DidChangeTextDocumentParams, DidChangeWatchedFilesParams,
        DidChangeWorkspaceFoldersParams, DidCloseTextDocumentParams, DidOpenTextDocumentParams,
        DidSaveTextDocumentParams, DocumentDiagnosticParams, DocumentDiagnosticReportResult, ExecuteCommandParams,
        Hover, HoverParams, InitializeParams, InitializeResult, InitializedParams, InlayHint, InlayHintParams,
        MessageType, Uri,
    },
};

const TESTING: &str = "Compiling and running the generated test";
/// How long a checked test waits for the client to apply its edit.
const APPLY_LIMIT: std::time::Duration = std::time::Duration::from_secs(60);

/// The LSP request and notification handlers.
#[derive(Debug)]
pub(super) struct Server {
    events: Sender<ServerEvent>,
    /// The number of client messages sent to the state thread.
    messages_sent: AtomicU64,
    views: Views,
    outbox: Outbox,
    panics: PanicReporter,
    /// Notified when the client's process ends.
    parent_ended: Mutex<Option<oneshot::Sender<()>>>,
    /// Held while tests are recorded.
    recording: tokio::sync::Mutex<()>,
}

impl Server {
    /// A server that sends its events to `events` and reads `views`.
    pub(super) fn new(
        events: Sender<ServerEvent>,
        views: Views,
        outbox: Outbox,
        panics: PanicReporter,
        parent_ended: oneshot::Sender<()>,
    ) -> Self {
        Self {
            events,
            messages_sent: AtomicU64::new(0),
            views,
            outbox,
            panics,
            parent_ended: Mutex::new(Some(parent_ended)),
            recording: tokio::sync::Mutex::default(),
        }
    }

    /// Responds to the placeholder that the wire layer substitutes for a malformed message.
    pub(super) async fn malformed(&self, params: Value) -> Result<()> {
        let error = if params["isJson"] == true { Error::invalid_request() } else { Error::parse_error() };
        Err(Error { data: params.get("reason").cloned(), ..error })
    }

    /// `bellwether/activeEditor`.
    pub(super) async fn active_editor(&self, params: ActiveEditor) {
        self.forward(ClientMessage::ActiveEditor(params));
    }

    /// `bellwether/trace`.
    pub(super) async fn trace(&self, params: FindingParams) -> Result<Trace> {
        self.read(move |view| finding::trace(view, &params)).await?.map_err(Error::invalid_params)
    }

    /// `bellwether/finding`.
    pub(super) async fn finding(&self, params: FindingParams) -> Result<Value> {
        self.read(move |view| finding::json(view, &params)).await?.map_err(Error::invalid_params)
    }

    /// `bellwether/debugConfiguration`.
    pub(super) async fn debug_configuration(&self, params: DebugParams) -> Result<Value> {
        self.read(move |view| debug::configuration(view, &params)).await?.map_err(Error::invalid_params)
    }

    /// `bellwether/runTest`.
    pub(super) async fn run_test(&self, params: RunTestParams) -> Result<TestOutput> {
        self.read(move |view| run_test(view, &params)).await?.map_err(Error::invalid_params)
    }

    /// `bellwether/coverage`.
    pub(super) async fn coverage(&self, params: CoverageParams) -> Result<Vec<FileCoverage>> {
        self.read(move |view| coverage(view, &params)).await
    }

    /// `bellwether/overview`.
    pub(super) async fn overview(&self, _: Value) -> Result<Overview> {
        self.read(overview).await
    }

    /// `bellwether/tests`.
    pub(super) async fn tests(&self, _: Value) -> Result<TestItems> {
        self.read(|view| test_items::of_projects(&view.projects, &view.documents)).await
    }

    /// Like [`read`](Self::read), for an answer that may compile and run code. The client shows `work` as progress meanwhile.
    async fn generate<T: Send + 'static>(
        &self,
        work: &'static str,
        answer: impl FnOnce(&View) -> T + Send + 'static,
    ) -> Result<T> {
        let generating = Generating::begin(self.events.clone(), work);
        self.read(move |view| {
            let _generating = generating;
            answer(view)
        })
        .await
    }

    /// Sends the result of a command. An edit is refused if the user has changed one of its files while it was made.
    async fn send_if_current(&self, outgoing: Outgoing) -> Result<()> {
        if let Outgoing::ApplyEdit(edit, _) = &outgoing {
            let edit = edit.clone();
            self.read(move |view| edit.check(&view.documents)).await?.map_err(Error::invalid_params)?;
        }
        self.outbox.send(outgoing);
        Ok(())
    }

    /// Checks a test whose edit the client is about to apply, and corrects it if need be.
    fn check_later(&self, check: TestCheck) {
        let (views, outbox, panics) = (self.views.clone(), self.outbox.clone(), self.panics.clone());
        let (progress, (done, result)) = (Generating::begin(self.events.clone(), TESTING), oneshot::channel());
        // The runtime would wait for one of its own blocking threads before it exits.
        std::thread::spawn(move || {
            let _progress = progress;
            match contain(|| check.run()) {
                Ok(checked) => drop(done.send(checked)),
                Err(panic) => panics.report(&panic),
            }
        });
        tokio::spawn(async move {
            let Ok(checked) = result.await else { return };
            let applied = tokio::time::timeout(APPLY_LIMIT, views.clone().when(|view| checked.is_applied(view)));
            let Ok(Some(view)) = applied.await else { return };
            checked.messages(&view).into_iter().for_each(|message| outbox.send(message));
            if let Some(test) = checked.record.filter(|_| view.capabilities.questions && view.capabilities.apply_edit) {
                tokio::spawn(super::test_offers::run(test.clone(), checked.runner_note, views.clone(), outbox.clone()));
                tokio::spawn(super::test_offers::finish(test, views, outbox));
            }
        });
    }

    /// Searches, then inserts the suggestions using a newer view, since the user may have typed meanwhile.
    async fn suggest(&self, arguments: Vec<Value>) -> Result<()> {
        let interrupt = Interrupt::default();
        let interrupted = interrupt.0.clone();
        let search = move |view: &View| suggestions::search(view, arguments, interrupted);
        let (build, found) = self.generate("Looking for annotations", search).await?.map_err(Error::invalid_params)?;
        let messages = self.read(move |view| suggestions::insert(view, &build, &found)).await?;
        messages.into_iter().for_each(|message| self.outbox.send(message));
        Ok(())
    }

    /// Traces a run through a line, and shows its values.
    async fn show_run(&self, arguments: Vec<Value>) -> Result<()> {
        let find = move |view: &View| show_run::find(view, &arguments);
        let (run, message) = self.generate("Tracing a run", find).await?.map_err(Error::invalid_params)?;
        self.forward(ClientMessage::RunChosen(Arc::new(run)));
        self.outbox.send(Outgoing::Show(MessageType::INFO, message));
        Ok(())
    }

    /// Records a project's tests, then plans its worlds again.
    async fn record(&self, arguments: Vec<Value>) -> Result<()> {
        let run = self.read(move |view| TestRun::requested(view, &arguments)).await?.map_err(Error::invalid_params)?;
        let _only = self.recording.try_lock().map_err(|_| Error::invalid_params("tests are already being recorded"))?;
        let _progress = Generating::begin(self.events.clone(), "Recording the tests");
        self.outbox.send(run.record().await);
        self.send(ServerEvent::Recorded(run.root));
        Ok(())
    }

    /// Sends a client message to the state thread.
    fn forward(&self, message: ClientMessage) {
        // Count before sending: a reader may wait for an extra message, but never misses one.
        self.messages_sent.fetch_add(1, Ordering::SeqCst);
        self.send(ServerEvent::Client(message));
    }

    fn send(&self, event: ServerEvent) {
        // The receiver is gone once the server has shut down.
        let _ = self.events.send(event);
    }

    /// Sends a client message to the state thread and waits for the reply.
    async fn ask<T>(&self, message: impl FnOnce(Reply<T>) -> ClientMessage) -> Result<T> {
        let (reply, answer) = oneshot::channel();
        self.forward(message(reply));
        answer.await.unwrap_or_else(|_| Err(Error::internal_error()))
    }

    /// Answers from a view that reflects all earlier client messages. A panic is reported and becomes an error.
    async fn read<T: Send + 'static>(&self, answer: impl FnOnce(&View) -> T + Send + 'static) -> Result<T> {
        let messages_sent = self.messages_sent.load(Ordering::SeqCst);
        let view = self.views.clone().with(messages_sent).await.ok_or_else(Error::internal_error)?;
        let answered = tokio::task::spawn_blocking(move || answer(&view)).await;
        answered.map_err(|failure| {
            if let Ok(panic) = failure.try_into_panic() {
                self.panics.report(&Panic::of(panic.as_ref()));
            }
            Error::internal_error()
        })
    }

    /// Records a request's file as the one that the user is viewing.
    fn look(&self, uri: &Uri) {
        if let Some(path) = path_of(uri) {
            self.send(ServerEvent::Looked(path));
        }
    }
}

impl LanguageServer for Server {
    async fn initialize(&self, params: InitializeParams) -> Result<InitializeResult> {
        let parent_ended = self.parent_ended.lock().take();
        if let (Some(process), Some(parent_ended)) = (params.process_id, parent_ended) {
            parent::watch(process, parent_ended);
        }
        self.ask(|reply| ClientMessage::Initialize { params: Box::new(params), reply }).await
    }

    async fn initialized(&self, _: InitializedParams) {
        self.forward(ClientMessage::Initialized);
    }

    async fn shutdown(&self) -> Result<()> {
        let (reply, done) = oneshot::channel();
        self.send(ServerEvent::Shutdown { reply });
        done.await.unwrap_or_else(|_| Err(Error::internal_error()))
    }

    async fn did_open(&self, params: DidOpenTextDocumentParams) {
        self.forward(ClientMessage::Opened(params));
    }

    async fn did_change(&self, params: DidChangeTextDocumentParams) {
        self.forward(ClientMessage::Changed(params));
    }

    async fn did_save(&self, params: DidSaveTextDocumentParams) {
        self.forward(ClientMessage::Saved(params.text_document));
    }

    async fn did_close(&self, params: DidCloseTextDocumentParams) {
        self.forward(ClientMessage::Closed(params.text_document));
    }

    async fn did_change_watched_files(&self, params: DidChangeWatchedFilesParams) {
        self.forward(ClientMessage::FilesChanged(params.changes.into_iter().map(|change| change.uri).collect()));
    }

    async fn did_change_workspace_folders(&self, params: DidChangeWorkspaceFoldersParams) {
        self.forward(ClientMessage::FoldersChanged { added: params.event.added, removed: params.event.removed });
    }

    async fn did_change_configuration(&self, params: DidChangeConfigurationParams) {
        self.forward(ClientMessage::Configured(params.settings));
    }

    async fn hover(&self, params: HoverParams) -> Result<Option<Hover>> {
        let at = params.text_document_position_params;
        self.look(&at.text_document.uri);
        self.read(move |view| hover(view, &view.path(&at.text_document.uri)?, at.position)).await
    }

    async fn diagnostic(&self, params: DocumentDiagnosticParams) -> Result<DocumentDiagnosticReportResult> {
        self.look(&params.text_document.uri);
        let messages_sent = self.messages_sent.load(Ordering::SeqCst);
        let is_current = |view: &View| view.messages_handled >= messages_sent && pull_diagnostics::is_current(view);
        let _ = tokio::time::timeout(pull_diagnostics::MAX_WAIT, self.views.clone().when(is_current)).await;
        self.read(move |view| pull_diagnostics::report(view, view.path(&params.text_document.uri).as_deref())).await
    }

    async fn completion(&self, params: CompletionParams) -> Result<Option<CompletionResponse>> {
        let at = params.text_document_position;
        self.read(move |view| completions(view, &view.path(&at.text_document.uri)?, at.position)).await
    }

    async fn code_action(&self, params: CodeActionParams) -> Result<Option<CodeActionResponse>> {
        let uri = params.text_document.uri;
        self.look(&uri);
        self.read(move |view| code_actions(view, &view.path(&uri)?, params.range, &params.context)).await
    }

    async fn code_action_resolve(&self, action: CodeAction) -> Result<CodeAction> {
        let (action, check) = self.read(move |view| resolve(view, action)).await?.map_err(Error::invalid_params)?;
        if let Some(check) = check {
            self.check_later(check);
        }
        Ok(action)
    }

    async fn code_lens(&self, params: CodeLensParams) -> Result<Option<Vec<CodeLens>>> {
        let uri = params.text_document.uri;
        self.read(move |view| Some(code_lenses(view, &view.path(&uri)?))).await
    }

    async fn inlay_hint(&self, params: InlayHintParams) -> Result<Option<Vec<InlayHint>>> {
        let uri = params.text_document.uri;
        self.read(move |view| Some(inlay_hints(view, &view.path(&uri)?, params.range))).await
    }

    async fn execute_command(&self, params: ExecuteCommandParams) -> Result<Option<Value>> {
        if let Some(control) = Control::named(&params.command) {
            return self.ask(|reply| ClientMessage::Control { control, reply }).await;
        }
        if params.command == RECORD {
            return self.record(params.arguments).await.map(|()| None);
        }
        if params.command == SHOW_RUN {
            return self.show_run(params.arguments).await.map(|()| None);
        }
        if params.command == WRITE_TEST {
            let (edit, check) =
                self.read(move |view| write_test(view, &params.arguments)).await?.map_err(Error::invalid_params)?;
            self.send_if_current(edit).await?;
            self.check_later(check);
            return Ok(None);
        }
        if params.command == MUTATE {
            let scope = self.read(move |view| mutant_actions::scope(view, &params.arguments)).await?;
            self.send(ServerEvent::Mutate(scope.map_err(Error::invalid_params)?));
            return Ok(None);
        }
        if params.command == SUGGEST {
            return self.suggest(params.arguments).await.map(|()| None);
        }
        let outgoing = self.generate(TESTING, move |view| execute_command(view, &params)).await?;
        self.send_if_current(outgoing.map_err(Error::invalid_params)?).await?;
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lsp::{client::outbox::Deliveries, view::ViewSender};
    use serde_json::json;
    use std::sync::mpsc::Receiver;

    /// A server without an event loop.
    fn server() -> (Server, Receiver<ServerEvent>, ViewSender, Deliveries) {
        let (events, received) = std::sync::mpsc::channel();
        let (outbox, deliveries) = Outbox::new();
        let (showing, views) = Views::new();
        let panics = PanicReporter::new(outbox.clone());
        let (parent_ends, _) = oneshot::channel();
        (Server::new(events, views, outbox, panics, parent_ends), received, showing, deliveries)
    }

    async fn change(server: &Server) {
        let document = json!({ "uri": "file:///p/A.sol", "version": 2 });
        let params = json!({ "textDocument": document, "contentChanges": [{ "text": "" }] });
        server.did_change(serde_json::from_value(params).unwrap()).await;
    }

    #[tokio::test(flavor = "current_thread")]
    async fn read_request_does_not_wait_for_the_state() {
        let (server, received, _showing, _deliveries) = server();
        let at = json!({ "textDocument": { "uri": "file:///p/A.sol" }, "position": { "line": 0, "character": 0 } });
        assert_eq!(server.hover(serde_json::from_value(at).unwrap()).await, Ok(None));
        let event = received.try_recv().unwrap();
        std::assert_matches!(&event, ServerEvent::Looked(path) if path.ends_with("A.sol"));
        let command = json!({ "command": "bellwether.showRegressionTest", "arguments": [] });
        let error = server.execute_command(serde_json::from_value(command).unwrap()).await.unwrap_err();
        assert_eq!(error.message, "the arguments must be a file and a position");
    }

    #[tokio::test(flavor = "current_thread")]
    async fn read_request_waits_only_for_earlier_messages() {
        let (server, _received, showing, _deliveries) = server();
        change(&server).await;
        let read = server.read(|view| view.messages_handled);
        tokio::pin!(read);
        tokio::select! {
            biased;
            early = &mut read => panic!("{early:?}"),
            () = std::future::ready(()) => {}
        }
        change(&server).await;
        showing.send_replace(Arc::new(View { messages_handled: 1, ..View::default() }));
        assert_eq!(read.await, Ok(1));
        drop(showing);
        assert_eq!(
            server.read(|view| view.messages_handled).await,
            Err(Error::internal_error()),
            "nobody hears it any more"
        );
    }

    #[tokio::test(flavor = "current_thread")]
    async fn panicking_request_is_an_error_and_reported_once() {
        let (server, _received, _showing, deliveries) = server();
        for _ in 0..3 {
            let answer: Result<()> = server.read(|_| panic!("on purpose")).await;
            assert_eq!(answer, Err(Error::internal_error()));
        }
        assert_eq!(server.read(|view| view.messages_handled).await, Ok(0), "the next one is answered");
        let sent: Vec<Outgoing> = std::iter::from_fn(|| deliveries.next_waiting()).collect();
        std::assert_matches!(&sent[..], [Outgoing::Show(_, words)] if words.contains("continues"));
    }
}
