//! Decides whether a verdict is shown yet. It is `pending` until it is likely to last, so that a save changes a lens twice,
//! unless a bug is found late.

use crate::lsp::project::{measured::Measured, results::Results, test_states::contract_file};
use bellwether_fuzzer::{
    ContractSurvey,
    verdict::{CheckVerdict, Skip, SkipKind, Test, Verdict},
};
use bellwether_world::harness::HarnessKind;
use std::sync::Arc;

/// The verdict on an assertion or an annotation, once it has had a fair search.
pub(in crate::lsp) fn of_check(results: &Results, contract: &ContractSurvey, check: &CheckVerdict) -> Verdict {
    let is_final = check.verdict.is_violated() || check.verdict.skip().is_some_and(|it| it.kind == SkipKind::Invalid);
    if is_final || is_searched(results, contract) && (results.is_search_over || !contract.is_searching(check.range)) {
        check.verdict.clone()
    } else {
        Verdict::Skipped(Skip::searching())
    }
}

/// Whether a contract waits for its search, or for a test that can run.
pub(in crate::lsp) fn is_pending(results: &Results, measured: &Measured, contract: &ContractSurvey) -> bool {
    let (build, tests) = (&contract.harness.build, &measured.tests);
    let name = build.qualified_name(contract.harness.contract);
    let is_awaited = |test: &Test| test.is_pending() && !results.does_not_compile(contract_file(test));
    let has_pending_test =
        tests.list.iter().any(|test| is_awaited(test) && test.build.qualified_name(test.contract) == name);
    let mut pointing = contract.functions.iter().flat_map(|function| tests.pointing_to(build, function.definition));
    !is_searched(results, contract) || has_pending_test || pointing.any(is_awaited)
}

fn is_searched(results: &Results, contract: &ContractSurvey) -> bool {
    // The verdict on a test contract is that of its tests, and needs no more time than they do.
    let is_suite = contract.harness.kind() == HarnessKind::Test && contract.executions > 0;
    (is_suite || results.settled().has_contract(contract)) && !(results.is_calm() && is_outdated(results, contract))
}

/// Whether a newer build has another text for one of the contract's files.
fn is_outdated(results: &Results, contract: &ContractSurvey) -> bool {
    let measured = &contract.harness.build;
    let Some(newest) = results.compiled.as_ref().map(|it| &it.build).filter(|it| !Arc::ptr_eq(it, measured)) else {
        return false;
    };
    let mut sources =
        measured.imported_by(contract.harness.compiled().source).into_iter().map(|id| measured.source(id));
    sources.any(|source| newest.source_at(&source.path).is_none_or(|id| newest.source(id).text != source.text))
}
