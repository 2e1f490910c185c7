//! [`Evidence`] is the assertion of a regression test. The fuzzer sees every frame, but a test sees only what a call returns and what
//! cheatcodes record.

use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Call, CallNode, Failure, Moment, Outcome, SlotWrite, Snapshot};
use bellwether_world::{
    harness::Harness,
    input::{InstanceId, Transaction},
};
use std::collections::BTreeSet;

/// The observable sign of a bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Evidence {
    /// The call reverts with `Panic(code)`.
    Reverts(u64),
    /// An inner call panics, and the contract catches that. The inner call panics again when made alone afterwards.
    RevertsInside(u64),
    /// The call consumes nearly all of its gas, as INVALID does.
    Burns,
    /// The call logs `AssertionFailed`.
    Logs,
    /// The call writes to this slot.
    Writes(U256),
    /// The call stores this wrong value.
    Stores(StoredWord),
    /// The call leaves this value in storage, and the same calls without reentrancy do not.
    Keeps(StoredWord),
    /// The call logs this value, which depends on an overflow.
    Says(U256),
    /// The call leaves an account with this wrong balance, in wei.
    Leaves(Address, U256),
    /// The call pays a contract whose code has only this many instructions that could send ether, and none of them
    /// does.
    Freezes(usize),
    /// Delegated code writes this slot of an instance, which the instance's own code also uses.
    Shares(InstanceId, U256),
    /// The call runs this account's code by DELEGATECALL or CALLCODE.
    Delegates(Address),
    /// The call destroys a contract.
    Destroys,
    /// One user, or two together, end with more ether than they began with.
    Gains(Address, Option<Address>),
    /// The call succeeds although this callee reverts.
    Unnoticed(Address),
    /// The call reverts, but must succeed.
    Refused,
    /// In another block, the call pays a different account.
    Moved {
        /// The other block.
        moment: Moment,
        /// The account that is paid in only one of the two blocks.
        who: Address,
        /// The account's `balanceOf` call, if the payout is in tokens.
        tokens: Option<Getter>,
    },
    /// The called property does not hold.
    Broken(Expected),
    /// The call's return value shows that a stored word is read as another variable.
    Reads(StoredRead),
    /// The call changes the result of this getter, whose variable it should not touch.
    Alters(Getter),
    /// The call changes a user's token balance, which this getter returns.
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
    /// The getter's selector.
    pub selector: [u8; 4],
    /// The getter's argument, if any.
    pub key: Option<U256>,
}

/// The outcome of a property that holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Expected {
    /// The call succeeds.
    Success,
    /// The call returns `true`.
    True,
    /// The call reverts.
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
    /// The condition on the call's result.
    pub compared: Compared,
}

/// A condition on a call's result after a word was stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Compared {
    /// The result is unchanged if this word is stored instead.
    With(U256),
    /// The result equals this word.
    Output(U256),
}

/// A detailed replay of the last call of a finding's sequence, or of the last setup step if the sequence has no calls.
#[derive(Debug)]
pub struct Replay<'a> {
    /// The contract with its world.
    pub harness: &'a Harness,
    /// Whether the call is the deployment.
    pub is_deployment: bool,
    /// How the call ended.
    pub outcome: Outcome,
    /// The call tree's nodes, outermost first.
    pub calls: Vec<CallNode>,
    /// The call's trace events.
    pub failures: Vec<Failure>,
    /// The call's storage writes.
    pub writes: Vec<SlotWrite>,
    /// The state before the call.
    pub before: Snapshot,
    /// The state after the call.
    pub after: Snapshot,
    /// The call itself.
    pub call: Call,
    /// The call as a transaction; `None` for the deployment.
    pub transaction: Option<Transaction>,
    /// The slots that contracts' own code read or wrote, in this call and those before it, each with its account.
    pub own_slots: BTreeSet<(Address, U256)>,
}
