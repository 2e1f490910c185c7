//! Classifies a call's possible callees from its operands, and applies the call's effect to the caller's state.

use super::{
    domain::{Expression, Inputs, Word, Words},
    state::AbstractState,
    step::overwrite,
};
use alloy_primitives::U256;
use revm::bytecode::opcode;

/// The gas stipend of a call with value, in addition to the forwarded gas.
const STIPEND: U256 = U256::from_limbs([2_300, 0, 0, 0]);
/// The highest address reserved for precompiles.
const LAST_PRECOMPILE: U256 = U256::from_limbs([0x100, 0, 0, 0]);

/// The kind of code that a call may run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Callee {
    /// A precompile, which cannot reenter.
    Precompile,
    /// Any code, with 2,300 gas and no calldata.
    Transfer,
    /// Any code, without restrictions.
    AnyCode,
}

/// Whether the call opcode `byte` may send ether, directly or through delegated code.
pub(super) fn may_send_ether(words: &mut Words, state: &AbstractState, byte: u8) -> bool {
    let depth = match byte {
        opcode::CALL => 3,
        opcode::CREATE | opcode::CREATE2 => 1,
        opcode::STATICCALL => return false,
        _ => return true,
    };
    let value = state.stack.len().checked_sub(depth).map(|at| state.stack[at]);
    value.is_some_and(|value| state.value(words, value) != Some(U256::ZERO))
}

/// Applies the call opcode `byte` to `state`, and returns the kind of callee.
/// `None` if the instruction halts the frame.
pub(super) fn call(words: &mut Words, state: &mut AbstractState, byte: u8) -> Option<Callee> {
    let callee = if matches!(byte, opcode::CREATE | opcode::CREATE2) {
        for _ in 0..if byte == opcode::CREATE { 3 } else { 4 } {
            state.pop()?;
        }
        Callee::AnyCode
    } else {
        let (gas, address) = (state.pop()?, state.pop()?);
        let has_value = matches!(byte, opcode::CALL | opcode::CALLCODE);
        let value = if has_value { Some(state.pop()?) } else { None };
        let (_, input, to, length) = (state.pop()?, state.pop()?, state.pop()?, state.pop()?);
        let callee = callee(words, state, byte, gas, address, value, input);
        overwrite(words, state, to, length)?;
        callee
    };
    if callee != Callee::Precompile && byte != opcode::STATICCALL {
        if callee != Callee::Transfer {
            state.storage.forget();
        }
        // The stipend is enough for a TSTORE, but not for an SSTORE.
        state.transient.forget();
    }
    state.returned = state.any(words);
    let result = state.any(words);
    state.push(result)?;
    Some(callee)
}

fn callee(
    words: &mut Words,
    state: &AbstractState,
    byte: u8,
    gas: Word,
    address: Word,
    value: Option<Word>,
    input: Word,
) -> Callee {
    if state.value(words, address).is_some_and(|address| address <= LAST_PRECOMPILE) {
        return Callee::Precompile;
    }
    let is_transfer = byte == opcode::CALL
        && state.value(words, input) == Some(U256::ZERO)
        && value.is_some_and(|value| is_stipend(words, state, gas, value));
    if is_transfer { Callee::Transfer } else { Callee::AnyCode }
}

/// Whether a call with this gas and this value leaves its callee 2,300 gas at most.
fn is_stipend(words: &mut Words, state: &AbstractState, gas: Word, value: Word) -> bool {
    let (gas, value) = (state.resolve(words, gas), state.resolve(words, value));
    match words.value(gas) {
        Some(gas) if gas.is_zero() => true,
        Some(gas) => gas <= STIPEND && words.value(value) == Some(U256::ZERO),
        // `transfer` and `send` forward 2,300 * iszero(value) gas, since only a nonzero value gets the stipend.
        None => match words.node(gas) {
            Expression::Made(opcode::MUL, Inputs::Two(factor, flag)) => {
                words.value(factor).is_some_and(|factor| factor <= STIPEND)
                    && words.make(opcode::ISZERO, Inputs::One(value)) == Some(flag)
            }
            _ => false,
        },
    }
}
