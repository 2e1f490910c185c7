//! Tries the findings of an invented world again in the project's own worlds, whose findings are shown first.

use crate::session::{model::Session, sessions::Sessions, triage::Triage};
use bellwether_evm::evm::TEST_ADDRESS;
use bellwether_finding::{self as finding, Finding};
use bellwether_fork::{
    budget::{QUICK_BLOCKS, within},
    panics::Activity,
};
use bellwether_oracle::experiment::map_accounts;
use bellwether_world::{
    harness::Checkpoints,
    input::{Adaptation, FunctionKind, Sequence},
    world::World,
};
use std::{ops::ControlFlow, sync::Arc};

/// The most accounts of a real world that are tried in the deployer's place. Heuristic.
const MAX_DEPLOYERS: usize = 6;
/// The most transactions spent on shrinking calls that were shrunk in another world. Heuristic.
const MAX_SHRINK_RUNS: usize = 2_000;

/// Gives each session in an inferred world those of its contract in real worlds. Returns the sessions that have got a new one.
pub fn link_worlds(sessions: &Sessions) -> Vec<Arc<Session>> {
    let mut linked = Vec::new();
    for (key, session) in
        sessions.iter().filter(|(_, it)| !it.harness.has_fixed_setup() && it.harness.proxied().is_none())
    {
        let same = sessions.range(key..).take_while(|(other, _)| (&other.file, &other.name) == (&key.file, &key.name));
        // A violation's location belongs to one build.
        let is_real =
            |it: &&Arc<Session>| it.harness.has_fixed_setup() && Arc::ptr_eq(&it.harness.build, &session.harness.build);
        let mut real = Vec::from_iter(same.map(|(_, it)| it).filter(is_real));
        real.sort_by_key(|it| it.harness.source());
        *session.links.real_worlds.lock() = real.iter().copied().map(Arc::downgrade).collect();
        if real.iter().any(|it| it.executions() == 0) {
            linked.push(session.clone());
        }
    }
    linked
}

/// Tries the findings of these sessions in their real worlds.
pub fn retry_in_real_worlds(sessions: &[Arc<Session>]) {
    for session in sessions {
        // A slow replay is left to the fuzzers of the real world.
        let retry = || session.findings().iter().for_each(|finding| Triage::of(session).retry(&[finding]));
        let _ = within(QUICK_BLOCKS, || session.contain(Activity::Replaying, retry));
    }
}

impl Triage<'_> {
    /// Reports a finding in the most real world in which one of its `forms` reproduces.
    pub(in crate::session) fn retry(&self, forms: &[&Finding]) {
        for real in self.session.links.real_worlds() {
            if forms
                .iter()
                .any(|form| real.findings.reports(&form.violation, form.most) || Triage::of(&real).adopt(form))
            {
                break;
            }
        }
    }

    /// Makes another world's calls after this world's setup. Returns whether that gives a new finding.
    pub(super) fn adopt(&self, invented: &Finding) -> bool {
        let (harness, violation, from) = (&self.session.harness, invented.violation, &invented.harness.calls);
        let adaptation = Adaptation::between(from, &harness.calls);
        let calls = invented
            .sequence
            .transactions
            .iter()
            .filter(|transaction| from.function(transaction.call).kind != FunctionKind::Answer);
        let calls = calls.filter_map(|call| adaptation.transaction(call));
        let calls = Vec::from_iter(
            calls.filter(|call| harness.calls.calls().contains(&call.call) && !harness.is_called(call.sender)),
        );
        let deployers = [World::owner(), TEST_ADDRESS].into_iter().chain(harness.world.people.iter().copied());
        let mut sequences = Vec::from_iter(deployers.take(MAX_DEPLOYERS).map(|deployer| {
            let mut transactions = calls.clone();
            let cast = |account| if account == World::owner() { deployer } else { account };
            transactions.iter_mut().for_each(|call| map_accounts(&harness.calls, call, &cast));
            Sequence { setup: harness.setup.clone(), transactions }
        }));
        sequences.dedup();

        let (mut detector, mut executor, mut checkpoints) =
            (self.session.oracles(), harness.executor(), Checkpoints::default());
        let mut runs = 0;
        let mut shows = |sequence: &Sequence| {
            let is_affordable = runs < MAX_SHRINK_RUNS;
            let count = |_| {
                runs += 1;
                ControlFlow::Continue(())
            };
            is_affordable
                && finding::shows_while(
                    harness,
                    &mut executor,
                    &mut detector,
                    &mut checkpoints,
                    (sequence, &violation),
                    count,
                ) == Some(true)
        };
        let mut oracles = self.session.oracles();
        let mut shown = sequences.into_iter().filter(|sequence| !sequence.transactions.is_empty() && shows(sequence));
        let Some(found) = shown.find_map(|it| self.describe(&mut oracles, it, violation, invented.discovery).ok())
        else {
            return false;
        };
        // This session may be idle, with no task to shrink the finding later.
        oracles.may_search = false;
        let shorter = self.claimed(&mut oracles, &found, &finding::shrink(harness, &found.sequence, shows));
        let shrunk = Finding { shrunk: true, ..shorter.unwrap_or(found) };
        self.publish(Arc::new(self.made_ordinary(&mut oracles, &mut executor, &shrunk)))
    }
}
