//! A [`Row`] of the overview.

use crate::lsp::{lenses::head, view::View};
use bellwether_source::compile::{Source, Span};
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeMap;
use tower_lsp_server::ls_types::{Command, Location};

/// The row of each contract, by whether it is in a test file, its file and its name.
pub(super) type Contracts = BTreeMap<(bool, String, String), Row>;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Kind {
    Failed,
    /// A problem below the level of a warning.
    Note,
    /// A check that held.
    Held,
    Pending,
    /// Something that was not checked.
    Open,
    /// The next step.
    Next,
    /// A contract without a failure.
    Contract,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Row {
    /// Identifies a contract across builds.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) id: String,
    pub(super) kind: Kind,
    pub(super) text: String,
    pub(super) detail: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) location: Option<Location>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) command: Option<Command>,
    /// Whether the step is one of the quick fixes at the location.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_quick_fix: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) children: Vec<Row>,
}

impl Row {
    pub(super) fn new(kind: Kind, text: impl AsRef<str>, detail: impl AsRef<str>) -> Self {
        let plain = |text: &str| Vec::from_iter(text.replace('`', "").split_whitespace()).join(" ");
        Self {
            id: String::new(),
            kind,
            text: plain(text.as_ref()),
            detail: plain(detail.as_ref()),
            location: None,
            command: None,
            is_quick_fix: false,
            children: Vec::new(),
        }
    }

    /// Points to the current place of some compiled code. Edited code is found by its old position.
    pub(super) fn at(self, view: &View, source: &Source, span: Span) -> Self {
        let span = head(source, span);
        let tracked = view.documents.locate(&source.path, &source.text, span, None).map(|place| place.range);
        let range = tracked.unwrap_or_else(|| view.documents.range(&source.text, span));
        Self { location: view.documents.uri(&source.path).map(|uri| Location::new(uri, range)), ..self }
    }

    /// Adds the name of its project, if several are open.
    pub(super) fn in_project(self, project: Option<&str>) -> Self {
        let Some(project) = project else { return self };
        let id = if self.id.is_empty() { self.id } else { format!("{project}/{}", self.id) };
        let detail = if self.detail.is_empty() { project.to_owned() } else { format!("{project} · {}", self.detail) };
        Self { id, detail, ..self }
    }

    pub(super) fn running(self, command: &str, arguments: Vec<Value>) -> Self {
        let command = Command { title: self.text.clone(), command: command.to_owned(), arguments: Some(arguments) };
        Self { command: Some(command), ..self }
    }
}
