//! [`Instruments`] selects the optional data that a recorder collects.

use super::call_tree::CallKind;
use crate::code::{Arithmetic, Contests};
use alloy_primitives::U256;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The optional instruments. They cost time, so each is opt-in. A detailed run implies `calls`, `storage` and `logs`.
#[derive(Debug, Clone, Default)]
pub struct Instruments {
    /// Record the call tree, with calldata.
    pub calls: bool,
    /// Record each call's storage accesses. Implies the call tree.
    pub storage: bool,
    /// Record each call's logs. Implies the call tree.
    pub logs: bool,
    /// The writes to watch for.
    pub watches: Vec<WriteWatch>,
    /// Record a `Failure` for each DELEGATECALL or CALLCODE whose target the sender may control: an address in the
    /// calldata, or an account whose code is not from the build. Deployments are excluded.
    pub delegates: bool,
    /// Record a `Failure` for each CALL to an EOA or to the scripted account, and list the accounts that were expected
    /// to have code. Precompiles are excluded.
    pub calls_out: bool,
    /// Record a `Failure` for each call or event that transfers tokens from another account to the sender.
    pub token_moves: bool,
    /// Record a `Failure` in the caller for each failed CALL, except to the scripted account.
    pub failed_calls: bool,
    /// Record a `Failure` in the caller for each CALL or STATICCALL whose revert originates in a callee of the build.
    pub refusals: bool,
    /// Record a `Failure` for each JUMP to an invalid destination.
    pub jumps: bool,
    /// Record a `Failure` for each SELFDESTRUCT of a contract that predates the transaction.
    pub destructions: bool,
    /// Record a `Failure` for each write by delegatecalled code to one of these slots, or to a slot hashed from one.
    pub delegated_writes: BTreeSet<U256>,
    /// Record a `Failure` for each overflow at these sites.
    pub arithmetic: Option<Arc<Arithmetic>>,
    /// Record a `Failure` for each explicit-slot write that changes a colliding slot.
    pub contests: Option<Arc<Contests>>,
}

impl Instruments {
    /// All instruments that need neither a list of slots nor an analysis of the build.
    pub const ALL: Self = Self {
        calls: true,
        storage: true,
        logs: true,
        watches: Vec::new(),
        delegates: true,
        calls_out: true,
        token_moves: true,
        failed_calls: true,
        refusals: true,
        jumps: true,
        destructions: true,
        delegated_writes: BTreeSet::new(),
        arithmetic: None,
        contests: None,
    };

    /// Adds the instruments of `other`.
    pub fn add(&mut self, other: Self) {
        self.calls |= other.calls;
        self.storage |= other.storage;
        self.logs |= other.logs;
        self.watches.extend(other.watches);
        self.delegates |= other.delegates;
        self.calls_out |= other.calls_out;
        self.token_moves |= other.token_moves;
        self.failed_calls |= other.failed_calls;
        self.refusals |= other.refusals;
        self.jumps |= other.jumps;
        self.destructions |= other.destructions;
        self.delegated_writes.extend(other.delegated_writes);
        self.arithmetic = self.arithmetic.take().or(other.arithmetic);
        self.contests = self.contests.take().or(other.contests);
    }
}

/// A filter for the storage writes that an oracle checks. Each matching write is recorded as a failure with its block
/// history, which would be too slow for all writes.
#[derive(Debug, Clone, Copy)]
pub struct WriteWatch {
    /// The name in [`FailureKind::Write`](super::FailureKind::Write).
    pub name: &'static str,
    /// Whether a write matches, given the frame's call kind, the slot and the value.
    pub matches: fn(CallKind, U256, U256) -> bool,
}
