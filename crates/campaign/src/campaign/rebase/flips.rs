//! Reports the recorded calls that have flipped on a build, each in the session of a contract that it involves.

use super::turn::Rebase;
use bellwether_finding::flipped_findings;
use bellwether_fork::panics::Activity;
use bellwether_fuzzer::Triage;
use bellwether_fuzzer::session::sessions::Sessions;
use bellwether_world::{harness::Key, world::recorded::Flip};
use std::{collections::BTreeMap, sync::Arc};

impl Rebase<'_> {
    pub(super) fn report_flips(&mut self, sessions: &Sessions) {
        let current =
            Vec::from_iter(sessions.iter().filter(|(_, it)| !it.is_outdated && it.harness.proxied().is_none()));
        for (history, flips) in std::mem::take(&mut self.flips) {
            let mut by_session = BTreeMap::<&Key, Vec<&Flip>>::new();
            for flip in &flips {
                let session_of = |contract| current.iter().find(|(_, session)| session.harness.contract == contract);
                if let Some((key, _)) = flip.involved.iter().copied().find_map(session_of) {
                    by_session.entry(key).or_default().push(flip);
                }
            }
            for (key, flips) in by_session {
                let session = &sessions[key];
                let discovery = session.discovery();
                let findings = || flipped_findings(&history, &flips, &session.harness, discovery);
                for finding in session.contain(Activity::Replaying, findings).into_iter().flatten() {
                    Triage::of(session).publish(Arc::new(finding.under(self.config)));
                }
            }
        }
    }
}
