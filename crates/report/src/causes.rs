//! Groups the findings of failing tests by their likely cause, so that one bug reads as one entry.

use bellwether_fuzzer::verdict::{Test, Tests};
use std::collections::BTreeSet;

/// Failing tests that point to the same functions.
#[derive(Debug, Clone)]
pub(super) struct Cause {
    pub(super) project: String,
    pub(super) title: String,
    /// The ids of their findings.
    pub(super) findings: BTreeSet<String>,
}

impl Cause {
    /// The causes of more than one failing test.
    pub(super) fn all(project: &str, tests: &Tests) -> Vec<Self> {
        let shared = tests.causes().into_iter().filter(|cause| cause.tests.len() > 1);
        let ids = |tests: &[&Test]| tests.iter().filter_map(|test| test.finding().map(str::to_owned)).collect();
        shared.map(|it| Self { project: project.to_owned(), title: it.title(), findings: ids(&it.tests) }).collect()
    }
}
