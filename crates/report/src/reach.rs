//! [`Reach`] is the coverage of the fuzzer's own calls beside that of the project's tests.

use super::{
    count::counted,
    coverage::{FileCoverage, function_name},
    path::path,
};
use bellwether_campaign::Campaign;
use bellwether_fuzzer::{BlockState, Callers};
use bellwether_source::{
    compile::{Build, ContractId},
    project::{FileRole, Project},
};
use serde_json::{Value, json};
use std::sync::Arc;

#[derive(Debug, Clone, Default)]
pub(super) struct Reach {
    /// The fuzzer's coverage. It lists the same files and lines as `tests`.
    pub(super) fuzzer: Vec<FileCoverage>,
    pub(super) tests: Vec<FileCoverage>,
    /// The functions that succeeded in a test and never for the fuzzer: file, line and name.
    only_in_tests: Vec<(String, u32, String)>,
    /// The number of functions that succeeded in a test.
    in_tests: usize,
    calls: u64,
    reverts: u64,
}

impl Reach {
    /// Adds a project.
    pub(super) fn add(
        &mut self,
        name: &str,
        project: &Project,
        build: &Arc<Build>,
        contracts: &[ContractId],
        campaign: Option<&Campaign>,
    ) {
        let products = project.config.products();
        let is_production = |file: &str| products.support(file, "").is_none();
        let of = |callers| {
            let files = FileCoverage::of_project(name, project, build, contracts, campaign, callers);
            files.into_iter().filter(|file| is_production(&file.file))
        };
        self.fuzzer.extend(of(Callers::Fuzzer));
        self.tests.extend(of(Callers::Tests));
        let Some(campaign) = campaign else { return };
        let own = campaign.succeeded(build, Callers::Fuzzer);
        for (id, span) in campaign.succeeded(build, Callers::Tests) {
            let source = build.source(id);
            if project.role(&source.path) == FileRole::Contract
                && is_production(&source.name)
                && source.semantics.function_at(span).is_some()
            {
                self.in_tests += 1;
                if own.contains(&(id, span)) {
                    continue;
                }
                let line = source.lines.line(span.start);
                self.only_in_tests.push((path(name, &source.name), line, function_name(build, (id, span))));
            }
        }
        let (calls, reverts) = campaign.calls_and_reverts(build);
        (self.calls, self.reverts) = (self.calls + calls, self.reverts + reverts);
    }

    /// The number of lines whose coverage matches both `by_fuzzer` and `by_tests`.
    fn lines(&self, by_fuzzer: bool, by_tests: bool) -> usize {
        let count = |(fuzzer, tests): (&FileCoverage, &FileCoverage)| {
            let fits = |line: &&u32| (has_line(fuzzer, **line), has_line(tests, **line)) == (by_fuzzer, by_tests);
            fuzzer.lines.keys().filter(fits).count()
        };
        self.fuzzer.iter().zip(&self.tests).map(count).sum()
    }

    /// The coverage of the same file by the fuzzer's own calls.
    pub(super) fn of_fuzzer(&self, file: &FileCoverage) -> Option<&FileCoverage> {
        self.fuzzer.iter().find(|it| (&it.project, &it.file) == (&file.project, &file.file))
    }

    pub(super) fn to_json(&self) -> Value {
        let function = |(file, line, name): &(String, u32, String)| json!({ "file": file, "line": line, "name": name });
        json!({
            "lines": {
                "both": self.lines(true, true),
                "only_fuzzer": self.lines(true, false),
                "only_tests": self.lines(false, true),
                "neither": self.lines(false, false),
            },
            "succeed_in_tests": self.in_tests,
            "succeed_only_in_tests": self.only_in_tests.iter().map(function).collect::<Value>(),
            "calls": self.calls,
            "reverts": self.reverts,
        })
    }

    /// The lines of the text report.
    pub(super) fn to_text(&self) -> String {
        let (both, only_fuzzer) = (self.lines(true, true), self.lines(true, false));
        let mut text = format!(
            "coverage: the fuzzer's own calls reach {both} of the {} that the tests reach, and {only_fuzzer} more; {} % of them revert\n",
            counted((both + self.lines(false, true)) as u64, "line"),
            100 * self.reverts / self.calls.max(1),
        );
        for (file, line, name) in &self.only_in_tests {
            text += &format!("  {file}:{line}: `{name}` succeeds only in tests\n");
        }
        text
    }
}

fn has_line(file: &FileCoverage, line: u32) -> bool {
    file.lines.get(&line) == Some(&BlockState::Reached)
}
