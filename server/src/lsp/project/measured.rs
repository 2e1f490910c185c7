//! [`Measured`] is a snapshot of a campaign's coverage and test results.

use crate::lsp::client::test_item::{TestCounts, TestState};
use bellwether_campaign::Campaign;
use bellwether_fuzzer::{
    Survey,
    verdict::{Test, TestStatus, Tests},
};

#[derive(Debug, Default)]
pub(crate) struct Measured {
    pub(crate) survey: Survey,
    pub(crate) tests: Tests,
    pub(crate) counts: TestCounts,
}

impl Measured {
    pub(crate) fn of(campaign: &Campaign) -> Self {
        let tests = Self::of_tests(campaign);
        Self { survey: campaign.survey(), ..tests }
    }

    /// Without the coverage.
    pub(crate) fn of_tests(campaign: &Campaign) -> Self {
        let tests = campaign.tests();
        Self { survey: Survey::default(), counts: tests.list.iter().map(state).collect(), tests }
    }
}

/// The state of a test on the build that was measured.
pub(crate) fn state(test: &Test) -> TestState {
    match test.verdict.status {
        _ if test.is_pending() => TestState::Pending,
        TestStatus::Held(()) => TestState::Passed,
        TestStatus::Violated(_) => TestState::Failed,
        _ if test.verdict.is_disabled() => TestState::Skipped,
        _ => TestState::NotRun,
    }
}
