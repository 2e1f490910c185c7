//! Tells a failure that an edit has brought from one that the fuzzer has only found after it.

use super::report::Diff;
use bellwether_evm::evm::{Executor, Outcome, Snapshot, Status};
use bellwether_fork::fork::reads::{self, OnMiss};
use bellwether_world::{
    harness::{Action, Harness},
    input::Sequence,
};

impl Diff {
    /// Whether the last call of a sequence reverts with the same data on both builds. `None` if this diff does not cover the world.
    pub fn reverts_on_both(&self, harness: &Harness, sequence: &Sequence) -> Option<bool> {
        if !self.applies_to(harness) {
            return None;
        }
        let (old_executor, old_genesis) = self.builds.baseline.prepare(harness);
        let (reverts_alike, _) = reads::with_policy(OnMiss::Drop, || {
            let old = last_outcome(harness, old_executor, old_genesis, sequence)?;
            let new = last_outcome(harness, harness.executor(), harness.world.genesis.clone(), sequence)?;
            Some(new.status != Status::Success && old.status == new.status && old.output == new.output)
        });
        reverts_alike
    }
}

fn last_outcome(harness: &Harness, mut executor: Executor, genesis: Snapshot, sequence: &Sequence) -> Option<Outcome> {
    let setup = sequence.setup.steps().iter().map(Action::of);
    let mut state = genesis;
    let mut last = None;
    for action in setup.chain(sequence.transactions.iter().map(Action::Call)) {
        let (outcome, after) = harness.world.act(&mut executor, &harness.calls, action, &state);
        state = after;
        last = Some(outcome);
    }
    last
}
