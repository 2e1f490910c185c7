//! The released results of triage, which hold transactions.

use crate::{
    convert::{IntoReleased, ToEngine, mirror},
    evm::Outcome,
    input::Transaction,
    oracle::{
        ComparedWord, Difference, Expected, Moved, Mover, OutOfOrder, Overwriting, Share, StatedComparison,
        StrangerPower,
    },
    project::Level,
};
use alloy_primitives::{Address, U256};
use bellwether_oracle::judge::hijack;
use bellwether_oracle::oracle as engine;

mirror! {
    /// The severity and explanation of a violation.
    #[derive(Debug, Clone, PartialEq)]
    pub struct Weight copies engine::Weight {
        /// The highest level at which the violation is reported, whatever the oracle's configured level.
        pub most: Level,
        /// Why the violation is a bug.
        pub grounds: Grounds => twin,
        /// Whether the same calls are safe without reentrancy.
        pub takes_call_back: bool,
        /// A better counterexample than the original sequence, sent by an unprivileged account.
        pub attack: Option<Vec<Transaction>> => twin,
    }
}

/// Why a violation is a bug, or only information.
#[derive(Debug, Clone, PartialEq)]
pub enum Grounds {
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
}

impl IntoReleased for engine::Grounds {
    type Released = Grounds;

    fn into_released(self) -> Grounds {
        match self {
            Self::Always(reason) => Grounds::Always(reason),
            Self::Compared(left, right) => Grounds::Compared(left, right),
            Self::RefusesSender { sides, accepted } => Grounds::RefusesSender { sides, accepted },
            Self::InSetup => Grounds::InSetup,
            Self::OtherArguments(call) => Grounds::OtherArguments(call.into_released()),
            Self::FromTheStart => Grounds::FromTheStart,
            Self::Reentered { gain } => Grounds::Reentered { gain },
            Self::OutOfOrder(stale) => Grounds::OutOfOrder(stale),
            Self::Taken { token, taken, share, only_first } => Grounds::Taken { token, taken, share, only_first },
            Self::Tricked { taken, tricked } => Grounds::Tricked { taken, tricked },
            Self::Copied { taken, author } => Grounds::Copied { taken, author },
            Self::Moved { mover, moved } => Grounds::Moved { mover, moved },
            Self::LedThere { tried } => Grounds::LedThere { tried },
            Self::Broken { expected, ended, compared } => Grounds::Broken { expected, ended, compared },
            Self::Wraps(difference) => Grounds::Wraps(difference),
            Self::Overwrites(write) => Grounds::Overwrites(write),
        }
    }
}

impl ToEngine for Grounds {
    type Engine = engine::Grounds;

    fn to_engine(&self) -> Self::Engine {
        match self.clone() {
            Self::Always(reason) => engine::Grounds::Always(reason),
            Self::Compared(left, right) => engine::Grounds::Compared(left, right),
            Self::RefusesSender { sides, accepted } => engine::Grounds::RefusesSender { sides, accepted },
            Self::InSetup => engine::Grounds::InSetup,
            Self::OtherArguments(call) => engine::Grounds::OtherArguments(call.to_engine()),
            Self::FromTheStart => engine::Grounds::FromTheStart,
            Self::Reentered { gain } => engine::Grounds::Reentered { gain },
            Self::OutOfOrder(stale) => engine::Grounds::OutOfOrder(stale),
            Self::Taken { token, taken, share, only_first } => {
                engine::Grounds::Taken { token, taken, share, only_first }
            }
            Self::Tricked { taken, tricked } => engine::Grounds::Tricked { taken, tricked },
            Self::Copied { taken, author } => engine::Grounds::Copied { taken, author },
            Self::Moved { mover, moved } => engine::Grounds::Moved { mover, moved },
            Self::LedThere { tried } => engine::Grounds::LedThere { tried },
            Self::Broken { expected, ended, compared } => engine::Grounds::Broken { expected, ended, compared },
            Self::Wraps(difference) => engine::Grounds::Wraps(difference),
            Self::Overwrites(write) => engine::Grounds::Overwrites(write),
        }
    }
}

mirror! {
    /// The ether that reentrancy gains.
    #[derive(Debug, Clone)]
    pub struct Reentry copies engine::Reentry {
        /// The gain over the same calls without reentrancy, in wei.
        pub gain: U256,
        /// The transactions of the attack.
        pub attack: Vec<Transaction> => twin,
    }
}

mirror! {
    /// The control that unprivileged accounts have, with the attack that shows it.
    #[derive(Debug, Clone, Default)]
    pub struct Strangers copies engine::Strangers {
        /// The degree of control.
        pub power: StrangerPower,
        /// The transactions of one such account's attack.
        pub attack: Vec<Transaction> => twin,
    }
}

mirror! {
    /// Ether or tokens that an unprivileged account takes.
    #[derive(Debug, Clone)]
    pub struct Theft copies engine::Theft {
        /// The token contract; `None` for ether.
        pub token: Option<Address>,
        /// The profit, in wei or in the token's smallest unit.
        pub taken: U256,
        /// The evidence that the payout is unintended.
        pub share: Share,
        /// Whether only the first account to try succeeds.
        pub only_first: bool,
        /// The transactions of the attack.
        pub attack: Vec<Transaction> => twin,
    }
}

mirror! {
    /// Ether that an attacker's contract takes when the victim calls it.
    #[derive(Debug, Clone)]
    pub struct Trick copies hijack::Trick {
        /// The amount, in wei.
        pub taken: U256,
        /// The victim.
        pub tricked: Address,
        /// The transactions, of which the last one calls the attacker's contract.
        pub attack: Vec<Transaction> => twin,
    }
}

mirror! {
    /// Ether that an attacker takes by front-running a call.
    #[derive(Debug, Clone)]
    pub struct Copied copies hijack::Copied {
        /// The amount, in wei.
        pub taken: U256,
        /// The victim.
        pub author: Address,
        /// The transactions, of which the last one is the copy.
        pub attack: Vec<Transaction> => twin,
    }
}
