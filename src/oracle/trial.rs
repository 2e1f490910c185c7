//! The released [`Trial`], whose experiments are the engine's judges.

use super::results::{Copied, Trick};
use crate::{
    convert::{IntoReleased, ToEngine},
    evm::Outcome,
    harness::Harness,
    input::{PropertyKind, Transaction},
    oracle::{ComparedWord, Difference, Moved, Mover, OutOfOrder, Reentry, Strangers, Theft, Violation},
};
use alloy_primitives::Address;
use bellwether_oracle::{
    attack::{Lab, flatten},
    judge::{
        arithmetic, attacker, block, callee, checks,
        gain::{reentry, theft},
        hijack, jump, reverts, stale,
    },
};
use std::fmt::Debug;

/// The context in which an oracle triages one violation.
pub struct Trial<'a> {
    harness: &'a Harness,
    is_in_setup: bool,
    has_reaction: bool,
    engine: &'a mut dyn AnyLab,
}

impl Debug for Trial<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.engine.fmt(f)
    }
}

impl<'a> Trial<'a> {
    /// The contract with its world.
    pub fn harness(&self) -> &'a Harness {
        self.harness
    }

    /// Whether the violation happens during setup.
    pub fn is_in_setup(&self) -> bool {
        self.is_in_setup
    }

    /// Whether any transaction has an attacker callback.
    pub fn has_reaction(&self) -> bool {
        self.has_reaction
    }

    pub(super) fn of(lab: &'a mut Lab<'_>, harness: &'a Harness) -> Self {
        Self { harness, is_in_setup: lab.is_in_setup(), has_reaction: lab.has_callback_or_gas_limit(), engine: lab }
    }

    pub(super) fn in_engine<T>(&mut self, work: impl FnOnce(&mut Lab<'_>) -> T) -> T {
        let mut result = None;
        self.engine.lend(Box::new(|engine| result = Some(work(engine))));
        result.expect("`lend` runs the work")
    }
}

#[deprecated(note = "call `Oracle::weigh` of the built-in oracle, which runs this experiment")]
impl Trial<'_> {
    /// Whether the last call also shows the violation right after the setup.
    pub fn fails_from_the_start(&mut self, violation: &Violation) -> bool {
        self.in_engine(|lab| checks::fails_from_the_start(lab, violation))
    }

    /// A call with other arguments that passes the check, or else the number of calls tried.
    pub fn other_arguments(&mut self, violation: &Violation) -> Result<Transaction, usize> {
        self.in_engine(|lab| checks::other_arguments(lab, violation)).into_released()
    }

    /// The two sides of the failing comparison.
    pub fn sides(&mut self, violation: &Violation) -> Option<[ComparedWord; 2]> {
        self.in_engine(|lab| checks::sides(lab, violation))
    }

    /// The sender that passes an assertion on `msg.sender`.
    pub fn accepted_sender(&mut self, violation: &Violation) -> Option<Address> {
        self.in_engine(|lab| checks::accepted_sender(lab, violation))
    }

    /// The property that the last call states, and its outcome.
    pub fn last_outcome(&mut self, violation: &Violation) -> Option<(Option<PropertyKind>, Outcome)> {
        self.in_engine(|lab| checks::last_outcome(lab, violation))
    }

    /// Whether the violation needs reentrancy.
    pub fn takes_call_back(&mut self, violation: &Violation) -> bool {
        self.in_engine(|lab| flatten::needs_callback(lab, violation))
    }

    /// The ether that an attacker gains by reentrancy.
    pub fn reentry(&mut self, violation: &Violation) -> Option<Reentry> {
        self.in_engine(|lab| reentry::ether_gain(lab, violation).violation()).into_released()
    }

    /// An attack that gains assets or internal balances by reentrancy.
    pub fn hooked(&mut self, violation: &Violation) -> Option<Vec<Transaction>> {
        self.in_engine(|lab| reentry::any_gain(lab, violation).violation()).into_released()
    }

    /// The stale state that a callback sees or leaves, and the attack.
    pub fn out_of_order(&mut self, violation: &Violation) -> Option<(OutOfOrder, Vec<Transaction>)> {
        self.in_engine(|lab| stale::stale_state(lab, violation).violation())
            .map(|(result, attack)| (result, attack.into_released()))
    }

    /// The control that unprivileged accounts have over the violation.
    pub fn strangers(&mut self, violation: &Violation) -> Strangers {
        self.in_engine(|lab| attacker::unprivileged(lab, violation)).into_released()
    }

    /// Like `strangers`, for an attack that needs a victim.
    pub fn strangers_in_turn(&mut self, violation: &Violation) -> Strangers {
        self.in_engine(|lab| attacker::unprivileged_with_victims(lab, violation)).into_released()
    }

    /// The ether that an unprivileged account takes.
    pub fn theft(&mut self, violation: &Violation) -> Option<Theft> {
        self.in_engine(|lab| theft::theft(lab, violation).violation()).into_released()
    }

    /// The tokens that an unprivileged account takes.
    pub fn token_theft(&mut self, violation: &Violation) -> Option<Theft> {
        self.in_engine(|lab| theft::theft(lab, violation).violation()).into_released()
    }

    /// The ether taken by `tx.origin` phishing.
    pub fn trick(&mut self, violation: &Violation) -> Option<Trick> {
        self.in_engine(|lab| hijack::phishing(lab, violation).violation()).into_released()
    }

    /// The ether taken by front-running.
    pub fn copied(&mut self, violation: &Violation) -> Option<Copied> {
        self.in_engine(|lab| hijack::front_running(lab, violation).violation()).into_released()
    }

    /// Whether the caller's input controls the jump destination.
    pub fn moves_jump(&mut self, violation: &Violation) -> bool {
        self.in_engine(|lab| jump::follows_caller(lab, violation))
    }

    /// Whether the deployer's input controls the jump destination.
    pub fn is_led_by_deployer(&mut self, attack: &[Transaction], violation: &Violation) -> bool {
        self.in_engine(|lab| jump::follows_deployer(lab, &attack.to_engine(), violation))
    }

    /// A block in which other accounts are paid, and the transactions that show it.
    pub fn moved(&mut self, mover: Mover, violation: &Violation) -> Option<(Moved, Vec<Transaction>)> {
        self.in_engine(|lab| block::payout(lab, mover, violation).violation())
            .map(|(result, attack)| (result, attack.into_released()))
    }

    /// The difference that saturating arithmetic makes.
    pub fn unbounded(&mut self, violation: &Violation) -> Option<Difference> {
        self.in_engine(|lab| arithmetic::difference(lab, violation).violation())
    }

    /// Whether the violation stays if the deployer passes no number of more than `bits` bits.
    pub fn is_shown_with_ordinary_numbers(
        &mut self,
        bits: usize,
        transactions: Vec<Transaction>,
        violation: &Violation,
    ) -> bool {
        self.in_engine(|lab| arithmetic::survives_capping(lab, bits, transactions.to_engine(), violation))
    }

    /// The transactions in which the recipient reverts and the caller does not notice.
    pub fn refusal(&mut self, violation: &Violation) -> Option<Vec<Transaction>> {
        self.in_engine(|lab| callee::ignores_recipient(lab, violation).violation()).into_released()
    }

    /// Whether the caller behaves as if the failing contract had succeeded.
    pub fn goes_unnoticed(&mut self, violation: &Violation) -> bool {
        self.in_engine(|lab| callee::ignores_contract(lab, violation).is_violated())
    }

    /// Whether the callee reverts for every argument and sender.
    pub fn is_always_refused(&mut self, violation: &Violation) -> bool {
        self.in_engine(|lab| reverts::judge(lab, violation).is_violated())
    }
}

/// Hides the lifetime of the engine's type, for which the released type has no second parameter.
trait AnyLab: Debug {
    fn lend(&mut self, work: Box<dyn FnOnce(&mut Lab<'_>) + '_>);
}

impl AnyLab for Lab<'_> {
    fn lend(&mut self, work: Box<dyn FnOnce(&mut Lab<'_>) + '_>) {
        work(self);
    }
}
