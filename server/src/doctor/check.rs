//! A [`Check`] is one result of `bellwether doctor`: a status, a message and, if needed, a remedy.

use bellwether_finding::escape_terminal;
use serde_json::{Value, json};

/// The status of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    /// The check passed.
    Ok,
    /// Something optional is missing.
    Note,
    /// Something may fail, or a setting is not applied.
    Warning,
    /// Something does not work.
    Problem,
}

/// The result of one check.
#[derive(Debug, Clone)]
pub(super) struct Check {
    /// A stable name, such as `project`, `solc` or `cache`.
    pub(super) about: &'static str,
    pub(super) state: State,
    /// The message, printed after the name.
    pub(super) message: String,
    /// The suggested fix; empty if no action is needed.
    pub(super) remedy: String,
}

impl Check {
    pub(super) fn ok(about: &'static str, message: impl Into<String>) -> Self {
        Self { about, state: State::Ok, message: message.into(), remedy: String::new() }
    }

    pub(super) fn note(about: &'static str, message: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { about, state: State::Note, message: message.into(), remedy: remedy.into() }
    }

    pub(super) fn warning(about: &'static str, message: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { about, state: State::Warning, message: message.into(), remedy: remedy.into() }
    }

    pub(super) fn problem(about: &'static str, message: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { about, state: State::Problem, message: message.into(), remedy: remedy.into() }
    }

    /// One line for the result, and one for the remedy if there is one.
    pub(super) fn to_text(&self, colored: bool) -> String {
        let (mark, color) = match self.state {
            State::Ok => ("✓", "32"),
            State::Note => ("–", "2"),
            State::Warning => ("!", "33"),
            State::Problem => ("✗", "31"),
        };
        let mark = if colored { format!("\x1b[{color}m{mark}\x1b[0m") } else { mark.to_owned() };
        let remedy = if self.remedy.is_empty() { String::new() } else { format!("  → {}\n", self.remedy) };
        mark + &escape_terminal(&format!(" {}: {}\n{remedy}", self.about, self.message))
    }

    pub(super) fn to_json(&self) -> Value {
        let state = match self.state {
            State::Ok => "ok",
            State::Note => "note",
            State::Warning => "warning",
            State::Problem => "problem",
        };
        let remedy = (!self.remedy.is_empty()).then_some(&self.remedy);
        json!({ "about": self.about, "state": state, "message": self.message, "remedy": remedy })
    }
}
