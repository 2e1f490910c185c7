//! The rows of a fuzzed contract, apart from its problems.

use super::row::{Kind, Row};
use crate::lsp::{
    client::command::{MUTATE, SUGGEST},
    lenses::{Found, pending, words},
    project::results::Results,
    view::View,
};
use bellwether_fuzzer::{
    ContractSurvey,
    verdict::{CheckVerdict, Checks, Skip, SkipKind, Tests, Verdict},
};
use bellwether_report::counted;
use bellwether_source::compile::SourceRange;
use bellwether_world::harness::HarnessKind;
use serde_json::json;

/// The next step for a contract that needs another deployment.
pub(super) fn set_up(name: &str) -> Row {
    Row { is_quick_fix: true, ..Row::new(Kind::Next, format!("Write a setUp() or a [world] entry for {name}"), "") }
}

pub(super) fn row(view: &View, results: &Results, survey: &ContractSurvey) -> Row {
    let (measured, _) = results.measured();
    let contract = Contract { view, results, survey, tests: &measured.tests };
    let (build, id) = (&survey.harness.build, survey.harness.contract);
    let (name, place) = (build.shown_name(id).1, build.shown_at(id));
    let path = &build.source(place.0).path;
    if results.does_not_compile(path) {
        return contract.at(Row::new(Kind::Open, name, Skip::DOES_NOT_COMPILE), place);
    }
    let is_edited = view.documents.locate(path, &build.source(place.0).text, survey.harness.compiled().span, None);
    if is_edited.is_some_and(|place| place.edited) {
        return contract.at(Row::new(Kind::Pending, name, "pending: it was edited since it was compiled"), place);
    }

    let verdict = survey.verdict(0, contract.tests);
    let is_pending = pending::is_pending(results, measured, survey);
    let mut children = Vec::from_iter(contract.failing_tests(&verdict));
    children.extend(contract.tests().into_iter().chain(contract.checks()));
    if !is_pending {
        children.extend(contract.gaps(&verdict));
        children.extend(contract.next_step(name, &verdict).map(|row| contract.at(row, place)));
    }
    children.sort_by_key(|row| row.kind as u8);

    let count = |kind| children.iter().filter(|row| row.kind == kind).count() as u64;
    let mut details = Vec::from_iter(is_pending.then(|| Skip::PENDING.to_owned()));
    if verdict.is_held() && !is_pending {
        details.extend(words::of_code(&verdict, 0));
    }
    details.extend((count(Kind::Open) > 0).then(|| format!("{} not checked", count(Kind::Open))));
    if survey.harness.kind() != HarnessKind::Test {
        details.extend(words::covered(survey.branches));
        details.push(counted(survey.executions, "transaction"));
    }
    let kind = if count(Kind::Failed) > 0 { Kind::Failed } else { Kind::Contract };
    Row { children, ..contract.at(Row::new(kind, name, details.join(" · ")), place) }
}

struct Contract<'a> {
    view: &'a View,
    results: &'a Results,
    survey: &'a ContractSurvey,
    tests: &'a Tests,
}

impl Contract<'_> {
    fn at(&self, row: Row, (source, span): SourceRange) -> Row {
        row.at(self.view, self.survey.harness.build.source(source), span)
    }

    /// The tests of other contracts that point to this one.
    fn failing_tests(&self, verdict: &Verdict) -> Option<Row> {
        match verdict {
            Verdict::Violated(what) if self.survey.harness.kind() == HarnessKind::Contract => {
                Some(Row::new(Kind::Failed, what, ""))
            }
            Verdict::Skipped(skip) if skip.kind == SkipKind::FailingTest => {
                Some(Row::new(Kind::Failed, &skip.label, &skip.reason))
            }
            _ => None,
        }
    }

    /// Its own tests that do not fail, or else the number of those that run it.
    fn tests(&self) -> Vec<Row> {
        let harness = &self.survey.harness;
        if harness.kind() == HarnessKind::Contract {
            let checks = Some(self.survey.outside_checks(self.tests)).filter(|checks| *checks != Checks::default());
            return Vec::from_iter(checks.map(|checks| Row::new(Kind::Held, checks.to_string(), "ran it, and held")));
        }
        let name = harness.build.qualified_name(harness.contract);
        let own = self.tests.list.iter().filter(|test| test.build.qualified_name(test.contract) == name);
        let rows = own.filter(|test| test.finding().is_none()).map(|test| {
            let (kind, detail) = match test.verdict.status.skip() {
                _ if let (_, Some(obstacle)) = self.results.test_state(test) => {
                    (Kind::Open, format!("{}: {}", Skip::NOT_RUN, obstacle.label()))
                }
                _ if test.is_pending() => (Kind::Pending, Skip::PENDING.to_owned()),
                Some(skip) => (Kind::Open, format!("{}: {skip}", skip.label)),
                None => (Kind::Held, bellwether_report::held_times(test.verdict.runs)),
            };
            let (source, span) = test.location();
            Row::new(kind, test.verdict.name(), detail).at(self.view, source, span)
        });
        rows.collect()
    }

    /// Its annotations and assertions that have no finding.
    fn checks(&self) -> Vec<Row> {
        let findings = Vec::from_iter(self.results.listed_findings());
        let row = |check: CheckVerdict| {
            let source = self.survey.harness.build.source(check.range.0);
            if source.is_dependency() || Found::of_check(&source.path, check.range.1, &findings).serious > 0 {
                return None;
            }
            let (kind, detail) = match pending::of_check(self.results, self.survey, &check) {
                Verdict::Held(_) => (Kind::Held, bellwether_report::held_times(check.checks)),
                Verdict::Skipped(skip) if skip.label == Skip::PENDING => (Kind::Pending, skip.label),
                Verdict::Skipped(skip) => (Kind::Open, format!("{}: {skip}", skip.label)),
                Verdict::Violated(_) | Verdict::NotApplicable => return None,
            };
            Some(self.at(Row::new(kind, check.range.1.text(&source.text).replace("///", ""), detail), check.range))
        };
        self.survey.annotations().into_iter().chain(self.survey.assertions()).filter_map(row).collect()
    }

    /// The functions that were not checked to the end or have no check, or else why the contract has no result.
    fn gaps(&self, verdict: &Verdict) -> Vec<Row> {
        let place = self.survey.harness.build.shown_at(self.survey.harness.contract);
        let unfinished = self.survey.unchecked_functions().into_iter();
        let mut rows = Vec::from_iter(unfinished.map(|(name, why)| self.at(Row::new(Kind::Open, name, why), place)));
        let is_listed = |skip: &&Skip| matches!(skip.kind, SkipKind::Check | SkipKind::FailingTest);
        if rows.is_empty() && self.survey.harness.kind() == HarnessKind::Contract {
            let skip = verdict.skip().filter(|skip| !is_listed(skip));
            rows.extend(skip.map(|skip| Row::new(Kind::Open, &skip.label, skip.to_string())));
        }
        for function in self.survey.functions_without_checks(self.tests) {
            let row = Row::new(Kind::Open, function.name, "no test, assertion or annotation ran on it");
            rows.push(self.at(row, function.definition));
        }
        rows
    }

    fn next_step(&self, name: &str, verdict: &Verdict) -> Option<Row> {
        let harness = &self.survey.harness;
        if harness.kind() != HarnessKind::Contract || harness.build.is_wrapper(harness.contract) {
            return None;
        }
        if !self.survey.never_succeeded.is_empty() && verdict.skip().is_some_and(|skip| skip.needs_setup) {
            return Some(set_up(name));
        }
        let uri = self.view.documents.uri(&harness.build.source(harness.compiled().source).path)?;
        if self.survey.functions_without_checks(self.tests).is_empty() {
            let row =
                Row::new(Kind::Next, format!("Test the checks of {name} with mutants"), "changes that they would miss");
            return verdict.is_held().then(|| row.running(MUTATE, vec![json!(uri)]));
        }
        let row = Row::new(Kind::Next, format!("Suggest annotations for {name}"), "comments that state what must hold");
        Some(row.running(SUGGEST, vec![json!(uri), json!(name)]))
    }
}
