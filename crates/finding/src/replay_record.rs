//! A [`ReplayRecord`] is what a finding keeps of the replay from which it is published.

use super::code_run::lines_run;
use bellwether_evm::{
    code::Line,
    evm::{BlockSet, MAX_TRACE, SlotWrite, Snapshot},
};
use bellwether_oracle::{
    oracle::{Violation, is_attack},
    proof::Proof,
};
use bellwether_world::{
    harness::{ExecutedStep, Harness},
    input::{Sequence, Transaction},
    world::PROXY_SLOTS,
};
use std::collections::BTreeSet;

#[derive(Default)]
pub(crate) struct ReplayRecord {
    /// For each step, the setup included: the state before and after it, and its writes.
    pub(crate) steps: Vec<(Snapshot, Snapshot, Vec<SlotWrite>)>,
    /// The blocks that ran after the setup, or in the last step.
    pub(crate) blocks: BlockSet,
    pub(crate) last_lines: BTreeSet<Line>,
    /// Whether the trace of the last step is complete.
    pub(crate) is_last_short: bool,
}

/// The last call of a finding, if it is the attacker's.
pub(crate) struct Attack<'a> {
    pub(crate) call: &'a Transaction,
    pub(crate) before: &'a Snapshot,
    after: &'a Snapshot,
}

impl ReplayRecord {
    pub(crate) fn record(&mut self, harness: &Harness, sequence: &Sequence, step: &ExecutedStep<'_>) {
        let (observation, is_last) = (step.executor.observation(), step.left == 0);

        if is_last {
            self.last_lines.extend(lines_run(harness, observation));
            self.is_last_short = observation.trace.len() < MAX_TRACE;
        }
        if is_last || self.steps.len() >= sequence.setup.steps().len() {
            self.blocks.add(&observation.blocks);
        }

        self.steps.push((step.before.clone(), step.after.clone(), observation.writes.clone()));
    }

    pub(crate) fn attack<'a>(
        &'a self,
        sequence: &'a Sequence,
        violation: &Violation,
        proof: &Proof,
    ) -> Option<Attack<'a>> {
        let is_last_at_fault = proof.blame.as_ref().is_none_or(|blame| blame.fault + 1 == sequence.transactions.len());
        if !is_attack(violation.oracle) || !is_last_at_fault {
            return None;
        }
        let (before, after, _) = self.steps.last()?;
        Some(Attack { call: sequence.transactions.last()?, before, after })
    }
}

impl Attack<'_> {
    /// Whether it changes the implementation of the proxy that it calls.
    pub(crate) fn upgrades(&self, harness: &Harness) -> bool {
        let proxy = self.call.at.unwrap_or(harness.calls.instance(self.call.call.target).address);
        self.before.slot(proxy, PROXY_SLOTS[0]) != self.after.slot(proxy, PROXY_SLOTS[0])
    }
}
