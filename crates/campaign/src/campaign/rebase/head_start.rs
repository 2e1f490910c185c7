//! In an editor, the best world of the edited code is searched while all other worlds are still planned, and the test contract
//! with the most tests of the edit runs. These early sessions then go through the rebase like any other, and normally continue
//! unchanged.

use super::{lineage::Lineage, turn::Rebase};
use crate::pool::{queue::Hold, task};
use bellwether_fork::panics::{Activity, contain};
use bellwether_fuzzer::Session;
use bellwether_world::harness::{Harness, HarnessKind};
use std::sync::Arc;

impl Rebase<'_> {
    /// Stops the work on the old build, and starts the early sessions. The first of them ends the hold. If there are none,
    /// nothing was stopped.
    pub(super) fn head_start(&mut self, hold: &mut Option<Hold<'_>>) -> Vec<Arc<Session>> {
        let mut early = Vec::new();
        if let Some(world) = self.best_edited_world() {
            self.start_early(&world, &mut early, hold);
        }
        // The search of a new check does not wait for tests.
        if !early.iter().any(|session| session.has_open_check())
            && let Some(suite) = self.most_affected_suite()
        {
            self.start_early(&suite, &mut early, hold);
        }
        early
    }

    /// Pauses the early sessions, and puts them in the place of those that they have replaced.
    pub(super) fn end_head_start(&mut self, early: Vec<Arc<Session>>) {
        if !early.is_empty() {
            self.campaign.queue.recall();
            self.affected_suites();
        }
        for session in early {
            self.shown.extend(session.findings());
            self.campaign.sessions().insert(session.harness.key(), session);
        }
    }

    /// Starts the successor of a session, if its code has changed.
    fn start_early(&mut self, before: &Arc<Session>, early: &mut Vec<Arc<Session>>, hold: &mut Option<Hold<'_>>) {
        let Some(harness) = self.on_new_build(&before.harness).map(Arc::new) else { return };
        let lineage = self.lineage(&harness.key(), Some(before.clone()), &harness);
        if !matches!(lineage, Lineage::Changed(_)) {
            return;
        }
        let queue = &self.campaign.queue;
        if early.is_empty() {
            queue.begin(self.generation);
        }
        // The rebase opens it again after a panic, and reports that.
        let Ok(session) = contain(|| self.session(harness, lineage)) else { return };
        let Some(fuzzer) = task::fuzzer(&session) else { return };
        if before.role.has_other_world() {
            session.role.set_has_other_world();
        }
        self.campaign.pool.bring_to_foreground();
        // The tasks of the old build are parked by now.
        *hold = None;
        queue.start_early(fuzzer);
        early.push(session);
    }

    /// The test contract with the most tests that ran the edited code.
    fn most_affected_suite(&mut self) -> Option<Arc<Session>> {
        self.affected_suites().iter().max_by_key(|suite| suite.tests).map(|suite| suite.session.clone())
    }

    /// Of the worlds of production contracts with changed code, the one that has covered most. A test's world wins a tie.
    fn best_edited_world(&self) -> Option<Arc<Session>> {
        let sessions = self.campaign.sessions().clone();
        let edited = sessions.into_iter().filter(|(key, session)| {
            let harness = &session.harness;
            let contract = self.build.find_contract(&key.file, &key.name);
            harness.kind() == HarnessKind::Contract
                && !session.role.is_support()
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
        self.planning.panics.contain(Activity::Planning, contract, || Harness::made_like(&suite, contract, old)).ok()?
    }
}
