//! A [`Derivation`] is a finding with its replay, and has the laws that several kinds of finding share.

use super::getter::Getter;
use crate::{last_step::Replay, replay::Replayed, slot_getter};
use alloy_primitives::{Address, U256};
use bellwether_finding::Finding;
use bellwether_oracle::{
    experiment::{Asset, Divergence, Effect, Law, Place, Query, Relation, Term, magnitude},
    oracle::{Arrival, Grounds, OutOfOrder},
};
use bellwether_world::{input::InstanceId, world::attacker};

/// A finding with its replay.
pub(crate) struct Derivation<'a, 'h> {
    pub(crate) finding: &'a Finding,
    pub(crate) replayed: &'a Replayed<'h>,
    /// The index of the first step that the test writes itself.
    pub(crate) first_own: usize,
}

impl Derivation<'_, '_> {
    pub(super) fn last(&self) -> &Replay<'_> {
        &self.replayed.last
    }

    pub(super) fn address(&self, instance: InstanceId) -> Address {
        self.last().harness.calls.instance(instance).address
    }

    pub(super) fn query(&self, getter: Getter) -> Option<Query> {
        let contract = self.address(getter.instance);
        let mut functions = slot_getter::functions_of(self.last().harness, getter.instance);
        let function = functions.find(|function| function.selector().0 == getter.selector)?;
        let key = getter.key.zip(function.inputs.first()).map(|(key, input)| slot_getter::argument(&input.ty, key));
        Some(Query::new(contract, function.signature(), Vec::from_iter(key)))
    }

    /// The `balanceOf` call of an account, if the token is an instance of the world.
    pub(super) fn token_balance(&self, token: Address, account: Address) -> Option<Query> {
        self.query(Getter::balance(self.last().harness.calls.at(token)?, account))
    }

    /// The accounts together end with no more ether than they began with.
    pub(super) fn no_ether_gain(&self, accounts: &[Address]) -> Law {
        let start = self.replayed.before(self.first_own);
        let initial = accounts.iter().fold(U256::ZERO, |sum, account| sum.saturating_add(start.balance(*account)));
        let mut balances = Vec::from_iter(accounts.iter().map(|account| Place::Ether(*account).after()));
        let observed = if balances.len() == 1 { balances.remove(0) } else { Term::Sum(balances) };
        Law::at_most(observed, Term::Number(initial))
    }

    /// The last call gives an account no tokens, or no more than it has without the attack.
    pub(super) fn no_token_gain(&self, balance: Query) -> Law {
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

    pub(super) fn of_balance(&self, account: Address, actual: U256) -> Law {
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

    pub(super) fn divergences(&self) -> impl Iterator<Item = &Divergence> {
        self.finding.proof.counterfactual.iter().flat_map(|counterfactual| &counterfactual.divergences)
    }

    /// The law for a slot in which the last call leaves a wrong word.
    pub(super) fn of_slot(&self, account: Address, slot: U256) -> Law {
        let (last, values) = (self.last(), &self.finding.proof.grounds);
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
            law.only_if = Some(Term::Has(Effect::Callback(account)));
        }
        law
    }

    /// The law for a slot, if the last call changes it.
    pub(super) fn of_changed_slot(&self, account: Address, slot: U256) -> Option<Law> {
        let last = self.last();
        (last.before.slot(account, slot) != last.after.slot(account, slot)).then(|| self.of_slot(account, slot))
    }
}

pub(super) fn unchanged(place: Place) -> Law {
    Law::equal(place.clone().after(), place.before())
}

/// The value of a place does not pass the right one in the direction of the bug. Without a right one, it is not the bug's.
pub(super) fn bounded(place: Place, actual: U256, right: Option<U256>) -> Law {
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
