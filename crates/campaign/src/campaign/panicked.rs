//! The contracts of a campaign that a panic has left not checked: in its last rebase, in a session, or in work outside of it.

use super::{model::Campaign, panics::PanickedContract};
use bellwether_fork::panics::InternalError;

impl Campaign {
    /// The contracts with a panic since the last rebase began, each with its first one.
    pub fn panicked(&self) -> Vec<PanickedContract> {
        let mut all = self.panics.lock().as_ref().map(|panics| panics.all()).unwrap_or_default();
        for session in self.sessions().values() {
            let Some(error) = session.first_panic().cloned() else { continue };
            let (build, contract) = (session.harness.build.clone(), session.harness.contract);
            if all.iter().all(|known| known.qualified_name() != build.qualified_name(contract)) {
                all.push(PanickedContract { build, contract, error });
            }
        }
        all
    }

    /// Withholds the verdicts of a contract, by its file and name, after a panic in work outside of the campaign.
    pub fn report_panic(&self, (file, name): (&str, &str), error: &InternalError) {
        let sessions = self.sessions().clone();
        for (_, session) in sessions.iter().filter(|(key, _)| key.file == file && key.name == name) {
            session.report_panic(error.clone());
        }
    }
}
