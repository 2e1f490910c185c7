//! A session keeps one finding for each failure. The other ways to that failure matter when an edit has opened one.

use crate::session::triage::Triage;
use bellwether_finding::{Finding, last_violations};
use bellwether_world::input::Sequence;

impl Triage<'_> {
    /// Findings that fail like `finding` with other calls: one for each function that has failed so, and one for each of
    /// `candidates` that does. They are replayed, and not published.
    pub fn other_ways(&self, finding: &Finding, candidates: &[&Sequence]) -> Vec<Finding> {
        let violation = finding.violation;
        let recorded = Vec::from_iter(
            self.session.call_records().0.values().filter_map(|record| record.failing_runs.get(&violation).cloned()),
        );
        let mut oracles = self.session.oracles();
        let mut executor = self.session.harness.executor();
        let mut ways = Vec::new();
        for sequence in candidates.iter().copied().chain(recorded.iter().map(|sequence| &**sequence)) {
            if *sequence != finding.sequence
                && last_violations(&self.session.harness, &mut executor, &mut oracles, sequence).contains(&violation)
            {
                ways.extend(self.describe(&mut oracles, sequence.clone(), violation, finding.discovery));
            }
        }
        ways
    }
}
