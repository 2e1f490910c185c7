//! `textDocument/diagnostic`, for clients that ask instead of waiting for what is published, as coding agents do.

use crate::lsp::{
    diagnostics::{ByFile, DiagnosticsContext},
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
    let context = DiagnosticsContext {
        facts: &view.facts,
        documents: &view.documents,
        capabilities: &view.capabilities,
        is_beside_hover: view.diagnostics_in_hover,
    };
    let mut items = Vec::new();
    for results in &view.projects {
        let of_project = path.map(|path| context.of_file(&ByFile::of_results(results), path)).unwrap_or_default();
        // Two projects may report the same diagnostic for a shared file.
        let new = Vec::from_iter(of_project.into_iter().filter(|diagnostic| !items.contains(diagnostic)));
        items.extend(new);
    }
    let full_document_diagnostic_report = FullDocumentDiagnosticReport { result_id: None, items };
    DocumentDiagnosticReport::Full(RelatedFullDocumentDiagnosticReport {
        related_documents: None,
        full_document_diagnostic_report,
    })
    .into()
}
