//! Diagnostics in edited code that are neither findings nor changes of behaviour: the statement at which an edited function always
//! reverts, and the edit that a newly broken rule runs.

use super::{behaviour::diagnostic, documents::Documents, project::results::Results};
use bellwether_diff::Edit;
use bellwether_finding::Finding;
use bellwether_oracle::oracle::{UserCheck, traits};
use std::path::Path;
use tower_lsp_server::ls_types::{Diagnostic, DiagnosticRelatedInformation, DiagnosticSeverity, Location};

/// The marks in a file.
pub(super) fn of_file(results: &Results, documents: &Documents, path: &Path) -> Vec<Diagnostic> {
    let mut marks = reverting_functions(results, documents, path);
    if results.is_calm() {
        marks.extend(
            results
                .edits()
                .filter(|edit| edit.source.path == path)
                .filter_map(|edit| broken_rule(results, documents, edit)),
        );
    }
    marks
}

/// It is a warning only if no other setup could help.
fn reverting_functions(results: &Results, documents: &Documents, path: &Path) -> Vec<Diagnostic> {
    let mut marks = Vec::new();
    for call in results.reverting_edits() {
        let Some(cause) = call.known_cause().filter(|cause| cause.is_past_guards) else { continue };
        let Some(here) = cause.lines.iter().find(|line| line.source.path == path) else { continue };
        let place = documents.locate(path, &here.source.text, here.span, results.text_on_disk(path));
        let Some(range) = place.and_then(|place| place.unedited()) else { continue };
        let line = here.source.lines.line(here.span.start);
        if results.behaviour.as_ref().is_some_and(|behaviour| behaviour.1.acceptances.retire(path, line)) {
            continue;
        }
        let lines = Vec::from_iter(cause.lines.iter().map(ToString::to_string)).join("\n");
        let message = format!("{} has never succeeded: past its guards, it {lines}", call.function).replace('`', "");
        let severity = if cause.is_own_fault { DiagnosticSeverity::WARNING } else { DiagnosticSeverity::INFORMATION };
        marks.push(diagnostic(range, severity, message));
    }
    marks
}

/// A mark on an edit, if it is the cause of a broken rule, and no earlier save had that finding.
fn broken_rule(results: &Results, documents: &Documents, edit: &Edit) -> Option<Diagnostic> {
    let finding = results.introduced_findings().find(|finding| {
        finding.is_serious() && finding.knows_suspect() && is_rule(finding, edit) && is_cause(finding, edit)
    })?;
    let path = &edit.source.path;
    let range = documents.locate(path, &edit.source.text, edit.changed, results.text_on_disk(path))?.unedited()?;
    let rule = results.locate(finding, documents)?.unedited()?;
    let location = Location::new(documents.uri(&finding.path)?, rule);
    let message = format!("since this edit: {} ({}:{})", finding.what, finding.file, finding.lines.line);
    let related = DiagnosticRelatedInformation { location, message: finding.headline(" → ") };
    Some(Diagnostic {
        related_information: Some(vec![related]),
        ..diagnostic(range, DiagnosticSeverity::WARNING, message)
    })
}

/// The edits that may be the cause of a finding, if it has come with a save.
pub(super) fn edits_behind<'a>(results: &'a Results, finding: &'a Finding) -> impl Iterator<Item = &'a Edit> {
    let is_new = results.introduced_findings().any(|new| new.id == finding.id);
    results.edits().filter(move |edit| is_new && is_cause(finding, edit))
}

/// An annotation, an invariant, or an assertion of production code outside the edited function.
fn is_rule(finding: &Finding, edit: &Edit) -> bool {
    let property = finding.sequence.transactions.last().and_then(|last| finding.harness.calls.property(last.call));
    if let Some(kind) = property {
        return kind.holds_in_all_states() || is_annotation(finding);
    }
    let function = edit.source.semantics.function_at(edit.head);
    let is_in_edited_function =
        finding.path == edit.source.path && function.is_some_and(|it| it.span.contains(finding.violation.place.span));
    let is_assertion = traits(finding.violation.oracle).user_check == Some(UserCheck::Assertion);
    is_annotation(finding) || is_assertion && !is_in_edited_function
}

fn is_annotation(finding: &Finding) -> bool {
    traits(finding.violation.oracle).user_check == Some(UserCheck::Annotation)
}

/// Whether the suspect or the last call runs an edit. The other calls only lead to the failure.
fn is_cause(finding: &Finding, edit: &Edit) -> bool {
    let build = &finding.harness.build;
    let source = build.source_at(&edit.source.path).filter(|id| build.source(*id).text == edit.source.text);
    let Some(source) = source.filter(|_| !edit.function.is_empty()) else { return false };
    let wanted = [edit.changed, edit.head].map(|span| (source, edit.source.lines.line(span.start)));
    let of_suspect = finding.suspect().into_iter().flat_map(|suspect| &suspect.lines);
    finding.passed.iter().chain(of_suspect).any(|line| wanted.contains(line))
}
