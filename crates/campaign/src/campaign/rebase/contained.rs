//! Keeps a panic in the rebase of one contract from the others. That contract loses its session or its verdicts, and keeps its
//! findings.

use super::{lineage::Lineage, turn::Rebase};
use crate::campaign::panics::PanickedContract;
use bellwether_fork::panics::Activity;
use bellwether_fuzzer::{Session, session::sessions::Sessions};
use bellwether_world::harness::Harness;
use std::sync::Arc;

impl Rebase<'_> {
    /// The session on a contract, with its layout compared. `None` if it cannot be opened without a panic.
    pub(super) fn contained_session(&mut self, harness: Arc<Harness>, lineage: Lineage) -> Option<Arc<Session>> {
        let before = lineage.predecessor().cloned();
        let key = harness.key();
        match Activity::Rebasing.run(&key.name, || self.session(harness, lineage)) {
            Ok(session) => {
                session.contain(Activity::Comparing, || self.campaign.compare_layout(&session, self.config));
                Some(session)
            }
            Err(error) => {
                if let Some(before) = before {
                    self.orphans.add(&before, self.build);
                    self.ended.insert(key.clone(), before);
                }
                // A contract whose file no longer compiles is reported for that.
                let contract = self.build.find_contract(&key.file, &key.name)?;
                self.planning.panics.report(contract, &error);
                None
            }
        }
    }

    /// Withholds the verdicts of the contracts with a panic, and reports those that have no session.
    pub(super) fn settle_panics(&mut self, sessions: &Sessions) {
        for panicked in self.planning.panics.all() {
            let mut has_session = false;
            for (key, session) in sessions {
                if (key.file.as_str(), key.name.as_str()) == panicked.qualified_name() {
                    session.record_panic(panicked.error.clone());
                    has_session = true;
                }
            }
            if !has_session {
                let PanickedContract { contract, error, .. } = panicked;
                self.worldless.insert(contract, error.to_string());
                self.report_worldless(contract, error.to_string());
            }
        }
    }
}
