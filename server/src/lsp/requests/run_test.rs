//! `bellwether/runTest`: runs one test on the current build, and returns its verdict with its output.

use crate::lsp::{
    client::test_item::{TestItem, TestState},
    test_items,
    view::View,
};
use bellwether_finding::Finding;
use bellwether_fuzzer::verdict::Test;
use serde::{Deserialize, Serialize};

pub(crate) const METHOD: &str = "bellwether/runTest";

#[derive(Debug, Deserialize)]
pub(crate) struct RunTestParams {
    id: String,
}

#[derive(Debug, Serialize)]
pub(crate) struct TestOutput {
    #[serde(flatten)]
    test: TestItem,
    /// The trace with the test's `console.log`. Empty if the test has not run on the current code.
    output: String,
    #[serde(flatten)]
    sides: Option<Sides>,
}

/// The sides of a failed equality, in the order of `assertEq(actual, expected)`.
#[derive(Debug, Serialize)]
struct Sides {
    actual: String,
    expected: String,
}

pub(crate) fn run_test(view: &View, RunTestParams { id }: &RunTestParams) -> Result<TestOutput, String> {
    let items = test_items::of_projects(&view.projects, &view.documents).tests;
    let item =
        items.into_iter().find(|item| item.id == *id).ok_or_else(|| format!("there is no test {id} any more"))?;
    let has_run = item.state != TestState::Pending && item.obstacle.is_none();
    let mut tests = view.projects.iter().flat_map(|results| results.measured_tests()).filter(|_| has_run);
    let output = tests.find(|test| test_items::id(test) == *id).and_then(Test::output).unwrap_or_default();
    let mut findings = view.projects.iter().flat_map(|results| results.findings());
    let finding = findings.find(|finding| item.finding.as_ref() == Some(&finding.id));
    Ok(TestOutput { test: item, output, sides: finding.and_then(|finding| sides(finding)) })
}

fn sides(finding: &Finding) -> Option<Sides> {
    let [actual, expected] = &finding.comparison.values[..] else { return None };
    let (source, check) = finding.failing_check.unwrap_or((finding.place().source, finding.span));
    let is_assert_eq = || check.text(&finding.harness.build.source(source).text).contains("assertEq(");
    let is_equality = finding.comparison.operator.map_or_else(is_assert_eq, |it| it == "==");
    is_equality.then(|| Sides { actual: actual.value.clone(), expected: expected.value.clone() })
}
