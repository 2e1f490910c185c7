//! Finds the [`Law`] that the test of a finding asserts. A judge's own law comes first. The [`Evidence`] of an oracle is a released
//! type, and is translated here and nowhere else. Where an experiment knows the right value, the law has it as its bound, so that
//! a smaller error fails the test too.

use super::{
    error::RegressionError,
    replay::Replayed,
    slot_getter,
    transient::{Transient, TransientUse},
};
use crate::{model::Finding, upgrade::probes};
use alloy_primitives::{Address, U256, U512};
use bellwether_evm::evm::{CallKind, CallNode, FailureKind, selectors::PANIC};
use bellwether_oracle::{
    experiment::{
        Asset, Balances, Change, CheckFailure, Divergence, Effect, Excuse, Law, Place, Query, Relation, Term, magnitude,
    },
    oracle::{
        self, Arrival, Cause, Compared, Difference, Evidence, Expected, Getter, Grounds, OutOfOrder, Overwriting,
        Replay, StoredRead, traits,
    },
    witness::{CallResult, ProxyFault, RandomWord, UnsetEffect},
};
use bellwether_source::compile::OperationKind;
use bellwether_world::{input::InstanceId, world::attacker};
use std::collections::BTreeSet;

/// A finding with its replay.
pub(super) struct Derivation<'a, 'h> {
    pub(super) finding: &'a Finding,
    pub(super) replayed: &'a Replayed<'h>,
    /// The index of the first step that the test writes itself.
    pub(super) first_own: usize,
}

impl Derivation<'_, '_> {
    /// # Errors
    ///
    /// If no test can detect the bug.
    pub(super) fn law(&self) -> Result<Law, RegressionError> {
        let (Finding { witness, violation, stored, .. }, last) = (self.finding, self.last());
        if witness.old_slot.is_some() {
            return Ok(Law::never(Effect::Collision));
        }
        if let Some(fault) = &witness.proxy_fault {
            return Ok(self.of_proxy_fault(fault));
        }
        if witness.shared_slot.is_some() {
            return Ok(Law::never(Effect::Collision));
        }
        if let Some(read) = stored {
            return Ok(self.of_stored_read(*read));
        }
        if witness.annotation.is_some() {
            return Ok(Law::never(Effect::BrokenAnnotation));
        }
        if let Some(law) = &witness.law {
            return Ok(law.clone());
        }
        if let Some(evidence) = witness.evidence(last) {
            return self.of_evidence(evidence).ok_or(RegressionError::Gone);
        }
        // The probes of moved variables follow the call of any law.
        if probes(last.harness, &last.after, &witness.moved).iter().any(Option::is_some) {
            return Ok(Law::succeeds());
        }
        match oracle::find(violation.oracle).ok_or(RegressionError::Gone)?.evidence(violation, last) {
            Ok(evidence) => self.of_evidence(evidence).ok_or(RegressionError::Gone),
            Err(why) => self.fallback().ok_or(RegressionError::NotVisible { why }),
        }
    }

    /// The law for an annotation that a test cannot state.
    pub(super) fn without_annotation(&self) -> Law {
        let stored =
            self.finding.witness.evidence(self.last()).filter(|evidence| matches!(evidence, Evidence::Stores(_)));
        stored.and_then(|evidence| self.of_evidence(evidence)).unwrap_or_else(|| Law::never(Effect::SameResults))
    }

    fn last(&self) -> &Replay<'_> {
        &self.replayed.last
    }

    fn address(&self, instance: InstanceId) -> Address {
        self.last().harness.calls.instance(instance).address
    }

    fn of_evidence(&self, evidence: Evidence) -> Option<Law> {
        let never_fails = |failure| Law::never(Effect::FailedCheck(failure));
        Some(match evidence {
            Evidence::Reverts(code) => never_fails(CheckFailure::Panic(code)),
            Evidence::RevertsInside(code) => never_fails(CheckFailure::CaughtPanic(code, None)),
            Evidence::Burns => never_fails(CheckFailure::BurntGas),
            Evidence::Logs => never_fails(CheckFailure::Log),
            Evidence::Unnoticed(_) | Evidence::Broken(Expected::Revert) => Law::reverts(),
            Evidence::Refused | Evidence::Broken(Expected::Success) => Law::succeeds(),
            Evidence::Broken(Expected::True) => Law::equal(Term::Output, word(U256::ONE)),
            Evidence::Says(word) => Law::never(Effect::Leak { word, argument: None }),
            Evidence::Freezes(count) => Law::never(Effect::LockedEther(Some(count))),
            Evidence::Shares(instance, slot) => Law::never(Effect::SharedSlot(self.address(instance), slot)),
            Evidence::Delegates(code) => Law::never(Effect::Delegation(code)),
            Evidence::Destroys => Law::never(Effect::Destruction),
            Evidence::Tells(getter) => Law::never(Effect::StaleRead(self.query(getter)?)),
            Evidence::Reads(read) => self.of_stored_read(read),
            Evidence::Writes(slot) => {
                Law::equal(Place::slot(self.address(InstanceId::MAIN), slot).after(), Term::Number(U256::ZERO))
            }
            Evidence::Alters(getter) => unchanged(Place::Getter(self.query(getter)?)),
            Evidence::Stores(stored) | Evidence::Keeps(stored) => {
                self.of_slot(self.address(stored.instance), stored.slot)
            }
            Evidence::Leaves(account, balance) => self.of_balance(account, balance),
            Evidence::Gains(one, other) => self.no_ether_gain(&Vec::from_iter(std::iter::once(one).chain(other))),
            Evidence::GainsTokens(getter) => self.no_token_gain(self.query(getter)?),
            Evidence::Moved { moment, who, tokens } => {
                let balance = match tokens {
                    Some(getter) => Place::Getter(self.query(getter)?),
                    None => Place::Ether(who),
                };
                Law::equal(Term::Has(Effect::Payment(balance)), Term::Again(Change::Block(moment)))
            }
        })
    }

    fn query(&self, getter: Getter) -> Option<Query> {
        let contract = self.address(getter.instance);
        let mut functions = slot_getter::functions_of(self.last().harness, getter.instance);
        let function = functions.find(|function| function.selector().0 == getter.selector)?;
        let key = getter.key.zip(function.inputs.first()).map(|(key, input)| slot_getter::argument(&input.ty, key));
        Some(Query::new(contract, function.signature(), Vec::from_iter(key)))
    }

    /// The accounts together end with no more ether than they began with.
    fn no_ether_gain(&self, accounts: &[Address]) -> Law {
        let start = self.replayed.before(self.first_own);
        let initial = accounts.iter().fold(U256::ZERO, |sum, account| sum.saturating_add(start.balance(*account)));
        let mut balances = Vec::from_iter(accounts.iter().map(|account| Place::Ether(*account).after()));
        let observed = if balances.len() == 1 { balances.remove(0) } else { Term::Sum(balances) };
        Law::at_most(observed, Term::Number(initial))
    }

    /// The last call gives an account no tokens, or no more than it has without the attack.
    fn no_token_gain(&self, balance: Query) -> Law {
        let (token, place) = (balance.contract, Place::Getter(balance.clone()));
        let [before, after] = [place.clone().before(), place.after()];
        let fair = || {
            let [Term::Account(account)] = balance.arguments[..] else { return None };
            let is_token = |asset| matches!(asset, Asset::Erc20(own) | Asset::Erc721(own) if own == token);
            let (held, actual) = (self.replayed.value(&before)?, self.replayed.value(&after)?);
            self.counterfactual_balance(is_token, account, actual).filter(|fair| (held..actual).contains(fair))
        };
        Law::at_most(after.clone(), fair().map_or_else(|| before.clone(), Term::Number))
    }

    fn of_balance(&self, account: Address, actual: U256) -> Law {
        let right = self.counterfactual_balance(|asset| asset == Asset::Ether, account, actual);
        self.excusing_guards(bounded(Place::Ether(account), actual, right))
    }

    /// The balance of an account in the experiment's other run, given that in the actual one.
    fn counterfactual_balance(&self, is_asset: impl Fn(Asset) -> bool, account: Address, actual: U256) -> Option<U256> {
        self.divergences().find_map(|divergence| match divergence {
            Divergence::Balance { asset, accounts, changes: [own, other] }
                if is_asset(*asset) && *accounts == [account] =>
            {
                let excess = own.checked_sub(*other)?;
                if excess.is_positive() {
                    actual.checked_sub(magnitude(excess))
                } else {
                    actual.checked_add(magnitude(excess))
                }
            }
            _ => None,
        })
    }

    fn divergences(&self) -> impl Iterator<Item = &Divergence> {
        self.finding.witness.counterfactual.iter().flat_map(|counterfactual| &counterfactual.divergences)
    }

    /// The law for a slot in which the last call leaves a wrong word.
    fn of_slot(&self, account: Address, slot: U256) -> Law {
        let (last, values) = (self.last(), &self.finding.witness.values);
        let actual = last.after.slot(account, slot);
        let of_experiment = self.divergences().find_map(|divergence| match *divergence {
            Divergence::Slot { account: own, slot: at, words: [_, other] } if (own, at) == (account, slot) => {
                Some(other)
            }
            _ => None,
        });
        let right = of_experiment.or_else(|| right_word(values, (account, slot))).filter(|right| *right != actual);
        let other =
            right.or(Some(last.before.slot(account, slot)).filter(|before| *before != actual)).unwrap_or(!actual);
        let law = match slot_getter::find(self.replayed, (account, slot), [actual, other], |_| true) {
            Some(getter) => {
                let [actual, other] = getter.values;
                bounded(Place::Getter(getter.query), actual, right.filter(|_| getter.is_unsigned).map(|_| other))
            }
            None => {
                // A fix may widen a short type, which moves the variables of its slot.
                let is_short = matches!(values, Grounds::Wraps(difference) if difference.wrap.ty.bits < 256);
                bounded(Place::slot(account, slot), actual, right.filter(|_| !is_short))
            }
        };
        self.excusing_guards(law)
    }

    /// The right value counts the calls of a callback, which a reentrancy guard rejects.
    fn excusing_guards(&self, mut law: Law) -> Law {
        let last = self.last();
        let attacker = last.transaction.as_ref().and_then(|call| Some(call.callback.as_deref()?.account));
        if let Some(account) = attacker.filter(|account| attacker::has_succeeded(&last.after, *account)) {
            let (term, reason) = (Term::Has(Effect::Callback(account)), "Rejecting the reentrant call is a valid fix.");
            law.unless.push(Excuse { term, below: U256::ONE, reason });
        }
        law
    }

    /// A getter reads storage as the previous version wrote it.
    fn of_stored_read(&self, StoredRead { slot, list, word: stored, compared }: StoredRead) -> Law {
        let store = |slot, word| Change::Store { account: self.address(InstanceId::MAIN), slot, word };
        let bound = match compared {
            Compared::With(other) => Term::Again(store(slot, other)),
            Compared::Output(output) => word(output),
        };
        let given = list.map(|list| store(list, U256::ONE)).into_iter().chain([store(slot, stored)]).collect();
        Law { given, ..Law::equal(Term::Output, bound) }
    }

    fn of_proxy_fault(&self, fault: &ProxyFault) -> Law {
        let is_getter = self
            .last()
            .transaction
            .as_ref()
            .is_some_and(|it| !self.last().harness.calls.function(it.call).can_change_state());
        match fault {
            ProxyFault::Lost { actual: CallResult(None), expected }
                if !is_getter || expected.0.as_ref().is_none_or(|it| it.is_empty()) =>
            {
                self.lost_payout().unwrap_or_else(Law::succeeds)
            }
            ProxyFault::RefusedMigration
            | ProxyFault::Unset { effect: UnsetEffect::Ends { actual: CallResult(None), .. }, .. } => Law::succeeds(),
            ProxyFault::Lost { expected: CallResult(None), .. }
            | ProxyFault::Unset { effect: UnsetEffect::Ends { if_set: CallResult(None), .. }, .. }
            | ProxyFault::ReopenedInitializer
            | ProxyFault::OpenReinitializer { .. } => Law::reverts(),
            ProxyFault::Lost { expected: CallResult(Some(output)), .. } => {
                Law::equal(Term::Output, Term::Bytes(output.to_vec()))
            }
            // A fix may set any value.
            ProxyFault::Unset { effect: UnsetEffect::Ends { actual: CallResult(Some(output)), .. }, .. } => {
                Law::new(Term::Output, Relation::Differs, Term::Bytes(output.to_vec()))
            }
            ProxyFault::Unset { effect: UnsetEffect::Stores { account, slot, .. }, .. } => {
                self.of_slot(*account, *slot)
            }
            ProxyFault::Unset { effect: UnsetEffect::Pays { account, balance }, .. } => {
                bounded(Place::Ether(*account), *balance, None)
            }
        }
    }

    /// The law that the last call pays its sender what it does if the new version makes all calls.
    fn lost_payout(&self) -> Option<Law> {
        let Finding { harness, sequence, .. } = self.finding;
        let (fresh, calls) = harness.on_new_deployment(sequence)?;
        let last = Replayed::of(fresh, None, &calls)?.last;
        let ledger = Balances::default().ledger(fresh, &last.before, &last.after, &last.outcome.logs);
        let (asset, account, gain) =
            ledger.entries().find(|(_, to, change)| *to == last.call.sender && change.is_positive())?;
        let holding = Place::holding(asset, account);
        let expected = Term::Sum(vec![Term::Read(holding.clone(), 1), Term::Number(magnitude(gain))]);
        Some(Law::equal(Term::Read(holding, 0), expected))
    }

    /// The law of a finding for which its oracle has no evidence, if there is one.
    fn fallback(&self) -> Option<Law> {
        let (Finding { witness, violation, .. }, last) = (self.finding, self.last());
        let same_results = || Law::never(Effect::SameResults);
        match (&witness.values, violation.cause) {
            (Grounds::OutOfOrder(found), _) => match **found {
                OutOfOrder::Left { account, slot, .. } => {
                    self.of_changed_slot(account, slot).or_else(|| Some(same_results()))
                }
                OutOfOrder::Told { .. } => None,
            },
            (Grounds::Overwrites(overwriting), _) if overwriting.write.is_transient => {
                match Transient::of(overwriting, self.replayed)?.usage {
                    TransientUse::Reads => Some(same_results()),
                    _ => Some(Law::never(Effect::Collision)),
                }
            }
            (Grounds::Overwrites(overwriting), _) => Some(self.of_overwriting(overwriting)),
            (Grounds::Wraps(difference), _) => Some(self.of_overflow(difference).unwrap_or_else(same_results)),
            (_, Cause::Collision(..)) => self.proxy_variable().map(|place| self.untouched(place)),
            (_, cause @ (Cause::Panic(_) | Cause::Invalid(_) | Cause::Guard)) => {
                let (code, output) = if let Cause::Panic(code) = cause { (code, &PANIC[..]) } else { (1, &[][..]) };
                // A test can replace only code that exists before the call.
                let is_watched = |call: &&CallNode| call.kind != CallKind::Create && last.before.has_code(call.code);
                let failed = self
                    .inner_calls()
                    .filter(is_watched)
                    .rfind(|call| !call.success && call.output.starts_with(output));
                let caught =
                    |call: &CallNode| CheckFailure::CaughtPanic(code, Some(call.selector().unwrap_or_default()));
                Some(failed.map_or_else(same_results, |call| Law::never(Effect::FailedCheck(caught(call)))))
            }
            _ if traits(violation.oracle).never_pays => Some(Law::never(Effect::LockedEther(None))),
            _ => witness.random_word.map(|word| self.of_random_word(word)).or_else(|| {
                // A fix rejects the callback or the gas limit, or changes what it gains.
                (!last.transaction.as_ref()?.is_plain()).then(same_results)
            }),
        }
    }

    fn inner_calls(&self) -> impl DoubleEndedIterator<Item = &CallNode> {
        self.last().calls.iter().filter(|call| call.depth > 0)
    }

    /// The law for a slot, if the last call changes it.
    fn of_changed_slot(&self, account: Address, slot: U256) -> Option<Law> {
        let last = self.last();
        (last.before.slot(account, slot) != last.after.slot(account, slot)).then(|| self.of_slot(account, slot))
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
        self.inner_calls().find_map(|call| {
            let position =
                call.input.get(4..)?.chunks_exact(32).position(|it| U256::from_be_slice(it) == wrap.word())?;
            Some(Law::never(Effect::Leak { word: wrap.word(), argument: Some((call.selector()?, position)) }))
        })
    }

    fn of_random_word(&self, RandomWord { slot, other_block }: RandomWord) -> Law {
        let observed =
            slot.map_or(Term::Output, |at| slot_getter::of_only_value(self.replayed, at.address, at.slot).after());
        Law::equal(observed, Term::Again(Change::Block(other_block)))
    }

    /// The law of a slot collision in the slot itself.
    fn of_overwriting(&self, overwriting: &Overwriting) -> Law {
        let (last, account, slot) = (self.last(), overwriting.write.account, overwriting.write.slot);
        let writes = last.writes.iter().filter(|write| (write.address, write.slot) == (account, slot));
        if BTreeSet::from_iter(writes.map(|write| write.at)).len() == 1 && !last.is_deployment {
            return self.untouched(Place::Slot { account, slot, mask: overwriting.variable.1.mask });
        }
        // The call also sets the variable as intended, so it changes after a fix too.
        self.of_slot(account, slot)
    }

    /// The call leaves a variable's bits alone. Only a variable that has a value shows whether it is still there.
    fn untouched(&self, place: Place) -> Law {
        let term = place.clone().before();
        let has_value = self.replayed.value(&term).is_some_and(|value| !value.is_zero());
        let moved = Excuse { term, below: U256::ONE, reason: "Moving the variable is a valid fix." };
        Law { unless: Vec::from_iter(has_value.then_some(moved)), ..unchanged(place) }
    }

    /// The proxy's variable that delegated code changes.
    fn proxy_variable(&self) -> Option<Place> {
        let (last, Cause::Collision(own, _)) = (self.last(), self.finding.violation.cause) else { return None };
        let harness = last.harness;
        let mut layouts = harness.build.contract_ids().filter_map(|id| harness.programs.layout(&harness.build, id));
        let field =
            layouts.find_map(|layout| layout.fields.iter().find(|field| field.declaration == Some(own)).cloned())?;
        last.failures.iter().find_map(|failure| {
            let FailureKind::DelegatedWrite { account, slot, derivation } = failure.kind else { return None };
            let start = U512::from(derivation.map_or(slot, |it| it.root)) * U512::from(32);
            // The bits of the slot below a position in the layout.
            let below = |byte: U512| !(U256::MAX << (8 * byte.saturating_sub(start).min(U512::from(32)).to::<usize>()));
            let mask = below(field.end) & !below(field.begin);
            let changed = last.before.slot(account, slot) ^ last.after.slot(account, slot);
            (!(changed & mask).is_zero()).then_some(Place::Slot { account, slot, mask })
        })
    }
}

fn word(value: U256) -> Term {
    Term::Bytes(value.to_be_bytes_vec())
}

fn unchanged(place: Place) -> Law {
    Law::equal(place.clone().after(), place.before())
}

/// The value of a place does not pass the right one in the direction of the bug. Without a right one, it is not the bug's.
fn bounded(place: Place, actual: U256, right: Option<U256>) -> Law {
    match right {
        Some(right) if actual > right => Law::at_most(place.after(), Term::Number(right)),
        Some(right) if actual < right => Law::at_most(Term::Number(right), place.after()),
        _ => Law::new(place.after(), Relation::Differs, Term::Number(actual)),
    }
}

/// The word that a slot holds without the overflow or the reentrancy.
fn right_word(grounds: &Grounds, at: (Address, U256)) -> Option<U256> {
    match grounds {
        Grounds::Wraps(difference) => match difference.arrival {
            Arrival::Stored { address, slot, exact, .. } if (address, slot) == at => Some(exact),
            _ => None,
        },
        Grounds::OutOfOrder(found) => match **found {
            OutOfOrder::Left { account, slot, in_turn, .. } if (account, slot) == at => Some(in_turn),
            _ => None,
        },
        _ => None,
    }
}

/// Whether a law repeats the last call in another block.
pub(super) fn compares_blocks(law: &Law) -> bool {
    matches!(law.bound, Term::Again(Change::Block(_)))
}
