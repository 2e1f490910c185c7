//! Lists all projects' tests with their current locations. [`TestUpdates`] decides when to send the list to the client.

use super::{
    client::test_item::{TestItem, TestItems, TestState},
    documents::{Documents, Tracker},
    lenses::head,
    project::{
        results::{Results, project_names},
        test_obstacle::{DeclaredTest, Obstacle},
        test_states::contract_file,
    },
    throttle::{Throttle, are_same},
};
use bellwether_finding::Finding;
use bellwether_fork::fork::TRUST_REMEDY;
use bellwether_fuzzer::verdict::{Test, TestFailure, TestStatus, Tests};
use bellwether_source::compile::Span;
use std::{collections::HashMap, sync::Arc, time::Instant};
use tower_lsp_server::ls_types::Location;

/// The tests of these projects. A test is pending if its file has changed since it ran.
pub(super) fn of_projects(projects: &[Arc<Results>], documents: &Documents) -> TestItems {
    let mut tests = Vec::new();
    for (results, project) in projects.iter().zip(project_names(projects)) {
        let items = measured(results, documents).into_iter().chain(declared(results, documents));
        tests.extend(items.map(|item| TestItem { project: project.clone(), ..item }));
    }
    TestItems { tests }
}

/// A test's id in the protocol.
pub(super) fn id(test: &Test) -> String {
    format!("{}/{}", test.build.root.display(), test.id())
}

/// The tests of one project that are known only from the text of their files.
fn declared(results: &Results, documents: &Documents) -> Vec<TestItem> {
    let Some(compiled) = &results.compiled else { return Vec::new() };
    let items = results.declared_tests().filter_map(|DeclaredTest { path, text, contract, name, span }| {
        let header = span.text(text).lines().next().unwrap_or_default().trim_end();
        let header = documents.locate(path, text, Span::new(span.start, span.start + header.len() as u32), None)?;
        let (file, (state, obstacle)) = (compiled.project.relative(path), results.state_without_result(path));
        Some(TestItem {
            id: format!("{}/{file}:{contract}:{name}()", compiled.build.root.display()),
            project: None,
            file,
            contract: contract.clone(),
            name: name.clone(),
            location: Location::new(documents.uri(path)?, header.range),
            state,
            obstacle: obstacle.map(Obstacle::label),
            message: obstacle.map(|obstacle| results.explain(obstacle, path)),
            finding: None,
            failure: None,
        })
    });
    items.collect()
}

/// The other tests of one project, without those whose file or first line is gone.
fn measured(results: &Results, documents: &Documents) -> Vec<TestItem> {
    let (measured, _) = results.measured();
    let findings: HashMap<&str, &Finding> =
        results.findings().map(|finding| (finding.id.as_str(), &**finding)).collect();
    let causes = likely_causes(&measured.tests);
    // The tests of one file share a tracker. The key is the text, since a stale test ran on an older one.
    let mut trackers: HashMap<*const str, Tracker<'_>> = HashMap::new();
    let mut items = Vec::new();
    for test in results.measured_tests() {
        let (source, span) = test.location();
        let tracker = trackers
            .entry(Arc::as_ptr(&source.text))
            .or_insert_with(|| documents.tracker(&source.path, &source.text, results.text_on_disk(&source.path)));
        let Some(header) = tracker.locate(head(source, span)) else { continue };
        let Some(uri) = documents.uri(&source.path) else { continue };

        let is_edited = tracker.locate(span).is_none_or(|whole| whole.edited);
        let (state, obstacle) = match results.test_state(test) {
            (_, None) if is_edited => (TestState::Pending, None),
            saved => saved,
        };
        let finding = match test.finding() {
            Some(id) if state == TestState::Failed => findings.get(id).copied(),
            _ => None,
        };
        let cause = causes.get(&test.id()).map(String::as_str);
        let message = match obstacle {
            Some(Obstacle::Untrusted) => message(test, None, None).map(|text| text.replace(TRUST_REMEDY, "")),
            Some(obstacle) => Some(results.explain(obstacle, contract_file(test))),
            None if state == TestState::Pending => None,
            None => message(test, finding, cause),
        };
        let (file, contract) = test.build.qualified_name(test.contract);
        items.push(TestItem {
            id: id(test),
            project: None,
            obstacle: obstacle.map(Obstacle::label),
            file: file.to_owned(),
            contract: contract.to_owned(),
            name: test.verdict.name().to_owned(),
            location: Location::new(uri, header.range),
            message,
            state,
            finding: finding.map(|finding| finding.id.clone()),
            failure: finding.and_then(|finding| failure_location(finding, results, documents)),
        });
    }
    items
}

/// By the id of a failing test, the function that most likely causes the failure.
fn likely_causes(tests: &Tests) -> HashMap<String, String> {
    let mut functions = HashMap::new();
    for cause in tests.causes() {
        let Some(function) = cause.function() else { continue };
        for test in &cause.tests {
            functions.insert(test.id(), function.to_owned());
        }
    }
    functions
}

/// The current location of the check that fails, or else of the finding.
fn failure_location(finding: &Finding, results: &Results, documents: &Documents) -> Option<Location> {
    let (source, span) = finding.failing_check.unwrap_or((finding.place().source, finding.span));
    let source = finding.harness.build.source(source);
    let tracked = documents.locate(&source.path, &source.text, span, results.text_on_disk(&source.path))?;
    let uri = documents.uri(&source.path)?;
    Some(Location::new(uri, tracked.range))
}

/// Explains why a test did not pass: its outcome, the compared values, the function that is the likely `cause` and,
/// for an invariant, the call sequence.
fn message(test: &Test, finding: Option<&Finding>, cause: Option<&str>) -> Option<String> {
    let failure = match &test.verdict.status {
        TestStatus::Held(()) | TestStatus::NotApplicable => return None,
        TestStatus::Skipped(skip) => return Some(skip.to_string()),
        TestStatus::Violated(TestFailure { message, .. }) => message,
    };
    let last_step = finding.and_then(|finding| finding.summary().steps.last());
    let mut lines: Vec<String> = Vec::new();
    if let Some(step) = last_step {
        lines.push(step.ending.clone());
    }
    if let Some(operands) = finding.and_then(|finding| finding.comparison.told()) {
        lines.push(operands.replace('`', ""));
    }
    if let Some(function) = cause {
        lines.push(format!("Likely cause: {function}"));
    }
    // The failure's message ends with the calls. If that is only the test itself, it adds nothing to the outcome.
    let is_redundant = last_step.is_some() && fails_in_one_plain_call(test);
    if !is_redundant {
        lines.push(failure.clone());
    }
    Some(lines.join("\n"))
}

/// Whether the failing sequence is only a call of the test itself, without arguments.
fn fails_in_one_plain_call(test: &Test) -> bool {
    let Some(finding) = &test.failing else { return false };
    let [only] = &finding.sequence.transactions[..] else { return false };
    only.arguments.is_empty() && finding.harness.calls.function(only.call).signature == test.verdict.signature
}

/// Tracks the test list that the client has. The whole list is sent when it changes, at most once a second.
#[derive(Debug, Default)]
pub(super) struct TestUpdates {
    sent: TestItems,
    /// The results that `sent` was computed from.
    seen_results: Vec<Arc<Results>>,
    /// The documents that `sent` was computed from.
    seen_documents: Arc<Documents>,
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
        let is_current = Arc::ptr_eq(&self.seen_documents, documents) && are_same(&self.seen_results, &results);
        self.throttle.set_pending(!is_current);
        if !self.throttle.poll(now) {
            return None;
        }
        let tests = of_projects(&results, documents);
        self.seen_results = results;
        self.seen_documents = documents.clone();
        if tests == self.sent {
            return None;
        }
        self.sent = tests.clone();
        Some(tests)
    }

    /// The time of the next pending notification, if any.
    pub(super) fn due(&self) -> Option<Instant> {
        self.throttle.due()
    }
}
