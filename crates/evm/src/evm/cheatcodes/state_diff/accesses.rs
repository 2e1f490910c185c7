//! Starts a recording, and returns it as Solidity structs.

use crate::evm::{
    cheatcode_state::{AccountAccess, SlotUse},
    cheatcodes::{
        arguments::Arguments,
        cheatcode::{Answer, CheatCall},
        error::CheatError,
        mapping,
    },
};
use alloy_dyn_abi::DynSolValue;
use alloy_primitives::U256;

pub(super) fn start(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.cheats.state_mut().diff = Some(Default::default());
    mapping::start(call, arguments)
}

pub(super) fn recorded<'a>(call: &'a CheatCall<'_>) -> Result<&'a [AccountAccess], CheatError> {
    let accesses = call.cheats.state().diff.as_ref().map_or(Some(&[][..]), |diff| diff.accesses());
    accesses.ok_or(CheatError::Unsupported("the recording is larger than 16 MiB".into()))
}

/// Returns and clears the recorded accesses. As in forge, recording continues.
pub(super) fn take(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    let accesses = recorded(call)?.iter().map(account_value).collect();
    call.cheats.state_mut().diff = Some(Default::default());
    Ok(DynSolValue::Array(accesses).abi_encode().into())
}

pub(super) fn storage(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    let slots = recorded(call)?.iter().flat_map(|access| &access.storage);
    Ok(DynSolValue::Array(slots.map(slot_value).collect()).abi_encode().into())
}

fn account_value(access: &AccountAccess) -> DynSolValue {
    DynSolValue::Tuple(vec![
        DynSolValue::Tuple(vec![U256::ZERO.into(), access.chain_id.into()]),
        (access.kind as u8).into(),
        access.account.into(),
        access.accessor.into(),
        access.initialized.into(),
        access.balance[0].into(),
        access.balance[1].into(),
        access.deployed.to_vec().into(),
        access.value.into(),
        access.data.to_vec().into(),
        access.reverted.into(),
        DynSolValue::Array(access.storage.iter().map(slot_value).collect()),
        (access.depth as u64).into(),
        access.nonce[0].into(),
        access.nonce[1].into(),
    ])
}

fn slot_value(&SlotUse { account, slot, is_write, values: [old, new], reverted }: &SlotUse) -> DynSolValue {
    DynSolValue::Tuple(vec![account.into(), slot.into(), is_write.into(), old.into(), new.into(), reverted.into()])
}
