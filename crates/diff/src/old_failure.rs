//! Tells a failure that an edit has brought from one that the fuzzer has only found after it.

use super::report::Diff;
use bellwether_evm::evm::Status;
use bellwether_fork::fork::reads::{self, OnMiss};
use bellwether_world::{harness::Harness, input::Sequence};

impl Diff {
    /// Whether the last call of a sequence reverts with the same data on both builds. `None` if this diff does not cover the world.
    pub fn reverts_on_both(&self, harness: &Harness, sequence: &Sequence) -> Option<bool> {
        if !self.applies_to(harness) {
            return None;
        }
        let (mut old_executor, old_genesis) = self.builds.baseline.prepare(harness);
        let (reverts_alike, _) = reads::with_policy(OnMiss::Drop, || {
            let old = harness.last_outcome(&mut old_executor, old_genesis, sequence)?;
            let new = harness.last_outcome(&mut harness.executor(), harness.world.genesis.clone(), sequence)?;
            Some(new.status != Status::Success && old.status == new.status && old.output == new.output)
        });
        reverts_alike
    }
}
