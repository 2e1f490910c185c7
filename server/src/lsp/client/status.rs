//! [`StatusParams`] is the payload of `bellwether/status`, which the VS Code client shows in its status bar. The
//! notification is sent when the status changes, at most once a second.

use super::test_item::TestCounts;
use serde::{Deserialize, Serialize};
use std::time::{Duration, Instant};
use tower_lsp_server::ls_types::notification;

/// The minimum interval between notifications.
const MIN_INTERVAL: Duration = Duration::from_secs(1);

/// The server's state. With several projects, earlier variants take precedence.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ServerState {
    Compiling,
    Fuzzing,
    Error,
    Paused,
    Quiet,
    Off,
}

/// The number of the last save's target lines, by outcome.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Counts {
    pub(crate) reached: usize,
    pub(crate) unreachable: usize,
    pub(crate) open: usize,
}

impl Counts {
    /// Adds the counts field by field.
    pub(crate) fn with(self, other: Self) -> Self {
        Self {
            reached: self.reached + other.reached,
            unreachable: self.unreachable + other.unreachable,
            open: self.open + other.open,
        }
    }
}

/// The parameters of `bellwether/status`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct StatusParams {
    /// The state of the server.
    pub(crate) state: ServerState,
    /// The number of production contracts that are fuzzed.
    pub(crate) contracts: usize,
    /// The number of contracts that could not be fuzzed.
    pub(crate) not_fuzzed: usize,
    /// Transactions a second.
    pub(crate) executions_per_second: u64,
    /// The listed problems, and the findings that are only hints.
    pub(crate) findings: usize,
    /// The problems that an editor lists: findings, broken rules and invalid annotations.
    pub(crate) listed_findings: usize,
    /// Whether there is an acceptance to undo.
    pub(crate) has_accepted_behaviour: bool,
    /// The number of tests in each state, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) tests: Option<TestCounts>,
    /// What keeps tests from running.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) obstacles: Vec<String>,
    /// The outcomes of the last save's target lines.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) targets: Option<Counts>,
    /// Further information, as text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) message: Option<String>,
}

/// `bellwether/status`, a notification to the client.
#[derive(Debug)]
pub(crate) enum Notification {}

impl notification::Notification for Notification {
    type Params = StatusParams;
    const METHOD: &'static str = "bellwether/status";
}

/// Decides when the status is sent, to limit the rate.
#[derive(Debug, Default)]
pub(crate) struct StatusThrottle {
    last_sent: Option<(Instant, StatusParams)>,
}

impl StatusThrottle {
    /// Returns the status if it is to be sent now.
    pub(crate) fn poll(&mut self, now: Instant, status: StatusParams) -> Option<StatusParams> {
        if self.last_sent.as_ref().is_some_and(|(at, last)| *last == status || now < *at + MIN_INTERVAL) {
            return None;
        }
        self.last_sent = Some((now, status.clone()));
        Some(status)
    }

    /// The earliest time to send `status`, if it differs from the last status sent.
    pub(crate) fn due(&self, status: &StatusParams) -> Option<Instant> {
        let (at, last) = self.last_sent.as_ref()?;
        (last != status).then(|| *at + MIN_INTERVAL)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn status(state: ServerState) -> StatusParams {
        StatusParams {
            state,
            contracts: 1,
            not_fuzzed: 4,
            executions_per_second: 2,
            findings: 3,
            listed_findings: 2,
            has_accepted_behaviour: false,
            tests: None,
            obstacles: Vec::new(),
            targets: None,
            message: None,
        }
    }

    #[test]
    fn changes_are_sent_at_most_once_a_second() {
        let start = Instant::now();
        let mut throttle = StatusThrottle::default();
        let mut poll =
            |milliseconds, state| throttle.poll(start + Duration::from_millis(milliseconds), status(state)).is_some();
        assert!(poll(0, ServerState::Compiling));
        assert!(!poll(10, ServerState::Fuzzing), "too soon");
        assert!(!poll(999, ServerState::Fuzzing));
        assert!(poll(1_000, ServerState::Fuzzing));
        assert!(!poll(9_000, ServerState::Fuzzing), "nothing new");
        assert!(poll(9_001, ServerState::Quiet));
        assert_eq!(throttle.due(&status(ServerState::Quiet)), None);
        assert_eq!(throttle.due(&status(ServerState::Error)), Some(start + Duration::from_millis(10_001)));
    }

    use crate::lsp::{client::capabilities::Capabilities, focus_tracker};

    /// The first column of the docs table headed `heading`, without backticks.
    fn cells(heading: &str) -> Vec<&'static str> {
        let page = include_str!("../../../../docs/protocol.md");
        let (_, table) =
            page.split_once(&format!("\n| {heading} |")).unwrap_or_else(|| panic!("no table of {heading}"));
        let rows = table.lines().skip(2).take_while(|line| line.starts_with('|'));
        rows.map(|row| row.split('|').nth(1).unwrap().trim().trim_matches('`')).collect()
    }

    #[test]
    fn protocol_docs_match_the_fields_and_commands() {
        let page = include_str!("../../../../docs/protocol.md");
        assert!(page.contains(&format!("\n## `{}`\n", <Notification as notification::Notification>::METHOD)));
        // The exhaustive match stops compiling if a state is added or removed.
        let all = |doing| match doing {
            ServerState::Compiling
            | ServerState::Fuzzing
            | ServerState::Error
            | ServerState::Paused
            | ServerState::Quiet
            | ServerState::Off => [
                ServerState::Compiling,
                ServerState::Fuzzing,
                ServerState::Error,
                ServerState::Paused,
                ServerState::Quiet,
                ServerState::Off,
            ],
        };
        let words: Vec<String> = all(ServerState::Quiet)
            .iter()
            .map(|doing| serde_json::to_value(doing).unwrap().as_str().unwrap().to_owned())
            .collect();
        assert_eq!(cells("state"), words);
        let targets = Some(Counts::default());
        let message = Some(String::new());
        let whole = serde_json::to_value(StatusParams {
            tests: Some(TestCounts::default()),
            obstacles: vec![String::new()],
            targets,
            message,
            ..status(ServerState::Quiet)
        })
        .unwrap();
        let fields: Vec<&String> = whole.as_object().unwrap().keys().collect();
        assert_eq!(cells("field"), fields);
        let counts: Vec<&String> = whole["targets"].as_object().unwrap().keys().collect();
        assert_eq!(cells("count"), counts);
        let editor = format!("\n## `{}`\n", focus_tracker::ACTIVE_EDITOR);
        assert!(page.contains(&editor));
        let commands = Capabilities {
            apply_edit: true,
            show_document: true,
            code_lens: true,
            code_action_literals: true,
            ..Capabilities::default()
        };
        // No single client gets all commands.
        let all = commands.commands().chain(Capabilities { code_action_literals: false, ..commands }.commands());
        assert_eq!(BTreeSet::from_iter(cells("command").iter().map(|cell| &cell[..])), all.collect());
    }

    #[test]
    fn json_keys_match_the_client() {
        let json = serde_json::to_value(status(ServerState::Quiet)).unwrap();
        assert_eq!(
            json,
            serde_json::json!({
                "state": "quiet", "contracts": 1, "notFuzzed": 4, "executionsPerSecond": 2, "findings": 3, "listedFindings": 2,
                "hasAcceptedBehaviour": false,
            })
        );
    }
}
