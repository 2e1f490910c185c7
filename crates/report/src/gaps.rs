//! [`Gaps`] lists the things that a run did not check, each with the reason.

use super::{count::counted, path::path, problem::Problem};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The kind of thing that was not checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Unchecked {
    Run,
    Edit,
    File,
    Contract,
    Function,
    Test,
    Recording,
    Annotation,
    Layout,
    Upgrade,
    Finding,
}

impl Unchecked {
    fn noun(self) -> &'static str {
        match self {
            Self::Run => "run",
            Self::Edit => "edit",
            Self::File => "file",
            Self::Contract => "contract",
            Self::Function => "function",
            Self::Test => "test",
            Self::Recording => "recording",
            Self::Annotation => "annotation",
            Self::Layout => "layout",
            Self::Upgrade => "upgrade",
            Self::Finding => "finding",
        }
    }
}

/// The reason for each subject that was not checked.
#[derive(Debug, Clone, Default)]
pub(super) struct Gaps(pub(super) BTreeMap<(Unchecked, String), String>);

impl Gaps {
    /// Adds a subject. The first reason stands.
    pub(super) fn add(&mut self, kind: Unchecked, subject: String, reason: impl ToString) {
        self.0.entry((kind, subject)).or_insert_with(|| reason.to_string());
    }

    /// Adds the subject at a problem's location.
    pub(super) fn add_problem(&mut self, kind: Unchecked, Problem { project, file, line, message, .. }: &Problem) {
        let line = if *line == 0 || kind == Unchecked::File { String::new() } else { format!(":{line}") };
        self.add(kind, path(project, file) + &line, message);
    }

    /// `not checked: 1 contract, 2 tests`; `None` if everything was checked.
    pub(super) fn summary(&self) -> Option<String> {
        let kinds = Vec::from_iter(self.0.keys().map(|(kind, _)| *kind));
        let counts =
            Vec::from_iter(kinds.chunk_by(|a, b| a == b).map(|same| counted(same.len() as u64, same[0].noun())));
        (!counts.is_empty()).then(|| format!("not checked: {}", counts.join(", ")))
    }

    pub(super) fn to_json(&self) -> Vec<Value> {
        self.0
            .iter()
            .map(|((kind, subject), reason)| json!({ "kind": kind.noun(), "subject": subject, "reason": reason }))
            .collect()
    }
}
