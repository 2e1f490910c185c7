//! The traces that a verbose text report starts with.

use super::Report;
use bellwether_campaign::Campaign;
use bellwether_finding::trace_of_calls;

impl Report {
    /// Adds the traces of a project's new findings and, `with_tests`, of the tests that do not fail with one of them.
    pub fn add_traces(&mut self, project: &str, campaign: &Campaign, with_tests: bool) {
        let new = self.findings.iter().filter(|finding| finding.project == project && finding.known.is_none());
        let findings = Vec::from_iter(new.map(|it| &it.finding));
        let tests = if with_tests { campaign.tests().list } else { Vec::new() };
        for test in tests.iter().filter(|test| findings.iter().all(|finding| test.finding() != Some(&finding.id))) {
            self.traces.extend(test.output().map(|output| format!("Trace of {}:\n{output}", test.id())));
        }
        for finding in findings {
            let trace = trace_of_calls(&finding.harness, &finding.sequence);
            self.traces.push(format!("Trace of finding {}, {}:\n{trace}", finding.id, finding.what));
        }
    }
}
