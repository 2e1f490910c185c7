//! The [`Backlog`] of a build: the files that it left to the background, and which of them are compiled next.

use super::jobs::Jobs;
use crate::compile::{compilation::Uncached, graph::Graph, wrappers::wrapped_file};
use std::{collections::BTreeSet, path::Path, sync::Arc};

/// Test files in one job. Heuristic: each job parses the test framework again, and a larger one reports later.
const TESTS_AT_ONCE: usize = 6;
/// Production files in one job, beside their imports. Heuristic.
const FILES_AT_ONCE: usize = 32;
/// Production files in one via-IR job, where each file takes seconds.
const FILES_AT_ONCE_VIA_IR: usize = 8;

/// Files that are still to be compiled.
#[derive(Default)]
pub(super) struct Backlog {
    /// Production files that were never compiled.
    pub(super) production: Vec<Uncached>,
    /// Tests without current code.
    pub(super) tests: Vec<Uncached>,
    /// Files that have a fast build, and need the project's via-IR build.
    pub(super) via_ir: Vec<Uncached>,
}

impl Backlog {
    /// The files without current code, or else those that need via-IR.
    pub(super) fn urgent(&self) -> Vec<&Uncached> {
        let lacking: Vec<&Uncached> = self.production.iter().chain(&self.tests).collect();
        if lacking.is_empty() { self.via_ir.iter().collect() } else { lacking }
    }

    /// The files of the next job: the `open` test, then production files, then tests that are named after a `changed` file, then
    /// the other tests. Files that one of the `jobs` compiles are left out.
    pub(super) fn next(
        &self,
        graph: &Graph,
        changed: &BTreeSet<String>,
        open: Option<&Path>,
        jobs: &Jobs,
    ) -> Vec<&Uncached> {
        let is_free = |file: &&Uncached| !jobs.has(&file.key);
        let is_open = |file: &&Uncached| Some(&*graph.file(file.id).path) == open;
        let is_named = |file: &&Uncached| {
            let name = stem(graph.closures.name(file.id));
            changed.iter().any(|changed| name.starts_with(stem(changed)))
        };
        let (tests, urgent) = (|| self.tests.iter().filter(is_free), self.urgent());
        let lists: [(Vec<&Uncached>, [usize; 2]); 5] = [
            (tests().filter(is_open).collect(), [1, 1]),
            (self.production.iter().filter(is_free).collect(), [FILES_AT_ONCE, FILES_AT_ONCE_VIA_IR]),
            (tests().filter(is_named).collect(), [TESTS_AT_ONCE, 1]),
            (tests().collect(), [TESTS_AT_ONCE, 1]),
            (self.via_ir.iter().filter(is_free).collect(), [usize::MAX; 2]),
        ];
        let Some((chosen, most)) = lists.into_iter().find(|(files, _)| !files.is_empty()) else { return Vec::new() };
        let first = chosen[0];
        let fits = |file: &&Uncached| {
            Arc::ptr_eq(&file.solc, &first.solc) && (file.profile, file.how) == (first.profile, first.how)
        };
        let chosen = chosen.into_iter().filter(fits).take(most[usize::from(first.is_via_ir)]);
        let imported = graph.closures.union(chosen.map(|file| file.id));
        urgent.into_iter().filter(|file| imported.contains(file.id)).filter(fits).filter(is_free).collect()
    }

    /// The status text, such as `test/Vault.t.sol and 3 other files`. `current` is the file being compiled.
    pub(super) fn describe(&self, current: &str) -> String {
        let via_ir = if self.production.is_empty() && self.tests.is_empty() { " with via-IR" } else { "" };
        format!("{}{via_ir}", crate::compile::compilation::and_others(wrapped_file(current), self.urgent().len()))
    }
}

/// `Vault` for `test/Vault.t.sol`.
fn stem(path: &str) -> &str {
    let name = path.rsplit('/').next().unwrap_or(path);
    name.split('.').next().unwrap_or(name)
}
