//! Cheatcodes that list the entries written to mappings.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::CheatError,
    returns,
};
use crate::evm::cheatcode_state::Mappings;
use alloy_primitives::U256;
use std::sync::Arc;

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Mappings",
    about: "",
    cheatcodes: &[
        supported("startMappingRecording()", "", start, "Records writes to mappings from now on."),
        supported("stopMappingRecording()", "", stop, "Stops, and forgets them."),
        supported("getMappingLength(address,bytes32)", "uint256", length, "The number of entries written."),
        supported("getMappingSlotAt(address,bytes32,uint256)", "bytes32", slot_at, "The slot of an entry."),
        supported(
            "getMappingKeyAndParentOf(address,bytes32)",
            "bool,bytes32,bytes32",
            key_and_parent,
            "Whether a slot is an entry, its key, and the slot of its mapping.",
        ),
    ],
};

pub(super) fn start(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    call.cheats.state_mut().mappings.get_or_insert_default();
    Ok(returns::nothing())
}

fn stop(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    call.cheats.state_mut().mappings = None;
    Ok(returns::nothing())
}

fn recorded(call: &CheatCall<'_>) -> Result<Arc<Mappings>, CheatError> {
    let mappings = Some(call.cheats.state().mappings.clone().unwrap_or_default()).filter(|it| !it.is_full());
    mappings.ok_or(CheatError::Unsupported("the recording has reached its limit of 65,536 keys".into()))
}

fn length(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::word(U256::from(recorded(call)?.entries(arguments.address(0)?, arguments.word(1)?).len())))
}

fn slot_at(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let index: usize = arguments.word(2)?.saturating_to();
    let slot = recorded(call)?.entries(arguments.address(0)?, arguments.word(1)?).get(index).copied();
    Ok(returns::word(slot.unwrap_or_default()))
}

fn key_and_parent(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let found = recorded(call)?.key_and_parent(arguments.address(0)?, arguments.word(1)?);
    let [key, parent] = found.unwrap_or_default();
    Ok(returns::words(&[U256::from(found.is_some()), key, parent]))
}
