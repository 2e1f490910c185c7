//! The verdicts on a contract and on its functions.

use super::{
    model::Verdict,
    test_list::{Suspects, Test, Tests, function_name},
};
use crate::{
    coverage::{
        never_succeeded::NeverSucceeded,
        survey::{BlockState, ContractSurvey, FunctionSurvey},
    },
    session::{call_records::MANY_CALLS, sessions::is_deployed_subclass, verdicts::TestVerdict},
};
use bellwether_finding::Finding;
use bellwether_oracle::{
    oracle::Violation,
    proof::{Skip, SkipKind},
};
use bellwether_source::compile::SourceRange;
use bellwether_world::{
    harness::Harness,
    input::print::{counted, listed},
};
use std::{
    collections::BTreeSet,
    sync::{Arc, Weak},
};

const WAIT: &str = "let the fuzzer run longer";

/// The verdict on a contract whose functions revert in its deployment.
fn never_succeeded(reason: impl Into<String>, functions: &[NeverSucceeded]) -> Verdict {
    Verdict::Skipped(NeverSucceeded::skip(Skip::PARTLY_CHECKED, reason, functions))
}

/// The verdict on a contract with functions or tests that have not run to their end.
fn partly_checked(reason: impl Into<String>, remedy: &'static str) -> Verdict {
    Verdict::Skipped(Skip::new(Skip::PARTLY_CHECKED, reason, remedy))
}

/// The verdict on code that is inconclusive because a test fails, and not because a check is missing.
fn blamed(label: String, reason: String) -> Verdict {
    Verdict::Skipped(Skip::new(label, reason, "fix the code or the tests").of_kind(SkipKind::FailingTest))
}

impl ContractSurvey {
    /// The verdict on the contract, which has this number of findings at level warning or above.
    pub fn verdict(&self, findings: usize, tests: &Tests) -> Verdict {
        let functions = self.functions.iter().map(|function| function.definition).collect();
        let blame = Blame { contract: self, tests, functions };
        let failed = blame
            .violation(findings)
            .or_else(|| self.internal_error.clone().map(Verdict::Skipped))
            .or_else(|| self.gap(tests))
            .or_else(|| blame.doubt());
        // A test can fail with a finding that is suppressed or known.
        let failing = self.own_tests(tests).filter(|test| test.failure().is_some()).count() as u64;
        failed
            .or_else(|| (failing > 0).then(|| Verdict::Violated(counted(failing, "failing test"))))
            .unwrap_or_else(|| self.verdict_of_checks(tests))
    }

    /// Whether a call of the contract fails in the way of a finding, which may be reported for another contract with that code.
    pub fn fails_with(&self, finding: &Finding) -> bool {
        let (build, Violation { oracle, place, .. }) = (&self.harness.build, finding.violation);
        if !Arc::ptr_eq(&finding.harness.build, build) {
            return false;
        }
        let mut functions = self.functions.iter().map(|function| function.definition);
        self.failures.contains(&(oracle, place))
            || self.is_stood_in_for_by(&finding.harness)
                && functions.any(|(source, span)| source == place.source && span.contains(place.span))
    }

    /// Whether test code is fuzzed for this contract's sake: the mock of a wrapped abstract contract, or a subclass that
    /// a test deploys.
    fn is_stood_in_for_by(&self, other: &Harness) -> bool {
        let build = &self.harness.build;
        if build.is_wrapper(self.harness.contract) {
            return build.is_test_heir(other.contract);
        }
        let own = self.harness.compiled();
        is_deployed_subclass(other, &self.products)
            && build.semantics().inherits(other.compiled(), own.source, &own.name)
    }

    /// Whether the contract is test code that a `setUp()` deploys in place of a production contract.
    pub fn is_deployed_subclass(&self) -> bool {
        let mut sessions = self.sessions.iter().filter_map(Weak::upgrade);
        sessions.any(|session| is_deployed_subclass(&session.harness, &self.products))
    }

    /// The verdict on one of the contract's functions.
    pub fn function_verdict(&self, function: &FunctionSurvey, findings: usize, tests: &Tests) -> Verdict {
        let blame = Blame { contract: self, tests, functions: BTreeSet::from([function.definition]) };
        blame
            .violation(findings)
            .or_else(|| self.internal_error.clone().map(Verdict::Skipped))
            .or_else(|| blame.doubt())
            .or_else(|| self.why_not_passed(function, tests))
            .unwrap_or_else(|| self.function_verdict_of_checks(function.definition, tests))
    }

    /// The functions that were not checked to the end, each with its name and the reason.
    pub fn unchecked_functions(&self) -> Vec<(String, String)> {
        let name = |function: &SourceRange| function_name(&self.harness.build, *function);
        let own = |function: &str| format!("{}.{function}", self.harness.compiled().name);
        let never = self
            .never_succeeded
            .iter()
            .map(|it| (own(&it.function), format!("{it}: {}", NeverSucceeded::remedy([it]))));
        never
            .chain(self.untried.iter().map(|it| (own(it), format!("no call has succeeded yet: {WAIT}"))))
            .chain(self.fork_gaps.iter().map(|(it, why)| (name(it), why.clone())))
            .chain(self.unjudged.iter().map(|(it, skip)| (name(it), skip.to_string())))
            .collect()
    }

    /// The function around some code, if it has never succeeded.
    pub(super) fn never_succeeded_at(&self, (source, span): SourceRange) -> Option<&NeverSucceeded> {
        let function = self.harness.build.source(source).semantics.function_at(span)?;
        self.never_succeeded.iter().find(|never| never.function == function.name)
    }

    fn own_tests<'a>(&'a self, tests: &'a Tests) -> impl Iterator<Item = &'a TestVerdict> {
        let name = self.harness.build.qualified_name(self.harness.contract);
        tests.list.iter().filter(move |test| test.build.qualified_name(test.contract) == name).map(|test| &test.verdict)
    }

    /// Whether the function ran in a successful fuzzed call.
    pub fn has_passed(&self, function: &FunctionSurvey) -> bool {
        self.passed.contains(&function.definition)
    }

    /// An inconclusive verdict, if no call or test has run the function to its end.
    fn why_not_passed(&self, function: &FunctionSurvey, tests: &Tests) -> Option<Verdict> {
        let mut passing = tests.on(&self.harness.build).iter().filter(|test| test.has_passed());
        if self.has_passed(function) || passing.clone().any(|test| test.has_run(function.definition)) {
            return None;
        }
        let is_expected_to_revert = passing.any(|test| test.checked.reverting.contains(&function.definition));
        let needs_setup = |reason: &str| {
            NeverSucceeded::skip(Skip::NOT_REACHED, reason, self.never_succeeded_at(function.definition))
        };
        Some(Verdict::Skipped(match (function.state, &function.always_reverted) {
            _ if self.harness.build.semantics().is_disabled(function.definition) => {
                Skip::new(Skip::SKIPPED, "it reverts on every path", "").of_kind(SkipKind::Disabled)
            }
            _ if is_expected_to_revert => {
                Skip::new(Skip::PARTLY_CHECKED, "only its reverts are tested", "add a test in which it succeeds")
            }
            (BlockState::Unreachable, _) => Skip::new(Skip::NOT_REACHED, "no call of the contract can lead here", ""),
            (BlockState::Open, _) => needs_setup("no call has entered it"),
            _ if self.set_up.contains(&function.definition) => {
                Skip::new(Skip::NOT_REACHED, "it ran only in `setUp()`", "")
            }
            (_, Some(reverted)) => needs_setup(&format!("every call reverted, the first with {}", reverted.first)),
            (_, None) => needs_setup("no call has succeeded yet"),
        }))
    }

    /// An inconclusive verdict, if part of the contract was not exercised.
    fn gap(&self, tests: &Tests) -> Option<Verdict> {
        let not_run = TestVerdict::not_run_reasons(self.own_tests(tests));
        let never = Vec::from_iter(self.never_succeeded.iter().map(ToString::to_string)).join(", ");
        let fork_gap = self.functions.iter().find_map(|function| self.fork_gaps.get(&function.definition));
        Some(match &self.given_up {
            Some(why) if self.executions == 0 || self.succeeded == 0 => {
                Verdict::Skipped(Skip::new(Skip::NOT_FUZZED, why, "").of_kind(SkipKind::GivenUp))
            }
            _ if self.executions == 0 => Verdict::skipped(Skip::PENDING, "it waits for its turn", WAIT),
            _ if !not_run.is_empty() => partly_checked(not_run.join(". "), ""),
            _ if fork_gap.is_some() => partly_checked(fork_gap?, ""),
            _ if !never.is_empty() => never_succeeded(never, &self.never_succeeded),
            _ if !self.untried.is_empty() => {
                partly_checked(format!("no call of {} has succeeded yet", listed(&self.untried)), WAIT)
            }
            _ if self.succeeded == 0 && self.executions >= MANY_CALLS => never_succeeded("every call reverted", &[]),
            None if !self.is_entered && self.executions >= MANY_CALLS => Verdict::skipped(
                Skip::NOT_FUZZED,
                "its address has other code, so no call ran its own",
                "deploy it in a test's `setUp()`",
            ),
            Some(why) => partly_checked(why, ""),
            None => return None,
        })
    }
}

/// The test and oracle results that concern a set of a contract's functions.
struct Blame<'a> {
    contract: &'a ContractSurvey,
    tests: &'a Tests,
    functions: BTreeSet<SourceRange>,
}

impl Blame<'_> {
    /// The tests whose `suspects` include any of the functions.
    fn tests(&self, suspects: fn(&Suspects) -> &BTreeSet<SourceRange>) -> Vec<&Test> {
        let tests = self.tests.on(&self.contract.harness.build).iter();
        tests.filter(|test| suspects(&test.suspects).iter().any(|suspect| self.functions.contains(suspect))).collect()
    }

    fn violation(&self, findings: usize) -> Option<Verdict> {
        let broken = self.tests(|it| &it.edited).iter().filter(|test| !test.is_pending()).count();
        let found = (findings > 0).then(|| counted(findings as u64, "finding"));
        let breaks = (broken > 0).then(|| format!("breaks {}", counted(broken as u64, "test")));
        let parts = Vec::from_iter(found.into_iter().chain(breaks));
        (!parts.is_empty()).then(|| Verdict::Violated(parts.join(" · ")))
    }

    fn doubt(&self) -> Option<Verdict> {
        let names = |tests: &[&Test]| listed(&Vec::from_iter(tests.iter().map(|test| test.verdict.name())));
        let (pending, likely, run) =
            (self.tests(|it| &it.edited), self.tests(|it| &it.likely), self.tests(|it| &it.run));
        let likely = Vec::from_iter(likely.into_iter().filter(|test| test.suspects.likely.len() == 1));
        if !likely.is_empty() {
            let suspects: BTreeSet<_> =
                likely.iter().flat_map(|test| &test.suspects.likely & &self.functions).collect();
            let suspects =
                Vec::from_iter(suspects.iter().map(|suspect| function_name(&self.contract.harness.build, *suspect)));
            let label = format!("likely cause of {}", counted(likely.len() as u64, "failing test"));
            Some(blamed(label, format!("{}, in {}", listed(&suspects), names(&likely))))
        } else if !run.is_empty() {
            let label = format!("runs in {}", counted(run.len() as u64, "failing test"));
            Some(blamed(label, names(&run)))
        } else if !pending.is_empty() {
            Some(Verdict::skipped(Skip::PENDING, format!("{} last passed before the edit", names(&pending)), ""))
        } else if let Some((_, why)) = self.contract.fork_gaps.iter().find(|gap| self.functions.contains(gap.0)) {
            Some(Verdict::skipped(Skip::PARTLY_CHECKED, why, ""))
        } else {
            let (_, skip) = self.contract.unjudged.iter().find(|it| self.functions.contains(it.0))?;
            Some(Verdict::Skipped(skip.clone()))
        }
    }
}
