//! `bellwether/coverage`: line coverage for one file or all files, by the fuzzer or by some tests.

use crate::lsp::{client::coverage::FileCoverage, coverage, view::View};
use serde::Deserialize;
use std::path::Path;
use tower_lsp_server::ls_types::Uri;

/// The parameters of `bellwether/coverage`.
#[derive(Debug, Deserialize)]
pub(crate) struct CoverageParams {
    /// The file; none means all files with production code that is fuzzed.
    #[serde(default)]
    uri: Option<Uri>,
    /// The ids of tests, to get their coverage of all those files instead of the fuzzer's.
    #[serde(default)]
    tests: Option<Vec<String>>,
}

/// The requested coverage; empty for a file without fuzzed code.
pub(crate) fn coverage(view: &View, params: &CoverageParams) -> Vec<FileCoverage> {
    if let Some(ids) = &params.tests {
        return coverage::of_tests(&view.projects, &view.documents, ids).into_values().collect();
    }
    let wanted = params.uri.as_ref().map(|uri| view.path(uri));
    let is_wanted = |path: &Path| match &wanted {
        Some(wanted) => wanted.as_deref() == Some(path),
        None => view
            .projects
            .iter()
            .any(|results| path.starts_with(&results.path) && coverage::is_production(results, path)),
    };
    coverage::of_files(&view.projects, &view.documents, is_wanted).into_values().collect()
}
