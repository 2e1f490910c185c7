//! [`Grounds`] are the values that explain a finding.

use super::{
    annotation::BrokenAnnotation,
    flipped_steps::FlippedSteps,
    layout_table::{Insertion, LayoutTable},
    old_slot::OldSlot,
    operands::ComparedWord,
    proxy_fault::ProxyFault,
    shared_slot::SharedSlot,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::{Clash, Part},
    evm::{Moment, Outcome, PlacedWrite, Preimage, SlotAccess, Wrap},
};
use bellwether_source::compile::SourceRange;
use bellwether_world::input::{CallId, Transaction};

/// Why a violation is a bug, or only information.
#[derive(Debug, Clone, Default)]
pub enum Grounds {
    /// The declarations show it, and no call does.
    #[default]
    Declared,
    /// A fixed sentence.
    Always(&'static str),
    /// An assertion failed with these operands.
    Compared(ComparedWord, ComparedWord),
    /// An assertion checks the sender.
    RefusesSender {
        /// The operands, one of which is the sender.
        sides: [ComparedWord; 2],
        /// The account that passes.
        accepted: Address,
    },
    /// The violation happens during setup.
    InSetup,
    /// The same call with other arguments passes the check on the same state.
    OtherArguments(Transaction),
    /// The same call right after the setup fails at the same check.
    FromTheStart,
    /// Reentrancy leaves the attackers with more ether than the same calls made sequentially.
    Reentered {
        /// The gain, in wei.
        gain: U256,
    },
    /// A callback finds stale state, and gains nothing.
    OutOfOrder(Box<OutOfOrder>),
    /// An attacker takes ether or tokens that it did not deposit.
    Taken {
        /// The token contract; `None` for ether.
        token: Option<Address>,
        /// The amount, in wei or in the token's smallest unit.
        taken: U256,
        /// The evidence that the payout is unintended.
        share: Share,
        /// Whether only the first user to try succeeds.
        only_first: bool,
    },
    /// An attacker takes ether by `tx.origin` phishing.
    Tricked {
        /// The amount, in wei.
        taken: U256,
        /// The victim, who calls the attacker's contract.
        tricked: Address,
    },
    /// An attacker takes ether by front-running.
    Copied {
        /// The amount, in wei.
        taken: U256,
        /// The sender of the original call.
        author: Address,
    },
    /// In another block the same call pays others.
    Moved {
        /// The block field that differs.
        mover: Mover,
        /// The other block.
        moved: Moved,
    },
    /// Earlier calls caused the failure, and no other arguments that were tried avoid it.
    LedThere {
        /// The number of calls with other arguments that were tried.
        tried: usize,
    },
    /// A property does not hold.
    Broken {
        /// The expected outcome.
        expected: Expected,
        /// The actual outcome.
        ended: Outcome,
        /// The comparison that failed, as far as it is known.
        compared: Option<StatedComparison>,
    },
    /// The call has another effect with exact arithmetic.
    Wraps(Box<Difference>),
    /// The call changes a variable that it does not name.
    Overwrites(Box<Overwriting>),
    /// The call writes through a storage pointer that was never assigned.
    UninitializedPointer,
    /// Reentrancy leaves the attacker with more assets or internal balances than any order or subset of its calls.
    Credited,
    /// The contract accepts ether, and cannot send it.
    LockedEther,
    /// A callee reverts whatever the arguments, the sender and the state.
    AlwaysRefused,
    /// A block value serves as a random number.
    Drawn(Option<RandomWord>),
    /// An annotation is false.
    Annotation(Box<BrokenAnnotation>),
    /// A proxy lacks a value, loses one, or lets an attacker set one.
    ProxyFault { fault: Box<ProxyFault>, remedy: &'static str },
    /// A call proves a collision that a comparison of layouts has found.
    SharedSlot(Box<SharedSlot>),
    /// The layout does not fit what an earlier version has stored.
    Layout(Box<LayoutFacts>),
    /// The calls of a recorded test end in another way.
    Flipped(FlippedSteps),
}

/// What is known about a layout change.
#[derive(Debug, Clone, Default)]
pub struct LayoutFacts {
    /// For a change that no getter shows.
    pub old_slot: Option<OldSlot>,
    /// The old and the new place of the variables that moved.
    pub moved: Vec<Clash>,
    pub table: Option<LayoutTable>,
    pub insertion: Option<Insertion>,
}

/// A word that the last call stores or returns, and that differs in another block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RandomWord {
    /// The slot; `None` for the return value.
    pub slot: Option<SlotAccess>,
    pub other_block: Moment,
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

/// A variable that is overwritten by a write to another one.
#[derive(Debug, Clone, PartialEq)]
pub struct Overwriting {
    /// The overwritten variable's declaration, and the affected part.
    pub variable: (SourceRange, Part),
    /// The write's intended target: the declaration of a member or a constant, or else the slot expression.
    pub written: SourceRange,
    /// The write.
    pub write: PlacedWrite,
    /// The words in the slot before and after.
    pub words: [U256; 2],
    /// The hashes that the call computes.
    pub preimages: Vec<Preimage>,
}

/// The effect of an overflow, compared with exact arithmetic.
#[derive(Debug, Clone, PartialEq)]
pub struct Difference {
    /// The operation that wrapped.
    pub wrap: Wrap,
    /// The effect of the wrapped result.
    pub arrival: Arrival,
    /// Whether accounts gain or lose tokens of the called contract by it.
    pub changes_balances: bool,
    /// The hashes that the call computes.
    pub preimages: Vec<Preimage>,
}

/// The observable effect of a wrapped result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Arrival {
    /// With the exact result, the call reverts.
    Refused,
    /// The result is used in a comparison with zero that holds for every value of its type.
    AlwaysHolds,
    /// A slot holds another word.
    Stored {
        /// The contract.
        address: Address,
        /// The slot.
        slot: U256,
        /// The word with the wrapped result.
        wrapped: U256,
        /// The word with the exact result.
        exact: U256,
    },
    /// A payment differs.
    Paid,
    /// An event differs.
    Logged,
    /// An external call differs.
    Passed,
}

/// The block field that is shifted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mover {
    /// The block's timestamp.
    Seconds,
    /// The block's number, hashes and `prevrandao`.
    Blocks,
}

/// Another block in which the last call pays others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Moved {
    /// The block.
    pub moment: Moment,
    /// The offset from the original block, in seconds or blocks; negative for an earlier block.
    pub by: i64,
    /// An account that is paid in only one of the blocks.
    pub who: Address,
    /// Whether `who` is paid in the original block.
    pub is_paid: bool,
    /// The token of the payout; `None` for ether.
    pub token: Option<Address>,
}

/// A result of reentrancy that no sequential order of the same calls produces.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OutOfOrder {
    /// A word of storage.
    Left {
        /// The contract.
        account: Address,
        /// The slot.
        slot: U256,
        /// The final value.
        left: U256,
        /// The value if the callback is made afterwards.
        in_turn: U256,
        /// The hashes that the calls compute.
        preimages: Vec<Preimage>,
    },
    /// Read-only reentrancy: the result of a view.
    Told {
        /// The function.
        getter: CallId,
        /// The view's result during, before and after the outer call.
        told: [U256; 3],
    },
}

/// A comparison of two sides that failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StatedComparison {
    /// The call of an assertion with both sides as its first arguments, or the comparison itself.
    pub range: SourceRange,
    /// The sides.
    pub sides: StatedSides,
    /// Whether the comparison held, as in `if (a != b) return false`.
    pub holds: bool,
}

/// The operands of a comparison.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StatedSides {
    /// The values that the assertion reports, left operand first.
    Told([String; 2]),
    /// The instruction's operands, in unknown order.
    Compared([ComparedWord; 2]),
}

/// The evidence that a profit is not an intended payout.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Share {
    /// The profit grows with the attacker's arguments.
    Chosen,
    /// The profit grows with the attacker's arguments or stake, and exceeds the stake.
    BeyondStake,
    /// The profit grows with other accounts' funds.
    All,
    /// The assets belong to another account.
    OfAnother,
    /// Repeating one call repeats the profit.
    EachTime,
    /// Repeating all of the attacker's calls repeats the profit.
    EachRound,
}
