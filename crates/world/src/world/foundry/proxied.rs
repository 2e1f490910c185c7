//! Finds the proxies and clones that `setUp()` deployed, by tracing where they delegate an unknown selector.

use crate::world::environment::World;
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::{
    code::Programs,
    evm::{CONSOLE_ADDRESS, Call, CallKind, CallTarget, Executor, Instruments, Snapshot},
};
use std::{collections::BTreeMap, sync::Arc};

/// Calldata that no contract has a function for.
const UNKNOWN: [u8; 4] = [0xbe, 0x11, 0x3e, 0x7e];
/// Enough gas for a beacon and several hops. Heuristic.
const GAS: u64 = 300_000;

/// The address of the implementation behind each proxy in a state.
pub(super) fn implementations(world: &World, programs: &Arc<Programs>, state: &Snapshot) -> BTreeMap<Address, Address> {
    let mut executor: Executor = world.executor(programs);
    executor.set_instruments(&Instruments { calls: true, ..Instruments::default() });
    let implementation = |proxy: Address| {
        let target = CallTarget::Account(proxy, Bytes::from_static(&UNKNOWN));
        // The console address is never a proxy admin, and a fork need not fetch it.
        let call = Call {
            sender: CONSOLE_ADDRESS,
            target,
            value: U256::ZERO,
            moment: state.moment(),
            gas_limit: None,
            is_batched: false,
            scripted: None,
        };
        executor.run_with_gas(state, &call, GAS);
        let mut calls = executor.observation().calls.nodes().iter();
        let last = calls
            .rfind(|call| call.kind == CallKind::Delegate && call.target == proxy && call.input.starts_with(&UNKNOWN));
        Some((proxy, last?.code))
    };
    state.created().filter_map(implementation).collect()
}
