//! [`Setups`] counts a fuzzer's work on deployments, and keeps the states that later setups resume from.

use alloy_primitives::{Address, B256, map::HashMap};
use bellwether_search::corpus::State;
use bellwether_world::{
    harness::Checkpoints,
    input::{CallId, Field, InstanceId},
    world::repair::{Goal, Variable},
};
use std::sync::Arc;

/// Fields of a setup, each with the function or constructor of its step.
type SetupFields = Vec<(CallId, Field)>;

#[derive(Default)]
pub(super) struct Setups {
    /// Gas that was spent on deployments.
    pub(super) gas: u64,
    /// Gas that was spent on setups which were changed for a call.
    pub(super) repair_gas: u64,
    /// The root of the last changed setup in which a function had its first success.
    pub(super) repaired: Option<Arc<State>>,
    /// The numbers that decide a goal of a function, which reads that variable last.
    pub(super) deciding_numbers: HashMap<(CallId, Goal, Option<Variable>), SetupFields>,
    /// The states along the first setup that was run.
    pub(super) first: Checkpoints,
    /// Steps of setups that were run.
    pub(super) steps: usize,
    /// The instance that represents each contract created at run time, keyed by address and code hash.
    pub(super) created_kinds: HashMap<(Address, B256), Option<InstanceId>>,
}
