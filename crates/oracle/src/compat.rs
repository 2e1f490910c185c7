//! The released methods of [`Trial`], as wrappers over the judges.

use crate::{
    attack::flatten,
    judge::{
        arithmetic,
        attacker::{self, Strangers},
        block, callee, checks,
        gain::reentry::{self, Reentry},
        gain::theft::{self, Theft},
        hijack::{self, Copied, Trick},
        jump, reverts, stale,
    },
    oracle::Trial,
    witness::{ComparedWord, Difference, Moved, Mover, OutOfOrder, Violation},
};
use alloy_primitives::Address;
use bellwether_evm::evm::Outcome;
use bellwether_world::input::{PropertyKind, Transaction};

macro_rules! wrappers {
    ($($(#[$doc:meta])* $name:ident($($argument:ident: $ty:ty),*) -> $result:ty = $experiment:path $(=> $part:ident)?;)*) => {
        impl Trial<'_> {$(
            $(#[$doc])*
            #[deprecated(note = "call `Oracle::weigh` of the built-in oracle, which runs this experiment")]
            pub fn $name(&mut self, $($argument: $ty,)* violation: &Violation) -> $result {
                $experiment(self, $($argument,)* violation)$(.$part())?
            }
        )*}
    };
}

wrappers! {
    /// Whether the last call also shows the violation right after the setup.
    fails_from_the_start() -> bool = checks::fails_from_the_start;
    /// A call with other arguments that passes the check, or else the number of calls tried.
    other_arguments() -> Result<Transaction, usize> = checks::other_arguments;
    /// The two sides of the failing comparison.
    sides() -> Option<[ComparedWord; 2]> = checks::sides;
    /// The sender that passes an assertion on `msg.sender`.
    accepted_sender() -> Option<Address> = checks::accepted_sender;
    /// The property that the last call states, and its outcome.
    last_outcome() -> Option<(Option<PropertyKind>, Outcome)> = checks::last_outcome;
    /// Whether the violation needs reentrancy.
    takes_call_back() -> bool = flatten::needs_callback;
    /// The ether that an attacker gains by reentrancy.
    reentry() -> Option<Reentry> = reentry::ether_gain => violation;
    /// An attack that gains assets or internal balances by reentrancy.
    hooked() -> Option<Vec<Transaction>> = reentry::any_gain => violation;
    /// The stale state that a callback sees or leaves, and the attack.
    out_of_order() -> Option<(OutOfOrder, Vec<Transaction>)> = stale::stale_state => violation;
    /// The control that unprivileged accounts have over the violation.
    strangers() -> Strangers = attacker::unprivileged;
    /// Like `strangers`, for an attack that needs a victim.
    strangers_in_turn() -> Strangers = attacker::unprivileged_with_victims;
    /// The ether that an unprivileged account takes.
    theft() -> Option<Theft> = theft::theft => violation;
    /// The tokens that an unprivileged account takes.
    token_theft() -> Option<Theft> = theft::theft => violation;
    /// The ether taken by `tx.origin` phishing.
    trick() -> Option<Trick> = hijack::phishing => violation;
    /// The ether taken by front-running.
    copied() -> Option<Copied> = hijack::front_running => violation;
    /// Whether the caller's input controls the jump destination.
    moves_jump() -> bool = jump::follows_caller;
    /// Whether the deployer's input controls the jump destination.
    is_led_by_deployer(attack: &[Transaction]) -> bool = jump::follows_deployer;
    /// A block in which other accounts are paid, and the transactions that show it.
    moved(mover: Mover) -> Option<(Moved, Vec<Transaction>)> = block::payout => violation;
    /// The difference that saturating arithmetic makes.
    unbounded() -> Option<Difference> = arithmetic::difference => violation;
    /// Whether the violation stays if the deployer passes no number of more than `bits` bits.
    is_shown_with_ordinary_numbers(bits: usize, transactions: Vec<Transaction>) -> bool = arithmetic::survives_capping;
    /// The transactions in which the recipient reverts and the caller does not notice.
    refusal() -> Option<Vec<Transaction>> = callee::ignores_recipient => violation;
    /// Whether the caller behaves as if the failing contract had succeeded.
    goes_unnoticed() -> bool = callee::ignores_contract => is_violated;
    /// Whether the callee reverts for every argument and sender.
    is_always_refused() -> bool = reverts::judge => is_violated;
}
