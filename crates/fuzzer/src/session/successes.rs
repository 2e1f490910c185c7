//! [`Successes`] record which code ran in frames that returned and were not rolled back.

use bellwether_evm::{
    code::ProgramId,
    evm::{BlockSet, Executor},
};
use std::collections::BTreeSet;

/// The successful calls of a session, by caller.
#[derive(Debug, Clone, Default)]
pub(crate) struct Successes {
    /// The fuzzer's own calls and deployments, excluding tests and calls copied from tests.
    pub(crate) own: Ran,
    /// The calls of a test's `setUp()`.
    pub(crate) in_set_up: Ran,
}

/// The code that some successful calls ran.
#[derive(Debug, Clone, Default)]
pub(crate) struct Ran {
    pub(crate) blocks: BlockSet,
    /// The external functions that returned, each by its code and selector.
    pub(crate) selectors: BTreeSet<(ProgramId, [u8; 4])>,
}

impl Successes {
    pub(crate) fn merge(&mut self, other: &Self) {
        for (ran, other) in [(&mut self.own, &other.own), (&mut self.in_set_up, &other.in_set_up)] {
            ran.blocks.merge(&other.blocks);
            ran.selectors.extend(&other.selectors);
        }
    }
}

impl Ran {
    /// Adds the executor's last call.
    pub(crate) fn add(&mut self, executor: &Executor) {
        self.blocks.add(executor.kept_blocks());
        self.selectors.extend(executor.returned());
    }
}
