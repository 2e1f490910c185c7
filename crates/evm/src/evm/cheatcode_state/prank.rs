//! A [`Prank`] overrides `msg.sender` for the calls of one account. Pranks are keyed by call depth.

use alloy_primitives::Address;

/// An active `prank` or `startPrank`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::evm) struct Prank {
    /// The account that started the prank.
    pub(in crate::evm) of: Address,
    /// `tx.origin` before the prank.
    pub(in crate::evm) origin_before: Address,
    /// The new `msg.sender`.
    pub(in crate::evm) sender: Address,
    /// The new `tx.origin`, if it is overridden.
    pub(in crate::evm) origin: Option<Address>,
    /// The depth of the affected calls.
    pub(in crate::evm) depth: usize,
    /// Whether it ends with the next call.
    pub(in crate::evm) is_single: bool,
    /// Whether it also applies to DELEGATECALL.
    pub(in crate::evm) delegates: bool,
    /// Whether it has been applied to a call.
    pub(in crate::evm) is_used: bool,
}

/// The active pranks, sorted by depth. With one per depth, there are at most 1,025.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in crate::evm) struct Pranks(Vec<Prank>);

impl Pranks {
    /// The innermost prank that started at `depth` or in an outer frame.
    pub(in crate::evm) fn at(&self, depth: usize) -> Option<&Prank> {
        self.0.iter().rev().find(|prank| prank.depth <= depth)
    }

    /// Adds a prank, replacing any at the same depth.
    pub(in crate::evm) fn set(&mut self, prank: Prank) {
        self.remove(prank.depth);
        let at = self.0.partition_point(|other| other.depth < prank.depth);
        self.0.insert(at, prank);
    }

    /// Marks the prank at `depth` as applied.
    pub(in crate::evm) fn mark_used(&mut self, depth: usize) {
        if let Some(prank) = self.0.iter_mut().find(|prank| prank.depth == depth) {
            prank.is_used = true;
        }
    }

    pub(in crate::evm) fn remove(&mut self, depth: usize) {
        self.0.retain(|prank| prank.depth != depth);
    }

    pub(super) fn bytes(&self) -> usize {
        self.0.len() * size_of::<Prank>()
    }
}

/// An active `broadcast` or `startBroadcast`, which acts as a prank of sender and origin.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::evm) struct Broadcast {
    /// The account that started the broadcast.
    pub(in crate::evm) of: Address,
    /// `tx.origin` before the broadcast.
    pub(in crate::evm) origin_before: Address,
    /// The new `msg.sender` and `tx.origin`.
    pub(in crate::evm) sender: Address,
    /// The depth of the affected calls.
    pub(in crate::evm) depth: usize,
    /// Whether it ends with the next call.
    pub(in crate::evm) is_single: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_innermost_enclosing_prank_applies() {
        let prank = |depth, number| Prank {
            of: Address::ZERO,
            origin_before: Address::ZERO,
            sender: Address::repeat_byte(number),
            origin: None,
            depth,
            is_single: false,
            delegates: false,
            is_used: false,
        };
        let mut pranks = Pranks::default();
        for (depth, number) in [(3, 1), (1, 2), (3, 4)] {
            pranks.set(prank(depth, number));
        }
        let senders = |pranks: &Pranks| [0, 1, 2, 3, 9].map(|depth| pranks.at(depth).map(|prank| prank.sender[0]));
        assert_eq!(senders(&pranks), [None, Some(2), Some(2), Some(4), Some(4)]);
        pranks.remove(3);
        assert_eq!(senders(&pranks), [None, Some(2), Some(2), Some(2), Some(2)]);
    }
}
