//! A [`Priority`] orders the work on a new build by how likely it is to show a failure soon. Earlier findings have none: the
//! rebase replays them.

use bellwether_world::{harness::Harness, input::CallId};
use std::collections::BTreeSet;

/// The kinds of work, the most urgent first.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// Unit tests that may run edited code.
    UnitTests,
    /// The first inputs of fuzz tests that may run edited code.
    FuzzTests,
    /// The shrinking of a new error or warning.
    Shrinking,
    /// The start of a corpus that may reach edited code.
    Corpus,
    /// The other unit tests.
    OtherTests,
    /// The runs that fuzz tests need in order to pass, and slow unit tests.
    FuzzRuns,
    /// Everything else.
    #[default]
    Search,
}

impl Priority {
    /// Whether it is one of the first verdicts after a build. Corpora and last runs take longer than the search of the edit.
    pub fn is_awaited(self) -> bool {
        matches!(self, Self::UnitTests | Self::FuzzTests | Self::Shrinking | Self::OtherTests)
    }
}

/// The tests and corpus of a session that are known not to have run the edited code. They run later, and are never skipped.
#[derive(Debug, Clone, Default)]
pub struct Relevance {
    pub unaffected_tests: BTreeSet<CallId>,
    pub is_corpus_unaffected: bool,
}

impl Relevance {
    /// For a harness whose world has none of the code in question.
    pub fn none(harness: &Harness) -> Self {
        let tests = harness.calls.rules().properties.iter().map(|test| test.call);
        Self { unaffected_tests: tests.collect(), is_corpus_unaffected: true }
    }

    /// Whether a test may run edited code.
    pub(crate) fn affects(&self, test: CallId) -> bool {
        !self.unaffected_tests.contains(&test)
    }
}
