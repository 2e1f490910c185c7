//! The [`Backlog`] of a build: the files that it left to the background, and which of them are compiled next.

use crate::compile::{compilation::Uncached, graph::Graph};
use std::{collections::BTreeSet, sync::Arc};

/// Test files in one job. Heuristic: each job parses the test framework again, and a larger one reports later.
const TESTS_AT_ONCE: usize = 6;

/// Files that are still to be compiled.
#[derive(Default)]
pub(super) struct Backlog {
    /// Tests without current code.
    pub(super) tests: Vec<Uncached>,
    /// Files that have a fast build, and need the project's via-IR build.
    pub(super) via_ir: Vec<Uncached>,
}

impl Backlog {
    /// The more urgent of the two lists.
    pub(super) fn urgent(&self) -> &[Uncached] {
        if self.tests.is_empty() { &self.via_ir } else { &self.tests }
    }

    /// The files of the next job. Tests that are named after a `changed` file go first, and alone.
    pub(super) fn next(&self, graph: &Graph, changed: &BTreeSet<String>) -> Vec<&Uncached> {
        let is_named = |file: &&Uncached| {
            let name = stem(graph.closures.name(file.id));
            !self.tests.is_empty() && changed.iter().any(|changed| name.starts_with(stem(changed)))
        };
        let named: Vec<&Uncached> = self.urgent().iter().filter(is_named).collect();
        let mut chosen = if named.is_empty() { self.urgent().iter().collect() } else { named };
        let Some(first) = chosen.first().copied() else { return chosen };
        if !self.tests.is_empty() {
            chosen.truncate(if first.is_via_ir { 1 } else { TESTS_AT_ONCE });
        }
        let imported = graph.closures.union(chosen.iter().map(|file| file.id));
        let fits = |file: &&Uncached| {
            Arc::ptr_eq(&file.solc, &first.solc) && (file.profile, file.how) == (first.profile, first.how)
        };
        self.urgent().iter().filter(|file| imported.contains(file.id)).filter(fits).collect()
    }

    /// For the status: `test/Vault.t.sol and 3 other files`, where `current` is being compiled.
    pub(super) fn describe(&self, current: &str) -> String {
        let via_ir = if self.tests.is_empty() { " with via-IR" } else { "" };
        format!("{}{via_ir}", crate::compile::compilation::and_others(current, self.urgent().len()))
    }
}

/// `Vault` for `test/Vault.t.sol`.
fn stem(path: &str) -> &str {
    let name = path.rsplit('/').next().unwrap_or(path);
    name.split('.').next().unwrap_or(name)
}
