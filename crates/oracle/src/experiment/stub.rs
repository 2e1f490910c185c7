//! A stub replaces a callee: it returns a fixed output for one input, and delegates all other inputs to the original
//! code.

use alloy_primitives::{Address, Bytes, address, keccak256};
use bellwether_evm::evm::Snapshot;
use revm::bytecode::opcode::{
    CALLDATACOPY, CALLDATASIZE, CODECOPY, DELEGATECALL, EQ, GAS, JUMPDEST, JUMPI, KECCAK256, PUSH1, PUSH2, PUSH20,
    PUSH32, RETURN, RETURNDATACOPY, RETURNDATASIZE, REVERT,
};

/// The address that holds the original code while the stub is installed. No other account uses it.
const KEPT: Address = address!("0x00000000000000000000000000000000000c0de5");

/// The state in which `callee` returns `output` for `input`; `None` for an output of 64 KiB or more.
pub(super) fn install(state: &Snapshot, callee: Address, input: &Bytes, output: &Bytes) -> Option<Snapshot> {
    Some(state.with_code(KEPT, state.code(callee)).with_code(callee, returns(input, output)?))
}

fn returns(input: &Bytes, output: &Bytes) -> Option<Bytes> {
    let [high, low] = u16::try_from(output.len()).ok()?.to_be_bytes();
    let mut code = vec![CALLDATASIZE, PUSH1, 0, PUSH1, 0, CALLDATACOPY, CALLDATASIZE, PUSH1, 0, KECCAK256, PUSH32];
    code.extend(keccak256(input));
    // The lengths of the parts that follow.
    const OTHERS: u8 = 48;
    const OWN: u8 = 15;
    let here = u8::try_from(code.len()).ok()? + 4;
    code.extend([EQ, PUSH1, here + OTHERS, JUMPI]);
    code.extend([PUSH1, 0, PUSH1, 0, CALLDATASIZE, PUSH1, 0, PUSH20]);
    code.extend(KEPT);
    code.extend([GAS, DELEGATECALL, RETURNDATASIZE, PUSH1, 0, PUSH1, 0, RETURNDATACOPY]);
    code.extend([PUSH1, here + OTHERS - 5, JUMPI, RETURNDATASIZE, PUSH1, 0, REVERT]);
    code.extend([JUMPDEST, RETURNDATASIZE, PUSH1, 0, RETURN]);
    let own = here + OTHERS;
    code.extend([JUMPDEST, PUSH2, high, low, PUSH1, own + OWN, PUSH1, 0, CODECOPY]);
    code.extend([PUSH2, high, low, PUSH1, 0, RETURN]);
    code.extend_from_slice(output);
    Some(code.into())
}
