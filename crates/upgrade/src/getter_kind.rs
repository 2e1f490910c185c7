//! Decides by experiment whether a call is a getter: one that returns what a single slot holds. It does not search for the call.

use alloy_primitives::U256;
use bellwether_evm::evm::{Call, Executor, SlotAccess, Snapshot, Status};
use bellwether_world::world::PROXY_SLOTS;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GetterKind {
    /// It reads no other variable of its contract.
    Plain,
    /// Another variable of its contract can make it revert, as a reentrancy lock does.
    Guarded,
}

/// `None` unless the call returns just `value`, and each other slot that it reads can only make it revert.
pub fn getter_kind(
    executor: &mut Executor,
    state: &Snapshot,
    call: &Call,
    own: SlotAccess,
    value: U256,
) -> Option<GetterKind> {
    if returned_words(executor, state, call) != [value] {
        return None;
    }
    let mut others = executor.observation().reads.clone();
    others.retain(|read| read.slot != own.slot && !PROXY_SLOTS.contains(&read.slot));
    let mut kind = GetterKind::Plain;
    for other in others {
        let word = state.slot(other.address, other.slot);
        let results = [word.wrapping_add(U256::ONE), !word]
            .map(|word| returned_words(executor, &state.with_slot(other.address, other.slot, word), call));
        let can_revert = results.iter().any(Vec::is_empty);
        let can_change_result = results.iter().any(|result| !result.is_empty() && *result != [value]);
        if !can_revert || can_change_result {
            return None;
        }
        if other.address == own.address {
            kind = GetterKind::Guarded;
        }
    }
    Some(kind)
}

/// The words of a call's return data; none if it fails.
pub fn returned_words(executor: &mut Executor, state: &Snapshot, call: &Call) -> Vec<U256> {
    let outcome = executor.execute(state, call);
    if outcome.status != Status::Success {
        return Vec::new();
    }
    bellwether_evm::abi_words(&outcome.output).collect()
}
