//! A [`ReplayRecord`] is what a finding keeps of the replay that confirms it.

use super::provisional::Executed;
use bellwether_evm::evm::{BlockSet, BlockVisit, SlotWrite, Snapshot};
use bellwether_fork::fork::RemoteBlock;
use bellwether_oracle::{
    attack::LastCall,
    oracle::{Violation, is_attack},
    witness::Witness,
};
use bellwether_world::{
    harness::{ExecutedStep, Harness},
    input::{Sequence, Transaction},
    world::PROXY_SLOTS,
};
use std::sync::Arc;

#[derive(Default)]
pub(crate) struct ReplayRecord {
    /// For each step, the setup included: the state before and after it, and its writes.
    pub(crate) steps: Vec<(Snapshot, Snapshot, Vec<SlotWrite>)>,
    /// The blocks that ran after the setup, or in the last step.
    pub(crate) blocks: BlockSet,
    pub(crate) last_blocks: Vec<BlockVisit>,
    /// Whether a step could not be executed.
    pub(crate) is_void: bool,
    pub(crate) fork: Option<Arc<RemoteBlock>>,
    pub(crate) executed: Executed,
    /// Whether the last step has the violation.
    pub(crate) is_shown: bool,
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
        self.executed.record(harness, step);
        if is_last {
            self.last_blocks.clone_from(&observation.blocks);
        }
        if is_last || self.steps.len() >= sequence.setup.steps().len() {
            self.blocks.add(&observation.blocks);
        }
        self.is_void |= step.outcome.is_void();
        self.fork = step.executor.forked_block().cloned();
        self.steps.push((step.before.clone(), step.after.clone(), observation.writes.clone()));
    }

    /// `None` if the sequence is only a setup.
    pub(crate) fn last_call<'a>(&self, sequence: &'a Sequence) -> Option<LastCall<'a>> {
        let transaction = sequence.transactions.last()?;
        let (start, ..) = self.steps.get(sequence.setup.steps().len())?;
        let (before, ..) = self.steps.last()?;
        Some(LastCall { transaction, before: before.clone(), start: start.clone() })
    }

    pub(crate) fn attack<'a>(
        &'a self,
        sequence: &'a Sequence,
        violation: &Violation,
        witness: &Witness,
    ) -> Option<Attack<'a>> {
        let is_last_at_fault =
            witness.blame.as_ref().is_none_or(|blame| blame.fault + 1 == sequence.transactions.len());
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
