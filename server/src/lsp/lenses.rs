//! Code lenses that show verdicts and coverage above contracts, functions, tests, assertions and annotations.
//! `requests/code_lens.rs` positions them, and `lens_refresh.rs` requests refreshes.

mod edits;
mod found;
mod lens;
pub(super) mod pending;
mod settling;
pub(super) mod words;

use super::project::{
    measured::{Measured, state},
    results::Results,
};
use bellwether_finding::Finding;
use bellwether_fuzzer::{
    ContractSurvey, FunctionSurvey,
    verdict::{CheckVerdict, Skip, SkipKind, Test, Verdict},
};
use bellwether_report::no_check_ran;
use bellwether_source::compile::{Source, Span};
use bellwether_world::harness::HarnessKind;
pub(super) use found::Found;
pub(super) use lens::{Lens, head};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    sync::Arc,
};

/// All lenses of a file; empty if lenses are disabled.
pub(super) fn of_file<'a>(results: &'a Results, path: &'a Path) -> Vec<Lens<'a>> {
    let config = results.compiled.as_ref().map(|compiled| &compiled.project.config);
    if config.is_none_or(|config| config.code_lens == Some(false)) || results.is_deleted(path) {
        return Vec::new();
    }
    let (measured, is_stale) = results.measured_in(path);
    let earlier = results.earlier_measurements().map(|it| verdicts(results, it, path));
    let verdicts = earlier.fold(verdicts(results, measured, path), settling::keep_earlier);
    if results.is_calm() {
        // A failure stands until it is replayed.
        let is_broken = results.does_not_compile(path);
        let shown = verdicts.into_iter().filter(|lens| !lens.is_minor);
        let lenses = not_fuzzed(results, path).chain(shown).chain(scores(results, path));
        let is_stale = |lens: &Lens<'_>| is_broken || lens.is_stale && lens.title.starts_with('✓');
        return lenses.map(|lens| Lens { is_stale: is_stale(&lens), ..lens }).collect();
    }
    let edits = results.behaviour.iter().flat_map(|it| &it.1.edits).filter(|it| it.edit.source.path == path);
    let edits = edits.filter(|edit| !edit.is_only_new()).map(|edit| {
        let is_accepted = !edit.changes.is_empty() && edit.open_changes().next().is_none();
        let title = if is_accepted { "behaviour change accepted".to_owned() } else { edit.summary.replace('`', "") };
        Lens::above(&edit.edit.source, edit.edit.head, title, words::of_edit(&edit.explanation()))
    });
    // Edit summaries go last: they are long and would push the verdict off screen.
    let lenses = not_fuzzed(results, path).chain(verdicts).chain(scores(results, path)).chain(edits);
    lenses.map(|lens| Lens { is_stale: is_stale || lens.is_stale, ..lens }).collect()
}

/// The title of a lens whose result is for earlier code.
pub(super) fn stale_title(results: &Results, path: &Path, title: &str) -> String {
    match results.is_calm() {
        true if results.does_not_compile(path) => Skip::DOES_NOT_COMPILE.to_owned(),
        true => Skip::PENDING.to_owned(),
        false => words::stale(title),
    }
}

/// The lenses with the results of mutation testing.
fn scores<'a>(results: &'a Results, path: &'a Path) -> impl Iterator<Item = Lens<'a>> {
    let scores = super::mutants::scores(results, path).into_iter();
    scores.map(|(source, function, title)| Lens::above(source, function, title, words::SCORE.to_owned()))
}

/// The lenses of a file's fuzzed contracts, checks, functions and tests in one measurement.
fn verdicts<'a>(results: &'a Results, measured: &'a Measured, path: &'a Path) -> Vec<Lens<'a>> {
    let file = File { path, results, measured, findings: results.listed_findings().collect() };
    let is_left_out = |contract: &ContractSurvey| {
        let harness = &contract.harness;
        let name = harness.build.qualified_name(harness.contract);
        results.not_fuzzed().any(|other| other.build.qualified_name(other.contract) == name)
    };
    let fuzzed = measured.survey.contracts.iter().filter(|contract| !is_left_out(contract));
    let tests = file.of_tests();
    let is_test = |lens: &Lens<'_>| tests.iter().any(|test| test.subject == lens.subject);
    let functions = Vec::from_iter(file.of_functions().into_iter().filter(|lens| !is_test(lens)));
    let contracts = fuzzed.filter_map(|contract| file.of_contract(contract));
    contracts.chain(file.of_checks()).chain(functions).chain(tests).collect()
}

/// The lenses for a file's unfuzzed contracts.
fn not_fuzzed<'a>(results: &'a Results, path: &Path) -> impl Iterator<Item = Lens<'a>> {
    results.not_fuzzed().filter(move |contract| contract.source().path == path).map(|contract| {
        let name = contract.build.shown_at(contract.contract).1;
        Lens::above(
            contract.source(),
            name,
            words::with_reason(Skip::NOT_FUZZED, &contract.why),
            format!("{contract}. {}", words::QUICK_FIX),
        )
    })
}

/// The inputs for the lenses of one file.
struct File<'a> {
    path: &'a Path,
    results: &'a Results,
    measured: &'a Measured,

    findings: Vec<&'a Arc<Finding>>,
}

/// A function's coverage in each contract that contains it.
type InContracts<'a> = Vec<(&'a ContractSurvey, &'a FunctionSurvey)>;

impl<'a> File<'a> {
    /// The lens above a contract, if it is in this file.
    fn of_contract(&self, contract: &'a ContractSurvey) -> Option<Lens<'a>> {
        let (harness, tests) = (&contract.harness, &self.measured.tests);
        let (source, span) = harness.build.shown_at(harness.contract);
        let source: &Source = harness.build.source(source);
        if source.path != self.path {
            return None;
        }
        let its = Found::of_contract(contract, tests, &self.findings);
        let warnings = self.results.edit_warnings(self.path, harness.build.shown_name(harness.contract).1);
        let verdict = contract.verdict(its.serious + warnings, tests);
        let is_final = verdict.is_violated() || verdict.skip().is_some_and(Skip::is_given_up);
        let is_pending = !is_final && pending::is_pending(self.results, self.measured, contract);

        let mut parts = words::of_code(&verdict, its.minor);
        parts.extend(no_check_ran(&contract.functions_without_checks(tests)).filter(|_| !is_final));
        if is_pending && self.results.is_calm() {
            parts = vec![Skip::PENDING.to_owned()];
        } else if !self.results.is_calm() && contract.executions > 0 && harness.kind() != HarnessKind::Test {
            parts.extend(words::covered(contract.branches));
            parts.push(words::transactions(contract.executions));
        }
        let subject = if harness.build.is_wrapper(harness.contract) { span } else { harness.compiled().span };
        let broken = contract.functions.iter().find_map(|function| self.broken_test(contract, function));
        Some(Lens {
            span,
            is_inconclusive: verdict.skip().is_some() && !self.results.is_calm(),
            finding: its.first.or(broken),
            ..Lens::above(source, subject, parts.join(" · ").replace('`', ""), words::explanation(&verdict))
        })
    }

    /// The finding id of the first failing test that is blamed on a function.
    fn broken_test(&self, contract: &'a ContractSurvey, function: &FunctionSurvey) -> Option<&'a str> {
        let pointing = self.measured.tests.pointing_to(&contract.harness.build, function.definition);
        pointing.filter_map(Test::finding).find(|id| self.findings.iter().any(|finding| finding.id == *id))
    }

    /// The lenses above functions and modifiers. In a test file, only functions with findings get a lens.
    fn of_functions(&self) -> Vec<Lens<'a>> {
        let mut functions: BTreeMap<Span, (&Source, InContracts<'_>)> = BTreeMap::new();
        for contract in &self.measured.survey.contracts {
            for function in &contract.functions {
                let (source, span) = function.definition;
                let source = contract.harness.build.source(source);
                if source.path == self.path {
                    functions.entry(span).or_insert_with(|| (source, Vec::new())).1.push((contract, function));
                }
            }
        }
        let lens = |(span, (source, surveys)): (Span, (&'a Source, InContracts<'a>))| {
            let is_blamed = |it: &Finding| {
                it.annotated_function()
                    .is_some_and(|(id, at)| at == span && it.harness.build.source(id).path == self.path)
            };
            let here = Found::of(
                self.findings
                    .iter()
                    .filter(|finding| finding.path == self.path && span.contains(finding.span) || is_blamed(finding))
                    .copied(),
            );
            let (contract, function) =
                best_covered(span, source, surveys).filter(|_| !source.is_test || here.first.is_some())?;
            let verdict = contract.function_verdict(function, here.serious, &self.measured.tests);
            let title = self.function_title(contract, function, &verdict, here.minor);
            let is_disabled = verdict.skip().is_some_and(|skip| skip.kind == SkipKind::Disabled);
            let is_unreached = !is_disabled && self.results.settled().is_unreached(contract, function);
            Some(Lens {
                is_minor: !verdict.is_violated()
                    && !is_unreached
                    && edits::of(self.results, contract, function).is_none(),
                finding: here.first.or_else(|| self.broken_test(contract, function)),
                is_inconclusive: verdict.skip().is_some() && !self.results.is_calm(),
                ..Lens::above(source, span, title, words::explanation(&verdict))
            })
        };
        functions.into_iter().filter_map(lens).collect()
    }

    fn function_title(
        &self,
        contract: &ContractSurvey,
        function: &FunctionSurvey,
        verdict: &Verdict,
        minor: usize,
    ) -> String {
        let edit = edits::of(self.results, contract, function).filter(|_| !verdict.is_violated());
        if edit.is_some_and(|edit| edits::breaks_rule(self.results, edit)) {
            return format!("✗ {}", edits::BREAKS_RULE);
        }
        let mut parts = words::of_code(verdict, minor);
        if !self.results.is_calm() {
            parts.extend(words::covered(function.branches).filter(|_| function.branches.covered > 0));
        } else if let Some(edit) = edit {
            if pending::is_pending(self.results, self.measured, contract) {
                return Skip::PENDING.to_owned();
            }
            parts.extend(edit.open_changes().next().map(|_| "behaviour changed".to_owned()));
        }
        parts.join(" · ")
    }

    /// The lenses above assertions and annotations. One that several contracts have shows its best result.
    fn of_checks(&self) -> Vec<Lens<'a>> {
        let mut best: BTreeMap<Span, (&ContractSurvey, CheckVerdict, bool)> = BTreeMap::new();
        for contract in self.measured.survey.contracts.iter().filter(|contract| contract.executions > 0) {
            let assertions = contract.assertions().into_iter().map(|check| (check, contract.assertions_hold));
            for (mut check, is_proved) in assertions.chain(contract.annotations().into_iter().map(|it| (it, false))) {
                if contract.harness.build.source(check.range.0).path != self.path {
                    continue;
                }
                check.verdict = pending::of_check(self.results, contract, &check);
                let rank = |it: &CheckVerdict| (it.verdict.is_violated(), it.verdict.is_held(), it.checks);
                if best.get(&check.range.1).is_none_or(|(_, known, _)| rank(known) < rank(&check)) {
                    best.insert(check.range.1, (contract, check, is_proved));
                }
            }
        }
        best.into_values()
            .filter_map(|(contract, check, is_proved)| self.of_check(contract, check, is_proved))
            .collect()
    }

    fn of_check(&self, contract: &'a ContractSurvey, mut check: CheckVerdict, is_proved: bool) -> Option<Lens<'a>> {
        let (source, span) = (contract.harness.build.source(check.range.0), check.range.1);
        let found = Found::of_check(self.path, span, &self.findings);
        if found.serious > 0 {
            check.verdict = Verdict::Violated(String::new());
        }
        let (title, explanation) = words::of_check(&check, is_proved)?;
        // The lens becomes stale once the function or contract that it checks is edited.
        let code = source.semantics.function_at(check.subject).or_else(|| source.semantics.contract_at(check.subject));
        Some(Lens {
            subject: code.map_or(span, |it| Span::new(span.start.min(it.span.start), it.span.end)),
            is_inconclusive: check.verdict.skip().is_some() && !self.results.is_calm(),
            finding: found.first,
            ..Lens::above(source, span, title, explanation)
        })
    }

    /// The lenses above tests. A test that several contracts inherit shows its worst result.
    fn of_tests(&self) -> Vec<Lens<'a>> {
        let mut worst: BTreeMap<Span, &Test> = BTreeMap::new();
        for test in self.measured.tests.list.iter().filter(|test| test.location().0.path == self.path) {
            let known = worst.entry(test.location().1).or_insert(test);
            *known = std::cmp::min_by_key(*known, test, |test| state(test));
        }
        // Skip tests without a known definition, whose location falls back to the contract's name.
        let placed = worst.into_values().filter(|test| test.location().1 != test.build.shown_at(test.contract).1);
        let lens = |test: &'a Test| {
            let ((source, span), (title, explanation)) = (test.location(), words::of_test(test));
            let finding = test.finding().filter(|id| self.findings.iter().any(|finding| finding.id == *id));
            let (is_stale, is_inconclusive) = (test.is_stale, test.verdict.is_queued());
            let obstacle = self.results.test_state(test).1.filter(|_| !is_stale);
            let title = obstacle.map_or(title, |obstacle| format!("{}: {}", Skip::NOT_RUN, obstacle.label()));
            Lens { finding, is_stale, is_inconclusive, ..Lens::above(source, span, title, explanation) }
        };
        placed.map(lens).collect()
    }
}

/// The contract with the best coverage of a function, matching the gutter. Ties go to the defining contract.
fn best_covered<'a>(
    span: Span,
    source: &Source,
    surveys: InContracts<'a>,
) -> Option<(&'a ContractSurvey, &'a FunctionSurvey)> {
    let ran = surveys.into_iter().filter(|(contract, _)| contract.executions > 0);
    ran.max_by_key(|(contract, function)| {
        let compiled = contract.harness.compiled();
        let is_own = contract.harness.build.source(compiled.source).path == source.path && compiled.span.contains(span);
        (contract.has_passed(function), std::cmp::Reverse(function.state), function.branches.covered, is_own)
    })
}

/// The lens titles of these files.
pub(super) fn titles<'a>(
    results: impl Iterator<Item = &'a Results> + Clone,
    paths: impl Iterator<Item = &'a Path>,
) -> BTreeMap<&'a Path, BTreeSet<(Span, String)>> {
    let of = |path| {
        let titles = results.clone().flat_map(move |results| {
            of_file(results, path).into_iter().map(move |lens| {
                (lens.span, if lens.is_stale { stale_title(results, path, &lens.title) } else { lens.title })
            })
        });
        (path, titles.collect())
    };
    paths.map(of).collect()
}
