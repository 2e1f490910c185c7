//! Cheatcodes that pause and measure gas.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, ignored, supported},
    error::{CheatError, ensure},
    journal::nothing,
    returns,
};
use crate::evm::cheatcode_state::{MAX_NAMED, Section};
use alloy_primitives::{Bytes, I256, U256};
use revm::interpreter::Gas;

/// The gas that forge subtracts from a measured section for the two enclosing cheatcode calls.
const SECTION_OVERHEAD: u64 = 171;

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Gas",
    about: "Measurements are returned, and no snapshot file is written. Unlike in forge, cheatcodes that sign, read \
            files or copy much data cost gas, and at most 2^32 gas of a transaction go unmetered, so every loop ends.",
    cheatcodes: &[
        supported("pauseGasMetering()", "", |call, _| pause(call, true), "Stops charging gas."),
        supported("resumeGasMetering()", "", |call, _| pause(call, false), "Charges gas again."),
        supported("resetGasMetering()", "", reset, "Gives the running call all its gas back."),
        supported("lastCallGas()", "Gas", |call, _| Ok(encoded(last_call(call)?)), "The gas of the last call."),
        supported(
            "lastFrameGas()",
            "Gas",
            |call, _| Ok(encoded(last_frame(call)?)),
            "The same for a call or creation.",
        ),
        supported("startSnapshotGas(string)", "", start::<0>, "Starts to measure a section."),
        supported("startSnapshotGas(string,string)", "", start::<1>, ""),
        supported("stopSnapshotGas()", "uint256", |call, _| stop(call, None), "The gas that the section used."),
        supported("stopSnapshotGas(string)", "uint256", |call, _| stop(call, None), ""),
        supported("stopSnapshotGas(string,string)", "uint256", |call, a| stop(call, Some(&a.text(1)?)), ""),
        supported("snapshotGasLastCall(string)", "uint256", last_call_used, "The gas that the last call used."),
        supported("snapshotGasLastCall(string,string)", "uint256", last_call_used, ""),
        supported("snapshotGasLastFrame(string)", "uint256", last_frame_used, "The same for a call or creation."),
        supported("snapshotGasLastFrame(string,string)", "uint256", last_frame_used, ""),
        ignored("snapshotValue(string,uint256)", "", nothing, "No value is recorded."),
        ignored("snapshotValue(string,string,uint256)", "", nothing, ""),
        supported("isIsolateMode()", "bool", is_isolated, "Whether each call of the test is a transaction of its own."),
        supported("accessList(AccessListItem[])", "", access_list, "Sets the access list of isolated calls."),
        supported("noAccessList()", "", no_access_list, "Clears it."),
    ],
};

fn pause(call: &mut CheatCall<'_>, pauses: bool) -> Answer {
    call.cheats.state_mut().is_gas_paused = pauses;
    if !pauses {
        call.cheats.meter.thaw(0);
    }
    Ok(returns::nothing())
}

fn reset(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    call.cheats.meter.resets = true;
    pause(call, false)
}

fn last_call(call: &mut CheatCall<'_>) -> Result<Gas, CheatError> {
    call.machine.chain.recorder.depend_on_isolation();
    call.cheats.meter.last_call.ok_or(CheatError::new("no external call was made yet"))
}

fn last_frame(call: &mut CheatCall<'_>) -> Result<Gas, CheatError> {
    call.machine.chain.recorder.depend_on_isolation();
    call.cheats.meter.last_frame.ok_or(CheatError::new("no external call or create was made yet"))
}

fn last_frame_used(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::word(U256::from(last_frame(call)?.total_gas_spent())))
}

fn is_isolated(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    call.machine.chain.recorder.depend_on_isolation();
    Ok(returns::boolean(call.cheats.isolates))
}

/// The `Gas` struct. Its sixth word, which forge-std 1.17 added, is the gas for state, and no such gas is charged.
fn encoded(gas: Gas) -> Bytes {
    let [limit, used, left] = [gas.limit(), gas.total_gas_spent(), gas.remaining()].map(U256::from);
    returns::words(&[limit, used, U256::ZERO, I256::unchecked_from(gas.refunded()).into_raw(), left, U256::ZERO])
}

fn last_call_used(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::word(U256::from(last_call(call)?.total_gas_spent())))
}

fn start<const NAME: usize>(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    ensure(call.cheats.meter.section.is_none(), "gas snapshot was already started")?;
    call.cheats.meter.section =
        Some(Section { name: arguments.text(NAME)?.into(), depth: call.depth, used: 0, left: 0 });
    Ok(returns::nothing())
}

/// Ends a gas snapshot. forge checks the name only if a group is given too.
fn stop(call: &mut CheatCall<'_>, name: Option<&str>) -> Answer {
    call.machine.chain.recorder.depend_on_isolation();
    let section = call.cheats.meter.section.take_if(|section| name.is_none_or(|name| name == section.name));
    let section = section.ok_or(CheatError::new("no gas snapshot was started; call startSnapshotGas first"))?;
    Ok(returns::word(U256::from(section.used.saturating_sub(SECTION_OVERHEAD))))
}

fn access_list(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let (mut list, mut size) = (Vec::new(), 0);
    for item in arguments.structs(0)? {
        let slots = item.words(1)?;
        size += 1 + slots.len();
        ensure(size <= MAX_NAMED, "the access list has more than 4,096 entries")?;
        list.push((item.address(0)?, slots));
    }
    call.cheats.state_mut().access_list = list.into();
    Ok(returns::nothing())
}

fn no_access_list(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    call.cheats.state_mut().access_list = Default::default();
    Ok(returns::nothing())
}
