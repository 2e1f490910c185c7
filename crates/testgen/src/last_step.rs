//! A [`Replay`] is what the last step of a sequence did. The fuzzer sees every frame, but a test sees only what a call returns and
//! what cheatcodes record.

use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Call, CallNode, Failure, Outcome, SlotWrite, Snapshot};
use bellwether_world::{harness::Harness, input::Transaction};
use std::collections::BTreeSet;

/// A detailed replay of the last call of a finding's sequence, or of the last setup step if the sequence has no calls.
#[derive(Debug)]
pub(crate) struct Replay<'a> {
    /// The contract with its world.
    pub(crate) harness: &'a Harness,
    /// Whether the call is the deployment.
    pub(crate) is_deployment: bool,
    /// How the call ended.
    pub(crate) outcome: Outcome,
    /// The call tree's nodes, outermost first.
    pub(crate) calls: Vec<CallNode>,
    /// The call's trace events.
    pub(crate) failures: Vec<Failure>,
    /// The call's storage writes.
    pub(crate) writes: Vec<SlotWrite>,
    /// The state before the call.
    pub(crate) before: Snapshot,
    /// The state after the call.
    pub(crate) after: Snapshot,
    /// The call itself.
    pub(crate) call: Call,
    /// The call as a transaction; `None` for the deployment.
    pub(crate) transaction: Option<Transaction>,
    /// The slots that contracts' own code read or wrote, in this call and those before it, each with its account.
    pub(crate) own_slots: BTreeSet<(Address, U256)>,
}
