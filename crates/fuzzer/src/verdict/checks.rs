//! Counts the tests, invariants, annotations and assertions that ran on a contract or a function, and held.

use super::{
    annotations::{AnnotationVerdict, WAIT},
    model::{Checks, Verdict},
    test_list::{Test, Tests},
};
use crate::coverage::{survey::ContractSurvey, variables::unread_writes};
use bellwether_evm::code::Stage;
use bellwether_source::compile::{NodeKind, SourceRange};
use bellwether_world::input::print::listed;

impl ContractSurvey {
    /// Whether some line of this code is edited, and has not had its share of the search.
    pub fn is_searching(&self, (source, span): SourceRange) -> bool {
        let lines = &self.harness.build.source(source).lines;
        self.searched_lines.range((source, lines.line(span.start))..=(source, lines.line(span.end))).next().is_some()
    }

    /// Whether an `assert` in a function is new or edited, and has not had its share of the search.
    pub fn is_searching_assertion(&self, function @ (source, span): SourceRange) -> bool {
        let nodes = self.harness.build.source(source).semantics.nodes.iter();
        let mut assertions = nodes.filter(|node| node.kind == NodeKind::Assert && span.contains(node.span));
        self.is_searching(function) && assertions.any(|node| self.is_searching((source, node.span)))
    }

    /// Whether one of its assertions or annotations is new or edited, and has not had its share of the search.
    pub fn is_searching_check(&self) -> bool {
        if self.searched_lines.is_empty() {
            return false;
        }
        self.functions.iter().any(|function| self.is_searching_assertion(function.definition))
            || self.annotations().iter().any(|annotation| self.is_searching(annotation.range))
    }

    /// How often each `assert` of a function was evaluated, among those that held. Zero if that is not known.
    pub fn evaluations(&self, (source, span): SourceRange) -> Vec<u64> {
        let inside = self.held_assertions.iter().filter(|((of, inner), _)| *of == source && span.contains(*inner));
        inside.map(|(_, count)| *count).collect()
    }

    /// The verdict on the first assertion that `is_wanted` accepts, and that was not reached or has not seen a write at work.
    pub(super) fn unchecked_assertion(&self, is_wanted: impl Fn(SourceRange) -> bool) -> Option<Verdict> {
        let build = &self.harness.build;
        let location = |(source, span): SourceRange| {
            let source = build.source(source);
            format!("{}:{}", source.name, source.lines.line(span.start))
        };
        let is_due = |assertion: SourceRange| is_wanted(assertion) && !self.is_searching(assertion);
        if let Some(assertion) = self.unreached_assertions.iter().find(|assertion| is_due(**assertion)) {
            let reason = format!("{}: no call has evaluated it", location(*assertion));
            return Some(Verdict::skipped("assertion not reached", reason, WAIT));
        }
        let mut idle = self.idle_writes.of_assertions.iter();
        let (assertion, write) =
            idle.find(|(assertion, _)| is_due(**assertion) && self.held_assertions.contains_key(*assertion))?;
        let reason = format!("{}: {}", location(*assertion), write.describe(build));
        Some(Verdict::skipped("assertion partly checked", reason, WAIT))
    }

    /// A test checks a contract if it runs its bytecode or a function in its body. A shared base is not enough.
    pub(super) fn checks(&self, tests: &Tests, annotations: &[AnnotationVerdict]) -> Checks {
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
        Checks {
            annotations: annotations.iter().filter(|annotation| annotation.verdict.is_held()).count(),
            assertions: self.held_assertions.len(),
            token_standard: !self.held_standard.is_empty(),
            ..of_tests(tests.on(build).iter().filter(runs_it))
        }
    }

    /// The verdict on a function that ran without a failure. The annotations of a contract check each of its state-changing
    /// external functions, but earn no ✓ on their own unless they read every variable that it writes.
    pub(super) fn verdict_of_checks(
        &self,
        function @ (source, span): SourceRange,
        tests: &Tests,
        annotations: &[AnnotationVerdict],
    ) -> Verdict {
        let build = &self.harness.build;
        let is_inside = |(of, inner): &SourceRange| *of == source && span.contains(*inner);
        let is_on_contract = |(of, subject): &SourceRange| {
            build.source(*of).semantics.contract_at(*subject).is_some_and(|node| node.span.start == subject.start)
        };
        let held = annotations.iter().filter(|annotation| annotation.verdict.is_held());
        let subjects = Vec::from_iter(held.map(|annotation| (annotation.range.0, annotation.subject)));
        let own = Checks {
            annotations: subjects.iter().filter(|subject| is_inside(subject)).count(),
            assertions: self.held_assertions.keys().filter(|key| is_inside(key)).count(),
            token_standard: self.held_standard.contains(&function),
            ..of_tests(tests.on(build).iter().filter(|test| test.checked.functions.contains(&function)))
        };
        let on_contract = subjects.iter().filter(|subject| is_on_contract(subject) && !is_inside(subject)).count();
        if on_contract == 0 || !self.can_change_state(function) {
            return own.verdict();
        }
        if own == Checks::default() {
            let unread = unread_writes(&self.harness, function);
            if !unread.is_empty() {
                let reason = format!("no test runs it, and no annotation reads {}", listed(&unread));
                return Verdict::skipped("partly checked", reason, "add a test or an annotation for it");
            }
        }
        Checks { annotations: own.annotations + on_contract, ..own }.verdict()
    }

    /// Whether a function is external, and no view.
    fn can_change_state(&self, (source, span): SourceRange) -> bool {
        let selector = self.harness.build.source(source).semantics.function_at(span).and_then(|node| node.selector);
        let function = selector.and_then(|selector| self.harness.interface().by_selector(selector));
        function.is_some_and(|function| function.can_change_state())
    }
}

fn of_tests<'a>(tests: impl Iterator<Item = &'a Test>) -> Checks {
    let mut checks = Checks::default();
    for test in tests.filter(|test| test.has_passed()) {
        *(if test.is_invariant { &mut checks.invariants } else { &mut checks.tests }) += 1;
    }
    checks
}
