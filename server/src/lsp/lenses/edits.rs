//! What the comparison with the baseline says about a function.

use crate::lsp::project::results::Results;
use bellwether_diff::EditReport;
use bellwether_fuzzer::{ContractSurvey, FunctionSurvey};

pub(super) const BREAKS_RULE: &str = "breaks a rule of the base";

/// The report on a function, if it is edited.
pub(super) fn of<'a>(
    results: &'a Results,
    contract: &ContractSurvey,
    function: &FunctionSurvey,
) -> Option<&'a EditReport> {
    let (source, span) = function.definition;
    let source = contract.harness.build.source(source);
    let name = &source.semantics.function_at(span)?.name;
    // The report of the last build stands in until this one has its own.
    let is_it = |report: &&EditReport| match report.edit.source.text == source.text {
        true => span.contains(report.edit.head),
        false => report.edit.function == *name,
    };
    results.last_edits().iter().filter(|report| report.edit.source.path == source.path).find(is_it)
}

/// Whether an edit breaks a learned rule or opens access, in the current build.
pub(super) fn breaks_rule(results: &Results, edit: &EditReport) -> bool {
    results.behaviour.is_some() && edit.changes.iter().any(|change| change.fails_check())
}
