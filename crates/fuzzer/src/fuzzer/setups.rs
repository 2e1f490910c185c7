//! [`Setups`] counts a fuzzer's work on deployments, and keeps the states that later setups resume from.

use alloy_primitives::{Address, B256, map::HashMap};
use bellwether_world::{harness::Checkpoints, input::InstanceId};

#[derive(Default)]
pub(super) struct Setups {
    /// Gas that was spent on deployments.
    pub(super) gas: u64,
    /// The states along the first setup that was run.
    pub(super) first: Checkpoints,
    /// Steps of setups that were run.
    pub(super) steps: usize,
    /// The instance that represents each contract created at run time, keyed by address and code hash.
    pub(super) created_kinds: HashMap<(Address, B256), Option<InstanceId>>,
}
