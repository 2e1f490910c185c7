//! Recognises an access check: the branch at which a privileged account's call and a stranger's copy of it part.

use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Branch, Edge, Operator};

/// Why a stranger cannot make a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// A stranger fails a check of `msg.sender`: against an owner, the owner of a record, or a mapping of roles.
    Restricted,
    /// A stranger may make the call, or lacks only funds or a position.
    Public,
}

/// What a check of `msg.sender` looks at.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SenderCheck {
    /// An address that is the same for every sender.
    Holder,
    /// An address that depends on the sender, such as one in the sender's own record.
    OwnEntry,
    Flag,
}

impl Access {
    /// Compares the branches of a successful call with those of a stranger's copy, which has had no effect.
    pub fn of_denied(holder: Address, passed: &[Branch], denied: &[Branch]) -> Self {
        match SenderCheck::between(holder, passed, denied) {
            Some((SenderCheck::Holder | SenderCheck::Flag, _)) => Self::Restricted,
            _ => Self::Public,
        }
    }
}

impl SenderCheck {
    /// The check at which two runs of a call part, with the holder's branch.
    pub(crate) fn between(holder: Address, passed: &[Branch], denied: &[Branch]) -> Option<(Self, Branch)> {
        let (passed, denied) = passed.iter().zip(denied).find(|(one, other)| Edge::of(one) != Edge::of(other))?;
        if !matches!(passed.operator, Operator::Equal | Operator::Differ) {
            return None;
        }
        let holder: U256 = holder.into_word().into();
        let (passed_words, denied_words) = ([passed.left, passed.right], [denied.left, denied.right]);
        // A list of members may store each one's index, or who added it.
        let is_flag = |word: U256| word.count_ones() <= 1 || word.bit_len() <= 8 || word == holder;
        let check = if passed_words == [holder; 2] {
            if denied_words.contains(&holder) { Self::Holder } else { Self::OwnEntry }
        } else if passed_words.into_iter().all(is_flag) && denied_words.iter().all(|word| word.count_ones() <= 1) {
            Self::Flag
        } else {
            return None;
        };
        Some((check, *passed))
    }
}
