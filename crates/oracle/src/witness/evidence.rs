//! [`Evidence`] is the assertion of a regression test. The fuzzer sees every frame, but a test sees only what a call returns and what
//! cheatcodes record.

use crate::{
    evm::{Call, CallNode, Failure, Moment, Outcome, SlotWrite, Snapshot},
    harness::Harness,
    input::{InstanceId, Transaction},
};
use alloy_primitives::{Address, U256};
use std::collections::BTreeSet;

/// The observable sign of a bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Evidence {
    /// The call reverts with `Panic(code)`.
    Reverts(u64),
    /// An inner call panics, and the contract catches that. The inner call panics again when made alone afterwards.
    RevertsInside(u64),
    /// It consumes nearly all the gas that it gets, as INVALID does.
    Burns,
    /// It logs `AssertionFailed`.
    Logs,
    /// It writes something into this slot.
    Writes(U256),
    /// It stores this wrong value.
    Stores(StoredWord),
    /// It leaves this word, which the same calls without re-entry do not.
    Keeps(StoredWord),
    /// It logs this value, which depends on an overflow.
    Says(U256),
    /// It leaves an account with this wrong balance, in wei.
    Leaves(Address, U256),
    /// It pays a contract whose code has only this many instructions that could send ether, and none of them does.
    Freezes(usize),
    /// Delegated code writes this slot of an instance, which the instance's own code also uses.
    Shares(InstanceId, U256),
    /// It runs the code of this account by DELEGATECALL or CALLCODE.
    Delegates(Address),
    /// It destroys a contract.
    Destroys,
    /// One user, or two together, end with more ether than they began with.
    Gains(Address, Option<Address>),
    /// It succeeds although this callee reverts.
    Unnoticed(Address),
    /// It reverts, but must succeed.
    Refused,
    /// In another block it pays another account.
    Moved {
        /// The other block.
        moment: Moment,
        /// The account that is paid in only one of the two blocks.
        who: Address,
        /// Its `balanceOf` call, if it is paid in tokens.
        tokens: Option<Getter>,
    },
    /// It is a property that does not hold.
    Broken(Expected),
    /// Its return value shows that a stored word is read as another variable.
    Reads(StoredRead),
    /// It changes the result of this getter, whose variable it should not touch.
    Alters(Getter),
    /// It changes a user's token balance, which this getter returns.
    GainsTokens(Getter),
    /// Read-only reentrancy: during the callback, this view returns a value that it returns neither before nor
    /// afterwards.
    Tells(Getter),
}

/// A word in the storage of an instance.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoredWord {
    /// The instance.
    pub instance: InstanceId,
    /// The slot.
    pub slot: U256,
    /// The word.
    pub word: U256,
}

/// A call that returns a variable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Getter {
    /// The instance that is called.
    pub instance: InstanceId,
    /// The selector of its function.
    pub selector: [u8; 4],
    /// Its argument, if it takes one.
    pub key: Option<U256>,
}

/// The outcome of a property that holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Expected {
    /// It succeeds.
    Success,
    /// It returns `true`.
    True,
    /// It reverts.
    Revert,
}

/// A word that a test stores before the last call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoredRead {
    /// The slot of the contract.
    pub slot: U256,
    /// The length slot of an array that must not be empty.
    pub list: Option<U256>,
    /// The word.
    pub word: U256,
    /// What must hold of the result.
    pub compared: Compared,
}

/// What must hold of the result of a call after a word was stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Compared {
    /// It is the same with this word.
    With(U256),
    /// It is this word.
    Output(U256),
}

/// The last call of a finding's sequence (of its setup, if there is no other), run once more in detail.
#[derive(Debug)]
pub struct Replay<'a> {
    /// The contract with its world.
    pub harness: &'a Harness,
    /// Whether the call is the deployment.
    pub is_deployment: bool,
    /// How the call ended.
    pub outcome: Outcome,
    /// The calls in it, its own first.
    pub calls: Vec<CallNode>,
    /// Its failures.
    pub failures: Vec<Failure>,
    /// The words that it stored.
    pub writes: Vec<SlotWrite>,
    /// The state before it.
    pub before: Snapshot,
    /// The state after it.
    pub after: Snapshot,
    /// The call itself.
    pub call: Call,
    /// The same as a transaction; none for the deployment.
    pub transaction: Option<Transaction>,
    /// The slots that contracts' own code read or wrote, in this call and those before it, each with its account.
    pub own_slots: BTreeSet<(Address, U256)>,
}
