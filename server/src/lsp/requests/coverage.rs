//! `bellwether/coverage`: line coverage for one file or all files.

use crate::lsp::{client::coverage::FileCoverage, coverage, view::View};
use serde::Deserialize;
use tower_lsp_server::ls_types::Uri;

/// The parameters of `bellwether/coverage`.
#[derive(Debug, Deserialize)]
pub(crate) struct CoverageParams {
    /// The file; none means all files with code that is fuzzed.
    #[serde(default)]
    uri: Option<Uri>,
}

/// The requested coverage; empty for a file without fuzzed code.
pub(crate) fn coverage(view: &View, params: &CoverageParams) -> Vec<FileCoverage> {
    let wanted = params.uri.as_ref().map(|uri| view.path(uri));
    let is_wanted = |path: &std::path::Path| wanted.as_ref().is_none_or(|wanted| wanted.as_deref() == Some(path));
    coverage::of_files(&view.projects, &view.documents, is_wanted).into_values().collect()
}
