//! The wire format of `bellwether/coverage`, which is both a request and a notification.

use serde::{Deserialize, Serialize};
use tower_lsp_server::ls_types::{Uri, notification};

/// The name of the request, and of the notification.
pub(crate) const METHOD: &str = "bellwether/coverage";

/// The 0-based lines of a file that have code, each in one list. Lines edited since the build are omitted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FileCoverage {
    /// The file.
    pub(crate) uri: Uri,
    /// The document version; `None` if the file is not open.
    pub(crate) version: Option<i32>,
    /// Covered lines.
    pub(crate) reached: Vec<u32>,
    /// Lines that are neither reached nor proved to be unreachable.
    pub(crate) open: Vec<u32>,
    /// Lines proved to be unreachable.
    pub(crate) unreachable: Vec<u32>,
    /// Lines that the failing call of a finding runs.
    pub(crate) failing: Vec<u32>,
}

/// The `bellwether/coverage` notification.
#[derive(Debug)]
pub(crate) enum Notification {}

impl notification::Notification for Notification {
    type Params = FileCoverage;
    const METHOD: &'static str = METHOD;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn protocol_docs_match_the_fields() {
        let page = include_str!("../../../../docs/protocol.md");
        assert!(page.contains(&format!("\n## `{METHOD}`\n")));
        let (_, table) = page.split_once("\n| of a file |").unwrap();
        let rows = table.lines().skip(2).take_while(|line| line.starts_with('|'));
        let cells: Vec<&str> = rows.map(|row| row.split('|').nth(1).unwrap().trim().trim_matches('`')).collect();
        let uri = "file:///a.sol".parse().unwrap();
        let (reached, open, unreachable, failing) = Default::default();
        let sent = FileCoverage { uri, version: None, reached, open, unreachable, failing };
        let sent = serde_json::to_value(sent).unwrap();
        assert_eq!(cells, sent.as_object().unwrap().keys().collect::<Vec<_>>());
    }
}
