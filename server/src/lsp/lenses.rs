//! Code lenses that show verdicts and coverage above contracts, functions, tests and annotations.
//! `requests/code_lens.rs` positions them, and `lens_refresh.rs` requests refreshes.

mod calm;
mod edits;
mod lens;
mod settling;
mod words;

use super::{
    client::test_item::TestCounts,
    project::{
        measured::{Measured, state},
        results::Results,
    },
};
use bellwether_finding::Finding;
use bellwether_fuzzer::{
    ContractSurvey, FunctionSurvey,
    verdict::{Test, Verdict},
};
use bellwether_source::compile::{Source, Span};
use calm::Calm;
pub(super) use calm::PENDING;
pub(super) use lens::{Lens, head};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};
pub(super) use words::stale;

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
        let scores = scores(results, path);
        return not_fuzzed(results, path).chain(verdicts.into_iter().filter_map(calmed)).chain(scores).collect();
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

/// A lens with its calm title. Only a result of this build keeps its check mark.
fn calmed(lens: Lens<'_>) -> Option<Lens<'_>> {
    let title = lens.calm_title.clone()?;
    let title = if lens.is_stale && title.starts_with('✓') { PENDING.to_owned() } else { title };
    Some(Lens { title, is_stale: false, explanation: format!("{}. {}", lens.title, lens.explanation), ..lens })
}

/// The lenses with the results of mutation testing.
fn scores<'a>(results: &'a Results, path: &'a Path) -> impl Iterator<Item = Lens<'a>> {
    let scores = super::mutants::scores(results, path).into_iter();
    scores.map(|(source, function, title)| Lens::above(source, function, title, words::SCORE.to_owned()))
}

/// The lenses of a file's fuzzed contracts, annotations, functions and tests in one measurement.
fn verdicts<'a>(results: &'a Results, measured: &'a Measured, path: &'a Path) -> Vec<Lens<'a>> {
    let calm = results.is_calm().then_some(Calm { results, measured });
    let file = File { path, results, measured, calm, findings: results.findings().map(|finding| &**finding).collect() };
    let is_left_out = |contract: &ContractSurvey| {
        let harness = &contract.harness;
        let name = harness.build.qualified_name(harness.contract);
        results.not_fuzzed().any(|other| other.build.qualified_name(other.contract) == name)
    };
    let fuzzed = measured.survey.contracts.iter().filter(|contract| !is_left_out(contract));
    let tests = file.of_tests();
    let is_test = |lens: &Lens<'_>| tests.iter().any(|test| test.subject == lens.subject);
    let functions = Vec::from_iter(file.of_functions().into_iter().filter(|lens| !is_test(lens)));
    let contracts = fuzzed.flat_map(|contract| file.of_contract(contract));
    contracts.chain(file.of_annotations()).chain(functions).chain(tests).collect()
}

/// The lenses for a file's unfuzzed contracts.
fn not_fuzzed<'a>(results: &'a Results, path: &Path) -> impl Iterator<Item = Lens<'a>> {
    results.not_fuzzed().filter(move |contract| contract.source().path == path).map(|contract| {
        let name = contract.build.shown_at(contract.contract).1;
        Lens::above(
            contract.source(),
            name,
            words::not_fuzzed(&contract.why),
            format!("{contract}. {}", words::QUICK_FIX),
        )
    })
}

/// The inputs for the lenses of one file.
struct File<'a> {
    path: &'a Path,
    results: &'a Results,
    measured: &'a Measured,
    calm: Option<Calm<'a>>,
    findings: Vec<&'a Finding>,
}

/// A function's coverage in each contract that contains it.
type InContracts<'a> = Vec<(&'a ContractSurvey, &'a FunctionSurvey)>;

impl<'a> File<'a> {
    /// The lenses above a contract, if it is in this file.
    fn of_contract(&self, contract: &'a ContractSurvey) -> Vec<Lens<'a>> {
        let (harness, tests) = (&contract.harness, &self.measured.tests);
        let (source, span) = harness.build.shown_at(harness.contract);
        let source: &Source = harness.build.source(source);
        if source.path != self.path {
            return Vec::new();
        }
        let name = harness.build.qualified_name(harness.contract);
        let own_tests =
            Vec::from_iter(tests.list.iter().filter(|test| test.build.qualified_name(test.contract) == name));
        let is_its = |finding: &&&Finding| {
            finding.harness.build.qualified_name(finding.harness.contract) == name
                || finding.path == harness.build.source(harness.compiled().source).path
                    && harness.compiled().span.contains(finding.span)
                || contract.fails_with(finding)
                || own_tests.iter().any(|test| test.finding() == Some(&finding.id))
        };
        let its = Found::of(self.findings.iter().filter(is_its).copied());
        let verdict = match contract.verdict(its.serious, tests) {
            // Only the function is marked, but its contract gets no ✓ meanwhile.
            verdict if !verdict.is_violated() && contract.functions.iter().any(|it| self.breaks_rule(contract, it)) => {
                Verdict::skipped(
                    edits::TO_REVIEW,
                    "a function breaks a rule of the baseline",
                    "fix it, or accept the change",
                )
            }
            verdict => verdict,
        };
        let is_inconclusive = verdict.skip().is_some();
        let verdict = verdict.unless_searching(contract.is_searching_check());
        let counts: TestCounts = own_tests.iter().map(|test| state(test)).collect();
        let subject = if harness.build.is_wrapper(harness.contract) { span } else { harness.compiled().span };
        let lens =
            |title| Lens { span, is_inconclusive, ..Lens::above(source, subject, title, words::explanation(&verdict)) };
        let broken = contract.functions.iter().find_map(|function| self.broken_test(contract, function));
        let calm_title = self.calm.as_ref().map(|calm| calm.of_contract(contract, &verdict));
        let first = Lens {
            finding: its.first.or(broken),
            calm_title,
            ..lens(words::of_contract(contract, &verdict, counts, its.minor))
        };
        let never = words::never_succeeded(&contract.never_succeeded).filter(|_| its.serious == 0).map(lens);
        let proof = contract
            .assertions_hold
            .then(|| Lens { explanation: words::PROOF.to_owned(), ..lens(words::PROVED.to_owned()) });
        [first].into_iter().chain(never).chain(proof).collect()
    }

    fn breaks_rule(&self, contract: &ContractSurvey, function: &FunctionSurvey) -> bool {
        edits::of(self.results, contract, function).is_some_and(|edit| edits::breaks_rule(self.results, edit))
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
            let mut verdict = contract.function_verdict(function, here.serious, &self.measured.tests);
            if !verdict.is_violated() && self.breaks_rule(contract, function) {
                verdict = Verdict::Violated(edits::BREAKS_RULE.to_owned());
            }
            let is_inconclusive = verdict.skip().is_some();
            let verdict = verdict.unless_searching(contract.is_searching_assertion(function.definition));
            let title = words::of_function(function, &verdict, here.minor, &contract.evaluations(function.definition));
            let finding = here.first.or_else(|| self.broken_test(contract, function));
            let calm_title = self.calm.as_ref().and_then(|calm| calm.of_function(contract, function, &verdict));
            Some(Lens {
                finding,
                is_inconclusive,
                calm_title,
                ..Lens::above(source, span, title, words::explanation(&verdict))
            })
        };
        functions.into_iter().filter_map(lens).collect()
    }

    /// The lenses above annotations.
    fn of_annotations(&self) -> Vec<Lens<'a>> {
        let mut lenses = BTreeMap::new();
        for contract in self.measured.survey.contracts.iter().filter(|contract| contract.executions > 0) {
            let build = &contract.harness.build;
            for mut annotation in contract
                .annotations()
                .into_iter()
                .filter(|annotation| build.source(annotation.range.0).path == self.path)
            {
                let (source, span) = (build.source(annotation.range.0), annotation.range.1);
                let found = Found::of(
                    self.findings
                        .iter()
                        .filter(|finding| finding.path == self.path && span.contains(finding.span))
                        .copied(),
                );
                let is_inconclusive = found.serious == 0 && annotation.verdict.skip().is_some();
                annotation.verdict = annotation.verdict.unless_searching(contract.is_searching(annotation.range));
                let (title, explanation) = words::of_annotation(&annotation, found.serious);
                // The lens becomes stale once the annotated function or contract is edited.
                let code = source
                    .semantics
                    .function_at(annotation.subject)
                    .or_else(|| source.semantics.contract_at(annotation.subject));
                let subject = code.map_or(span, |it| Span::new(span.start.min(it.span.start), it.span.end));
                lenses.insert(
                    span,
                    Lens {
                        subject,
                        is_inconclusive,
                        finding: found.first,
                        calm_title: (found.serious > 0).then(|| title.clone()),
                        ..Lens::above(source, span, title, explanation)
                    },
                );
            }
        }
        lenses.into_values().collect()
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
            let calm_title = test.verdict.failure().map(|_| calm::FAILING.to_owned());
            Lens { finding, is_stale, is_inconclusive, calm_title, ..Lens::above(source, span, title, explanation) }
        };
        placed.map(lens).collect()
    }
}

/// The findings of a contract or a function.
struct Found<'a> {
    /// The number of findings at warning level or above; `minor` counts the rest.
    serious: usize,
    minor: usize,
    /// The id of the first serious finding, or else of the first minor finding.
    first: Option<&'a str>,
}

impl<'a> Found<'a> {
    fn of(findings: impl Iterator<Item = &'a Finding>) -> Self {
        let (serious, minor): (Vec<_>, Vec<_>) = findings.partition(|finding| finding.is_serious());
        Self {
            serious: serious.len(),
            minor: minor.len(),
            first: serious.first().or(minor.first()).map(|it| it.id.as_str()),
        }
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
        let lenses = results.clone().flat_map(move |results| of_file(results, path));
        (path, lenses.map(|lens| (lens.span, if lens.is_stale { stale(&lens.title) } else { lens.title })).collect())
    };
    paths.map(of).collect()
}
