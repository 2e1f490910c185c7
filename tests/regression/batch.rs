//! A [`Batch`] joins small projects, each with one regression test, so that forge runs twice for all of them.

use crate::{
    support::forge::forge_test,
    workplace::{FOUNDRY, SOLC, Workplace, assert_red, copy, write},
};
use bellwether_finding::Finding;
use bellwether_testgen::regression_path;
use std::path::PathBuf;
use tempfile::TempDir;

pub struct Batch {
    folder: TempDir,
    /// The name of each test, and the message with which it must fail.
    tests: Vec<(String, String)>,
    /// Each source, with its fixed text.
    fixes: Vec<(PathBuf, String)>,
    /// The tested contract of each project, and the file of its test.
    subjects: Vec<(String, String)>,
}

impl Batch {
    /// Checks that the tests which `fill` adds fail under forge, and pass after their fixes, once they are finished. Returns the result of `fill`.
    pub fn check<T>(fill: impl FnOnce(&mut Self) -> T) -> T {
        let mut batch =
            Self { folder: tempfile::tempdir().unwrap(), tests: Vec::new(), fixes: Vec::new(), subjects: Vec::new() };
        let result = fill(&mut batch);
        let root = batch.folder.path();
        write(&root.join(FOUNDRY.0), FOUNDRY.1);
        let mut names = Vec::from_iter(batch.tests.iter().map(|(name, _)| name.clone()));
        batch.tests.sort();
        assert_red(&forge_test(root, &[SOLC], &[]), &batch.tests);
        batch.fixes.iter().for_each(|(file, text)| write(file, text));
        let mut green = forge_test(root, &[SOLC], &[]);
        if !green.failed.is_empty() {
            for (at, (name, (contract, file))) in names.iter_mut().zip(&batch.subjects).enumerate() {
                if green
                    .output
                    .lines()
                    .any(|line| line.starts_with("Encountered") && line.contains(&format!("test/{at}/")))
                {
                    let folder = root.join(format!("test/{at}"));
                    let place = Workplace::with(|own| {
                        copy(&folder, own);
                        write(&own.join(FOUNDRY.0), FOUNDRY.1);
                    });
                    *name = place.finish(contract, &place.project.root.join(file), name);
                    copy(&place.project.root.join("test"), &folder.join("test"));
                }
            }
            green = forge_test(root, &[SOLC], &[]);
        }
        names.sort();
        assert_eq!(green.passed, names, "{}", green.output);
        result
    }

    /// Writes the test of a finding. `fixed` is the text of the project's `src/A.sol` without the bug.
    pub fn add(&mut self, place: &Workplace, finding: &Finding, fixed: String) {
        let folder = self.folder.path().join(format!("test/{}", self.tests.len()));
        self.tests.push(place.add(finding));
        for part in ["src", "test"] {
            copy(&place.project.root.join(part), &folder.join(part));
        }
        self.fixes.push((folder.join("src/A.sol"), fixed));
        let file = place.project.relative(&regression_path(finding, &place.project));
        self.subjects.push((finding.harness.compiled().name.clone(), file));
    }
}
