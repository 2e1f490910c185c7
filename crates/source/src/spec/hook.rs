//! The protocol between instrumented code and the EVM. A hook is a `STATICCALL` to [`ADDRESS`] that the EVM intercepts:
//! its gas encodes a [`Hook`], its input size is the argument, and its success flag carries the result.
//!
//! A *fork* first returns [`FORKED`]. However the guarded code ends, the EVM then restores the frame and returns 0. So
//! an annotation has no side effects, and does not run on another EVM.

use super::annotation::AnnotationId;
use alloy_primitives::{Address, U256, address};

pub const ADDRESS: Address = address!("0x00000000000062656c6c7765746865722e737065");
pub const FORKED: u8 = 2;

/// Whether bytecode has hooks. The compiler leaves out the leading zeros of their address.
pub fn is_in(code: &[u8]) -> bool {
    let address = &ADDRESS[ADDRESS.iter().take_while(|byte| **byte == 0).count()..];
    code.windows(address.len()).any(|bytes| bytes == address)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operation {
    /// Forks to check an annotation on a function or a statement.
    Check,
    /// Forks to check an invariant.
    Invariant,
    /// Forks to check an `#if_succeeds` of a whole contract.
    AfterCall,
    /// Forks to check an annotation on a state variable.
    AfterWrite,
    /// Forks to evaluate a `#require` or a `#try`.
    Assume,
    /// Forks to evaluate the `old` expression with this number.
    Old,
    /// Forks to evaluate a `#let`.
    Let,
    /// A clause holds.
    Held,
    /// The clause with this number does not hold.
    Broken,
    /// The argument is the value of the operand with this number.
    Show,
    /// Ends the fork.
    End,
    /// Ends the fork with the argument as its value.
    Save,
    /// Ends the fork with the bytes of the input as its value.
    SaveBytes,
    /// Returns a saved word.
    Load,
    /// Returns the length of saved bytes, and keeps them for `Copy`.
    LoadBytes,
    /// Writes the kept bytes to the output.
    Copy,
    /// Returns the number of keys of the mapping at this slot.
    Keys,
    /// Returns the key whose index is the output size.
    Key,
    /// Like `Key` for a variable-length key, which is returned as in `LoadBytes`.
    KeyBytes,
}

impl Operation {
    /// All operations, in discriminant order.
    const ALL: [Self; 19] = {
        use Operation::*;
        [
            Check, Invariant, AfterCall, AfterWrite, Assume, Old, Let, Held, Broken, Show, End, Save, SaveBytes, Load,
            LoadBytes, Copy, Keys, Key, KeyBytes,
        ]
    };
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Hook {
    pub operation: Operation,
    pub id: AnnotationId,
    pub number: u16,
}

impl Hook {
    /// The encoded hook, as a Solidity literal.
    pub(super) fn literal(self) -> String {
        format!("{:#x}", u128::from(self.id.0) << 24 | u128::from(self.number) << 8 | self.operation as u128)
    }

    pub fn read(word: U256) -> Option<Self> {
        let word = u128::try_from(word).ok()?;
        let operation = *Operation::ALL.get(usize::from(word as u8))?;
        Some(Self { operation, id: AnnotationId((word >> 24) as u64), number: (word >> 8) as u16 })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hooks_round_trip() {
        for operation in Operation::ALL {
            let hook = Hook { operation, id: AnnotationId::new("A.sol", u16::MAX), number: u16::MAX };
            assert_eq!(Hook::read(hook.literal().parse().unwrap()), Some(hook));
        }
    }
}
