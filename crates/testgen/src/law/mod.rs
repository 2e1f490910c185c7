//! Finds the [`Law`] that the test of a finding asserts. A judge's own law comes first, then that of the experiment, and then that of
//! the proof's [`Grounds`]. Where an experiment knows the right value, the law has it as its bound, so that a smaller error fails
//! the test too.

mod derivation;
mod divergence;
mod failed_check;
mod getter;
mod locked_ether;
mod proxy_state;
mod storage;

pub(crate) use derivation::Derivation;

use self::getter::Getter;
use crate::{error::RegressionError, slot_getter};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{FailureKind, Status};
use bellwether_finding::Finding;
use bellwether_oracle::{
    experiment::{Change, Effect, Law, Term},
    judge::gain::reentry::without_callback,
    oracle::{Arrival, Cause, Difference, Grounds, OutOfOrder, UserCheck, is_panic, traits},
    proof::RandomWord,
};
use bellwether_source::{compile::OperationKind, spec::Kind};
use bellwether_upgrade::probes;
use bellwether_world::{
    harness::HarnessKind,
    input::CallbackAction,
    world::{attacker, users},
};

impl Derivation<'_, '_> {
    /// # Errors
    ///
    /// If no test can detect the bug.
    pub(crate) fn law(&self) -> Result<Law, RegressionError> {
        let (Finding { proof, stored, .. }, last) = (self.finding, self.last());
        if proof.old_slot().is_some() || proof.shared_slot().is_some() {
            return Ok(Law::never(Effect::Collision));
        }
        if let Some(read) = stored {
            return Ok(self.of_stored_read(*read));
        }
        if let Some(law) = proof.law.clone().or_else(|| self.of_counterfactual(proof.counterfactual.as_ref()?)) {
            return Ok(law);
        }
        // A fix rejects the callback or the gas limit, or changes what it gains.
        let is_scripted = last.transaction.as_ref().is_some_and(|call| !call.is_plain());
        match self.of_grounds() {
            Ok(law) => Ok(law),
            Err(_) if is_scripted && !self.is_only_seen_by_fuzzer() => Ok(Law::never(Effect::SameResults)),
            Err(why) => Err(RegressionError::NotVisible { why }),
        }
    }

    /// The law for an annotation that a test cannot state. For one on a variable, the last call does not store the offending value.
    pub(crate) fn without_annotation(&self) -> Law {
        let last = self.last();
        let stored = self.finding.proof.annotation().and_then(|broken| {
            let is_on_write = matches!(broken.written(last.harness)?.kind, Kind::IfUpdated(_) | Kind::IfAssigned(..));
            let write = broken
                .write
                .filter(|write| is_on_write && last.after.slot(write.address, write.slot) == write.value)?;
            last.harness.calls.at(write.address).and_then(|_| self.of_changed_slot(write.address, write.slot))
        });
        stored.unwrap_or_else(|| Law::never(Effect::SameResults))
    }

    /// # Errors
    ///
    /// The reason why no test can observe the bug, as a clause that follows "because ".
    fn of_grounds(&self) -> Result<Law, &'static str> {
        let (Finding { proof, violation, .. }, last) = (self.finding, self.last());
        let user_check = traits(violation.oracle).user_check;
        let same_results = || Law::never(Effect::SameResults);
        match (&proof.grounds, violation.cause) {
            (Grounds::Annotation(_), _) => Ok(Law::never(Effect::BrokenAnnotation)),
            _ if user_check == Some(UserCheck::Annotation) => Err("the annotation could not be evaluated"),
            _ if user_check == Some(UserCheck::Test) && last.harness.world.reports_setup => {
                Err("the tests of this contract fail already")
            }
            (Grounds::Broken { expected, .. }, _) => Ok(failed_check::of_property(*expected, last)),
            // The test fails with another error, such as that of `expectRevert`.
            _ if user_check == Some(UserCheck::Assertion)
                && last.harness.kind() == HarnessKind::Test
                && !is_panic(&last.outcome, 0x01) =>
            {
                Ok(Law::succeeds())
            }
            (Grounds::ProxyFault { fault, .. }, _) => Ok(self.of_proxy_fault(fault)),
            // The probes of moved variables follow the call of any law.
            (Grounds::Layout(facts), _)
                if probes(last.harness, &last.after, &facts.moved).iter().any(Option::is_some) =>
            {
                Ok(Law::succeeds())
            }
            (Grounds::Layout(_), _) => {
                Err("no single call that was tried uses the variable in another slot than before")
            }
            (Grounds::Declared, _) => Err("the declarations show it, and no call does"),
            (Grounds::Overwrites(overwriting), _) => self
                .of_slot_collision(overwriting)
                .ok_or("the call reads neither of the two transient values, and ends with the same word either way"),
            (_, Cause::Collision(own, written)) => {
                self.of_proxy_collision(own, written).ok_or("nothing reads the proxy's variable")
            }
            (Grounds::UninitializedPointer, _) => {
                self.of_uninitialized_pointer().ok_or("nothing is overwritten any more")
            }
            (Grounds::Wraps(difference), _) => Ok(self.of_overflow(difference).unwrap_or_else(same_results)),
            (Grounds::LockedEther, _) => Ok(locked_ether::law(last)),
            (Grounds::AlwaysRefused, _) => {
                let is_refused =
                    last.failures.iter().any(|failure| matches!(failure.kind, FailureKind::Refused { .. }));
                (is_refused && last.outcome.status != Status::Success)
                    .then(Law::succeeds)
                    .ok_or("the contract hides that it is refused")
            }
            (Grounds::Drawn(word), _) => {
                word.map(|word| self.of_random_word(word)).ok_or("no payout depends on the random number")
            }
            (Grounds::Moved { .. }, _) => Err("the block of the last call does not change who is paid"),
            (Grounds::Taken { token: Some(_), .. }, _) => self.of_token_theft(),
            (Grounds::Taken { .. } | Grounds::Tricked { .. } | Grounds::Copied { .. }, _) => {
                Ok(self.no_ether_gain(&[self.paid_user().ok_or("nobody is paid any more")?]))
            }
            (Grounds::Reentered { .. }, _) => {
                let attacker = users()
                    .find(|user| attacker::has_succeeded(&last.after, *user))
                    .ok_or("nobody calls back any more")?;
                let accomplice = self.paid_user().filter(|paid| *paid != attacker);
                Ok(self.no_ether_gain(&Vec::from_iter(std::iter::once(attacker).chain(accomplice))))
            }
            (Grounds::Credited, _) => {
                self.left_by_callback().ok_or("what is gained is kept by a contract that no test knows")
            }
            (Grounds::OutOfOrder(found), _) => {
                match (self.stale_read().or_else(|| self.left_by_callback()), &**found) {
                    (Some(law), _) => Ok(law),
                    (None, OutOfOrder::Left { account, slot, .. }) => {
                        Ok(self.of_changed_slot(*account, *slot).unwrap_or_else(same_results))
                    }
                    (None, OutOfOrder::Told { .. }) => Err("what is left is kept by a contract that no test knows"),
                }
            }
            (_, cause) => failed_check::of_check(cause, last).ok_or("a test cannot observe the difference"),
        }
    }

    /// Whether the call has the same results after a fix, so that comparing them shows nothing.
    fn is_only_seen_by_fuzzer(&self) -> bool {
        matches!(self.finding.proof.grounds, Grounds::OutOfOrder(_))
            || matches!(self.finding.violation.cause, Cause::Collision(..))
    }

    /// The first user who receives ether.
    fn paid_user(&self) -> Option<Address> {
        let last = self.last();
        users().find(|user| {
            let sent = if *user == last.call.sender { last.call.value } else { U256::ZERO };
            last.after.balance(*user).saturating_add(sent) > last.before.balance(*user)
        })
    }

    /// The recipient of the first token that the call transfers gains none.
    fn of_token_theft(&self) -> Result<Law, &'static str> {
        let moved = self.last().failures.iter().find_map(|failure| match failure.kind {
            FailureKind::TokenMove { token, to, .. } => Some((token, to)),
            _ => None,
        });
        let (token, thief) = moved.ok_or("nobody gets tokens any more")?;
        let balance = self.token_balance(token, thief);
        Ok(self
            .no_token_gain(balance.ok_or("the token is created on the way, and no test knows its address beforehand")?))
    }

    /// The view that the attacker's callback calls returns no stale value.
    fn stale_read(&self) -> Option<Law> {
        let last = self.last();
        let CallbackAction::Call(asked) = &last.transaction.as_ref()?.callback.as_deref()?.action else { return None };
        let function = last.harness.calls.function(asked.call);
        let selector = function.selector.filter(|_| !function.can_change_state())?;
        let key = asked.calldata(&last.harness.calls).get(4..36).map(U256::from_be_slice);
        Some(Law::never(Effect::StaleRead(self.query(Getter { instance: asked.call.target, selector, key })?)))
    }

    /// The law of a storage value that the call leaves only with its callback.
    fn left_by_callback(&self) -> Option<Law> {
        let last = self.last();
        self.of_counterfactual(&without_callback(last.harness, &last.before, last.transaction.as_ref()?)?)
    }

    fn of_overflow(&self, Difference { wrap, arrival, .. }: &Difference) -> Option<Law> {
        let stored = if let Arrival::Stored { address, slot, .. } = arrival { Some((*address, *slot)) } else { None };
        if let Some(law) = stored.and_then(|(account, slot)| self.of_changed_slot(account, slot)) {
            return Some(law);
        }
        // No wider type holds this result, so a fix must reject the call.
        if matches!(wrap.kind, OperationKind::Add | OperationKind::Subtract) && wrap.ty.bits == 256 {
            return Some(Law::reverts());
        }
        // The wrong result equals the old value, mostly 0. A call that succeeds must store another.
        if let Some((account, slot)) = stored {
            return Some(self.of_slot(account, slot));
        }
        self.last().calls.iter().filter(|call| call.depth > 0).find_map(|call| {
            let position = bellwether_evm::abi_words(call.input.get(4..)?).position(|it| it == wrap.word())?;
            Some(Law::never(Effect::Leak { word: wrap.word(), argument: Some((call.selector()?, position)) }))
        })
    }

    fn of_random_word(&self, RandomWord { slot, other_block }: RandomWord) -> Law {
        let observed =
            slot.map_or(Term::Output, |at| slot_getter::of_only_value(self.replayed, at.address, at.slot).after());
        Law::equal(observed, Term::Again(Change::Block(other_block)))
    }
}

/// Whether a law repeats the last call in another block.
pub(crate) fn compares_blocks(law: &Law) -> bool {
    matches!(law.bound, Term::Again(Change::Block(_)))
}
