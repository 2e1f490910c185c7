//! Applies ignore comments as they are typed, before the file is saved and compiled.

use super::results::Results;
use crate::lsp::documents::Documents;
use bellwether_finding::{Finding, ignored_lines};
use std::collections::{BTreeMap, BTreeSet};

/// The ids of the findings that a comment in an open document ignores.
pub(super) fn typed_ignores(results: &Results, documents: &Documents) -> BTreeSet<String> {
    let mut by_file = BTreeMap::new();
    let is_ignored = |finding: &&Finding| {
        let Some(document) = documents.get(&finding.path) else { return false };
        let lines = by_file.entry(finding.path.clone()).or_insert_with(|| ignored_lines(&document.text()));
        lines.iter().any(|(line, oracle)| {
            *oracle == finding.violation.oracle
                && results.locate(finding, documents).is_some_and(|place| place.range.start.line + 1 == *line)
        })
    };
    results
        .unignored_in_build()
        .map(|finding| &**finding)
        .filter(is_ignored)
        .map(|finding| finding.id.clone())
        .collect()
}
