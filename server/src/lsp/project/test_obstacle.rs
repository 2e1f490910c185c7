//! The types of the tests that do not run.

use crate::lsp::client::test_item::TestCounts;
use bellwether_fuzzer::verdict::Skip;
use bellwether_source::compile::Span;
use std::{collections::BTreeSet, path::PathBuf, sync::Arc};

/// What keeps a test from running. The user can remove each.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Obstacle {
    DoesNotCompile,
    /// The project's settings cannot be read.
    BrokenProject,
    Untrusted,
    Off,
    Paused,
    /// `budget.seconds` is spent.
    OutOfTime,
}

impl Obstacle {
    /// Its name in the protocol, which editors show.
    pub(crate) fn label(self) -> &'static str {
        match self {
            Self::DoesNotCompile => Skip::DOES_NOT_COMPILE,
            Self::BrokenProject => "invalid settings",
            Self::Untrusted => "needs trust",
            Self::Off => "off",
            Self::Paused => "paused",
            Self::OutOfTime => "out of time",
        }
    }
}

/// A test that is known only from the text of its file.
#[derive(Debug)]
pub(crate) struct DeclaredTest {
    pub(crate) path: PathBuf,
    pub(crate) text: Arc<str>,
    pub(crate) contract: String,
    pub(crate) name: String,
    pub(crate) span: Span,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct TestSummary {
    pub(crate) counts: TestCounts,
    pub(crate) obstacles: BTreeSet<Obstacle>,
}
