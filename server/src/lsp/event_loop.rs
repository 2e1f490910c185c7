//! The event loop is the thread that owns the state. Each iteration handles a batch of queued events, publishes a view
//! of the new state, and only then sends the resulting messages to the client.

use super::{event::ServerEvent, panics::PanicReporter, state::GlobalState, view::ViewSender};
use bellwether_fork::panics::contain;
use std::{
    sync::{
        Arc,
        mpsc::{Receiver, RecvTimeoutError},
    },
    time::Instant,
};

/// The maximum number of events per batch. Heuristic.
const BATCH: usize = 256;
/// The number of consecutive panics after which the server exits. Heuristic.
const MAX_PANICS: usize = 16;

/// The thread that owns the state.
pub(super) struct EventLoop {
    state: GlobalState,
    views: ViewSender,
    /// The number of the client's messages that were handled.
    messages_handled: u64,
    panics: PanicReporter,
    /// Consecutive panics.
    in_a_row: usize,
}

impl EventLoop {
    /// A loop that publishes to `views` and reports panics to `panics`.
    pub(super) fn new(state: GlobalState, views: ViewSender, panics: PanicReporter) -> Self {
        Self { state, views, messages_handled: 0, panics, in_a_row: 0 }
    }

    /// Handles events until shutdown, or until more than [`MAX_PANICS`] consecutive panics.
    pub(super) fn run(mut self, events: &Receiver<ServerEvent>) {
        loop {
            let first = match self.state.due() {
                None => events.recv().map_err(|_| RecvTimeoutError::Disconnected),
                Some(at) => events.recv_timeout(at.saturating_duration_since(Instant::now())),
            };
            if matches!(first, Err(RecvTimeoutError::Disconnected)) {
                return;
            }
            for event in first.into_iter().chain(std::iter::from_fn(|| events.try_recv().ok())).take(BATCH) {
                let is_last = matches!(event, ServerEvent::Shutdown { .. });
                // Count the message even if its handler panics.
                self.messages_handled += u64::from(matches!(event, ServerEvent::Client(_)));
                // A request whose reply is dropped gets an error.
                self.guard(|state| state.handle(event));
                if is_last {
                    return;
                }
            }
            self.show_view();
            if self.guard(|state| state.settle(Instant::now())) == Some(true) {
                self.show_view();
            }
            self.guard(|state| state.notify_client(Instant::now()));
            if self.in_a_row > MAX_PANICS {
                tracing::error!(
                    "too many internal errors in a row: the server ends, so that the editor can start it again"
                );
                return;
            }
        }
    }

    /// Publishes a view of the current state.
    fn show_view(&self) {
        self.views.send_replace(Arc::new(self.state.view(self.messages_handled)));
    }

    /// Catches a panic, so that it does not end the server: the event is lost, and the next one is handled.
    fn guard<T>(&mut self, work: impl FnOnce(&mut GlobalState) -> T) -> Option<T> {
        match contain(|| work(&mut self.state)) {
            Ok(done) => {
                self.in_a_row = 0;
                Some(done)
            }
            Err(panic) => {
                self.in_a_row += 1;
                self.panics.report(&panic);
                None
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lsp::{
        client::outbox::{Deliveries, Outbox, Outgoing},
        event::ClientMessage,
        view::{View, Views},
    };
    use std::sync::mpsc::{Sender, channel};
    use tower_lsp_server::ls_types::MessageType;

    /// Starts an event loop on its own thread.
    fn start() -> (Sender<ServerEvent>, Views, Deliveries, std::thread::JoinHandle<()>) {
        let (events, received) = channel();
        let (outbox, deliveries) = Outbox::new();
        let (showing, views) = Views::new();
        let panics = PanicReporter::new(outbox.clone());
        let event_loop = EventLoop::new(GlobalState::new(events.clone(), outbox), showing, panics);
        (events, views, deliveries, std::thread::spawn(move || event_loop.run(&received)))
    }

    fn end(events: &Sender<ServerEvent>, thread: std::thread::JoinHandle<()>) {
        let (reply, answer) = tokio::sync::oneshot::channel();
        events.send(ServerEvent::Shutdown { reply }).unwrap();
        answer.blocking_recv().unwrap().unwrap();
        thread.join().unwrap();
    }

    #[test]
    fn panic_is_shown_once_and_later_requests_are_answered() {
        let (events, _, deliveries, thread) = start();
        for _ in 0..10 {
            let (reply, answer) = tokio::sync::oneshot::channel();
            events.send(ServerEvent::TriggerPanic).unwrap();
            events.send(ServerEvent::Client(ClientMessage::Initialize { params: Box::default(), reply })).unwrap();
            assert!(answer.blocking_recv().unwrap().is_ok());
        }
        end(&events, thread);
        let sent: Vec<Outgoing> = std::iter::from_fn(|| deliveries.next_waiting()).collect();
        assert!(
            matches!(&sent[..], [Outgoing::Show(MessageType::ERROR, words)] if words.contains("continues")),
            "{sent:?}"
        );
    }

    /// The newest view, once it reflects this many client messages.
    fn see(views: &Views, messages_sent: u64) -> Option<Arc<View>> {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(views.clone().with(messages_sent))
    }

    #[test]
    fn view_reflects_earlier_messages_and_is_immutable() {
        let (events, views, _deliveries, thread) = start();
        let open = |uri: &str| {
            let document = serde_json::json!({ "uri": uri, "languageId": "solidity", "version": 1, "text": "" });
            let params = serde_json::from_value(serde_json::json!({ "textDocument": document })).unwrap();
            events.send(ServerEvent::Client(ClientMessage::Opened(params))).unwrap();
        };
        open("file:///p/A.txt");
        let one = see(&views, 1).unwrap();
        assert_eq!((one.messages_handled, one.documents.paths().count()), (1, 1));
        open("file:///p/B.txt");
        let two = see(&views, 2).unwrap();
        assert_eq!((two.messages_handled, two.documents.paths().count(), one.documents.paths().count()), (2, 2, 1));
        end(&events, thread);
        assert!(see(&views, 3).is_none(), "nobody shows another one");
    }
}
