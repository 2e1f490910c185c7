//! What `bellwether check` needs of a campaign: work in rounds, and evidence on whether a failure is new.

use super::model::Campaign;
use crate::pool::round::Round;
use bellwether_diff::{Change, ChangeKind};
use bellwether_finding::Finding;
use bellwether_fuzzer::Triage;
use std::{sync::Arc, time::Duration};

impl Campaign {
    /// Allows this much work of one kind, and no other. Returns whether there is any to do.
    pub fn start_round(&self, round: Round, work: u64) -> bool {
        self.queue.start_round(round, work)
    }

    /// Waits for at most `limit` until the round has ended. Returns false on timeout.
    pub fn ends_round_within(&self, limit: Duration) -> bool {
        self.queue.becomes_quiet_within(limit)
    }

    /// Findings with the same failure as this one: in other worlds, through other functions, and with the calls whose
    /// behaviour has changed.
    pub fn other_ways(&self, finding: &Finding, changes: &[Arc<Change>]) -> Vec<Arc<Finding>> {
        let sessions = self.sessions().clone();
        let mut ways = Vec::new();
        for (key, session) in sessions {
            let changed = changes.iter().filter(|change| change.harness.key() == key);
            let changed = Vec::from_iter(changed.map(|change| &change.sequence));
            for own in session.findings().into_iter().filter(|own| own.violation == finding.violation) {
                ways.extend(Triage::of(&session).other_ways(&own, &changed).into_iter().map(Arc::new));
                ways.push(own);
            }
        }
        ways.sort_by_key(|way| way.sequence.transactions.len());
        ways
    }

    /// Whether a change is a revert of a function that has not returned in any world, test or setup.
    pub fn always_reverts(&self, change: &Change) -> bool {
        let harness = &change.harness;
        let Some(last) = change.sequence.transactions.last() else { return false };
        if change.kind != ChangeKind::NowReverts || !change.is_direct() || harness.build.is_wrapper(harness.contract) {
            return false;
        }
        let selector = harness.calls.function(last.call).selector;
        let callee = harness.contract_of(last.call.target);
        let edited_file = harness.build.source_at(&change.edit.source.path);
        let has_edit = edited_file.map(|file| harness.build.dependents_of(file)).unwrap_or_default();
        // A test may call the function through a contract that inherits it.
        let is_its_code = |program| {
            let contract = harness.programs.get(program).contract;
            Some(contract) == callee || has_edit.get(harness.build.contract(contract).source.0 as usize) == Some(&true)
        };
        let sessions = self.sessions().clone();
        !sessions.iter().any(|(key, session)| {
            let is_own_world = *key == harness.key();
            is_own_world && session.call_records().has_succeeded(last.call)
                || selector.is_some_and(|selector| session.has_returned(selector, is_its_code))
        })
    }
}
