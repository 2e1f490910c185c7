//! Reads from a state where a proxy delegates, without running it.

use alloy_json_abi::StateMutability;
use alloy_primitives::{Address, U256, uint};
use bellwether_evm::{
    code::{Programs, Stage},
    evm::Snapshot,
};
use bellwether_source::compile::{Build, ContractId};
use revm::bytecode::opcode;

/// The implementation, admin and beacon slots of ERC-1967.
pub const PROXY_SLOTS: [U256; 3] = uint!([
    0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc_U256,
    0xb53127684a568b3173ae13b9f8a6016e243e63b6e8ee1178d6a717850b5d6103_U256,
    0xa3f0ad74e5423aebfd80d3ef4346578335a9a72aeaee59ff6cb3582b35133d50_U256,
]);
/// A beacon stores its implementation within this many slots. Heuristic.
const BEACON_SLOTS: u8 = 4;

/// Whether a contract delegates, and has no function of the project that changes state.
pub(crate) fn is_plain_proxy(build: &Build, programs: &Programs, id: ContractId) -> bool {
    let contract = build.contract(id);
    let mut mutabilities = contract.abi.functions().map(|function| function.state_mutability);
    contract.abi.fallback.is_some()
        && (build.source(contract.source).foreign
            || mutabilities.all(|it| matches!(it, StateMutability::Pure | StateMutability::View)))
        && programs.get(programs.id(id, Stage::Runtime)).has_opcode(opcode::DELEGATECALL)
}

/// The addresses in the places where a proxy keeps its implementation: the slot or the beacon of ERC-1967, an immutable, or slot 0.
pub(crate) fn possible_implementations(state: &Snapshot, proxy: Address) -> Vec<Address> {
    let read = |account, slot| Address::from_word(state.slot(account, slot).into());
    let [implementation, _, beacon] = PROXY_SLOTS.map(|slot| read(proxy, slot));
    if !implementation.is_zero() {
        return vec![implementation];
    }
    if !beacon.is_zero() {
        // Its owner comes first, and may be a contract too.
        return (0..BEACON_SLOTS).rev().map(|slot| read(beacon, U256::from(slot))).collect();
    }
    let code = state.code(proxy);
    let immutables = code.windows(33).filter(|window| window[0] == opcode::PUSH32 && window[1..13] == [0; 12]);
    immutables.map(|immutable| Address::from_slice(&immutable[13..])).chain([read(proxy, U256::ZERO)]).collect()
}
