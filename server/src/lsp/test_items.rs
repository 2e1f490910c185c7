//! Lists all projects' tests with their current locations. [`TestUpdates`] decides when to send the list to the client.

use super::{
    client::test_item::{TestItem, TestItems, TestState},
    documents::{Documents, Tracker},
    lenses::head,
    project::{measured::state, results::Results},
    throttle::{Throttle, are_same},
};
use bellwether_finding::Finding;
use bellwether_fuzzer::verdict::{Test, TestFailure, TestStatus};
use std::{collections::HashMap, sync::Arc, time::Instant};
use tower_lsp_server::ls_types::Location;

/// The tests of these projects. A test is pending if its file has changed since it ran.
pub(super) fn of_projects(projects: &[Arc<Results>], documents: &Documents) -> TestItems {
    TestItems { tests: projects.iter().flat_map(|results| of_project(results, documents)).collect() }
}

/// A test's id in the protocol.
pub(super) fn id(test: &Test) -> String {
    format!("{}/{}", test.build.root.display(), test.id())
}

pub(super) fn of_project(results: &Results, documents: &Documents) -> Vec<TestItem> {
    let (measured, is_stale) = results.measured();
    let findings: HashMap<&str, &Finding> =
        results.findings().map(|finding| (finding.id.as_str(), &**finding)).collect();
    let causes = measured.tests.causes();
    let causes: HashMap<String, String> = causes
        .iter()
        .flat_map(|cause| cause.tests.iter().filter_map(|test| Some((test.id(), cause.function()?.to_owned()))))
        .collect();
    let mut trackers: HashMap<*const str, Tracker<'_>> = HashMap::new();
    let mut items = Vec::new();
    for test in &measured.tests.list {
        let (source, span) = test.location();
        let tracker = || documents.tracker(&source.path, &source.text, results.text_on_disk(&source.path));
        let tracker = trackers.entry(Arc::as_ptr(&source.text)).or_insert_with(tracker);
        let place = tracker.locate(head(source, span)).filter(|_| !results.is_deleted(&source.path));
        let Some((uri, place)) = documents.uri(&source.path).zip(place) else { continue };
        let is_edited = tracker.locate(span).is_none_or(|whole| whole.edited);
        let state = if is_stale || is_edited { TestState::Pending } else { state(test) };
        let finding = test.finding().and_then(|id| findings.get(id).copied()).filter(|_| state == TestState::Failed);
        let failure = |finding: &Finding| {
            let (source, span) = finding.failing_check().unwrap_or((finding.place().source, finding.span));
            let source = finding.harness.build.source(source);
            let place = documents.locate(&source.path, &source.text, span, results.text_on_disk(&source.path))?;
            Some(Location::new(documents.uri(&source.path)?, place.range))
        };
        let (file, contract) = test.build.qualified_name(test.contract);
        items.push(TestItem {
            id: id(test),
            file: file.to_owned(),
            contract: contract.to_owned(),
            name: test.verdict.name().to_owned(),
            location: Location::new(uri, place.range),
            message: message(test, finding, causes.get(&test.id())).filter(|_| state != TestState::Pending),
            state,
            finding: finding.map(|finding| finding.id.clone()),
            failure: finding.and_then(failure),
        });
    }
    items
}

/// Explains why a test did not pass: its outcome, the compared values, the function that is the likely `cause` and,
/// for an invariant, the call sequence.
fn message(test: &Test, finding: Option<&Finding>, cause: Option<&String>) -> Option<String> {
    match &test.verdict.status {
        TestStatus::Held(()) | TestStatus::NotApplicable => None,
        TestStatus::Skipped(skip) => Some(skip.to_string()),
        TestStatus::Violated(TestFailure { message, .. }) => {
            let ending = finding.and_then(|finding| finding.summary().steps.last()).map(|last| last.ending.clone());
            let cause = cause.map(|function| format!("Likely cause: {function}"));
            let compared =
                finding.and_then(|finding| finding.comparison.told()).map(|operands| operands.replace('`', ""));
            let is_plain = ending.is_some() && message.ends_with(&format!(": {}()", test.verdict.name()));
            let lines = ending.into_iter().chain(compared).chain(cause).chain((!is_plain).then(|| message.clone()));
            Some(Vec::from_iter(lines).join("\n"))
        }
    }
}

/// Tracks the test list that the client has. The whole list is sent when it changes, at most once a second.
#[derive(Debug, Default)]
pub(super) struct TestUpdates {
    sent: TestItems,
    /// The results and documents that `sent` was computed from.
    seen: (Vec<Arc<Results>>, Arc<Documents>),
    throttle: Throttle,
}

impl TestUpdates {
    /// The list to send now, if any.
    pub(super) fn poll(
        &mut self,
        now: Instant,
        results: Vec<Arc<Results>>,
        documents: &Arc<Documents>,
    ) -> Option<TestItems> {
        self.throttle.set_pending(!Arc::ptr_eq(&self.seen.1, documents) || !are_same(&self.seen.0, &results));
        if !self.throttle.poll(now) {
            return None;
        }
        let tests = of_projects(&results, documents);
        self.seen = (results, documents.clone());
        (tests != self.sent).then(|| {
            self.sent = tests.clone();
            tests
        })
    }

    /// The time of the next pending notification, if any.
    pub(super) fn due(&self) -> Option<Instant> {
        self.throttle.due()
    }
}
