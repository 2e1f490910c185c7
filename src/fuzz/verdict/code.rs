//! The verdicts on a contract and on its functions.

use super::{
    model::Verdict,
    test_list::{Suspects, Test, Tests, function_name},
};
use crate::{
    compile::SourceRange,
    fuzz::{
        coverage::{
            never_succeeded::NeverSucceeded,
            survey::{BlockState, ContractSurvey, FunctionSurvey},
        },
        session::{call_records::MANY_CALLS, verdicts::TestVerdict},
    },
    input::print::{counted, listed},
};
use std::collections::BTreeSet;

/// The label of a contract with functions or tests that have not run to their end.
pub(crate) const PARTLY_FUZZED: &str = "partly fuzzed";
const WAIT: &str = "let the fuzzer run longer";
const FIX_TESTS: &str = "fix the code or the tests";

impl ContractSurvey {
    /// The verdict on the contract, which has this number of findings at level warning or above.
    #[doc(hidden)]
    pub fn verdict(&self, findings: usize, tests: &Tests) -> Verdict {
        let functions = self.functions.iter().map(|function| function.definition).collect();
        let blame = Blame { contract: self, tests, functions };
        let failed = blame.violation(findings).or_else(|| self.gap(tests)).or_else(|| blame.doubt());
        failed.or_else(|| self.unchecked_annotation(|_| true)).unwrap_or(Verdict::Holds)
    }

    /// The verdict on one of the contract's functions.
    #[doc(hidden)]
    pub fn function_verdict(&self, function: &FunctionSurvey, findings: usize, tests: &Tests) -> Verdict {
        let blame = Blame { contract: self, tests, functions: BTreeSet::from([function.definition]) };
        let (source, span) = function.definition;
        match blame.violation(findings).or_else(|| blame.doubt()).unwrap_or_else(|| self.exercise(function)) {
            Verdict::Holds => self
                .unchecked_annotation(|it| it.range.0 == source && span.contains(it.subject))
                .unwrap_or(Verdict::Holds),
            other => other,
        }
    }

    /// Whether the function ran in a successful fuzzed call.
    #[doc(hidden)]
    pub fn has_passed(&self, function: &FunctionSurvey) -> bool {
        self.passed.contains(&function.definition)
    }

    fn exercise(&self, function: &FunctionSurvey) -> Verdict {
        let remedy = NeverSucceeded::REMEDY;
        match (function.state, &function.always_reverted) {
            _ if self.has_passed(function) => Verdict::Holds,
            (BlockState::Unreachable, _) => {
                Verdict::inconclusive("cannot be reached (proved)", "no call of the contract leads here", "")
            }
            (BlockState::Open, _) => Verdict::inconclusive("not reached yet", "no call has entered it", remedy),
            _ if self.set_up.contains(&function.definition) => Verdict::inconclusive(
                "ran only in setUp()",
                "a test's `setUp()` runs it, and no call of the fuzzer got through it",
                "",
            ),
            (_, Some(reverted)) => {
                let reason = format!("no call succeeded, and the first ended with {}", reverted.first);
                Verdict::inconclusive("every call reverted", reason, remedy)
            }
            (_, None) => {
                Verdict::inconclusive("no successful call yet", "no call of the fuzzer got through it", remedy)
            }
        }
    }

    /// An inconclusive verdict, if part of the contract was not exercised.
    fn gap(&self, tests: &Tests) -> Option<Verdict> {
        let name = self.harness.build.qualified_name(self.harness.contract);
        let own = tests.list.iter().filter(|test| test.build.qualified_name(test.contract) == name);
        let not_run = TestVerdict::not_run_reasons(own.map(|test| &test.verdict));
        let never = Vec::from_iter(self.never_succeeded.iter().map(ToString::to_string)).join(", ");
        let fork_gap = self.functions.iter().find_map(|it| self.fork_gaps.get(&it.definition));
        Some(match &self.given_up {
            Some(why) if self.executions == 0 || self.succeeded == 0 => Verdict::inconclusive("not fuzzed", why, ""),
            _ if self.executions == 0 => Verdict::inconclusive("not fuzzed yet", "it waits for its turn", WAIT),
            _ if !not_run.is_empty() => Verdict::inconclusive(PARTLY_FUZZED, not_run.join(". "), ""),
            _ if fork_gap.is_some() => Verdict::inconclusive(PARTLY_FUZZED, fork_gap?, ""),
            _ if !never.is_empty() => Verdict::inconclusive(PARTLY_FUZZED, never, NeverSucceeded::REMEDY),
            _ if !self.untried.is_empty() => Verdict::inconclusive(
                PARTLY_FUZZED,
                format!("no call of {} has succeeded yet", listed(&self.untried)),
                WAIT,
            ),
            _ if self.succeeded == 0 && self.executions >= MANY_CALLS => {
                Verdict::inconclusive(PARTLY_FUZZED, "every call reverted", NeverSucceeded::REMEDY)
            }
            None if !self.is_entered && self.executions >= MANY_CALLS => Verdict::inconclusive(
                "not fuzzed",
                "its address has other code, so no call ran its own",
                "deploy it in a test's `setUp()`",
            ),
            Some(why) => Verdict::inconclusive(PARTLY_FUZZED, why, ""),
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
        tests.filter(|test| suspects(&test.suspects).iter().any(|it| self.functions.contains(it))).collect()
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
        if !likely.is_empty() {
            let suspects: BTreeSet<_> =
                likely.iter().flat_map(|test| &test.suspects.likely & &self.functions).collect();
            let suspects = Vec::from_iter(suspects.iter().map(|it| function_name(&self.contract.harness.build, *it)));
            let label = format!("likely cause of {}", counted(likely.len() as u64, "failing test"));
            Some(Verdict::inconclusive(label, format!("{}, in {}", listed(&suspects), names(&likely)), FIX_TESTS))
        } else if !run.is_empty() {
            let label = format!("runs in {}", counted(run.len() as u64, "failing test"));
            Some(Verdict::inconclusive(label, names(&run), FIX_TESTS))
        } else if !pending.is_empty() {
            let label = format!("waiting for {}", counted(pending.len() as u64, "test"));
            Some(Verdict::inconclusive(label, format!("{} last passed before the edit", names(&pending)), ""))
        } else if let Some((_, why)) = self.contract.fork_gaps.iter().find(|it| self.functions.contains(it.0)) {
            Some(Verdict::inconclusive("not fully run", why, ""))
        } else {
            let (function, oracle) = self.contract.unjudged.iter().find(|it| self.functions.contains(it.0))?;
            let name = function_name(&self.contract.harness.build, *function);
            let reason = format!("the attacks of `{oracle}` on `{name}` ran out of budget");
            Some(Verdict::inconclusive("not fully checked", reason, "review it by hand, or switch that oracle off"))
        }
    }
}
