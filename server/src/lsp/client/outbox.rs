//! The [`Outbox`] queues all server-initiated messages and never blocks. A task drains the receiving end,
//! [`Deliveries`], and sends the messages to the client.
//!
//! The queue stays small even if the client reads slowly or not at all: once it is long, it keeps only the newest
//! diagnostics of each file, the newest status, and a bounded number of log messages.

use super::{coverage::FileCoverage, edit::CheckedEdit, status::StatusParams, test_item::TestItems};
use parking_lot::{Mutex, MutexGuard};
use std::{collections::VecDeque, path::PathBuf, sync::Arc};
use tokio::sync::Notify;
use tower_lsp_server::ls_types::{
    MessageType, PublishDiagnosticsParams, Registration, ShowDocumentParams, WorkDoneProgress,
};

/// The queue length at which outdated messages are dropped. Heuristic: it is never reached while the client reads.
const COALESCE_FROM: usize = 64;
/// The maximum number of queued log and pop-up messages. Heuristic.
const MAX_USER_MESSAGES: usize = 256;

/// A message to the client.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Outgoing {
    Diagnostics(PublishDiagnosticsParams),
    Status(StatusParams),
    Coverage(FileCoverage),
    Tests(TestItems),
    Log(MessageType, String),
    Show(MessageType, String),
    Register(Vec<Registration>),
    /// Asks the client to change files, and then to open one of them.
    ApplyEdit(Box<CheckedEdit>, Option<ShowDocumentParams>),
    /// Asks the client to open a document.
    ShowDocument(ShowDocumentParams),
    /// Requests a code lens refresh.
    RefreshLenses,
    /// Requests an inlay hint refresh.
    RefreshHints,
    /// Asks the client to pull diagnostics again.
    RefreshDiagnostics,
    /// Asks for settings.
    PullConfiguration,
    /// Asks for the settings of these workspace folders.
    PullFolderSettings(Vec<PathBuf>),
    /// Asks the client to create the progress token with this number.
    CreateProgress(u32),
    Progress(u32, WorkDoneProgress),
    /// Asks whether a workspace is trusted.
    Ask(Question),
    Offer(Offer),
}

/// A message with one button.
#[derive(Debug, Clone)]
pub(crate) struct Offer {
    pub(crate) words: String,
    pub(crate) button: &'static str,
    /// Gets whether the user has pressed it.
    pub(crate) answer: tokio::sync::mpsc::UnboundedSender<bool>,
}

impl PartialEq for Offer {
    fn eq(&self, other: &Self) -> bool {
        self.answer.same_channel(&other.answer)
    }
}

/// A question to the user about a workspace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Question {
    pub(crate) workspace: PathBuf,
    pub(crate) words: String,
}

impl Outgoing {
    /// Whether this is a log or pop-up message.
    fn is_user_message(&self) -> bool {
        matches!(self, Self::Log(..) | Self::Show(..))
    }

    /// Whether `newer` supersedes this message.
    fn is_outdated_by(&self, newer: &Self) -> bool {
        match (self, newer) {
            (Self::Diagnostics(old), Self::Diagnostics(new)) => old.uri == new.uri,
            (Self::Coverage(old), Self::Coverage(new)) => old.uri == new.uri,
            (Self::Status(_), Self::Status(_))
            | (Self::Tests(_), Self::Tests(_))
            | (Self::PullConfiguration, Self::PullConfiguration)
            | (Self::PullFolderSettings(_), Self::PullFolderSettings(_))
            | (Self::RefreshLenses, Self::RefreshLenses)
            | (Self::RefreshDiagnostics, Self::RefreshDiagnostics)
            | (Self::RefreshHints, Self::RefreshHints) => true,
            _ => false,
        }
    }
}

/// The sending end.
#[derive(Debug, Clone)]
pub(crate) struct Outbox {
    shared: Arc<Shared>,
}

/// The receiving end.
#[derive(Debug)]
pub(crate) struct Deliveries {
    shared: Arc<Shared>,
}

#[derive(Debug, Default)]
struct Shared {
    waiting: Mutex<Waiting>,
    arrived: Notify,
}

#[derive(Debug, Default)]
struct Waiting {
    queue: VecDeque<Outgoing>,
    words: usize,
    /// The number of dropped user messages that have not been reported yet.
    left_out: usize,
}

impl Shared {
    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock()
    }
}

impl Waiting {
    fn push(&mut self, outgoing: Outgoing) {
        if self.queue.len() >= COALESCE_FROM {
            self.queue.retain(|old| !old.is_outdated_by(&outgoing));
        }
        if outgoing.is_user_message() {
            self.words += 1;
            if self.words > MAX_USER_MESSAGES
                && let Some(oldest) = self.queue.iter().position(Outgoing::is_user_message)
            {
                self.queue.remove(oldest);
                self.words -= 1;
                self.left_out += 1;
            }
        }
        self.queue.push_back(outgoing);
    }

    fn pop(&mut self) -> Option<Outgoing> {
        let next = self.queue.front()?;
        if next.is_user_message() {
            if self.left_out > 0 {
                let count = std::mem::take(&mut self.left_out);
                let words = format!("messages left out here, because they were not read in time: {count}");
                return Some(Outgoing::Log(MessageType::WARNING, words));
            }
            self.words -= 1;
        }
        self.queue.pop_front()
    }
}

impl Outbox {
    /// Creates an outbox and its receiving end.
    pub(crate) fn new() -> (Self, Deliveries) {
        let shared = Arc::<Shared>::default();
        (Self { shared: shared.clone() }, Deliveries { shared })
    }

    /// Shows a message with a button, and waits for whether the user presses it.
    pub(crate) async fn offer(&self, words: String, button: &'static str) -> bool {
        let (answer, mut answered) = tokio::sync::mpsc::unbounded_channel();
        self.send(Outgoing::Offer(Offer { words, button, answer }));
        answered.recv().await == Some(true)
    }

    /// Queues a message.
    pub(crate) fn send(&self, outgoing: Outgoing) {
        self.shared.waiting().push(outgoing);
        self.shared.arrived.notify_one();
    }
}

impl Deliveries {
    /// The next message, if there is one.
    pub(crate) fn next_waiting(&self) -> Option<Outgoing> {
        self.shared.waiting().pop()
    }

    /// The next message. Waits until there is one.
    pub(crate) async fn next(&self) -> Outgoing {
        loop {
            if let Some(outgoing) = self.next_waiting() {
                return outgoing;
            }
            self.shared.arrived.notified().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn diagnostics(file: usize, version: i32) -> Outgoing {
        let uri = format!("file:///{file}.sol").parse().unwrap();
        Outgoing::Diagnostics(PublishDiagnosticsParams { uri, diagnostics: Vec::new(), version: Some(version) })
    }

    fn log(number: usize) -> Outgoing {
        Outgoing::Log(MessageType::WARNING, number.to_string())
    }

    fn all(deliveries: &Deliveries) -> Vec<Outgoing> {
        std::iter::from_fn(|| deliveries.next_waiting()).collect()
    }

    #[test]
    fn messages_are_delivered_in_order() {
        let (outbox, deliveries) = Outbox::new();
        let sent = [diagnostics(1, 1), log(1), diagnostics(1, 2), log(2), Outgoing::PullConfiguration];
        sent.iter().for_each(|outgoing| outbox.send(outgoing.clone()));
        assert_eq!(all(&deliveries), sent);
    }

    #[test]
    fn unread_queue_is_bounded_and_keeps_the_newest() {
        let (outbox, deliveries) = Outbox::new();
        for round in 0..5_000 {
            (0..3).for_each(|file| outbox.send(diagnostics(file, round)));
            outbox.send(log(round as usize));
            outbox.send(Outgoing::PullConfiguration);
        }
        let waiting = all(&deliveries);
        assert!(waiting.len() < COALESCE_FROM + MAX_USER_MESSAGES + 5, "{}", waiting.len());
        for file in 0..3 {
            let last = waiting.iter().rev().find(|outgoing| outgoing.is_outdated_by(&diagnostics(file, 0)));
            assert_eq!(last, Some(&diagnostics(file, 4_999)));
        }
        let words: Vec<&Outgoing> = waiting.iter().filter(|outgoing| outgoing.is_user_message()).collect();
        let first = Outgoing::Log(
            MessageType::WARNING,
            format!("messages left out here, because they were not read in time: {}", 5_000 - MAX_USER_MESSAGES),
        );
        assert_eq!((words[0], words[words.len() - 1], words.len()), (&first, &log(4_999), MAX_USER_MESSAGES + 1));
        outbox.send(log(1));
        assert_eq!(all(&deliveries), [log(1)], "told once");
    }
}
