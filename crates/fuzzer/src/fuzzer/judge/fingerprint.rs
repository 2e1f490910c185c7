//! Tells apart the ways in which a violation was reached, so that each gets its own triage.

use alloy_primitives::Address;
use bellwether_search::corpus::State;
use bellwether_world::{
    input::{CallId, CallTable, Transaction},
    world::is_deployer,
};
use std::{
    collections::{BTreeSet, hash_map::DefaultHasher},
    hash::{Hash, Hasher},
};

/// The sender of an earlier call, relative to the last sender. All other users are interchangeable.
#[derive(Hash, PartialEq, Eq, PartialOrd, Ord)]
enum Caller {
    Same,
    Deployer,
    Another,
}

/// A fingerprint of how a call was reached: its path, the functions called before it, their senders, and whether
/// another sender passed its sender's address, which may be a gift or a grant.
pub(crate) fn fingerprint(before: &State, last: &Transaction, path: u64, calls: &CallTable) -> u64 {
    let caller = |sender: Address| match sender {
        same if same == last.sender => Caller::Same,
        other if is_deployer(other) => Caller::Deployer,
        _ => Caller::Another,
    };
    let made = before.ancestors().filter_map(|state| state.from.as_ref());
    let gives = |call: &Transaction| call.sender != last.sender && call.names(last.sender, calls);
    let made: BTreeSet<(CallId, Caller, bool)> =
        made.map(|(_, call)| (call.call, caller(call.sender), gives(call))).collect();
    let mut hasher = DefaultHasher::new();
    (path, is_deployer(last.sender), made).hash(&mut hasher);
    hasher.finish()
}
