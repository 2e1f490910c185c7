//! `textDocument/diagnostic`, for clients that ask instead of waiting for what is published, as coding agents do.

use crate::lsp::{
    problems::{self, ByFile},
    view::View,
};
use std::{path::Path, time::Duration};
use tower_lsp_server::ls_types::{
    DocumentDiagnosticReport, DocumentDiagnosticReportResult, FullDocumentDiagnosticReport,
    RelatedFullDocumentDiagnosticReport,
};

/// How long a request waits for the build of the last change. After that, it gets the results of the build before.
pub(crate) const MAX_WAIT: Duration = Duration::from_secs(10);

/// Whether the last change is compiled, and the earlier findings have been replayed on it.
pub(crate) fn is_current(view: &View) -> bool {
    !view.is_working && view.projects.iter().all(|results| !results.measured().1)
}

pub(crate) fn report(view: &View, path: Option<&Path>) -> DocumentDiagnosticReportResult {
    let projects = Vec::from_iter(view.projects.iter().map(|results| ByFile::of_results(results)));
    let problems = path.into_iter().flat_map(|path| problems::of_file(&projects, view.diagnostics_context(), path));
    let items = problems.map(|(_, problem)| problem.diagnostic).collect();
    let full_document_diagnostic_report = FullDocumentDiagnosticReport { result_id: None, items };
    DocumentDiagnosticReport::Full(RelatedFullDocumentDiagnosticReport {
        related_documents: None,
        full_document_diagnostic_report,
    })
    .into()
}
