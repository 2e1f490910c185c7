//! The titles of calm lenses. They have no counters, and say [`PENDING`] until a verdict is a failure or is likely to last. So a save
//! changes a lens twice, unless a bug is found late.

use super::edits;
use crate::lsp::project::{measured::Measured, results::Results};
use bellwether_fuzzer::{ContractSurvey, FunctionSurvey, verdict::Verdict};
use bellwether_oracle::proof::SkipKind;
use std::sync::Arc;

pub(in crate::lsp) const PENDING: &str = "pending";
pub(super) const FAILING: &str = "✗ failing";
const UNREACHED: &str = "no successful call yet";

/// Gives the calm titles in one measurement.
pub(super) struct Calm<'a> {
    pub(super) results: &'a Results,
    pub(super) measured: &'a Measured,
}

impl Calm<'_> {
    pub(super) fn of_contract(&self, contract: &ContractSurvey, verdict: &Verdict) -> String {
        match verdict {
            Verdict::Violated(_) => FAILING.to_owned(),
            Verdict::Skipped(skip) if skip.is_given_up() => super::words::not_fuzzed(&skip.reason),
            _ if self.is_pending(contract) => PENDING.to_owned(),
            verdict => brief(verdict),
        }
    }

    /// `None` unless the function is failing, edited or unreached.
    pub(super) fn of_function(
        &self,
        contract: &ContractSurvey,
        function: &FunctionSurvey,
        verdict: &Verdict,
    ) -> Option<String> {
        let edit = edits::of(self.results, contract, function);
        if edit.is_some_and(|edit| edits::breaks_rule(self.results, edit)) {
            return Some(format!("✗ {}", edits::BREAKS_RULE));
        }
        if verdict.is_violated() {
            return Some(FAILING.to_owned());
        }
        let Some(edit) = edit else {
            let is_disabled = verdict.skip().is_some_and(|skip| skip.kind == SkipKind::Disabled);
            return (self.results.settled().is_unreached(contract, function) && !is_disabled)
                .then(|| UNREACHED.to_owned());
        };
        if self.is_pending(contract) {
            return Some(PENDING.to_owned());
        }
        let verdict = if contract.has_passed(function) { brief(verdict) } else { UNREACHED.to_owned() };
        Some(if edit.open_changes().next().is_none() { verdict } else { format!("{verdict} · behaviour changed") })
    }

    fn is_pending(&self, contract: &ContractSurvey) -> bool {
        let (build, tests) = (&contract.harness.build, &self.measured.tests);
        let name = build.qualified_name(contract.harness.contract);
        let has_pending_test =
            tests.list.iter().any(|test| test.is_pending() && test.build.qualified_name(test.contract) == name);
        let waits_for_test = || {
            let mut pointing =
                contract.functions.iter().flat_map(|function| tests.pointing_to(build, function.definition));
            pointing.any(|test| test.is_pending())
        };
        let is_settled = self.results.settled().has_contract(contract) || self.is_finished_suite(contract);
        !is_settled
            || has_pending_test
            || self.is_outdated(contract)
            || contract.is_searching_check()
            || waits_for_test()
    }

    /// The verdict on a test contract is that of its tests, and needs no more time than they do.
    fn is_finished_suite(&self, contract: &ContractSurvey) -> bool {
        contract.harness.kind() == bellwether_world::harness::HarnessKind::Test && contract.executions > 0
    }

    /// Whether a newer build has another text for one of the contract's files.
    fn is_outdated(&self, contract: &ContractSurvey) -> bool {
        let measured = &contract.harness.build;
        let Some(newest) = self.results.compiled.as_ref().map(|it| &it.build).filter(|it| !Arc::ptr_eq(it, measured))
        else {
            return false;
        };
        let mut sources =
            measured.imported_by(contract.harness.compiled().source).into_iter().map(|id| measured.source(id));
        sources.any(|source| newest.source_at(&source.path).is_none_or(|id| newest.source(id).text != source.text))
    }
}

fn brief(verdict: &Verdict) -> String {
    match verdict {
        Verdict::Held(_) => "✓ checks hold".to_owned(),
        Verdict::Violated(_) => FAILING.to_owned(),
        Verdict::NotApplicable => "no findings".to_owned(),
        Verdict::Skipped(skip) if skip.kind == SkipKind::FailingTest => "runs in a failing test".to_owned(),
        Verdict::Skipped(skip) => skip.label.clone(),
    }
}
