//! Counts the checks that ran on a contract or a function, and names the functions on which none ran.

use super::{
    model::{CheckVerdict, Checks, Verdict},
    test_list::{Test, Tests},
};
use crate::coverage::{survey::ContractSurvey, variables::CheckedVariables};
use bellwether_evm::code::Stage;
use bellwether_oracle::proof::{Skip, SkipKind};
use bellwether_source::compile::SourceRange;
use bellwether_world::{harness::HarnessKind, input::CallId};

/// A state-changing function that has succeeded, and on which no check ran.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UncheckedFunction {
    pub name: String,
    pub definition: SourceRange,
}

impl ContractSurvey {
    /// Whether some line of this code is edited, and has not had its share of the search.
    pub fn is_searching(&self, (source, span): SourceRange) -> bool {
        let lines = &self.harness.build.source(source).lines;
        self.searched_lines.range((source, lines.line(span.start))..=(source, lines.line(span.end))).next().is_some()
    }

    /// Withholds a ✓ after a panic, and until the states from before an edit are confirmed.
    pub(super) fn once_confirmed(&self, verdict: Verdict) -> Verdict {
        match &self.internal_error {
            _ if !verdict.is_held() => verdict,
            Some(skip) => Verdict::Skipped(skip.clone()),
            None if self.has_unconfirmed_states => {
                Verdict::skipped(Skip::PENDING, "the states from before the edit are still being checked", "")
            }
            None => verdict,
        }
    }

    /// The project's own functions on which no check ran. Empty while a test has yet to run, since that may check any.
    pub fn functions_without_checks(&self, tests: &Tests) -> Vec<UncheckedFunction> {
        let (harness, build) = (&self.harness, &self.harness.build);
        let has_yet_to_run = |test: &Test| test.is_stale || test.verdict.is_queued() && test.verdict.runs == 0;
        if harness.kind() != HarnessKind::Contract || tests.list.iter().any(has_yet_to_run) {
            return Vec::new();
        }
        let checked = CheckedVariables::of(harness);
        let is_tested = |function: SourceRange| {
            tests.on(build).iter().any(|test| test.has_run(function) || test.checked.reverting.contains(&function))
                || tests.pointing_to(build, function).next().is_some()
        };
        let is_unchecked = |function: SourceRange| {
            self.passed.contains(&function)
                && !build.source(function.0).foreign
                && !self.held_standard.contains(&function)
                && !is_tested(function)
        };
        let mut found = Vec::new();
        for function in harness.interface().functions.iter().filter(|function| function.can_change_state()) {
            let Some(definition) = harness.definition(CallId::main(function.id)) else { continue };
            if !checked.covers(function.selector) && is_unchecked(definition) {
                found
                    .push(UncheckedFunction { name: function.name.clone(), definition: build.shown_range(definition) });
            }
        }
        found.sort_by_key(|function| function.definition);
        found.dedup_by(|overload, first| overload.name == first.name);
        found
    }

    /// The verdict on a contract that ran without a failure.
    pub(super) fn verdict_of_checks(&self, tests: &Tests) -> Verdict {
        self.verdict_with(self.outside_checks(tests), &self.annotations(), &self.assertions())
    }

    /// The tests and the token standard that held on the contract. A test checks it if it runs its bytecode or a function in
    /// its body. A shared base is not enough.
    pub fn outside_checks(&self, tests: &Tests) -> Checks {
        let (build, programs, id) = (&self.harness.build, &self.harness.programs, self.harness.contract);
        let runtime = programs.first_like(programs.id(id, Stage::Runtime));
        let (source, name) = build.shown_at(id);
        let file = &build.source(source).semantics;
        let body = file.contract_at(name).or_else(|| file.function_at(name)).map_or(name, |node| node.span);
        let runs_it = |test: &&Test| {
            test.contract == id
                || test.checked.programs.contains(&runtime)
                || test.checked.functions.iter().any(|function| function.0 == source && body.contains(function.1))
        };
        Checks { token_standard: !self.held_standard.is_empty(), ..of_tests(tests.on(build).iter().filter(runs_it)) }
    }

    /// The verdict on a function that ran without a failure.
    pub(super) fn function_verdict_of_checks(&self, function @ (source, span): SourceRange, tests: &Tests) -> Verdict {
        let build = &self.harness.build;
        let selector = build.source(source).semantics.function_at(span).and_then(|node| node.selector);
        let external = selector.and_then(|selector| self.harness.interface().by_selector(selector));
        let is_covered =
            external.is_some_and(|it| it.can_change_state() && CheckedVariables::of(&self.harness).covers(selector));
        let is_inside = |check: &CheckVerdict| check.range.0 == source && span.contains(check.subject);
        let is_on_contract = |check: &CheckVerdict| {
            let contract = build.source(check.range.0).semantics.contract_at(check.subject);
            contract.is_some_and(|node| node.span.start == check.subject.start)
        };

        let (mut annotations, mut assertions) = (self.annotations(), self.assertions());
        annotations.retain(|it| is_inside(it) || is_covered && is_on_contract(it) && it.verdict.is_held());
        assertions.retain(is_inside);
        let others = Checks {
            token_standard: self.held_standard.contains(&function),
            ..of_tests(tests.on(build).iter().filter(|test| test.checked.functions.contains(&function)))
        };
        self.verdict_with(others, &annotations, &assertions)
    }

    /// The counts of all checks, unless one is inconclusive or an oracle did not run.
    fn verdict_with(&self, others: Checks, annotations: &[CheckVerdict], assertions: &[CheckVerdict]) -> Verdict {
        let inconclusive = annotations.iter().chain(assertions).find_map(|it| Some((it.range, it.verdict.skip()?)));
        if let Some(((source, span), skip)) = inconclusive {
            let source = self.harness.build.source(source);
            let reason = format!("{}:{}: {}", source.name, source.lines.line(span.start), skip.reason);
            let label = Skip::PARTLY_CHECKED.to_owned();
            return Verdict::Skipped(Skip { label, reason, kind: SkipKind::Check, ..skip.clone() });
        }
        if let Some(skip) = &self.skipped_oracles {
            return Verdict::Skipped(skip.clone());
        }
        let held = |checks: &[CheckVerdict]| checks.iter().filter(|check| check.verdict.is_held()).count();
        Checks { annotations: held(annotations), assertions: held(assertions), ..others }.verdict()
    }
}

fn of_tests<'a>(tests: impl Iterator<Item = &'a Test>) -> Checks {
    let mut checks = Checks::default();
    for test in tests.filter(|test| test.has_passed()) {
        *(if test.is_invariant { &mut checks.invariants } else { &mut checks.tests }) += 1;
    }
    checks
}
