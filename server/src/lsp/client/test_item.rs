//! The wire format of `bellwether/tests`, which is both a request and a notification.

use serde::{Deserialize, Serialize};
use tower_lsp_server::ls_types::{Location, notification};

/// The name of the request, and of the notification.
pub(crate) const METHOD: &str = "bellwether/tests";

/// A test's state on the current code. Variants are ordered worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum TestState {
    Failed,
    NotRun,
    /// The test has not run on the current code yet.
    Pending,
    Skipped,
    Passed,
}

/// A test, an invariant or a property.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TestItem {
    pub(crate) id: String,
    /// The name of its project, if several are open.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) project: Option<String>,
    pub(crate) file: String,
    pub(crate) contract: String,
    pub(crate) name: String,
    pub(crate) location: Location,
    pub(crate) state: TestState,
    /// What keeps it from running, in a few words.
    #[serde(skip_serializing_if = "Option::is_none", skip_deserializing)]
    pub(crate) obstacle: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) message: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) finding: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) failure: Option<Location>,
}

/// All tests of all projects.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TestItems {
    pub(crate) tests: Vec<TestItem>,
}

/// The `bellwether/tests` notification.
#[derive(Debug)]
pub(crate) enum Notification {}

impl notification::Notification for Notification {
    type Params = TestItems;
    const METHOD: &'static str = METHOD;
}

/// The number of tests in each state.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct TestCounts {
    pub(crate) passed: usize,
    pub(crate) failed: usize,
    pub(crate) not_run: usize,
    pub(crate) skipped: usize,
    pub(crate) pending: usize,
}

impl TestCounts {
    pub(crate) fn all(self) -> usize {
        self.passed + self.failed + self.not_run + self.skipped + self.pending
    }
}

impl FromIterator<TestState> for TestCounts {
    fn from_iter<T: IntoIterator<Item = TestState>>(states: T) -> Self {
        let mut counts = Self::default();
        for state in states {
            *match state {
                TestState::Passed => &mut counts.passed,
                TestState::Failed => &mut counts.failed,
                TestState::NotRun => &mut counts.not_run,
                TestState::Skipped => &mut counts.skipped,
                TestState::Pending => &mut counts.pending,
            } += 1;
        }
        counts
    }
}

impl std::iter::Sum for TestCounts {
    fn sum<T: Iterator<Item = Self>>(all: T) -> Self {
        all.fold(Self::default(), |sum, it| Self {
            passed: sum.passed + it.passed,
            failed: sum.failed + it.failed,
            not_run: sum.not_run + it.not_run,
            skipped: sum.skipped + it.skipped,
            pending: sum.pending + it.pending,
        })
    }
}
