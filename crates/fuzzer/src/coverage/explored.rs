//! Copies the corpus of a contract's sessions, for analyses that run beside the campaign.

use super::survey::ContractSurvey;
use bellwether_finding::Finding;
use bellwether_rules::Explored;
use bellwether_search::corpus::Shared;
use bellwether_world::input::Sequence;
use std::sync::{Arc, Weak};

/// The most corpus entries that are copied from one session. Heuristic.
const MAX_SEQUENCES: usize = 4_000;

impl ContractSurvey {
    /// The corpus of each world of the contract whose session still exists.
    pub fn explored(&self) -> Vec<Explored> {
        let worlds = self.sessions.iter().filter_map(Weak::upgrade).map(|session| {
            let planned = Sequence { setup: session.harness.setup.clone(), transactions: Vec::new() };
            let findings =
                session.findings().into_iter().filter(|finding| Arc::ptr_eq(&finding.harness, &session.harness));
            let corpus = session.shared.shared().into_iter().take(MAX_SEQUENCES).map(|shared| match shared {
                Shared::Entry(entry) => entry.state.sequence_with(&entry.transaction),
                Shared::State(state) => state.sequence(),
            });
            let sequences =
                [planned].into_iter().chain(findings.map(|finding| finding.sequence.clone())).chain(corpus).collect();
            Explored { harness: session.harness.clone(), sequences }
        });
        worlds.collect()
    }

    /// The errors and warnings in those worlds.
    pub fn serious_findings(&self) -> Vec<Arc<Finding>> {
        let findings = self.sessions.iter().filter_map(Weak::upgrade).flat_map(|session| session.findings());
        findings.filter(|finding| finding.is_serious()).collect()
    }
}
