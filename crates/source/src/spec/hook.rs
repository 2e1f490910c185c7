//! The protocol between instrumented code and the EVM. A hook is a `STATICCALL` to [`ADDRESS`] that the EVM intercepts:
//! its gas encodes a [`Hook`], its input size is the argument, and its success flag carries the result.
//!
//! A *fork* first returns [`FORKED`]. However the guarded code ends, the EVM then restores the frame and returns 0. So
//! an annotation has no side effects, and does not run on another EVM.

use super::annotation::AnnotationId;
use alloy_primitives::{Address, U256, address};

pub const ADDRESS: Address = address!("0x00000000000062656c6c7765746865722e737065");
pub const FORKED: u8 = 2;
/// A *whole number* is an `int256`. Between minus and plus 2 to this power it stands for itself; from there up it is an
/// index into the EVM's table of larger numbers.
pub const SMALL_BITS: usize = 254;

/// The flags in the number of a hook on keys. Without any, the keys are those of the nonzero entries.
pub mod keys {
    /// Adds the keys that were set to zero and not deleted.
    pub const ZEROED: u16 = 1;
    /// Adds the keys that were written in any way since the mark.
    pub const WRITTEN: u16 = 2;
    /// Takes the keys at the mark.
    pub const OLD: u16 = 4;
}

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
    /// Records the present state for `Rewind`. Its site never forks.
    Mark,
    /// Switches from the present state to that at the mark, or back.
    Rewind,
    /// Ends the fork without a result, since the contract is not initialized.
    Skip,
    /// Forks on entry to a function, to decide how it must end.
    Expect,
    MustSucceed,
    MustRevert,
    /// The function of the latest `Expect` has returned. Its site never forks.
    Returned,
    /// The contract starts to `delete` an entry of a mapping.
    Deleting,
    Deleted,
    /// Returns the result of the [`Calculation`] with this number.
    Calculate,
    /// Like `Show` for a whole number. A negative one is the value of the next operand.
    ShowWhole,
    /// Forks to evaluate an `#update`.
    Update,
    /// Returns the ghost value with this key.
    Ghost,
    /// Ends the fork, and then sets the ghost value with this key to the second argument.
    SetGhost,
    /// Returns all that an account has sent to the contract. The second argument is a token, or zero for ether. The
    /// number is 1 inside `old()`, which leaves out `msg.value`.
    Paid,
    /// The same for what the contract has sent to the account.
    Received,
    /// Lets this account make the next call, which may change state.
    Pretend,
    /// Undoes that call. Returns what it has paid the account, in this token or in ether.
    Payout,
}

/// An operation on whole numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Calculation {
    FromUnsigned,
    FromSigned,
    /// The low 256 bits.
    Wrap,
    /// `a - b + 1`, clamped to an `int256`. It compares to 1 as `a` does to `b`, at the same branch distance. The optimizer
    /// would rewrite a comparison to 0.
    Compare,
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
    Power,
    ShiftRight,
}

impl Calculation {
    /// All calculations, in discriminant order.
    pub const ALL: [Self; 11] = {
        use Calculation::*;
        [FromUnsigned, FromSigned, Wrap, Compare, Add, Subtract, Multiply, Divide, Remainder, Power, ShiftRight]
    };
}

impl Operation {
    /// All operations, in discriminant order.
    const ALL: [Self; 37] = {
        use Operation::*;
        [
            Check,
            Invariant,
            AfterCall,
            AfterWrite,
            Assume,
            Old,
            Let,
            Held,
            Broken,
            Show,
            End,
            Save,
            SaveBytes,
            Load,
            LoadBytes,
            Copy,
            Keys,
            Key,
            KeyBytes,
            Mark,
            Rewind,
            Skip,
            Expect,
            MustSucceed,
            MustRevert,
            Returned,
            Deleting,
            Deleted,
            Calculate,
            ShowWhole,
            Update,
            Ghost,
            SetGhost,
            Paid,
            Received,
            Pretend,
            Payout,
        ]
    };

    /// Whether it saves something for a later check.
    pub fn is_save(self) -> bool {
        matches!(self, Self::Old | Self::Let | Self::Mark)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Hook {
    pub operation: Operation,
    pub id: AnnotationId,
    pub number: u16,
}

impl Hook {
    /// A hook that belongs to no annotation.
    pub(super) fn shared(operation: Operation, number: u16) -> Self {
        Self { operation, id: AnnotationId(0), number }
    }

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
