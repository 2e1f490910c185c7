//! The verdicts on a contract's `assert`s.

use super::model::{CheckVerdict, Checks, Verdict, WAIT};
use crate::coverage::never_succeeded::NeverSucceeded;
use crate::coverage::survey::ContractSurvey;
use bellwether_oracle::proof::Skip;
use bellwether_source::compile::SourceRange;
use bellwether_world::harness::HarnessKind;
use std::collections::BTreeSet;

impl ContractSurvey {
    /// The assertions in the contract's code, in source order. Those of a test contract are part of its tests.
    pub fn assertions(&self) -> Vec<CheckVerdict> {
        if self.harness.kind() == HarnessKind::Test {
            return Vec::new();
        }
        let all = BTreeSet::from_iter(self.own_assertions.iter().chain(self.held_assertions.keys()).copied());
        let judged = |range: SourceRange| CheckVerdict {
            range,
            subject: range.1,
            verdict: self.once_confirmed(self.assertion_verdict(range)),
            checks: self.held_assertions.get(&range).copied().unwrap_or(0),
            changed: 0,
        };
        all.into_iter().map(judged).collect()
    }

    fn assertion_verdict(&self, assertion: SourceRange) -> Verdict {
        if self.unreached_assertions.contains(&assertion) {
            let reason = "no call has evaluated it";
            return Verdict::Skipped(match self.never_succeeded_at(assertion) {
                Some(function) => NeverSucceeded::skip(Skip::NOT_REACHED, reason, [function]),
                None => Skip::new(Skip::NOT_REACHED, reason, WAIT),
            });
        }
        if !self.held_assertions.contains_key(&assertion) {
            return Verdict::NotApplicable;
        }
        let build = &self.harness.build;
        if let Some(write) = self.idle_writes.of_assertions.get(&assertion) {
            return Verdict::skipped(Skip::PARTLY_CHECKED, write.describe(build), WAIT);
        }
        match self.trivial_argument(assertion, assertion.1.text(&build.source(assertion.0).text)) {
            Some(skip) => Verdict::Skipped(skip),
            None => Verdict::Held(Checks { assertions: 1, ..Checks::default() }),
        }
    }
}
