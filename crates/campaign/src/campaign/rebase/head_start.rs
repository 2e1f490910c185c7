//! In an editor, the best world of the edited code is searched while all other worlds are still planned. Its early session then
//! goes through the rebase like any other, and normally continues unchanged.

use super::{lineage::Lineage, turn::Rebase};
use crate::pool::task;
use bellwether_fuzzer::Session;
use bellwether_world::harness::{Harness, HarnessKind};
use std::sync::Arc;

impl Rebase<'_> {
    /// Stops the work on the old build, and starts an early session. `None` if no world suits, and nothing was stopped.
    pub(super) fn head_start(&mut self) -> Option<Arc<Session>> {
        let before = self.best_edited_world()?;
        let harness = Arc::new(self.on_new_build(&before.harness)?);
        let lineage = self.lineage(&harness.key(), Some(before.clone()), &harness);
        if !matches!(lineage, Lineage::Changed(_)) {
            return None;
        }
        let queue = &self.campaign.queue;
        queue.begin(self.generation);
        let session = self.session(harness, lineage);
        if before.has_other_world() {
            session.set_has_other_world();
        }
        self.campaign.pool.bring_to_foreground();
        queue.start_early(task::fuzzer(&session));
        Some(session)
    }

    /// Pauses the early session, and puts it in the place of the one that it has replaced.
    pub(super) fn end_head_start(&mut self, session: Arc<Session>) {
        self.campaign.queue.recall();
        self.shown.extend(session.findings());
        self.campaign.sessions().insert(session.harness.key(), session);
    }

    /// Of the worlds of production contracts with changed code, the one that has covered most. A test's world wins a tie.
    fn best_edited_world(&self) -> Option<Arc<Session>> {
        let sessions = self.campaign.sessions().clone();
        let edited = sessions.into_iter().filter(|(key, session)| {
            let harness = &session.harness;
            let contract = self.build.find_contract(&key.file, &key.name);
            harness.kind() == HarnessKind::Contract
                && !session.is_support()
                && harness.proxied().is_none()
                && harness.recorded().is_none()
                && key.suite.as_ref().is_none_or(|(file, name)| self.build.find_contract(file, name).is_some())
                && contract.is_some_and(|contract| !harness.runs_code_of(contract, &self.programs))
        });
        edited
            .max_by_key(|(key, session)| (session.branches().covered, key.suite.is_some()))
            .map(|(_, session)| session)
    }

    fn on_new_build(&self, old: &Harness) -> Option<Harness> {
        let key = old.key();
        let contract = self.build.find_contract(&key.file, &key.name)?;
        let Some((file, name)) = &key.suite else { return self.planning.world_of(contract) };
        let suite = self.planning.world_of(self.build.find_contract(file, name)?)?;
        Harness::made_like(&suite, contract, old)
    }
}
