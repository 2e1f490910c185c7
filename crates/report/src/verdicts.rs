//! The verdicts on a project's own tests, in the text and JSON reports.

use bellwether_fuzzer::TestVerdict;
use bellwether_oracle::proof::Checked;
use serde::Serialize;
use serde_json::{Value, json};
use std::fmt;

/// The number of tests with each status.
#[derive(Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct TestCounts {
    passed: usize,
    failed: usize,
    skipped: usize,
    not_run: usize,
    /// Those of `not_run` that only need a larger budget.
    #[serde(skip)]
    unfinished: usize,
}

impl TestCounts {
    /// `None` if there are no tests.
    pub(super) fn of<'a>(tests: impl IntoIterator<Item = &'a TestVerdict>) -> Option<Self> {
        let mut counts = Self::default();
        for test in tests {
            match test.status {
                Checked::Held(()) => counts.passed += 1,
                Checked::Violated(_) => counts.failed += 1,
                _ if test.is_disabled() => counts.skipped += 1,
                _ => counts.not_run += 1,
            }
            counts.unfinished += usize::from(test.is_queued());
        }
        (counts != Self::default()).then_some(counts)
    }
}

impl fmt::Display for TestCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} passed, {} failed, {} could not run", self.passed, self.failed, self.not_run - self.unfinished)?;
        if self.unfinished > 0 {
            write!(f, ", {} unfinished", self.unfinished)?;
        }
        if self.skipped > 0 {
            write!(f, ", {} skipped", self.skipped)?;
        }
        Ok(())
    }
}

pub(super) fn to_json(test: &TestVerdict) -> Value {
    let (status, reason) = match &test.status {
        Checked::Held(()) => ("passed", None),
        Checked::Violated(failure) => ("failed", Some(failure.message.clone())),
        other => (if test.is_disabled() { "skipped" } else { "not-run" }, other.skip().map(ToString::to_string)),
    };
    let mut json = json!({ "name": test.name(), "signature": test.signature, "status": status, "runs": test.runs });
    if let Some(reason) = reason {
        json["reason"] = json!(reason);
    }
    if let Some(failure) = test.failure() {
        json["finding"] = json!(failure.finding);
    }
    json
}
