//! [`WorkProgress`] reports work-done progress if the client supports it. Progress is shown after a delay, since most
//! work finishes too quickly to be worth showing.

use super::outbox::{Outbox, Outgoing};
use std::time::{Duration, Instant};
use tower_lsp_server::ls_types::{WorkDoneProgress, WorkDoneProgressBegin, WorkDoneProgressEnd};

/// The delay before progress is shown. Heuristic.
const SHOW_AFTER: Duration = Duration::from_millis(400);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ProgressState {
    Idle,
    /// Work has begun, and may end before it is shown.
    Waiting {
        since: Instant,
    },
    /// A progress token has been requested.
    Asked,
    /// Work ended before the client answered. No further request is sent until it does.
    Unanswered,
    /// The client declined.
    Refused,
    Shown,
}

/// A single progress indicator for all work.
#[derive(Debug)]
pub(crate) struct WorkProgress {
    supported: bool,
    state: ProgressState,
    /// The number of the last requested token. Tokens are single-use.
    number: u32,
    title: &'static str,
}

impl WorkProgress {
    /// Shows nothing unless progress is `supported`.
    pub(crate) fn new(supported: bool) -> Self {
        Self { supported, state: ProgressState::Idle, number: 0, title: "" }
    }

    /// Sets the title of the current work, if any. Ends progress that is shown under another title.
    pub(crate) fn update(&mut self, work: Option<&'static str>, now: Instant, outbox: &Outbox) {
        if self.state == ProgressState::Shown && work != Some(self.title) {
            self.step(false, now, outbox);
        }
        self.title = work.unwrap_or(self.title);
        self.step(work.is_some(), now, outbox);
    }

    fn step(&mut self, working: bool, now: Instant, outbox: &Outbox) {
        self.state = match (self.state, working) {
            (ProgressState::Idle, true) if self.supported => ProgressState::Waiting { since: now },
            (ProgressState::Waiting { since }, true) if now >= since + SHOW_AFTER => {
                self.number += 1;
                outbox.send(Outgoing::CreateProgress(self.number));
                ProgressState::Asked
            }
            (ProgressState::Shown, false) => {
                let end = WorkDoneProgress::End(WorkDoneProgressEnd { message: None });
                outbox.send(Outgoing::Progress(self.number, end));
                ProgressState::Idle
            }
            (ProgressState::Waiting { .. } | ProgressState::Refused, false) => ProgressState::Idle,
            (ProgressState::Asked, false) => ProgressState::Unanswered,
            (ProgressState::Unanswered, true) => ProgressState::Asked,
            (state, _) => state,
        };
    }

    /// Handles the client's response to a token request.
    pub(crate) fn answered(&mut self, number: u32, allowed: bool, outbox: &Outbox) {
        if number != self.number {
            return;
        }
        self.state = match self.state {
            ProgressState::Unanswered => ProgressState::Idle,
            ProgressState::Asked if allowed => {
                let title = self.title.to_owned();
                let begin = WorkDoneProgressBegin { title, ..WorkDoneProgressBegin::default() };
                outbox.send(Outgoing::Progress(number, WorkDoneProgress::Begin(begin)));
                ProgressState::Shown
            }
            ProgressState::Asked => ProgressState::Refused,
            state => state,
        };
    }

    /// The time of the next update that is needed.
    pub(crate) fn due(&self) -> Option<Instant> {
        match self.state {
            ProgressState::Waiting { since } => Some(since + SHOW_AFTER),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The messages sent for work that lasts `milliseconds`. `allowed` is the client's response to the token request.
    fn sent_messages(supported: bool, milliseconds: u64, allowed: bool) -> Vec<&'static str> {
        let (outbox, outgoing) = Outbox::new();
        let mut progress = WorkProgress::new(supported);
        let start = Instant::now();
        progress.update(Some("Compiling"), start, &outbox);
        progress.update(Some("Compiling"), start + Duration::from_millis(milliseconds), &outbox);
        progress.answered(1, allowed, &outbox);
        progress.update(None, start + Duration::from_millis(milliseconds + 1), &outbox);
        let mut words = Vec::new();
        while let Some(outgoing) = outgoing.next_waiting() {
            words.push(match outgoing {
                Outgoing::CreateProgress(1) => "create",
                Outgoing::Progress(1, WorkDoneProgress::Begin(_)) => "begin",
                Outgoing::Progress(1, WorkDoneProgress::End(_)) => "end",
                _ => "?",
            });
        }
        words
    }

    #[test]
    fn only_long_work_is_shown_and_only_if_supported() {
        assert_eq!(sent_messages(true, 1_000, true), ["create", "begin", "end"]);
        assert_eq!(sent_messages(true, 100, true), [""; 0]);
        assert_eq!(sent_messages(true, 1_000, false), ["create"]);
        assert_eq!(sent_messages(false, 1_000, true), [""; 0]);
    }

    #[test]
    fn progress_is_not_shown_if_work_ends_before_the_response() {
        let (outbox, outgoing) = Outbox::new();
        let mut progress = WorkProgress::new(true);
        let start = Instant::now();
        progress.update(Some("Compiling"), start, &outbox);
        progress.update(Some("Compiling"), start + SHOW_AFTER, &outbox);
        progress.update(None, start + SHOW_AFTER, &outbox);
        progress.answered(1, true, &outbox);
        assert_eq!(outgoing.next_waiting(), Some(Outgoing::CreateProgress(1)));
        assert_eq!(outgoing.next_waiting(), None);
    }

    #[test]
    fn a_client_that_never_answers_is_asked_once() {
        let (outbox, outgoing) = Outbox::new();
        let mut progress = WorkProgress::new(true);
        let start = Instant::now();
        for round in 0..10 {
            let begin = start + 10 * round * SHOW_AFTER;
            progress.update(Some("Compiling"), begin, &outbox);
            progress.update(Some("Compiling"), begin + SHOW_AFTER, &outbox);
            progress.update(None, begin + 2 * SHOW_AFTER, &outbox);
        }
        assert_eq!(outgoing.next_waiting(), Some(Outgoing::CreateProgress(1)));
        assert_eq!(outgoing.next_waiting(), None);
    }
}
